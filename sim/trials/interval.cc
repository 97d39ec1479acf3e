#include "sim/trials/interval.h"

#include <algorithm>
#include <cmath>

#include "sim/base/text.h"

namespace ballast {
namespace {

// A 95 % interval misses the true value with this probability, half of it on each side.
constexpr double miss_probability = 0.05;
constexpr double lower_quantile = 0.025;
constexpr double upper_quantile = 0.975;

// Rounds to a whole number, away from the inside of the interval.
std::int64_t round_outward(double value, Bound bound) {
  // The tolerance keeps floating-point error from changing the last digit.
  constexpr double tolerance = 1e-6;
  return std::llround(bound == Bound::upper ? std::ceil(value - tolerance)
                                            : std::floor(value + tolerance));
}

// Computes the regularised incomplete beta function I_x(a, b) from its continued fraction. In
// Lentz's method, `c` and `d` are the ratios of successive numerators and denominators.
double incomplete_beta(double a, double b, double x) {
  if (x <= 0) return 0;
  if (x >= 1) return 1;
  // The fraction converges quickly only below this point; symmetry gives the rest.
  if (x > (a + 1) / (a + b + 2)) return 1 - incomplete_beta(b, a, 1 - x);
  const double prefactor = std::exp(std::lgamma(a + b) - std::lgamma(a) - std::lgamma(b) +
                                    a * std::log(x) + b * std::log1p(-x)) /
                           a;
  constexpr double tiny = 1e-300;      // It replaces a divisor of zero.
  constexpr double precision = 1e-14;  // A double resolves little more.
  constexpr int max_terms = 10'000;    // The loop ends even if it never reaches that precision.
  double c = 1;
  double d = 0;
  double fraction = 1;
  for (int i = 0; i < max_terms; ++i) {
    const double m = i >> 1;
    double term = 1;
    if (i > 0 && i % 2 == 0) term = m * (b - m) * x / ((a + 2 * m - 1) * (a + 2 * m));
    if (i % 2 == 1) term = -(a + m) * (a + b + m) * x / ((a + 2 * m) * (a + 2 * m + 1));
    d = 1 + term * d;
    if (std::fabs(d) < tiny) d = tiny;
    d = 1 / d;
    c = 1 + term / c;
    if (std::fabs(c) < tiny) c = tiny;
    fraction *= c * d;
    if (std::fabs(1 - c * d) < precision) break;
  }
  return prefactor * (fraction - 1);
}

// Finds by bisection the x at which I_x(a, b) reaches p.
double beta_quantile(double p, double a, double b) {
  constexpr int max_bisections = 200;  // Each gains a bit, which is ample even for a tiny x.
  double low = 0;
  double high = 1;
  for (int i = 0; i < max_bisections && low < high; ++i) {
    const double middle = (low + high) / 2;
    (incomplete_beta(a, b, middle) < p ? low : high) = middle;
  }
  return (low + high) / 2;
}

}  // namespace

Interval failure_probability(std::uint64_t failures, std::uint64_t runs) {
  if (runs == 0) return {};
  const auto k = static_cast<double>(failures);
  const auto n = static_cast<double>(runs);
  if (failures == 0) return {0, 1 - std::pow(miss_probability, 1 / n)};
  const double low = beta_quantile(lower_quantile, k, n - k + 1);
  const double high = failures == runs ? 1 : beta_quantile(upper_quantile, k + 1, n - k);
  return {low, high};
}

bool failure_rates_differ(std::uint64_t failures_a, std::uint64_t runs_a, std::uint64_t failures_b,
                          std::uint64_t runs_b) {
  const std::uint64_t failures = failures_a + failures_b;
  if (failures == 0 || runs_a == 0 || runs_b == 0) return false;
  // If the shares are equal, a failure belongs to the first sample with this probability.
  const double expected_a = static_cast<double>(runs_a) / static_cast<double>(runs_a + runs_b);
  return failure_probability(failures_a, failures).high < expected_a ||
         failure_probability(failures_b, failures).high < 1 - expected_a;
}

std::string percent(double probability, Bound bound) {
  const double value = probability * 100;
  if (value <= 0) return "0 %";
  const int decimals = std::max(1 - static_cast<int>(std::floor(std::log10(value))), 0);
  return short_fixed_point(round_outward(value * std::pow(10.0, decimals), bound), decimals) + " %";
}

std::string decimal(double probability, Bound bound) {
  return fixed_point(round_outward(probability * 1e6, bound), 6);
}

}  // namespace ballast
