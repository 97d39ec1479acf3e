#include "sim/run/findings/outages.h"

#include <algorithm>
#include <set>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"
#include "sim/run/metrics/availability.h"

namespace ballast {
namespace {

// A finding is one sentence, so it lists only this many reasons or periods.
constexpr std::size_t max_listed_in_finding = 2;

// The faults that hold at one time.
class ActiveFaults {
 public:
  ActiveFaults(const FaultTimeline& timeline, Time at) {
    for (const FaultPeriod& each : timeline.periods()) {
      if (each.from > at || each.until <= at) continue;
      if (each.target == FaultTarget::crash || each.target == FaultTarget::pause)
        down_.insert(each.node);
      if (each.name == "cut") cuts_.push_back(each.links);
      if (each.name == cpu_overloaded) overloaded_nodes.insert(each.node);
    }
  }

  // Returns those of `nodes` that are running, and that can talk to `peer` if one is given.
  std::vector<NodeId> working_nodes(std::vector<NodeId> nodes, NodeId peer = {}) const {
    std::erase_if(nodes, [&](NodeId node) {
      return down_.contains(node) || std::ranges::any_of(cuts_, [&](const LinkSet& cut) {
               return cut.contains(node, peer) || cut.contains(peer, node);
             });
    });
    return nodes;
  }

  bool disconnects(const Group& senders, const Group& receivers) const {
    return std::ranges::all_of(
        senders.nodes, [&](NodeId node) { return working_nodes(receivers.nodes, node).empty(); });
  }

  std::set<NodeId> overloaded_nodes;

