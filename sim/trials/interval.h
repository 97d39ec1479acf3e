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
};
Interval failure_probability(std::uint64_t failures, std::uint64_t runs);

// Whether a/of_a and b/of_b differ significantly, assuming independent failures.
bool shares_differ(std::uint64_t a, std::uint64_t of_a, std::uint64_t b, std::uint64_t of_b);

// percent() formats two digits ("0.06 %"). Lower bounds round down and upper bounds round up.
enum class Bound { lower, upper };
std::string percent(double probability, Bound bound);
// Formats six decimals, for tables: "0.000621".
std::string decimal(double probability, Bound bound);

}  // namespace ballast
