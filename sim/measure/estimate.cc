#include "sim/measure/estimate.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/fixed_math.h"
#include "sim/base/wide.h"
#include "sim/measure/student.h"

namespace ballast {
namespace {

// The values minus their mean, halved until each fits into the requested number of bits, so that
// sums of squares cannot overflow.
struct Deviations {
  std::int64_t mean = 0;  // not halved
  unsigned halved = 0;
  std::vector<std::int64_t> each;
  Wide squares = 0;
};

Deviations deviations(std::span<const std::int64_t> values, unsigned bits) {
  SIM_ASSERT(!values.empty(), "a mean needs a value");
  Deviations d;
  WideSigned sum = 0;
  for (const std::int64_t value : values) sum += value;
  const auto count = static_cast<WideSigned>(values.size());
  d.mean = static_cast<std::int64_t>((sum + (sum < 0 ? -count : count) / 2) / count);
  std::uint64_t greatest = 0;
  for (const std::int64_t value : values) {
    const std::int64_t off = value - d.mean;
    greatest = std::max(greatest, static_cast<std::uint64_t>(off < 0 ? -off : off));
  }
  const auto width = static_cast<unsigned>(std::bit_width(greatest));
  if (width > bits) d.halved = width - bits;
  const std::int64_t unit = std::int64_t{1} << d.halved;
  for (const std::int64_t value : values) {
    const std::int64_t off = (value - d.mean) / unit;
    d.each.push_back(off);
    d.squares += static_cast<Wide>(static_cast<WideSigned>(off) * off);
  }
  return d;
}

// Sets the standard error, given in 16ths of the unit, and Student's interval.
void set_error(Estimate& e, Wide sixteenths, std::uint64_t freedom, Ratio confidence) {
  sixteenths = std::min(sixteenths, Wide{unbounded} << 4);
  e.standard_error = static_cast<std::uint64_t>(sixteenths >> 4);
  const Wide reach =
      (sixteenths * student_quantile(confidence, freedom)) >> (standard_error_bits + 4);
  e.half_width = static_cast<std::uint64_t>(std::min<Wide>(reach, unbounded));
}

}  // namespace

bool Estimate::within(Ratio precision) const {
  if (mean <= 0) return false;
  return static_cast<Wide>(half_width) * precision.denominator <=
         static_cast<Wide>(static_cast<std::uint64_t>(mean)) * precision.numerator;
}

Estimate estimate(std::span<const std::int64_t> values, Ratio confidence) {
  Estimate e;
  e.values = values.size();
  e.half_width = unbounded;
  if (values.empty()) return e;
  const Deviations d = deviations(values, 46);
  e.mean = d.mean;
  if (values.size() < 2) return e;
  // Keep four extra bits, because the integer root of a small number is coarse.
  const Wide variance = (d.squares << 8) / (static_cast<Wide>(values.size()) * (values.size() - 1));
  const Wide sixteenths = static_cast<Wide>(fixed::square_root(variance)) << d.halved;
  set_error(e, sixteenths, values.size() - 1, confidence);
  return e;
}

std::int64_t lag_1_milli(std::span<const std::int64_t> values) {
  if (values.size() < 2) return 0;
  const Deviations d = deviations(values, 46);
  if (d.squares == 0) return 0;
  WideSigned products = 0;
  for (std::size_t i = 1; i < d.each.size(); ++i) {
    products += static_cast<WideSigned>(d.each[i - 1]) * d.each[i];
  }
  return static_cast<std::int64_t>(products * 1000 / static_cast<WideSigned>(d.squares));
}

std::int64_t skewness_milli(std::span<const std::int64_t> values) {
  if (values.size() < 2) return 0;
  const Deviations d = deviations(values, 46);
  if (d.squares == 0) return 0;
  constexpr unsigned bits = 12;  // fraction bits of the z-scores, so that their cubes fit
  const auto deviation =
      static_cast<WideSigned>(fixed::square_root((d.squares << 16) / values.size()));  // in 256ths
  WideSigned cubes = 0;
  for (const std::int64_t each : d.each) {
    const WideSigned z = (static_cast<WideSigned>(each) << (bits + 8)) / deviation;
    cubes += z * z * z;
  }
  return static_cast<std::int64_t>(cubes * 1000 / static_cast<WideSigned>(values.size()) >>
                                   3 * bits);
}

void widen_for_skewness(Estimate& e, std::int64_t skewness_milli) {
  if (e.standard_error == 0 || e.half_width == unbounded) return;
  SIM_ASSERT(e.values > 1, "only several values have a standard error");
  const auto n = static_cast<Wide>(e.values);
  const auto skewness = static_cast<Wide>(skewness_milli < 0 ? -skewness_milli : skewness_milli);
  // The interval grows by (1 + 2 t^2) b + 20 / 3 t^3 b^2 standard errors, where b is a sixth of the
  // mean's skewness and t is the half width in standard errors. All values are Q20.
  constexpr unsigned bits = 20;
  const Wide b =
      (skewness * (2 * n + 17) << 2 * bits) / (12'000 * n) / fixed::square_root(n << 2 * bits);
  const Wide t =
      std::min((static_cast<Wide>(e.half_width) << bits) / e.standard_error, Wide{100} << bits);
  const Wide squared = t * t >> bits;
  const Wide first = ((Wide{1} << bits) + 2 * squared) * b >> bits;
  const Wide second = (squared * t >> bits) * (b * b >> bits) * 20 / 3 >> bits;
  const Wide more = (first + second) * e.standard_error >> bits;
  e.half_width = static_cast<std::uint64_t>(std::min<Wide>(e.half_width + more, unbounded));
}

std::size_t mser(std::span<const std::int64_t> values) {
  if (values.size() < 2) return 0;
  const Deviations d = deviations(values, 40);
  WideSigned sum = 0;
  Wide squares = 0;
  std::size_t best = 0;
  Wide least = 0;
  std::uint64_t least_over = 0;  // the minimum so far is least / least_over
  for (std::size_t left_out = values.size(); left_out-- > 0;) {
    const std::int64_t y = d.each[left_out];
    sum += y;
    squares += static_cast<Wide>(static_cast<WideSigned>(y) * y);
    if (left_out > values.size() / 2) continue;
    const std::uint64_t n = values.size() - left_out;
    const Wide spread = squares - static_cast<Wide>(sum * sum / static_cast<WideSigned>(n));
    // On a tie, discard fewer values.
    if (least_over == 0 || spread * least_over <= least * n * n) {
      best = left_out;
      least = spread;
      least_over = n * n;
    }
  }
  SIM_ASSERT(best <= values.size() / 2, "the warm-up is at most half of the values");
  return best;
}

}  // namespace ballast
