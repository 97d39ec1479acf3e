// The types in which the generators of random faults state their odds.
//
// Each generator keeps its numbers in structs named ...Odds, one for each topic. In these structs,
// a Ratio is a probability unless its comment gives it a unit. An array lists equally likely
// choices, so a value that appears twice is twice as likely. All ranges include both ends.
//
// Most of the numbers are choices and not measured optima: harsher faults reach rarer states, but
// leave the system less time for the work that would expose a bug. README.md says how to judge a
// change.
#pragma once

#include <cstdint>

#include "sim/base/random.h"
#include "sim/base/ratio.h"
#include "sim/base/time.h"

namespace ballast {

// A range in which all numbers are equally likely.
struct UniformRange {
  std::uint64_t min = 0;
  std::uint64_t max = 0;
  std::uint64_t draw(Stream& random) const { return min + random.below(max - min + 1); }
};

// A log-uniform range: 1 to 10 is about as likely as 10 to 100. Each octave is equally likely, even
// an incomplete last one. So {1, 4} gives 4 in a third of the draws.
// REQUIRES 0 < min <= max.
struct LogRange {
  std::uint64_t min = 1;
  std::uint64_t max = 1;
  std::uint64_t draw(Stream& random) const { return log_uniform(random, min, max); }
};

// A log-uniform range of times, in per cent of the algorithm's inactivity timeout. With a timeout
// of 300 ms, {1, 200} means 3 ms to 600 ms.
struct PercentOfTimeout {
  std::uint64_t min = 0;
  std::uint64_t max = 0;
};

// A log-uniform range of times, in multiples of the usual time for one exchange of messages.
struct TripRange {
  Ratio min;
  Ratio max;
};

// REQUIRES 0 < min <= max.
inline Duration log_uniform_time(Stream& random, Duration min, Duration max) {
  return {static_cast<std::int64_t>(
      log_uniform(random, static_cast<std::uint64_t>(min.ns), static_cast<std::uint64_t>(max.ns)))};
}

// Multiplies a time that is not negative, and rounds down to whole nanoseconds.
constexpr Duration scale_time(Duration time, Ratio factor) {
  return {static_cast<std::int64_t>(factor.of(static_cast<std::uint64_t>(time.ns)))};
}

}  // namespace ballast
