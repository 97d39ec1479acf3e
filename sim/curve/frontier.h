// Bisects one value of a scenario to find where a property or a requirement begins to break.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/measure/metric.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/seeds.h"
#include "sim/trials/trials.h"

namespace ballast {

// A family of scenarios that differ in one value.
class FrontierAxis {
 public:
  virtual ~FrontierAxis() = default;
  virtual Scenario scenario_at(std::int64_t value) const = 0;
};

// The outcomes of all seeds at one value.
struct FrontierProbe {
  std::uint64_t runs = 0;  // held or violated
  std::uint64_t inconclusive = 0;
  std::uint64_t violated = 0;  // runs that broke a property or missed a requirement
  std::map<std::string, std::uint64_t> properties;  // a requirement has the name of its metric
  MetricTotals metrics;                             // those of the requirements
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;        // at the end of the runs
  std::uint64_t first_seed = 0;  // the first seed with a violation
};

struct Frontier {
  std::map<std::int64_t, FrontierProbe> probes;  // by value
  // Neighbouring values: the first holds and the second breaks. Either may be the larger. Absent if
  // both ends of the range hold, or both break.
  std::optional<std::pair<std::int64_t, std::int64_t>> bracket;
};

std::vector<Metric> required_metrics(const std::vector<Requirement>& required);

// Runs all seeds at each probed value. An inconclusive run misses every requirement. REQUIRES
// lowest < highest.
Frontier find_frontier(const FrontierAxis& axis, std::int64_t lowest, std::int64_t highest,
                       const std::vector<Requirement>& required, const SeedList& seeds,
                       Trials& trials);

}  // namespace ballast
