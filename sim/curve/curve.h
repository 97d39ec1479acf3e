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

#include "sim/curve/frontier.h"
#include "sim/curve/load_point.h"

namespace ballast {

// The runs of all seeds under one load.
struct CurvePoint : RequestCounts {
  OfferedLoad load;
  std::map<std::string_view, OverRuns> measures;  // by name; see measures.h
  std::array<Busiest, resource_count> busiest;    // the mean share, and the node of the first seed

  // Such a point has a goodput, but no steady latency.
  bool is_overloaded() const { return !keep_up(); }
  // The mean over the seeds, on the scale of Figure::value; nothing if no run has the measure.
  std::optional<std::uint64_t> mean(std::string_view measure) const;
  // In thousandths per second.
  std::uint64_t throughput() const { return mean("throughput").value_or(0) / 1000; }
};

// A run that broke a property, or that ended before its window did.
struct CurveTrouble {
  OfferedLoad load;
  std::uint64_t seed = 0;
  std::string sentence;
  bool violated = false;
  Time ended = {};  // if it is violated
};

struct CurveLine {
  std::vector<CurvePoint> points;  // by ascending load
  // The highest throughput at which the variant keeps up, in thousandths per second; 0 if it keeps
  // up with no load. It is a lower bound unless `is_saturated`.
  std::uint64_t capacity = 0;
  bool is_saturated = false;
  RequestCounts lightest_failure;       // of the search; it explains a line without points
  std::optional<CurveTrouble> trouble;  // the first violation, or else the first of the others
  std::string own_violation;            // see violation_as_written()

  // The lightest and the heaviest point that is not overloaded; null if there is none.
  const CurvePoint* lightest() const;
  const CurvePoint* heaviest() const;
  // The heaviest point up to which all points meet the objective; null if the first misses it.
  const CurvePoint* within(const Requirement& objective) const;
  // Where the limit shows: heaviest(), or the overloaded point after it if the loads were given.
  const CurvePoint* at_limit() const;
  // The resource that limits the variant, at_limit(); nothing if no resource is used.
  std::optional<Resource> bottleneck() const;
};

struct CurveOptions {
  std::vector<OfferedLoad> loads;  // ascending; empty to place the points by the capacity
  std::optional<Requirement> objective;
  std::uint64_t requests = 0;  // in the window of each run; 0 for usual_requests()
  // Hears of each finished run, on its thread.
  std::function<void()> progress = [] {};
};

// Returns a line for each variant. REQUIRES that why_load_is_fixed() is empty for all. The result
// is meaningless if `trials` runs out of time.
std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants, const SeedList& seeds,
                                      const CurveOptions& options, Trials& trials);

}  // namespace ballast
