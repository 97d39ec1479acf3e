// The metric failover_time; see sim/fault/leader_timeline.h for when a group has a working leader.
#include <algorithm>

#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

// Returns the longest of the service's failovers that began within the run.
MetricValue longest_failover(const MeasuredRun& run, const std::vector<Failover>& failovers) {
  std::optional<Duration> longest;
  bool has_ended = true;
  for (const Failover& each : failovers) {
    if (each.from > run.world.now() || !run.service.has_node(each.old_leader)) continue;
    longest = std::max(longest.value_or(Duration{}), each.length());
    has_ended &= each.is_complete;
  }
  if (!longest) return {};
  return has_ended ? MetricValue::exact(*longest)
                   : MetricValue::at_least(*longest).because("failover_unfinished",
                                                             "the run ends without a leader");
}

// Whether a run without a failover meets a limit on failover_time. A leader that hangs and is never
// replaced has no failover either. So the limit is missed if requests failed until the end, or for
// longer than the limit after the first success.
bool has_kept_working_leader(const MeasuredRun& run, const Requirement& limit) {
  const auto serves = [&](const Tenure& each) { return run.service.gets_requests(each.node); };
  if (std::ranges::none_of(run.observer.leaders().tenures(), serves) ||
      run.aftermath.ends_in_outage)
    return false;
  const std::optional<Outage> outage = run.observer.metrics().outages().longest(run.world.now());
  if (!outage || outage->failures == 0) return true;
  return !outage->is_final &&
         (outage->is_first || limit.is_met_by(static_cast<std::uint64_t>(outage->downtime().ns)));
}

class FailoverTime final : public RunMetric {
 public:
  MetricValue value(const MeasuredRun& run) const override {
    return longest_failover(run, run.service.failovers());
  }

  MetricValue follow(const MeasuredRun& run, Continuation& copy,
                     const Requirement& bound) const override {
    if (!value(run).is_observed()) {
      const bool is_met = bound.sign().starts_with('<') && has_kept_working_leader(run, bound);
      return is_met ? MetricValue::exact(0) : MetricValue{};
    }
    for (;;) {
      MetricValue longest = longest_failover(run, copy.observer().leaders().failovers(copy.now()));
      if (longest.is_exact() || longest.value > bound.bound ||
          !copy.step_towards(bound.as_duration()))
        return longest;
    }
  }
};

const RegisterMetric<FailoverTime> failover_time_metric(
    {.info = {.name = "failover_time",
              .unit = MetricUnit::duration,
              .summary = "The longest time for which a group had no working leader, after it had "
                         "had one. A leader is lost when it crashes, freezes or cannot reach a "
                         "quorum. One that steps down or is replaced was lost when the clients' "
                         "ongoing outage began, or at the latest when its successor stood."},
     .rank = 50});

}  // namespace
}  // namespace ballast
