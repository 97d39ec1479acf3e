// Varies one value of a scenario to find where a property or a requirement begins to break.
//
// If runs break only now and then, the search still ends at two neighbouring values, but chance has
// picked them. So fresh seeds must confirm the value that holds. And both values are rounded to the
// distance over which the runs can tell a difference, which is that to the nearest clear break.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "sim/trials/cell_claims.h"
#include "sim/trials/measure.h"

namespace ballast {

struct FrontierQuestion {
  std::function<CellPlan(std::int64_t)> cell_at;
  std::int64_t lowest = 0;  // REQUIRES lowest < highest.
  std::int64_t highest = 0;
  std::vector<Metric> metrics;
  SeedList seeds;
  Ratio may_miss;
};

struct Frontier {
  struct Value : MeasuredCell {
    CellSpec spec;
    CellStanding standing = CellStanding::undecided;

    // Counts the runs by the property or the bound that they have broken.
    std::map<std::string, std::uint64_t> broken_claims() const;
    std::uint64_t judged_runs() const { return totals.runs() - totals.undecided_runs; }
    std::uint64_t broken_runs() const {
      return std::min(totals.violated + totals.runs_missing_bound, judged_runs());
    }
  };

  std::map<std::int64_t, Value> values;
  // Either may be the larger. Both are absent unless exactly one end of the range breaks.
  std::optional<std::int64_t> holds;
  std::optional<std::int64_t> breaks;
  // This value leaves the answer open: an end of the range, or one between the two above.
  std::optional<std::int64_t> undecided;
  // Both ends break, for different reasons, and this value holds.
  std::optional<std::int64_t> holds_between;
  // These values hold although they lie beyond one that clearly breaks.
  std::vector<std::int64_t> holds_again;
};

// If the work is cancelled, the result has only the values that were measured.
Frontier find_frontier(const FrontierQuestion& question, Trials& trials);

}  // namespace ballast
