// Bisects one value of a scenario to find where a property or a requirement begins to break.
//
// If runs break only now and then, bisection still ends at two neighbouring values, but chance has
// picked them: the last value that held is the one whose seeds were lucky. So the value that holds
// must also hold with fresh seeds. And both values are rounded to the distance over which the runs
// can tell a difference, which is that to the nearest value that clearly breaks.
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
#include "sim/trials/worker_pool.h"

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
  std::optional<Note> why_inconclusive;  // This is the reason of the first such run.
  std::uint64_t violated = 0;            // runs that broke a property or missed a requirement
  std::map<std::string, std::uint64_t> properties;  // a requirement has the name of its metric
  MetricTotals metrics;                             // those of the requirements
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;        // at the end of the runs
  std::uint64_t first_seed = 0;  // the first seed with a violation
  bool has_fresh_seeds = false;  // The value held with the given seeds, and these are further ones.
};

struct Frontier {
  std::map<std::int64_t, FrontierProbe> probes;  // by value
  // The first value holds and the second breaks. Either may be the larger. Absent if both ends of
  // the range hold, or both break.
  std::optional<std::pair<std::int64_t, std::int64_t>> bracket;
  // These values hold although they lie beyond one that clearly breaks.
  std::vector<std::int64_t> holds_again;
  SeedList fresh_seeds;
};

std::vector<Metric> required_metrics(const std::vector<Requirement>& required);

// Runs all seeds at each probed value. An inconclusive run misses every requirement. REQUIRES
// lowest < highest.
Frontier find_frontier(const FrontierAxis& axis, std::int64_t lowest, std::int64_t highest,
                       const std::vector<Requirement>& required, const SeedList& seeds,
                       WorkerPool& pool);

}  // namespace ballast
