// Paired comparison with common random numbers: every alternative runs with every seed, so two runs
// of one seed differ only in the alternative.
//
// A paired permutation test decides. If two alternatives are equal, then the difference of each
// seed is as likely to have the other sign. The test is thus exact, whatever the distribution of
// the runs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "sim/measure/over_runs.h"

namespace ballast {

struct Difference {
  std::size_t a = 0;  // indexes of the alternatives
  std::size_t b = 0;
  // The mean of a - b. Its interval holds the differences that the test does not reject.
  MetricEstimate estimate = {};
  bool is_significant = false;
  // The number of seeds with which a had the higher value, and the lower one.
  std::uint64_t higher = 0;
  std::uint64_t lower = 0;
  // How many times larger the variance of the difference would be with independent runs, in
  // thousandths; 0 where the difference does not vary at all.
  std::uint64_t gain_milli = 0;

  // The difference b - a.
  Difference reversed() const;
};

// Compares all pairs of a few alternatives. With more, compares each with the first and with
// the `best`. `values` has a value for each alternative and seed, and `confidence` holds for all
// pairs together. REQUIRES two seeds.
std::vector<Difference> differences(std::span<const std::vector<WideSigned>> values,
                                    Ratio confidence, std::size_t best = 0);

// With fewer seeds than this, differences() finds nothing significant: 6 for one pair at 95 %.
std::uint64_t seeds_needed(std::size_t alternatives, Ratio confidence);

// The Bonferroni correction: the confidence that each interval needs for this joint confidence.
Ratio for_all(Ratio confidence, std::uint64_t intervals);

}  // namespace ballast
