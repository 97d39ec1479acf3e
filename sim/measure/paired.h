// Paired comparison with common random numbers: every alternative runs with every seed, so two runs
// of one seed differ only in the alternative.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "sim/measure/estimate.h"

namespace ballast {

struct Difference {
  std::size_t a = 0;  // indexes of the alternatives
  std::size_t b = 0;
  Estimate estimate;  // of a - b
  // How many times larger the variance of the difference would be with independent runs, in
  // thousandths; 0 where the difference does not vary at all.
  std::uint64_t gain_milli = 0;
  bool is_significant() const { return estimate.values > 1 && estimate.excludes_zero(); }
};

// Compares all pairs of a few alternatives. With more, compares each with the first and with
// the `best`.
std::vector<Difference> differences(std::span<const std::vector<std::int64_t>> values,
                                    Ratio confidence, std::size_t best = 0);

// The largest number of alternatives for which all pairs are compared.
inline constexpr std::size_t max_paired_ways = 5;

// The Bonferroni correction: the confidence that each interval needs for this joint confidence.
Ratio for_all(Ratio confidence, std::uint64_t intervals);

}  // namespace ballast
