// The metrics longest_outage and write_outage; see sim/measure/outages.h for what an outage is.
//
// The metric failover_time builds on them. The timeline of leaders (sim/fault/leader_timeline.h)
// knows of a leader that is gone. One that stays in office and serves nobody shows only in the
// clients' writes.
#include <algorithm>

#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

MetricValue outlasting_workload(Duration length) {
  return MetricValue::at_least(length).because(
      "outage_outlasts_workload",
      "the last requests failed, and no later one shows whether the service came back",
      "let the workload go on to the end of the run");
}

MetricValue unfinished_outage(Duration length) {
  return MetricValue::at_least(length).because("outage_unfinished", "the run ends in an outage");
}

// Each of these picks the requests whose outages count in a metric.
const RequestTally& selected_requests(const ClientMetrics& all, const Metric& metric) {
  return all.of(metric);
}
const RequestTally& write_requests(const ClientMetrics& all, const Metric&) { return all.writes(); }

// Returns the longest downtime of the requests, and nothing if there were none. Like an open
// request, the outage at the end of the run counts as it would end.
MetricValue outage_of(const RequestTally& requests, const MeasuredRun& run, const Metric& metric) {
  if (const std::optional<Outage>& longest = requests.longest_outage()) {
    if (requests.is_down()) return unfinished_outage(longest->downtime());
    const Outage last = requests.final_outage(run.world.now(), /*may_be_over=*/false).outage;
    return MetricValue::exact(std::max(longest->downtime(), last.downtime()));
  }
  if (!requests.selection().has_only_writes) return no_requests(metric);
  return MetricValue{}.because("no_writes", "no operation changed data",
                               "add writes to workload.operations");
}

// Does the same, but follows an outage that is under way until it ends or exceeds the bound.
// The `requests` are those of the copy.
MetricValue followed_outage_of(const RequestTally& requests, const MeasuredRun& run,
                               Continuation& copy, const Requirement& bound) {
  if (!requests.longest_outage()) return outage_of(requests, run, bound.metric);
  const auto last = [&] {
    return requests.final_outage(copy.now(), run.scenario.workload->may_be_over(copy.now()));
  };
  while (!last().has_ended && last().outage.downtime() <= bound.as_duration() &&
         copy.step_towards(bound.as_duration()))
    continue;
  const Duration length = std::max(requests.longest_outage()->downtime(), last().outage.downtime());
  if (!last().has_ended) return unfinished_outage(length);
  return last().outlasts_workload ? outlasting_workload(length) : MetricValue::exact(length);
}

template <auto Pick>
MetricValue longest_outage(const MeasuredRun& run, const Metric& metric) {
  return outage_of(Pick(run.requests, metric), run, metric);
}

template <auto Pick>
MetricValue follow_outage(const MeasuredRun& run, Continuation& copy, const Requirement& bound) {
  return followed_outage_of(Pick(copy.simulation().observer.metrics(), bound.metric), run, copy,
                            bound);
}

// `leaders` are those of the run or of its copy. A failover that begins after the run is left out,
// and so is the warm-up.
MetricValue time_without_leader(const MeasuredRun& run, const LeaderTimeline& leaders, Time now) {
  Duration longest;
  bool is_under_way = false;
  for (const Failover& each : leaders.failovers(now)) {
    if (!run.service.has_node(each.old_leader) || each.from > run.world.now()) continue;
    longest = std::max(longest, each.overlap({run.scenario.measured_from(), Time::max()}));
    is_under_way |= !each.is_complete;
  }
  return is_under_way ? MetricValue::at_least(longest).because("failover_unfinished",
                                                               "the run ends without a leader")
                      : MetricValue::exact(longest);
}

// If either is only a lower limit, so is the result.
MetricValue longer_of(const MetricValue& known, const MetricValue& outage) {
  if (!outage.is_observed()) return known;
  MetricValue longer = known.is_exact() ? outage : known;
  longer.value = std::max(known.value, outage.value);
  return longer;
}

MetricValue failover_time(const MeasuredRun& run, const Metric& metric) {
  if (!run.service.has_had_leader()) return no_leader_observed();
  MetricValue longest = time_without_leader(run, run.observer.leaders(), run.world.now());
  for (const RequestTally* each : run.requests.witnesses_of_leaders())
    longest = longer_of(longest, outage_of(*each, run, metric));
  return longest;
}

MetricValue follow_failover(const MeasuredRun& run, Continuation& copy, const Requirement& bound) {
  if (!run.service.has_had_leader()) return no_leader_observed();
  const auto leaderless = [&] {
    return time_without_leader(run, copy.simulation().observer.leaders(), copy.now());
  };
  while (!leaderless().is_exact() && leaderless().value <= bound.bound &&
         copy.step_towards(bound.as_duration()))
    continue;
  MetricValue longest = MetricValue::exact(0);
  for (const RequestTally* each : copy.simulation().observer.metrics().witnesses_of_leaders())
    longest = longer_of(longest, followed_outage_of(*each, run, copy, bound));
  return longer_of(leaderless(), longest);
}

const RegisterMetric longest_outage_metric(
    {.info = {.name = "longest_outage",
              .unit = MetricUnit::duration,
              .summary = "The longest downtime: a period in which requests waited or failed, and "
                         "none succeeded. A pause of all clients after its last failure, or after "
                         "the crash of a client, does not count.",
              .shown = MetricShown::after_trouble,
              .is_guardrail = true},
     .rank = 10,
     .tags = MetricTags::all_but_outcome,
     .only_grows = true,
     .value = longest_outage<selected_requests>,
     .follow = follow_outage<selected_requests>});

const RegisterMetric write_outage_metric(
    {.info = {.name = "write_outage",
              .unit = MetricUnit::duration,
              .summary = "The same as longest_outage, for the operations that change data.",
              .shown = MetricShown::on_request},
     .rank = 20,
     .only_grows = true,
     .value = longest_outage<write_requests>,
     .follow = follow_outage<write_requests>});

const RegisterMetric failover_time_metric(
    {.info = {.name = "failover_time",
              .unit = MetricUnit::duration,
              .summary = "The longest time without a leader, or the write_outage of the service or "
                         "of a shard if that is longer; without writes, longest_outage takes that "
                         "place. A leader is lost when it crashes, freezes, steps down or cannot "
                         "reach a quorum.",
              .shown = MetricShown::after_trouble},
     .rank = 50,
     .only_grows = true,
     .is_of_leaders = true,
     .value = failover_time,
     .follow = follow_failover});

}  // namespace
}  // namespace ballast
