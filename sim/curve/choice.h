// Chooses among settings: of those that meet some bounds, the best by one metric. Fresh seeds must
// confirm the choice, and give the figures that are reported.
#pragma once

#include <optional>
#include <vector>

#include "sim/curve/compare.h"
#include "sim/trials/cell_claims.h"

namespace ballast {

// The bounds are those in the `expect` of each setting's scenario.
struct ChoiceQuestion {
  // The first metric is optimised, and the others break exact ties. REQUIRES that "failed" and the
  // metrics of the bounds are among them.
  std::vector<Metric> metrics;
  std::size_t named_count = 1;  // The user has named this many of the first metrics.
  // A setting meets the bounds if at most this share of its runs miss one, or are inconclusive.
  Ratio may_miss = {0, 1};
  Ratio confidence = {95, 100};
};

// Another setting that meets the bounds is significantly better than the choice in some metric.
struct TradeOff {
  std::size_t metric = 0;  // This is an index into ChoiceQuestion::metrics.
  std::size_t setting = 0;
  WideSigned gain = 0;  // It is positive, and in 1024ths of MetricValue::value.
};

struct Choice {
  struct Setting {
    PairedComparison first;                 // It holds this setting alone, with the first seeds.
    std::optional<PairedComparison> fresh;  // Only candidates for the choice have these runs.
    bool is_acceptable = false;             // See CellStanding::holds.
    // It is acceptable, and not significantly worse than the choice by the first metric.
    bool is_tied = false;

    // Returns the runs that have decided whether it is acceptable.
    const PairedComparison& latest() const { return fresh ? *fresh : first; }
  };

  std::vector<Setting> settings;
  SeedList fresh_seeds;
  // There is no choice if no acceptable setting has a value for the first metric.
  std::optional<std::size_t> chosen;
  // If no setting is acceptable, this one comes closest among those without a violation: it misses
  // a bound in the fewest runs, and then by the smallest margin.
  std::optional<std::size_t> closest;
  std::vector<TradeOff> trade_offs;  // Each metric has at most one, with the largest gain.
};

// Runs every scenario with every seed, and then the candidates with fresh seeds, the best first,
// until one is confirmed. If the work is cancelled, there is no choice.
Choice choose(std::span<const CellPlan> plans, const ChoiceQuestion& question,
              const SeedList& seeds, Trials& trials);

}  // namespace ballast
