// Confidence intervals for failure probabilities. They use floating point; no run depends on them.
#pragma once

#include <cstdint>
#include <string>

namespace ballast {

// The exact interval of Clopper and Pearson (1934) with 95 % confidence. Without any failure it is
// one-sided, from 0 to 1 - 0.05^(1/runs), which is close to 3/runs (the rule of three).
struct Interval {
  double low = 0;
  double high = 1;

  bool lies_above(const Interval& other) const { return low > other.high; }
};
// Returns the interval from 0 to 1 if there are no runs.
Interval failure_probability(std::uint64_t failures, std::uint64_t runs);

// Whether two samples fail at significantly different rates, assuming independent failures.
// Returns false if a sample has no runs.
bool failure_rates_differ(std::uint64_t failures_a, std::uint64_t runs_a, std::uint64_t failures_b,
                          std::uint64_t runs_b);

// Lower bounds round down and upper bounds round up, so that printing never narrows an interval.
enum class Bound { lower, upper };
// Formats a probability from 0 to 1 with two significant digits: "0.062 %".
std::string percent(double probability, Bound bound);
// Formats six decimals, for tables: "0.000621".
std::string decimal(double probability, Bound bound);

}  // namespace ballast
