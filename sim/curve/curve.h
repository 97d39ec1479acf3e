// Latency against throughput: finds the capacity of each variant of a scenario, and measures points
// up to it and beyond. Every variant runs with the same seeds, and so gets the same requests.
// line_search.h explains how the loads and the lengths of the runs are chosen.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/base/ratio.h"
#include "sim/curve/point.h"

namespace ballast {

// A run that broke a property, or that ended before its window did.
struct CurveTrouble {
  OfferedLoad load;
  const RunRow* row = nullptr;
  bool has_faults = true;  // Otherwise the run has left out those of the scenario.
};

// A 95 % interval of a load, in thousandths per second.
struct LoadInterval {
  std::uint64_t low = 0;
  std::uint64_t high = 0;
};

// The capacity that an Upgrade adds.
struct CapacityGain {
  static constexpr std::uint64_t least_percent = 10;

  std::string what;
  std::vector<std::string> groups;
  // This is 0 if the upgrade does not keep up with `least_percent` more load.
  std::uint64_t percent = 0;
  // These are the ends of its interval, in percent. An end is missing if the runs give none.
  std::optional<std::int64_t> low = {};
  std::optional<std::int64_t> high = {};
  // This resource is full at the new capacity, as in "workers of mid". It is empty if none is.
  std::string full_resource = {};
  bool is_bottleneck = false;
};

// Says where the longest runs have not been enough for CurveOptions::precision.
struct Imprecision {
  bool of_capacity = false;
  bool of_objective = false;
  std::vector<OfferedLoad> latencies;
};

// A line has one unit of load: the requests that succeed, in thousandths per second.
struct CurveLine {
  std::vector<CurvePoint> points;  // by ascending load
  // The highest throughput at which the variant keeps up; 0 if it keeps up with no load. It is a
  // lower limit unless `is_saturated`.
  std::uint64_t capacity = 0;
  bool is_saturated = false;
  std::optional<LoadInterval> capacity_interval;  // Only a saturated line has one.
  std::uint64_t requests_at_capacity = 0;         // Each window there has had so many.
  bool has_sharp_capacity = false;                // Few runs were enough to find it.
  // This is the highest load that clearly meets the objectives, and then with fresh seeds too.
  std::optional<CurvePoint> confirmed;
  // The lightest load that clearly misses the objective, above all that seem to meet it.
  std::optional<CurvePoint> clear_miss;
  Imprecision imprecision;
  // This is not 0 if retries make the system collapse by chance. The capacity has then held for
  // this many requests, and is an upper limit. The confirmed load stays the headroom below it.
  std::uint64_t requests_without_collapse = 0;
  static constexpr std::uint64_t collapse_headroom_percent = 10;
  bool misses_faults = false;  // The runs at the capacity have not waited for the rare faults.
  // The share of the requests that the faults cost at a light load, in millionths. These failures
  // are no sign of overload.
  std::uint64_t cost_of_faults = 0;
  std::vector<CapacityGain> gains;      // the largest first; empty if the limit was not reached
  std::uint64_t gain_in_order = 0;      // in percent; see without_reordering()
  RequestCounts lightest_failure;       // of the search; it explains a line without points
  std::optional<CurveTrouble> trouble;  // the first violation, or else the first of the others
  std::string own_violation;            // see violation_as_written()

  // Returns the successes that an offered rate brings while the system keeps up.
  std::uint64_t successes_at(OfferedLoad load) const {
    return load.milli - load.milli * cost_of_faults / millionths;
  }
  bool has_only_upper_limit() const { return requests_without_collapse > 0 || misses_faults; }
  bool is_violated() const {
    return !own_violation.empty() || (trouble && trouble->row->verdict == Verdict::violated);
  }
  // The lightest and the heaviest point that is not overloaded; null if there is none.
  const CurvePoint* lightest() const;
  const CurvePoint* heaviest() const;
  // Where the limit shows: heaviest(), or the overloaded point after it if the loads were given.
  const CurvePoint* at_limit() const;
  // The upgrade that gains most, within the precision; null if none gains anything. Several groups
  // are upgraded together only if no single one helps.
  const CapacityGain* bottleneck() const;
};

struct CurveOptions {
  static constexpr std::uint64_t latency_precision_factor = 3;

  std::vector<OfferedLoad> loads;  // ascending; empty to place the points by the capacity
  std::vector<Metric> metrics;
  std::vector<Metric> shown;            // These are in the table and the picture.
  std::vector<Requirement> objectives;  // Each bounds one of them.
  SeedList seeds;                       // A load that needs more runs gets the seeds after these.
  bool finds_bottleneck = true;
  // The intervals of the capacity and of the load within the objective reach this far to each side.
  // That of a shown latency reaches latency_precision_factor times as far, unless the line is so
  // steep that this error in the load would explain it. Shorter runs than those of the default
  // mistake filling queues for an overload, so this must not be larger.
  Ratio precision = {5, 100};
  // If this is not 0, each window has this many requests, whatever precision that gives.
  std::uint64_t requests = 0;

  // A maximum rises with the length of the runs, so longer ones would only push its boundary down.
  bool bounds_maximum() const;
};

// Hears what is known of a line, on the thread that measures it.
using CurvePreview = std::function<void(std::size_t line, const CurveLine&)>;

// Returns a line for each variant, as far as it is known if the work is cancelled. REQUIRES that
// why_load_is_fixed() is empty for all.
std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants,
                                      const CurveOptions& options, Trials& trials,
                                      const CurvePreview& preview);

}  // namespace ballast
