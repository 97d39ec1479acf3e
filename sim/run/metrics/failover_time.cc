// The metric failover_time. The timeline of leaders (sim/fault/leader_timeline.h) knows of a leader
// that is gone. One that stays in office and serves nobody shows only in the clients' writes.
#include <algorithm>

#include "sim/run/metrics/outage.h"

namespace ballast {
namespace {

constexpr MetricInfo failover_time_metric{
    .name = "failover_time",
    .unit = MetricUnit::duration,
    .summary =
        "The longest time without a leader, or write_outage if that is longer; without writes, "
        "longest_outage takes that place. A leader is lost when it crashes, freezes, steps down or "
        "cannot reach a quorum.",
    .shown = MetricShown::after_trouble};

// `leaders` are those of the run or of its copy. A failover that begins after the run is left out.
MetricValue time_without_leader(const MeasuredRun& run, const LeaderTimeline& leaders, Time now) {
  Duration longest;
  bool is_under_way = false;
  for (const Failover& each : leaders.failovers(now)) {
    if (!run.service.has_node(each.old_leader) || each.from > run.world.now()) continue;
    longest = std::max(longest, each.length());
    is_under_way |= !each.is_complete;
  }
  return is_under_way ? MetricValue::at_least(longest).because("failover_unfinished",
                                                               "the run ends without a leader")
                      : MetricValue::exact(longest);
}

// A workload without writes has only its other requests to show whether the leader serves.
const RequestTally& witnesses(const ClientMetrics& requests) {
  return requests.writes().begun() > 0 ? requests.writes() : requests.measured();
}

// If either is only a lower limit, so is the result.
MetricValue longer_of(const MetricValue& leaderless, const MetricValue& write_outage) {
  if (!write_outage.is_observed()) return leaderless;
  MetricValue longer = leaderless.is_exact() ? write_outage : leaderless;
  longer.value = std::max(leaderless.value, write_outage.value);
  return longer;
}

class FailoverTime final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    if (!run.service.has_had_leader()) return no_leader_observed();
    return longer_of(time_without_leader(run, run.observer.leaders(), run.world.now()),
                     longest_outage(run, witnesses(run.requests)));
  }

  MetricValue follow(const MeasuredRun& run, Continuation& copy,
                     const Requirement& bound) const override {
    if (!run.service.has_had_leader()) return no_leader_observed();
    const auto leaderless = [&] {
      return time_without_leader(run, copy.simulation().observer.leaders(), copy.now());
    };
    while (!leaderless().is_exact() && leaderless().value <= bound.bound &&
           copy.step_towards(bound.as_duration()))
      continue;
    const MetricValue write_outage = longest_outage(
        run, witnesses(copy.simulation().observer.metrics()), copy, bound.as_duration());
    return longer_of(leaderless(), write_outage);
  }

  bool only_grows() const override { return true; }

  Report report(const MeasuredRun& run) const override {
    return report_hidden_leaders(run, run.service, failover_time_metric);
  }
};

const RegisterMetric<FailoverTime> registered_failover_time({.info = failover_time_metric,
                                                             .rank = 50});

}  // namespace
}  // namespace ballast
