// Compares variants of a scenario with common random numbers: every variant runs with every seed,
// and differences are taken seed by seed.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/measure/metric.h"
#include "sim/measure/paired.h"
#include "sim/run/metrics/failure_table.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/seeds.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

struct RunVerdict {
  Verdict verdict = Verdict::inconclusive;
  // This is the exit code of the run without its missed bounds, which count apart.
  ExitCode exit_code = ExitCode::inconclusive;
  std::string why;               // This names the violation, or says why the run is inconclusive.
  std::string reason_code = {};  // This is empty unless the run is inconclusive.
  bool misses_bound = false;     // The run has missed a bound of `expect`.
  // The run is inconclusive, and so has not shown what the scenario expects. Its figures may also
  // be too good, for example because a fault never fired.
  bool proves_nothing = false;
};

struct VariantTotals : MetricTotals {
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;              // These requests were open when their runs ended.
  std::uint64_t abandoned = 0;         // This is the sum of OperationCounts::abandoned.
  std::uint64_t with_failover = 0;     // This many runs had a failover.
  std::uint64_t with_idle_faults = 0;  // This many runs had OutageFindings::idle_faults.
  std::vector<RunVerdict> verdicts;    // There is one for each seed.
  std::map<FailureLabel, std::uint64_t> failures;
  // Holds the first value of each metric that is not exact and says why.
  std::map<std::string, MetricValue> inexact;

  std::uint64_t count(Verdict verdict) const;
  bool is_violated() const { return count(Verdict::violated) > 0; }
  std::uint64_t runs_missing_bound() const;
  // Counts the runs that miss a bound or prove nothing.
  std::uint64_t misses() const;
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

struct ComparedRun;

// The runs of every variant with every seed.
class VariantRuns {
 public:
  VariantRuns(const std::vector<Scenario>& variants, const SeedList& seeds, WorkerPool& pool);
  ~VariantRuns();

  // Compares the variants with these indexes. The result numbers them in the given order. A single
  // index gives the values of that variant, without any test.
  PairedComparison compare(const std::vector<std::size_t>& variants,
                           std::span<const Metric> metrics, Ratio confidence) const;

 private:
  std::size_t variant_count_;
  // Holds all variants for the first seed, then all for the second, and so on.
  std::vector<ComparedRun> runs_;
  bool without_warmup_ = true;
};

// Runs the variants, and compares all of them.
PairedComparison compare_variants(const std::vector<Scenario>& variants,
                                  std::span<const Metric> metrics, const SeedList& seeds,
                                  Ratio confidence, WorkerPool& pool);

}  // namespace ballast
