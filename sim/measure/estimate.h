// A mean and its confidence interval, from values assumed independent: the batch means of one run,
// or one value per run.
#pragma once

#include <cstdint>
#include <span>

#include "sim/base/ratio.h"
#include "sim/base/wide.h"

namespace ballast {

// Values are integers of any unit. For durations Ballast uses the 1024th of a nanosecond, so that
// means keep what a nanosecond would round away.
inline constexpr unsigned fine_bits = 10;

// Marks an unknown half width or standard error.
inline constexpr std::uint64_t unbounded = ~std::uint64_t{0} >> 1;

struct Estimate {
  std::int64_t mean = 0;
  std::uint64_t standard_error = 0;
  std::uint64_t half_width = 0;  // the interval is mean - half_width to mean + half_width
  std::uint64_t values = 0;

  bool excludes_zero() const {
    return half_width < static_cast<std::uint64_t>(mean < 0 ? -mean : mean);
  }
  // Whether the half width is at most this share of the mean.
  bool within(Ratio precision) const;
};

// Student's interval. With fewer than two values there is none: the half width is then unbounded.
Estimate estimate(std::span<const std::int64_t> values, Ratio confidence);

// The sample autocorrelation at lag 1, in thousandths; 0 if the values are constant.
std::int64_t lag_1_milli(std::span<const std::int64_t> values);

// The sample skewness, in thousandths; 0 if the values are constant.
std::int64_t skewness_milli(std::span<const std::int64_t> values);

// Widens Student's interval of a mean for the skewness of its values: the first two terms by which
// Hall's transformation differs from it ("On the removal of skewness by transformation", J. Royal
// Statist. Soc. B 54, 1992). Both sides are widened, although only one needs it. The skewness of a
// sample is too small on average, and is corrected (Hazen, Flood Flows, 1930). REQUIRES an estimate
// of more than two values.
void widen_for_skewness(Estimate& e, std::int64_t skewness_milli);

// The number of initial values to discard as warm-up, at most half: it minimises sum (y - mean)^2 /
// n^2 over the rest (White, "An effective truncation heuristic for bias reduction in simulation
// output", Simulation 69, 1997; MSER-5 takes means of five observations each).
std::size_t mser(std::span<const std::int64_t> values);

}  // namespace ballast
