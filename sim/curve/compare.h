// Compares variants of a scenario with common random numbers: every variant runs with every seed,
// and differences are taken seed by seed.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "sim/measure/histogram.h"
#include "sim/measure/over_runs.h"
#include "sim/measure/paired.h"
#include "sim/protocol/checking/meter.h"
#include "sim/scenario/scenario.h"
#include "sim/trials/seeds.h"
#include "sim/trials/trials.h"

namespace ballast {

BALLAST_ENUM(Measure, mean, p50, p99, throughput);
constexpr std::size_t measure_count = 4;

struct RunVerdict {
  Verdict verdict = Verdict::inconclusive;
  bool as_expected = true;
  std::string why;  // the violation, or the reason why the run is inconclusive
};

struct VariantTotals {
  Histogram answered;
  Histogram failed;  // see sim/measure/latency.h
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;            // when the runs ended
  std::vector<RunVerdict> verdicts;  // by seed

  std::uint64_t requests() const { return answered.count() + failed.count(); }
};

// Latencies are in 1024ths of a nanosecond, throughput in thousandths of an operation per second.
struct MeasureComparison {
  std::vector<std::optional<Estimate>> values;  // by variant; absent if it had no requests
  std::vector<Difference> differences;
};

// A figure of a meter.
struct FigureComparison {
  MetricInfo info;
  std::vector<OverRuns> values;  // by variant
  // In 1024ths, among the variants that have the figure, over the seeds with which all of them do.
  std::vector<Difference> differences;
};

struct PairedComparison {
  Ratio confidence;
  std::vector<VariantTotals> variants;
  std::array<MeasureComparison, measure_count> measures;
  std::vector<FigureComparison> figures;
  // Differences in the share of failed requests, in millionths, for the same pairs as in
  // `measures`.
  std::vector<Difference> failed_shares;
  bool without_warmup = true;
  bool same_jobs = true;  // all variants got the same requests at the same times

  // Whether the variants of a pair differ significantly in their failed requests, seed by seed or
  // in total. Their latencies are then not comparable.
  bool failures_differ(const Difference& shares) const;
};

PairedComparison compare_variants(const std::vector<Scenario>& variants, const SeedList& seeds,
                                  Ratio confidence, Trials& trials);

}  // namespace ballast
