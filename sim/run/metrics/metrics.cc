#include "sim/run/metrics/metrics.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/check/lost_writes.h"
#include "sim/run/findings/outages.h"
#include "sim/run/metrics/aftermath.h"
#include "sim/scenario/stores.h"

namespace ballast {

namespace {

const MetricInfo& service_metric(std::string_view name) {
  const auto found = std::ranges::find(service_metrics, name, &MetricInfo::name);
  SIM_ASSERT(found != std::end(service_metrics), "service_metrics lists each metric that is set");
  return *found;
}

// Whether the service counts as down at the end. The last request of a lossy service may have
// failed by chance. So the ongoing outage must be the longest one, or too long a streak for bad
// luck. REQUIRES an ongoing outage.
bool is_down_at_end(const RunContext& run) {
  const HistoryRecorder& history = run.observer.history();
  const OutageTracker& outages = run.observer.metrics().outages();
  const Time now = run.world.now();
  SIM_ASSERT(outages.ongoing(now).has_value(), "an outage is under way at the end");
  const Outage last = *outages.ongoing(now);
  if (run.scenario.workload->may_be_over(now) && last.to < now)
    return false;  // The workload has ended, so the service may have recovered unnoticed.
  const std::uint64_t invoked = history.invoked_count();
  return outages.longest(now)->is_final ||
         is_streak_significant(last.requests, invoked - history.ended_count(Completion::ok),
                               invoked, invoked);
}

void measure_requests(const RunContext& run, const Aftermath& aftermath, MetricValues& values) {
  RunOutcome& outcome = run.outcome;
  const ClientMetrics& clients = run.observer.metrics();
  outcome.longest_outage = clients.outages().longest(run.world.now());
  outcome.ends_in_outage = aftermath.outage_has_failures && is_down_at_end(run);
  if (outcome.longest_outage)
    values.set(service_metric("longest_outage"), outcome.longest_outage->downtime());
  if (const auto write_outage = clients.write_outages().longest(run.world.now()))
    values.set(service_metric("write_outage"), write_outage->downtime());
  outcome.open_requests = aftermath.open_requests;
  AvailabilityTally tally = clients.availability();
  tally.good += aftermath.open_requests.good;
  tally.all += aftermath.open_requests.all;
  if (const auto share = tally.value())
    values.set(service_metric("availability"), *share, scale_of(MetricUnit::share));
}

// Returns the size of a group whose leader the faults have missed by chance, while they hit other
// members. Returns 0 if there is none, if there was a failover, or if a fault aims by leadership.
std::uint32_t spared_leader_group_size(const RunContext& run, const Service& service) {
  if (!service.failovers().empty() || run.injector.asks_for_leader()) return 0;
  for (const NodeId leader : run.observer.leaders().in_office()) {
    if (!service.has_node(leader)) continue;
    const NodeSet members = run.observer.voters()[run.observer.group_of(leader)].members();
    const auto hits_only_followers = [&](const FaultPeriod& fault) {
      if (fault.node) return fault.node != leader && members.contains(fault.node);
      return fault.name == "cut" && fault.links.intersects({members, members});
    };
    const std::span<const FaultPeriod> faults = run.observer.checks().faults().periods();
    if (std::ranges::any_of(faults, hits_only_followers) &&
        std::ranges::count(faults, leader, &FaultPeriod::node) == 0)
      return members.size();
  }
  return 0;
}

void measure_leaders(const RunContext& run, const Service& service, MetricValues& values) {
  for (const Failover& each : service.failovers()) {
    if (each.is_complete) run.outcome.failovers.record(each.length());
    run.outcome.ends_in_failover |= !each.is_complete;
  }
  if (!service.failovers().empty()) {
    values.set(service_metric("failover_time"),
               std::ranges::max(service.failovers(), {}, &Period::length).length());
  }
  std::uint64_t elections = 0;
  for (const Tenure& each : run.observer.leaders().tenures()) {
    elections += service.has_node(each.node) && !each.is_renewal;
    run.outcome.has_serving_leader |= service.gets_requests(each.node);
  }
  values.set(service_metric("elections"), elections);
  run.outcome.spared_leader_group_size = spared_leader_group_size(run, service);
}

// Names the replica that has been behind for longest. REQUIRES a lag.
Note still_behind(const RunContext& run, const std::vector<CatchUpTracker::Lag>& lags) {
  const CatchUpTracker::Lag worst = std::ranges::min(lags, {}, &CatchUpTracker::Lag::since);
  const std::string node(run.world.name(worst.node));
  std::string text = formatted("{} is still behind at the end, after {}", node,
                               rounded(run.world.now() - worst.since));
  if (worst.snapshots > 1)
    text += formatted(" and {} snapshots in a row (the log behind a snapshot may be too short)",
                      worst.snapshots);
  if (lags.size() > 1) text += formatted("; {} replicas are behind in all", lags.size());
  return Note("replica_behind", text)
      .with("node", node)
      .with("since", worst.since)
      .with("snapshots", worst.snapshots)
      .with("replicas", lags.size());
}

// Whether the group may have replicas although it has shown no log. Only its facts can tell whether
// a program replicates one.
bool may_hide_log(const NodeGroup& group) {
  return group.count > 1 && !group.abilities.has(Ability::declared_types) && !group.forwards() &&
         !group.traits().independent_nodes;
}

// Leaves a bound on catch_up_time unjudged, and makes its run inconclusive.
void give_up_on_catch_ups(const RunContext& run, std::string_view why) {
  if (!run.demands.judges_objectives || !has_bound_on("catch_up_time", run.scenario)) return;
  run.outcome.reasons.push_back(
      {"catch_up_unknown", formatted("catch_up_time cannot be judged: {}", why)});
}

void measure_catch_ups(const RunContext& run, const Service& service, MetricValues& values) {
  const Time now = run.world.now();
  // Some entry is on its way in most healthy runs, and gets as much time as a request does.
  const Duration timeout = run.scenario.workload ? run.scenario.workload->timeout : Duration{};
  std::vector<OngoingPeriod>& periods = run.outcome.ongoing_periods;
  const auto followed = std::ranges::find(periods, "catch_up_time", &OngoingPeriod::metric);
  std::optional<Duration> longest;
  std::vector<CatchUpTracker::Lag> lags;
  for (std::size_t group = 0; group < run.scenario.groups.size(); ++group) {
    if (!service.has_group(group)) continue;
    const CatchUpTracker& tracker = run.observer.catch_ups()[group];
    const std::optional<Duration> of_group = tracker.longest(now);
    if (const NodeGroup& nodes = run.scenario.groups[group]; !of_group && may_hide_log(nodes))
      return give_up_on_catch_ups(
          run, formatted("the group {} has stated no facts of a log, such as decided", nodes.name));
    if (followed == periods.end() ? tracker.is_in_doubt(now) : !followed->is_known)
      return give_up_on_catch_ups(
          run,
          "a node has left out a slot that others have decided, so it either lacks the entry or "
          "has not stated decided or snapshot_installed for it");
    longest = std::max(longest, of_group);
    for (const CatchUpTracker::Lag& each : tracker.lags()) {
      if (each.is_recovering || now - each.since > timeout) lags.push_back(each);
    }
  }
  if (!longest) return give_up_on_catch_ups(run, "no group has committed entries of a log");
  values.set(service_metric("catch_up_time"), *longest);
  if (lags.empty()) return;
  // A catch-up that no copy of the run has followed may never end.
  if (followed == periods.end())
    periods.push_back({"catch_up_time", *longest, /*has_ended=*/false});
  if (run.options.recorder != nullptr) run.outcome.findings.push_back(still_behind(run, lags));
}

// Whether the final value of the metric is only a lower bound.
bool is_unfinished(const RunOutcome& outcome, std::string_view metric) {
  const auto period = std::ranges::find(outcome.ongoing_periods, metric, &OngoingPeriod::metric);
  if (period != outcome.ongoing_periods.end()) return !period->has_ended;
  if (metric == "last_failure") return outcome.open_failures > 0 || outcome.ends_in_outage;
  return metric == "failover_time" && outcome.ends_in_failover;
}

// Whether requests still fail at the end of the run, while a limit on last_failure lies after it.
// They may or may not stop failing in time.
bool ends_before_limit_on_failures(const RunOutcome& outcome, const Requirement& required) {
  return required.limits("last_failure") && is_unfinished(outcome, "last_failure") &&
         required.is_met_by(static_cast<std::uint64_t>(outcome.measured_until.ns));
}

void give_up_on_last_failure(const RunContext& run) {
  if (!run.scenario.expect || !run.demands.judges_objectives) return;
  for (const Requirement& each : run.scenario.expect->bounds) {
    if (!ends_before_limit_on_failures(run.outcome, each)) continue;
    run.outcome.reasons.push_back(
        Note("failures_outlast_run",
             formatted("last_failure cannot be judged: requests still fail when the run ends at "
                       "{}, before the bound {}; let it run for longer",
                       run.world.now() - Time{}, bound_text(each)))
            .with("metric", each.metric.name));
  }
}

// Whether a run without a failover meets a limit on failover_time. A leader that hangs and is never
// replaced has no failover either. So the limit is missed if requests failed until the end, or for
// longer than the limit after the first success.
bool has_kept_working_leader(const RunOutcome& outcome, const Requirement& limit) {
  if (!outcome.has_serving_leader || outcome.ends_in_outage) return false;
  const std::optional<Outage>& outage = outcome.longest_outage;
  if (!outage || outage->failures == 0) return true;
  return !outage->is_final &&
         (outage->is_first || limit.is_met_by(static_cast<std::uint64_t>(outage->downtime().ns)));
}

Note missed_bound(const RunOutcome& outcome, const Requirement& required) {
  const Metric& metric = required.metric;
  const std::optional<std::uint64_t> final_value = final_metrics_of(outcome).value(metric);
  const std::optional<std::uint64_t> value_within_run = metrics_of(outcome).value(metric);
  std::string value =
      final_value ? "is " + metric_words(metric.unit, *final_value) : "has no value in this run";
  if (final_value && is_unfinished(outcome, metric.name)) {
    value = formatted("is at least {}, as the run ends {}", metric_words(metric.unit, *final_value),
                      metric.name == "failover_time"   ? "without a leader"
                      : metric.name == "catch_up_time" ? "with a replica behind"
                      : metric.name == "last_failure"  ? "while requests fail"
                                                       : "in an outage");
  } else if (!final_value && metric.name == "failover_time" && outcome.has_serving_leader &&
             outcome.longest_outage) {
    value += formatted(", although no request succeeded for {}",
                       rounded(outcome.longest_outage->downtime()));
  } else if (final_value && final_value != value_within_run) {
    value += " with its part after the end of the run";
  } else if (metric.name == "longest_outage" && final_value && outcome.longest_outage->is_first) {
    value += " before the first answer (see workload.start)";
  }
  Note missed(
      "bound_missed",
      formatted("{} {}, but the scenario expects {}", metric.name, value, bound_text(required)),
      "expect." + metric.name);
  return missed.with("metric", metric.name)
      .with("relation", required.sign())
      .with_json("bound", metric_decimal(metric.unit, required.bound))
      .with_json("value", final_value ? metric_decimal(metric.unit, *final_value) : "null")
      .with("unfinished", is_unfinished(outcome, metric.name));
}

// Whether `expect` has a limit on lost_writes that this count meets, and a higher one might miss.
bool is_within_limit_on_losses(const Scenario& scenario, std::uint64_t lost) {
  const auto is_met_limit = [&](const Requirement& bound) {
    return bound.limits("lost_writes") && bound.is_met_by(lost * scale_of(bound.metric.unit));
  };
  return scenario.expect && std::ranges::any_of(scenario.expect->bounds, is_met_limit);
}

bool final_reads_missed_keys(const RunContext& run) {
  const Scenario& scenario = run.scenario;
  return scenario.workload && scenario.workload->final_reads && run.demands.judges_objectives &&
         run.observer.violations().empty() &&
         has_unread_write(run.observer.history().kept_operations(),
                          scenario.workload->final_reads->at);
}

}  // namespace

MetricValues measure_service(const RunContext& run, bool was_stopped) {
  RunOutcome& outcome = run.outcome;
  outcome.measured_until = run.world.now();
  outcome.throughput = run.observer.metrics().throughput(run.world.now());
  const Service service(run);
  MetricValues values;
  Aftermath aftermath = find_aftermath(run, service, was_stopped);
  measure_requests(run, aftermath, values);
  outcome.latencies = std::move(aftermath.latencies);
  outcome.failures = std::move(aftermath.failure_latencies);
  outcome.open_failures =
      outcome.failures.count() - run.observer.history().failure_latencies().count();
  if (run.observer.history().invoked_count() > 0) {
    const Time last =
        outcome.open_failures > 0 ? run.world.now() : run.observer.metrics().last_failure();
    values.set(service_metric("last_failure"), last - Time{});
  }
  outcome.clients_of_open_failures = std::move(aftermath.clients_of_open_failures);
  outcome.are_open_failures_estimated = aftermath.is_estimated;
  outcome.ongoing_periods = std::move(aftermath.ongoing_periods);
  give_up_on_last_failure(run);
  measure_leaders(run, service, values);
  measure_catch_ups(run, service, values);
  std::uint64_t messages = 0;
  for (NodeId node{1}; node.value <= run.world.node_count(); node = node.next()) {
    if (service.has_node(node)) messages += run.world.machine(node).messages_sent;
  }
  values.set(service_metric("messages_per_operation"), messages, outcome.throughput.ok);
  if (run.options.recorder != nullptr) observe_outages(run, service, values);
  note_idle_faults(run);
  return values;
}

void report_metrics(const RunContext& run, const MetricValues& service_values) {
  MetricValues& values = run.outcome.metrics =
      run.observer.measure(run.world.now(), run.world.last_event());
  for (const auto& [info, value] : service_values.all()) {
    if (values.find(info.name) == nullptr) values.set(info, value, scale_of(info.unit));
  }
  const HistoryRecorder& history = run.observer.history();
  if (!history.keeps_operations()) return;
  const auto has_succeeded = [&](Operation operation) {
    return run.observer.metrics().operations()[static_cast<std::size_t>(operation)].ok > 0;
  };
  // Only reads, or the checks of a replicated log, can tell that no write is lost. A violation
  // stops the run before they do.
  const bool would_notice_loss =
      (run.observer.decisions() > 0 && is_held_to_linearizability(run.scenario)) ||
      (has_succeeded(Operation::read) && !has_succeeded(Operation::add));
  const std::uint64_t lost =
      has_succeeded(Operation::read) ? count_lost_writes(history.kept_operations()) : 0;
  if (final_reads_missed_keys(run)) {
    run.outcome.has_incomplete_final_reads = true;
    run.outcome.notes.push_back(incomplete_final_reads_note());
    if (is_within_limit_on_losses(run.scenario, lost))
      run.outcome.reasons.push_back(
          {"final_reads_incomplete",
           "lost_writes cannot be judged: the final reads are incomplete"});
  }
  if (lost > 0 || (would_notice_loss && run.observer.violations().empty()))
    values.set(service_metric("lost_writes"), lost);
}

RunMetrics metrics_of(const RunOutcome& outcome) {
  return {{outcome.latencies, outcome.failures, outcome.throughput},
          outcome.metrics,
          outcome.spared_leader_group_size};
}

RunMetrics final_metrics_of(const RunOutcome& outcome) {
  RunMetrics metrics{{outcome.latencies, outcome.failures, outcome.throughput},
                     {},
                     outcome.spared_leader_group_size};
  for (auto [info, value] : outcome.metrics.all()) {
    for (const OngoingPeriod& each : outcome.ongoing_periods) {
      if (each.metric == info.name)
        value = std::max(value, static_cast<std::uint64_t>(each.length.ns));
    }
    metrics.others.set(info, value, scale_of(info.unit));
  }
  return metrics;
}

bool meets(const RunOutcome& outcome, const Requirement& required) {
  const std::optional<std::uint64_t> final_value = final_metrics_of(outcome).value(required.metric);
  const std::string& name = required.metric.name;
  if (required.is_limit() && is_unfinished(outcome, name)) return false;
  if (name == "failover_time" && !final_value && required.sign().starts_with('<'))
    return has_kept_working_leader(outcome, required);
  return final_value && required.is_met_by(*final_value);
}

Note incomplete_final_reads_note() {
  return {
      "final_reads_incomplete",
      "some written keys were not read after workload.final_reads.at, so lost_writes may be too "
      "low; the clients and the store must be up for these reads, and their interval long enough",
      "workload.final_reads"};
}

Note bounds_need_own_faults() {
  return {"bounds_need_own_faults",
          "the bounds of expect are for the scenario's own faults, and are not judged under random "
          "ones (off: --profile none)",
          "expect"};
}

void judge_bounds(const Scenario& scenario, const RunDemands& demands, RunOutcome& outcome) {
  if (!scenario.expect || scenario.expect->bounds.empty()) return;
  if (!demands.judges_objectives) return outcome.notes.push_back(bounds_need_own_faults());
  if (outcome.verdict == Verdict::violated && !outcome.as_expected) return;
  if (outcome.cut_short && outcome.verdict == Verdict::inconclusive) {
    // The run may have missed a bound, so the other seeds of a sweep cannot make up for it.
    outcome.too_little_work_count = 0;
    return outcome.notes.push_back({"bounds_need_whole_run",
                                    "the bounds of expect are not judged: the run was cut short",
                                    "expect"});
  }
  const bool is_catch_up_unknown =
      std::ranges::count(outcome.reasons, "catch_up_unknown", &Note::code) > 0;
  for (const Requirement& required : scenario.expect->bounds) {
    if (is_catch_up_unknown && required.metric.name == "catch_up_time") continue;
    if (ends_before_limit_on_failures(outcome, required)) continue;
    if (!meets(outcome, required)) outcome.missed.push_back(missed_bound(outcome, required));
  }
}

}  // namespace ballast
