#include "sim/output/outages.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/fault/following.h"
#include "sim/run/metrics/availability.h"

namespace ballast {
namespace {

// A finding is one sentence, so it lists only this many reasons or periods.
constexpr std::size_t max_listed_in_finding = 2;

Note note_on(const Blockage& blockage, const Scenario& scenario) {
  using enum Blockage::Kind;
  const std::string name = in_quotes(blockage.group);
  const auto of_group = [&](NoteCode code, std::string message) {
    return Note(code, std::move(message)).with("group", blockage.group);
  };
  switch (blockage.kind) {
    case group_down:
      return of_group("group_down", formatted("no node of {} is running", name));
    case change_unfinished:
      return of_group(
          "change_unfinished",
          formatted("no quorum, because a change of the voters of {} is unfinished", name));
    case too_few_running:
      return of_group(
                 "too_few_running",
                 formatted("no quorum, with {} of the {} {} of {} running", blockage.running,
                           blockage.voters, blockage.do_all_nodes_vote ? "nodes" : "voters", name))
          .with("running", blockage.running)
          .with("voters", blockage.voters);
    case group_partitioned:
      return of_group("group_partitioned", formatted("no quorum, because {} is partitioned", name));
    case group_cut_off:
      return of_group("group_cut_off", formatted("{} is cut off from {}",
                                                 in_quotes(scenario.workload->target), name))
          .with("proxy", scenario.workload->target);
    case clients_cut_off:
      return {"clients_cut_off", "the clients are cut off from " + name};
    case overloaded_cpu:
      break;
  }
  return {"cpu_overloaded", formatted("the CPU of {} is overloaded", blockage.overloaded_node)};
}

// The message lists several groups, but a note has room for the code and values of only one.
// REQUIRES a blockage.
Note note_on(const std::vector<Blockage>& blockages, const Scenario& scenario) {
  std::vector<Note> notes;
  for (const Blockage& each : blockages) notes.push_back(note_on(each, scenario));
  notes.front().message = first_few(messages_of(notes), max_listed_in_finding);
  return notes.front();
}

std::string period_text(const Period& period, Time end_of_run) {
  return formatted("from {} to {}", to_brief_text(period.from),
                   period.to == end_of_run ? "the end of the run" : to_brief_text(period.to));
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

// Returns a text such as "the crash of n2 at 3.000 s".
std::string cause_text(const OutageCause& cause, const Scenario& scenario,
                       const RunOutcome& outcome) {
  const Fault &scheduled = scenario.faults[cause.fault],
              &first = outcome.faults[cause.first_firing].fault;
  const std::string description =
      scheduled.action.is<RollingRestart>()
          ? formatted("{} from {} on", RollingRestart::name, to_brief_text(first.at))
      : cause.firings == 1 ? describe_fault(first, scenario.node_names())
                           : formatted("{} that recurs from {} on", name_of(scheduled.action),
                                       to_brief_text(first.at));
  return joined({"the", description, scheduled.id.empty() ? "" : formatted("({})", scheduled.id)},
                " ");
}

Note lasting_impact(const Explanation& explanation, const Scenario& scenario) {
  const Time from = explanation.down_since.value();
  if (!scenario.workload) {
    return Note("leaderless",
                formatted("{}without a leader from {} on",
                          scenario.groups.size() > 1 ? "a group is " : "", rounded(from - Time{})))
        .with("from", from);
  }
  Note impact("unavailable", formatted("unavailable from {} on", rounded(from - Time{})));
  if (!explanation.final_blockages.empty()) {
    const Note obstacle = note_on(explanation.final_blockages, scenario);
    impact.message += ": " + obstacle.message;
    impact.with("obstacle", obstacle);
  }
  return impact.with("from", from);
}

// Returns the worst outage, or else the share of the bad requests if they outweigh that outage.
//
// An outage of some requests leads if it explains at least half of the bad ones, because it says
// more. Any other outage leads if most of its requests are not among the bad ones, as they waited
// and then succeeded. The wait for the service to boot is no harm.
std::optional<Note> largest_harm(const Scenario& scenario, const RunOutcome& outcome) {
  const MetricValue availability = outcome.metrics.others.of(availability_metric.name);
  const std::uint64_t failures = outcome.metrics.requests.failed;
  std::uint64_t bad = 0;
  std::string reduced;
  if (availability.is_observed() && availability.value < availability_metric.calm_value) {
    bad = availability_metric.calm_value - availability.value;
    reduced = "availability is " + metric_words(MetricUnit::share, availability.value);
  } else if (failures > 0) {
    const std::uint64_t all = outcome.metrics.requests.count();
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
  for (const OutageReport& each : explanation_of(outcome).outages) {
    const bool is_boot = each.outage.is_first && !each.has_failures && each.causes.empty();
    if (each.is_worth_reporting && !is_boot && (worst == nullptr || harm(each) > harm(*worst)))
      worst = &each;
  }
  if (worst != nullptr &&
      (has_partial_failures(*worst) ? 2 * harm(*worst) >= bad : harm(*worst) >= 2 * bad)) {
    const std::string text = outage_text(scenario, *worst) + other_requests_text(*worst);
    return worst->requests.kind == RequestSet::Kind::all
               ? Note("outage", joined({text, reduced}, "; "))
               : Note("partial_outage", text);
  }
  return reduced.empty() ? std::nullopt : std::optional(Note("reduced_availability", reduced));
}

}  // namespace

std::string to_text(const RequestSet& set, const Scenario& scenario) {
  switch (set.kind) {
    case RequestSet::Kind::all:
      return "all requests";
    case RequestSet::Kind::writes:
      return "writes";
    case RequestSet::Kind::shard:
      return formatted("requests to shard {}", set.which);
    case RequestSet::Kind::client:
      return formatted("requests of c{}", set.which - scenario.server_count());
    case RequestSet::Kind::operation:
      break;
  }
  const auto operation = static_cast<Operation>(set.which);
  return operation == Operation::read ? "reads" : formatted("{} operations", name_of(operation));
}

std::vector<Note> observations_on(const OutageReport& report, const Scenario& scenario,
                                  const RunOutcome& outcome) {
  const Time end = outcome.service.measured_until;
  std::vector<Note> notes;
  std::vector<std::string> leaderless;
  for (const Period& each : report.leaderless) leaderless.push_back(period_text(each, end));
  if (!leaderless.empty())
    notes.push_back({"no_leader", "no leader " + first_few(leaderless, max_listed_in_finding)});
  if (!report.blockages.empty()) {
    Note& obstacle =
        notes.emplace_back(note_on(report.blockages, scenario)).with("at", report.middle());
    obstacle.message = formatted("at {}, {}", to_brief_text(report.middle()), obstacle.message);
  }
  for (const auto& [node, period] : report.downloads) {
    notes.push_back(Note("fetching_snapshot",
                         formatted("{} was fetching a snapshot or a log {}",
                                   scenario.node_names().label(node), period_text(period, end)))
                        .with("node", to_text(node)));
  }
  if (report.tcp_backoff_until)
    notes.push_back({"tcp_backoff", formatted("TCP was backing off until {}",
                                              to_brief_text(*report.tcp_backoff_until))});
  if (const std::vector<FailureRow> met = failure_rows(report.failures, scenario); !met.empty()) {
    notes.push_back({"requests_failed", formatted("{} of {}: {}", with_commas(met.front().count),
                                                  counted(report.outage.failures, "failure"),
                                                  met.front().label.text())});
  }
  return notes;
}

Note finding_on(const OutageReport& report, const Scenario& scenario, const RunOutcome& outcome) {
  const Time end_of_run = outcome.service.measured_until;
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
    causes.push_back(formatted("without {}, that shrinks to {}",
                               cause_text(each, scenario, outcome),
                               rounded(each.remaining_downtime)));
  text = joined({text, joined(causes, "; ")}, ": ");
  text = joined({text, joined(messages_of(observations_on(report, scenario, outcome)), "; ")},
                ". Observed: ");
  Note finding = report.requests.kind == RequestSet::Kind::all ? Note("outage", text)
                                                               : Note("partial_outage", text);
  return finding.with("from", outage.from)
      .with("to", outage.to)
      .with("downtime_ns", outage.downtime());
}

// A service that is down at the end may stay so for ever, which outweighs any other harm.
std::optional<Note> impact_of(const Scenario& scenario, const RunOutcome& outcome) {
  const Explanation& explanation = explanation_of(outcome);
  return explanation.down_since ? lasting_impact(explanation, scenario)
                                : largest_harm(scenario, outcome);
}

std::optional<Note> note_on_omitted_requests(const Scenario& scenario, const RunOutcome& outcome) {
  const auto hits_all = [](const OutageReport& each) {
    return each.is_worth_reporting && each.requests.kind == RequestSet::Kind::all &&
           !each.outage.is_first;
  };
  if (!scenario.expect || std::ranges::none_of(explanation_of(outcome).outages, hits_all) ||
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

}  // namespace ballast
