// Accumulates one value per independent run, in constant memory, for their mean and its confidence
// interval. Accumulators can be merged.
#pragma once

#include <cstdint>

#include "sim/base/describe.h"
#include "sim/base/wide.h"
#include "sim/measure/estimate.h"

namespace ballast {

class OverRuns {
 public:
  // Larger values are clamped to this: 73 minutes in nanoseconds.
  static constexpr std::uint64_t most = std::uint64_t{1} << 42;
  // Further runs are ignored, because the sums might overflow.
  static constexpr std::uint64_t max_runs = std::uint64_t{1} << 20;

  void add(std::uint64_t value);
  void add(const OverRuns& other);
  std::uint64_t runs() const { return runs_; }
  std::uint64_t sum() const { return sum_; }
  // Student's interval, in 1024ths of the unit of the values.
  Estimate estimate(Ratio confidence) const;

 private:
  std::uint64_t runs_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t squares_high_ = 0;
  std::uint64_t squares_low_ = 0;

 public:
  static constexpr auto fields =
      Fields{field("runs", &OverRuns::runs_).needed(), field("sum", &OverRuns::sum_).needed(),
             field("squares_high", &OverRuns::squares_high_).needed(),
             field("squares_low", &OverRuns::squares_low_).needed()};
};

}  // namespace ballast
