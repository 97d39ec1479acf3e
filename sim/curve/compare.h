// Compares variants of a scenario with common random numbers: every variant runs with every seed,
// and differences are taken seed by seed.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "sim/measure/metric.h"
#include "sim/measure/paired.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/seeds.h"
#include "sim/trials/trials.h"

namespace ballast {

struct RunVerdict {
  Verdict verdict = Verdict::inconclusive;
  bool as_expected = true;
  std::string why;               // This names the violation, or says why the run is inconclusive.
  std::string reason_code = {};  // This is empty unless the run is inconclusive.
};

struct VariantTotals : MetricTotals {
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;                   // These requests were open when their runs ended.
  std::uint64_t abandoned = 0;              // This is the sum of RunOutcome::abandoned.
  std::uint64_t with_failover = 0;          // This many runs had a failover.
  std::uint64_t with_idle_faults = 0;       // This many runs had RunOutcome::idle_faults.
  bool has_incomplete_final_reads = false;  // This is true if any run has.
  std::vector<RunVerdict> verdicts;         // There is one for each seed.

  bool is_violated() const;
};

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
  std::vector<VariantTotals> variants;
  std::vector<MetricComparison> metrics;
  bool without_warmup = true;  // The latencies that `statistics` measures omit the warm-up.
  bool same_jobs = true;       // All variants got the same requests at the same times.

  // REQUIRES that the metric was compared.
  const MetricComparison& of(std::string_view metric) const;
  // Returns whether significantly more requests failed under a than under b. A failed request takes
  // load away, so a's other requests may then be faster for that reason alone.
  bool fails_more(std::size_t a, std::size_t b) const;
};

PairedComparison compare_variants(const std::vector<Scenario>& variants,
                                  std::span<const Metric> metrics, const SeedList& seeds,
                                  Ratio confidence, Trials& trials);

}  // namespace ballast