 private:
  std::set<NodeId> down_;
  std::vector<LinkSet> cuts_;
};

// Why the faults keep a group from serving; empty if they do not. A stateless group has no
// `voters`.
std::optional<Note> why_group_cannot_serve(const Group& group, const Voters* voters,
                                           const ActiveFaults& faults) {
  const std::vector<NodeId> up = faults.working_nodes(group.nodes);
  const std::string name = in_quotes(group.name);
  if (up.empty())
    return Note("group_down", formatted("no node of {} is running", name))
        .with("group", group.name);
  // A group without quorums, such as the servers of shards, appears to need all its nodes, and "no
  // quorum" would be wrong for it. Only from three nodes on does that differ from a majority.
  constexpr std::size_t min_fault_tolerant_size = 3;
  if (voters == nullptr ||
      voters->fewest() >= std::max(group.nodes.size(), min_fault_tolerant_size))
    return {};
  if (!voters->can_go_on(up)) {
    const std::vector<NodeId> counted_nodes = voters->present();
    const std::size_t running = faults.working_nodes(counted_nodes).size();
    if (voters->are_stated() && running >= majority(counted_nodes.size())) {
      return Note("change_unfinished",
                  formatted("no quorum, because a change of the voters of {} is unfinished", name))
          .with("group", group.name);
    }
    return Note("too_few_running",
                formatted(
                    "no quorum, with {} of the {} {} of {} running", running, counted_nodes.size(),
                    counted_nodes == group.nodes && !voters->are_stated() ? "nodes" : "voters",
                    name))
        .with("group", group.name)
        .with("running", running)
        .with("voters", counted_nodes.size());
  }
  const auto can_lead = [&](NodeId node) {
    return voters->can_go_on(faults.working_nodes(up, node));
  };
  if (std::ranges::any_of(up, can_lead)) return {};
  return Note("group_partitioned", formatted("no quorum, because {} is partitioned", name))
      .with("group", group.name);
}

// Says what keeps all requests from being served at a moment; empty if nothing plainly does.
std::optional<Note> why_unavailable_at(const RunView& run, Time at) {
  const Scenario& scenario = run.scenario;
  const auto target =
      std::ranges::find(scenario.groups, scenario.workload->target, &NodeGroup::name);
  if (target == scenario.groups.end()) return {};
  const ActiveFaults faults(run.observer.checks().faults(), at);
  const std::vector<Group> groups = scenario.node_groups();
  const auto index = [&](const NodeGroup* group) {
    return static_cast<std::size_t>(group - scenario.groups.data());
  };
  std::set<NodeId> nodes_on_request_path;
  // These two concern only the groups that serve requests themselves.
  std::vector<Note> reasons;
  bool can_any_serve = false;
  for (const NodeGroup* group : scenario.reached_from(*target)) {
    const Group& members = groups[index(group)];
    nodes_on_request_path.insert(members.nodes.begin(), members.nodes.end());
    const bool is_stateless =
        group->forwards() || group->algorithm->options(group->config).capacity() > 0;
    std::optional<Note> why = why_group_cannot_serve(
        members, is_stateless ? nullptr : &run.observer.voters_at(index(group), at), faults);
    if (group == &*target && why) return why;
    if (!why && group != &*target && faults.disconnects(groups[index(&*target)], members))
      why = Note("group_cut_off", formatted("{} is cut off from {}", in_quotes(target->name),
                                            in_quotes(members.name)))
                .with("group", members.name)
                .with("proxy", target->name);
    if (group->forwards()) continue;
    can_any_serve |= !why;
    if (why) reasons.push_back(std::move(*why));
  }
  if (!reasons.empty() && !can_any_serve) {
    // The message lists several groups, but a note has room for the code and values of only one.
    Note first = reasons.front();
    first.message = first_few(messages_of(reasons), max_listed_in_finding);
    return first;
  }
  if (faults.disconnects(groups.back(), groups[index(&*target)]))
    return Note("clients_cut_off", "the clients are cut off from " + in_quotes(target->name));
  for (const NodeId node : faults.overloaded_nodes) {
    if (nodes_on_request_path.contains(node))
      return Note("cpu_overloaded", formatted("the CPU of {} is overloaded", node));
  }
  return {};
}

std::string period_text(const Period& period, Time end_of_run) {
  return formatted("from {} to {}", to_brief_text(period.from),
                   period.to == end_of_run ? "the end of the run" : to_brief_text(period.to));
}

// Whether requests failed in the outage. If it lasts to the end of the run, the open requests that
// are going to fail count too.
bool has_failures(const OutageReport& report, const MeasuredRun& run) {
  if (report.outage.failures > 0) return true;
  if (!report.outage.is_final) return false;
  const AvailabilityTally& open = run.aftermath.open_requests.availability;
  return report.requests.kind == RequestSet::Kind::all ? run.aftermath.all_requests.is_down
                                                       : open.good < open.all;
}

// Adds what happened in the service during the outage, each with its own times.
void add_observations(const MeasuredRun& run, OutageReport& report) {
  const Outage& outage = report.outage;
  const Time now = run.world.now();
  const auto is_during = [&](const Period& period) { return period.overlap(outage) > Duration{}; };
  report.is_worth_reporting = report.has_failures = has_failures(report, run);

  std::vector<std::string> leaderless;
  for (const Failover& each : run.service.failovers()) {
    if (is_during(each)) leaderless.push_back(period_text(each, now));
  }
  if (!leaderless.empty())
    report.observations.push_back(
        {"no_leader", "no leader " + first_few(leaderless, max_listed_in_finding)});
  report.is_worth_reporting |= !leaderless.empty();

  const Time middle = outage.from + outage.length() / 2;
  if (std::optional<Note> obstacle = why_unavailable_at(run, middle)) {
    obstacle->message = formatted("at {}, {}", to_brief_text(middle), obstacle->message);
    report.observations.push_back(obstacle->with("at", middle));
  }
  for (const auto& [node, download] : run.observer.downloads()) {
    if (!run.service.has_node(node) || !is_during({download.from, download.to})) continue;
    report.observations.push_back(
        Note("fetching_snapshot", formatted("{} was fetching a snapshot or a log {}",
                                            run.scenario.node_names().label(node),
                                            period_text({download.from, download.to}, now)))
            .with("node", to_text(node)));
  }
  const auto& [path, length, until] = run.world.counters().longest_hold;
  if (is_during({until - length, until}) && until <= outage.to && run.service.has_node(path.from))
    report.observations.push_back(
        {"tcp_backoff", formatted("TCP was backing off until {}", to_brief_text(until))});
  if (report.requests.kind != RequestSet::Kind::all) return;
  const std::vector<FailureRow> met =
      failure_rows(run.observer.metrics().failures_in(outage), run.scenario);
  if (met.empty()) return;
  report.observations.push_back(
      {"requests_failed",
       formatted("{} of {}: {}", with_commas(met.front().count),
                 counted(outage.failures, "failure"), met.front().label.text())});
}

// Returns a text such as "writes failed for 8.95 s".
std::string outage_text(const Scenario& scenario, const OutageReport& report) {
  const std::string time = rounded(report.outage.downtime());
  if (report.requests.kind == RequestSet::Kind::all) return "no request succeeded for " + time;
  return formatted("{} {} for {}", to_text(report.requests, scenario),
                   report.outage.failures > 0 ? "failed" : "waited", time);
}

// Returns a text such as ", while 440 reads succeeded", or nothing unless the outage is partial.
std::string other_requests_text(const OutageReport& report) {
  const RequestSet::Kind kind = report.requests.kind;
  if (kind == RequestSet::Kind::all) return {};
  const std::string words = formatted(
      ", while {} succeeded",
      counted(report.other_successes, kind == RequestSet::Kind::writes ? "read" : "other request"));
  if (report.other_affected_sets == 0) return words;
  const char* noun = kind == RequestSet::Kind::shard    ? "more shard"
                     : kind == RequestSet::Kind::client ? "more client"
                                                        : "more operation";
  return formatted("{}; {} had an outage too", words, counted(report.other_affected_sets, noun));
}

// Tells of the earliest failover that has not ended. There must be one.
Note lack_of_leader(const MeasuredRun& run) {
  Time from = Time::max();
  for (const Failover& each : run.service.failovers()) {
    if (!each.is_complete) from = std::min(from, each.from);
  }
  const std::string subject = run.scenario.groups.size() > 1 ? "a group is " : "";
  Note note("leaderless",
            formatted("{}without a leader from {} on", subject, rounded(from - Time{})));
  return note.with("from", from);
}

// A service that is down at the end may stay so for ever, which outweighs any other harm.
std::optional<Note> lasting_impact(const MeasuredRun& run) {
  if (run.aftermath.all_requests.is_down) {
    const Time from = run.observer.metrics().outages().ongoing(run.world.now())->from;
    Note impact("unavailable", formatted("unavailable from {} on", rounded(from - Time{})));
    if (const std::optional<Note> obstacle = why_unavailable_at(run, run.world.now())) {
      impact.message += ": " + obstacle->message;
      impact.with("obstacle", *obstacle);
    }
    return impact.with("from", from);
  }
  // Without clients, no outage shows that the service is down.
  if (!run.scenario.workload &&
      !std::ranges::all_of(run.service.failovers(), &Failover::is_complete))
    return lack_of_leader(run);
  return {};
}

// See OutageReport::harm.
std::uint64_t harm_of(const OutageReport& report, const MeasuredRun& run) {
  const Workload& workload = *run.scenario.workload;
  const RequestSet::Kind kind = report.requests.kind;
  Wide part = report.outage.requests, whole = run.observer.history().invoked_count();
  if (workload.is_closed_loop() &&
      (kind == RequestSet::Kind::all || kind == RequestSet::Kind::client)) {
    part = static_cast<Wide>(report.outage.downtime().ns);
    whole = Wide{run.observer.metrics().throughput(run.world.now()).ns} *
            (kind == RequestSet::Kind::client ? workload.clients : 1);
  }
  return MetricValue::quotient(MetricUnit::share, part, whole).value;
}

// Returns the worst outage, or else the share of the bad requests if they outweigh that outage.
//
// An outage of some requests leads if it explains at least half of the bad ones, because it says
// more. Any other outage leads if most of its requests are not among the bad ones, as they waited
// and then succeeded. The wait for the service to boot is no harm.
std::optional<Note> largest_harm(const MeasuredRun& run, const std::vector<OutageReport>& reports,
                                 const MetricValue& availability) {
  const std::uint64_t failures = run.aftermath.failure_latencies.count();
  std::uint64_t bad = 0;
  std::string reduced;
  if (availability.is_observed() && availability.value < availability_metric.calm_value) {
    bad = availability_metric.calm_value - availability.value;
    reduced = "availability is " + metric_words(MetricUnit::share, availability.value);
  } else if (failures > 0) {
    const std::uint64_t all = failures + run.aftermath.latencies.count();
    bad = std::max<std::uint64_t>(1, MetricValue::quotient(MetricUnit::share, failures, all).value);
    // The headline leads with a greater share anyway.
    if (2 * failures <= all) reduced = share_text(failures, all) + " of the requests failed";
  }
  const auto has_partial_failures = [](const OutageReport& each) {
    return each.requests.kind != RequestSet::Kind::all && each.has_failures;
  };
  const auto harm = [&](const OutageReport& each) {
    const bool has_most_failures = 2 * each.outage.failures >= failures;
    return has_partial_failures(each) && has_most_failures ? std::max(each.harm, bad) : each.harm;
  };
  const OutageReport* worst = nullptr;
  for (const OutageReport& each : reports) {
    const bool is_boot = each.outage.is_first && !each.has_failures && each.causes.empty();
    if (!is_boot && (worst == nullptr || harm(each) > harm(*worst))) worst = &each;
  }
  if (worst != nullptr &&
      (has_partial_failures(*worst) ? 2 * harm(*worst) >= bad : harm(*worst) >= 2 * bad)) {
    const std::string text = outage_text(run.scenario, *worst) + other_requests_text(*worst);
    return worst->requests.kind == RequestSet::Kind::all
               ? Note("outage", joined({text, reduced}, "; "))
               : Note("partial_outage", text);
  }
  return reduced.empty() ? std::nullopt : std::optional(Note("reduced_availability", reduced));
}

// Says that a bound on the count or a percentile of requests cannot show an outage of a closed
// loop.
std::optional<Note> note_on_omitted_requests(const Scenario& scenario,
                                             const std::vector<OutageReport>& reports) {
  const auto hits_all = [](const OutageReport& each) {
    return each.requests.kind == RequestSet::Kind::all && !each.outage.is_first;
  };
  if (!scenario.expect || std::ranges::none_of(reports, hits_all) ||
      !scenario.workload->is_closed_loop())
    return {};
  const std::vector<Requirement>& bounds = scenario.expect->bounds;
  const auto counts_requests = [](const Requirement& each) {
    return each.metric.is_share_of_failures() ||
           each.metric.statistic == RequestStatistic::percentile;
  };
  const auto sees_outages = [](const Requirement& each) { return each.metric.is_guardrail; };
  const auto bound = std::ranges::find_if(bounds, counts_requests);
  if (bound == bounds.end() || std::ranges::any_of(bounds, sees_outages)) return {};
  return Note("coordinated_omission",
              formatted("a closed loop sends few requests into an outage, so {} hardly shows it; "
                        "bound longest_outage or availability too",
                        bound->metric.name),
              "expect." + bound->metric.name);
}

Note finding_on(const Scenario& scenario, const OutageReport& report, Time end_of_run) {
  const Outage& outage = report.outage;
  std::string text = formatted(
      "{}, {}{}{}", outage_text(scenario, report), period_text(outage, end_of_run),
      outage.pause == Duration{} ? ""
                                 : formatted(" (less {} without requests)", rounded(outage.pause)),
      other_requests_text(report));
  if (outage.is_final && outage.to < end_of_run) text += ", and none was sent after that";
  text.replace(0, 1, upper(text.substr(0, 1)));
  std::vector<std::string> causes;
  for (const OutageCause& each : report.causes)
    causes.push_back(formatted("without {}, that shrinks to {}", each.description,
                               rounded(each.remaining_downtime)));
  text = joined({text, joined(causes, "; ")}, ": ");
  text = joined({text, joined(messages_of(report.observations), "; ")}, ". Observed: ");
  Note finding = report.requests.kind == RequestSet::Kind::all ? Note("outage", text)
                                                               : Note("partial_outage", text);
  return finding.with("from", outage.from)
      .with("to", outage.to)
      .with("downtime_ns", outage.downtime());
}

// Describes the faults that met no request. That would be noise for a script, which places its few
// requests around the faults on purpose, and for random faults, of which some often miss the
// requests. A fault that repeats has tested something if any of its firings has met a request.
std::vector<std::string> idle_faults_of(const RunView& run) {
  if (run.observer.history().invoked_count() == 0 || run.scenario.workload->script ||
      run.scenario.has_template() || !run.demands.stands_alone ||
      !run.observer.violations().empty())
    return {};
  std::vector<const FaultRecord*> idle_firings;
  std::set<std::size_t> effective;  // These are indexes into the schedule.
  for (const FaultRecord& each : run.injector.history()) {
    const Fault& fault = each.fault;
    const Time end = fault.lasts ? saturating_add(fault.at, *fault.lasts) : Time::max();
    const FaultProperties kind = properties_of(fault.action);
    if (!each.fired || kind.instant || kind.needs == FaultNeeds::clients) continue;
    if (run.observer.metrics().was_idle({fault.at, end})) {
      idle_firings.push_back(&each);
    } else {
      effective.insert(each.schedule_index);
    }
  }
  std::vector<std::string> idle;
  for (const FaultRecord* each : idle_firings) {
    if (effective.contains(each->schedule_index)) continue;
    idle.push_back(
        formatted("{} at {}", name_of(each->fault.action), to_brief_text(each->fault.at)));
  }
  return idle;
}

}  // namespace

OutageFindings observe_outages(const MeasuredRun& run) {
  OutageFindings found;
  found.idle_faults = idle_faults_of(run).size();
  if (!run.is_recorded() || run.scenario.has_template()) return found;
  const ClientMetrics& clients = run.observer.metrics();
  const Time now = run.world.now();
  std::vector<OutageReport>& reports = found.reports;
  const auto add = [&](const std::optional<Outage>& outage) {
    const auto is_same = [&](const OutageReport& each) { return each.outage.from == outage->from; };
    if (outage && std::ranges::none_of(reports, is_same)) reports.push_back({{}, *outage});
  };
  add(clients.outages().longest(now));
  // The wait for a service to boot must not hide what happened later.
  add(clients.outages().longest_after_first_success(now));
  if (run.aftermath.all_requests.is_down) add(clients.outages().ongoing(now));
  if (const auto partial = clients.worst_partial_outage(now)) reports.push_back(*partial);
  for (OutageReport& each : reports) {
    each.harm = harm_of(each, run);
    add_observations(run, each);
  }
  found.impact = lasting_impact(run);
  return found;
}

Report report_outages(const MeasuredRun& run, Time measured_until, const MetricValues& metrics,
                      OutageFindings& outages) {
  std::erase_if(outages.reports, [](const OutageReport& each) { return !each.is_worth_reporting; });
  Report report;
  for (const OutageReport& each : outages.reports)
    report.findings.push_back(finding_on(run.scenario, each, measured_until));
  if (run.is_recorded() && !outages.impact && !run.scenario.has_template())
    outages.impact = largest_harm(run, outages.reports, metrics.of(availability_metric.name));
  if (const std::optional<Note> note = note_on_omitted_requests(run.scenario, outages.reports))
    report.notes.push_back(*note);
  return report;
}

Report report_tcp_backoff(const RunView& run) {
  const auto& [path, length, until] = run.world.counters().longest_hold;
  // One or two losses in a row are normal. Three retransmissions take about 200 + 400 + 800 ms.
  constexpr Duration notable_backoff = 1400_ms;
  Report report;
  if (!run.is_recorded() || length < notable_backoff) return report;
  report.findings.push_back(
      Note("tcp_backoff",
           formatted(
               "TCP held up a message from {} to {} for {}, until {}: its retransmissions back off",
               run.world.name(path.from), run.world.name(path.to), rounded(length),
               to_brief_text(until)))
          .with("held_ns", length)
          .with("until", until));
  return report;
}

Report report_failing_clients(const MeasuredRun& run) {
  Report report;
  if (!run.is_recorded() || run.scenario.has_template()) return report;
  if (const std::uint64_t abandoned = run.observer.operation_counts().abandoned; abandoned > 0)
    report.findings.push_back(
        Note("requests_abandoned", abandoned_text(abandoned)).with("count", abandoned));
  std::set<NodeId> clients = run.aftermath.open_requests.failing_clients;
  const std::set<NodeId>& earlier = run.observer.metrics().failing_clients();
  clients.insert(earlier.begin(), earlier.end());
  // A handful of failures falls on few clients by chance. The finding also says little unless at
  // least half of the clients were spared, and the others are few enough to name.
  constexpr std::uint64_t min_failures = 5;
  constexpr std::uint32_t max_named_clients = 4;
  if (run.aftermath.failure_latencies.count() < min_failures ||
      clients.size() > std::min(run.scenario.client_count() / 2, max_named_clients))
    return report;
  const std::vector nodes(clients.begin(), clients.end());
  Findings findings(run.scenario.node_names());
  report.findings.push_back(
      findings.add("few_clients_failed", {"All failed requests were those of {}", nodes})
          .with("clients", findings.names_of(nodes)));
  return report;
}

Report report_idle_faults(const RunView& run) {
  Report report;
  const std::vector<std::string> idle = idle_faults_of(run);
  if (idle.empty()) return report;
  constexpr std::size_t max_listed_faults = 3;
  report.notes.push_back(
      {"idle_faults",
       formatted("{} met no request, and so tested nothing that clients see: {}",
                 counted(idle.size(), "fault"), first_few(idle, max_listed_faults))});
  return report;
}

}  // namespace ballast
