// Latency against throughput: finds the capacity of each variant of a scenario, and measures points
// up to it and beyond. Every variant runs with the same seeds, and so gets the same requests.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/curve/load_point.h"
#include "sim/trials/seeds.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

// The runs of all seeds under one load.
struct CurvePoint : RequestCounts {
  OfferedLoad load;
  MetricTotals totals;  // of CurveOptions::metrics
  // Each entry holds the mean share of all seeds, and the node of the first seed.
  std::array<BusiestNode, resource_count> busiest;

  // Such a point has a goodput, but no steady latency.
  bool is_overloaded = false;
  // This is set if some run has only a lower limit that does not meet the objective, as when it
  // has ended during the outage that the objective bounds.
  std::optional<MetricValue> unfinished;
  // Some run misses the objective by its own value, or has none.
  bool has_run_beyond_objective = false;

  // Over all seeds, on the scale of MetricValue::value; nothing if no run has the metric.
  std::optional<std::uint64_t> value(std::span<const Metric> metrics, std::string_view name) const;
  // In thousandths per second.
  std::uint64_t throughput() const { return totals.requests.throughput.milli(); }
};

// A run that broke a property, or that ended before its window did.
struct CurveTrouble {
  OfferedLoad load;
  std::uint64_t seed = 0;
  std::string sentence;
  bool violated = false;
  Time ended = {};  // if it is violated
};

// The capacity that an Upgrade adds.
struct CapacityGain {
  // The search cannot tell a smaller gain from none, and reports 0.
  static constexpr std::uint64_t least_percent = 5;

  std::string what;
  std::vector<std::string> groups;
  std::uint64_t percent = 0;
};

// A 95 % interval of the capacity, in thousandths per second.
struct CapacityInterval {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
};

struct CurveOptions;

struct CurveLine {
  std::vector<CurvePoint> points;  // by ascending load
  // The highest throughput at which the variant keeps up, in thousandths per second; 0 if it keeps
  // up with no load. It is a lower bound unless `is_saturated`.
  std::uint64_t capacity = 0;
  bool is_saturated = false;
  // This is known if the line is saturated, and there are several seeds.
  std::optional<CapacityInterval> capacity_interval;
  // These are the runs at the highest load that fresh seeds have confirmed to meet the objective.
  // The points alone would promise too much, because the last one that meets it is often lucky.
  std::optional<CurvePoint> confirmed;
  // The share of the requests that the faults cost at a light load, in millionths. These failures
  // are no sign of overload.
  std::uint64_t cost_of_faults = 0;
  std::vector<CapacityGain> gains;      // the largest first; empty if the limit was not reached
  std::uint64_t gain_in_order = 0;      // in percent; see without_reordering()
  RequestCounts lightest_failure;       // of the search; it explains a line without points
  std::optional<CurveTrouble> trouble;  // the first violation, or else the first of the others
  std::string own_violation;            // see violation_as_written()

  // The lightest and the heaviest point that is not overloaded; null if there is none.
  const CurvePoint* lightest() const;
  const CurvePoint* heaviest() const;
  // The end of the first stretch of points that meet the objective; null if none does. The lightest
  // loads may miss it, because one failure is a large share of their few requests.
  const CurvePoint* within(const CurveOptions& options) const;
  // Where the limit shows: heaviest(), or the overloaded point after it if the loads were given.
  const CurvePoint* at_limit() const;
  // The upgrade that helps most, or one of fewer groups that helps nearly as much. Null if none
  // adds a tenth.
  const CapacityGain* bottleneck() const;
};

struct CurveOptions {
  std::vector<OfferedLoad> loads;  // ascending; empty to place the points by the capacity
  std::vector<Metric> metrics;
  std::optional<Requirement> objective;  // on one of them
  bool finds_bottleneck = true;
  std::uint64_t requests = 0;  // in the window of each run; 0 for usual_requests()
  // Hears of each finished run, on its thread.
  std::function<void()> progress = [] {};
};

// Returns the seeds with which a curve confirms the load within its objective.
SeedList confirming_seeds(const SeedList& seeds);
// Rounds a rate down to two digits. Below 30 the step is a half, so that at most 5 % are lost.
std::uint64_t round_rate_down(std::uint64_t milli);

// Returns a line for each variant. REQUIRES that why_load_is_fixed() is empty for all.
std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants, const SeedList& seeds,
                                      const CurveOptions& options, WorkerPool& pool);

}  // namespace ballast
