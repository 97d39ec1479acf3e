// Compares variants of a scenario with common random numbers: every variant runs with every seed,
// and differences are taken seed by seed.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "sim/measure/paired.h"
#include "sim/trials/measure.h"

namespace ballast {

// All values are in 1024ths of MetricValue::value.
struct MetricComparison {
  Metric metric;
  std::vector<MetricEstimate> values;  // Each variant has one; see MetricTotals::estimate().
  // This variant has the best value, among those without a violation if there are any.
  std::size_t best = 0;
  // These compare the variants that have a value, over the seeds with which all of them do. The
  // difference of two percentiles has no interval.
  std::vector<Difference> differences;

  // Returns variant a minus variant b. The result has no values if the pair was not compared.
  Difference between(std::size_t a, std::size_t b) const;
  // Returns whether a is significantly better than b.
  bool is_better(std::size_t a, std::size_t b) const;
  // Returns whether all variants gave the same value with every seed, or none had a value.
  bool is_tie() const;
};

struct PairedComparison {
  Ratio confidence;
  Ratio test_confidence;  // This is higher if failed requests give a second chance to win.
  std::vector<CellTotals> variants;
  std::vector<MetricComparison> metrics;
  bool same_jobs = true;  // All variants got the same requests at the same times.

  // REQUIRES that the metric was compared.
  const MetricComparison& of(std::string_view metric) const;
  // Returns whether significantly more requests failed under a than under b. A failed request takes
  // load away, so a's other requests may then be faster for that reason alone.
  bool fails_more(std::size_t a, std::size_t b) const;
  // Returns whether the metric speaks against a, beside b.
  bool is_worse(const MetricComparison& compared, std::size_t a, std::size_t b) const;
};

// REQUIRES cells that were measured together, with these metrics. A single cell gives its values,
// without any test.
PairedComparison compare_cells(std::span<const MeasuredCell> cells, std::span<const Metric> metrics,
                               Ratio confidence);

// Measures the variants, and compares all of them.
PairedComparison compare_variants(std::span<const CellPlan> variants,
                                  std::span<const Metric> metrics, const SeedList& seeds,
                                  Ratio confidence, Trials& trials);

}  // namespace ballast
