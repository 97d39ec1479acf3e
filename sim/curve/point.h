// Sums up the runs at one load, and says what they prove about it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "sim/curve/load_point.h"
#include "sim/trials/boundary.h"
#include "sim/trials/measure.h"

namespace ballast {

struct CurvePoint : RequestCounts {
  OfferedLoad load;
  // There is one under the name of each metric, unless no run is complete.
  std::map<std::string, MetricEstimate, std::less<>> estimates;
  std::uint64_t throughput = 0;  // in thousandths per second
  // Each entry holds the mean share of all runs, and the node of the first run.
  std::vector<std::vector<BusiestNode>> busiest_by_group;
  std::string seeds;  // These are the seeds of its runs.
  std::vector<FailureCount> failures;

  // A point without a complete run is clearly false in both.
  Certainty keeps_up = Certainty::clearly_false;
  Certainty meets_objective = Certainty::clearly_false;  // This includes keeping up.
  MissedBounds missed;                                   // The capacity counts as a bound too.
  // This is set if some run has only a lower limit that does not meet an objective, as when it
  // has ended during the outage that the objective bounds.
  std::optional<UndecidedTotal> unfinished;
  bool is_settled = true;  // See sim/measure/steadiness.h.

  // Such a point has a goodput, but no steady latency.
  bool is_overloaded() const { return !is_likely(keeps_up); }
  // The estimate has no runs if none has the metric.
  MetricEstimate estimate(std::string_view metric) const;
  // Returns the busiest node of all groups.
  BusiestNode busiest(Resource resource) const;
  // Returns the share of the busiest resource of a group, in millionths.
  std::uint64_t utilisation(std::size_t group) const;
  bool has_full_resource() const;
};

// Leaves out the runs that have not completed their window. Each objective bounds one of the
// metrics. See RequestCounts::keep_up() for the cost of the faults.
CurvePoint point_of(OfferedLoad load, const MeasuredCell& cell, std::span<const Metric> metrics,
                    std::span<const Requirement> objectives, std::uint64_t cost_of_faults);

}  // namespace ballast
