// Sums up the runs at one load, and says what they prove about it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "sim/curve/load_point.h"
#include "sim/measure/metric.h"

namespace ballast {

// What the runs say about a claim, such as "the system keeps up with this load". An answer is clear
// if the variation between the runs leaves it at least 95 % confidence.
enum class Certainty : std::uint8_t { clearly_false, likely_false, likely_true, clearly_true };
constexpr bool is_likely(Certainty certainty) { return certainty >= Certainty::likely_true; }
constexpr bool is_clear(Certainty certainty) {
  return certainty == Certainty::clearly_true || certainty == Certainty::clearly_false;
}

struct CurvePoint : RequestCounts {
  OfferedLoad load;
  // There is one for each metric of the PointCriteria.
  std::vector<MetricEstimate> estimates;
  std::uint64_t throughput = 0;  // in thousandths per second
  // Each entry holds the mean share of all runs, and the node of the first run.
  std::vector<BusyResources> busiest_by_group;

  // A point without a complete run is clearly false in both.
  Certainty keeps_up = Certainty::clearly_false;
  Certainty meets_objective = Certainty::clearly_false;  // This includes keeping up.
  // This is set if some run has only a lower limit that does not meet the objective, as when it
  // has ended during the outage that the objective bounds.
  std::optional<MetricValue> unfinished;
  // The backlog has clearly grown by at least this share of its mean, in millionths.
  std::uint64_t drift = 0;

  // Such a point has a goodput, but no steady latency.
  bool is_overloaded() const { return !is_likely(keeps_up); }
  // Both REQUIRE the metrics of the PointCriteria. The value is on the scale of MetricValue::value,
  // and is missing if no run has the metric.
  MetricEstimate estimate(std::span<const Metric> metrics, std::string_view name) const;
  std::optional<std::uint64_t> value(std::span<const Metric> metrics, std::string_view name) const;
  // Returns the busiest node of all groups.
  BusiestNode busiest(Resource resource) const;
  // Returns the share of the busiest resource of a group, in millionths.
  std::uint64_t utilisation(std::size_t group) const;
  bool has_full_resource() const;
};

struct PointCriteria {
  std::span<const Metric> metrics;
  std::optional<Requirement> objective;  // It bounds one of the metrics.
  std::uint64_t cost_of_faults = 0;      // See RequestCounts::keep_up().
  bool has_faults = false;
  // The load was chosen because the first half of its runs looked good. Such runs have often missed
  // the rare long queues, and then agree with each other too well. So the objective is clearly met
  // only with twice the usual margin.
  bool is_confirmation = false;
};

// Leaves out the runs that have not completed their window.
CurvePoint point_of(OfferedLoad load, std::span<const LoadRun> runs, const PointCriteria& criteria);

}  // namespace ballast
