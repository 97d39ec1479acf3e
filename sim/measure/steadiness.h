// Says whether runs were long enough to show the steady state of a system.
//
// A queue remembers its past, the more so the busier it is: at a load of 95 %, for about 800
// requests. Runs that are not much longer lie too low, because they start empty and miss the rare
// long queues. They also agree with each other, so their spread does not show the error.
//
// So each run compares the mean latencies of 8 long batches with those of 64 short ones. If the
// system forgets quickly, the long ones vary an eighth as much. If it drifts, they vary just as
// much. tests/curve/coverage_test.py counts how often the intervals of settled runs cover.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/time.h"
#include "sim/base/wide.h"

namespace ballast {

// All members are sums over runs. A variance is relative to the square of the run's mean.
struct Steadiness {
  std::uint64_t runs = 0;  // This is 0 if the figures are those of a given span.
  std::uint64_t long_batch_variance = 0;
  std::uint64_t short_batch_variance = 0;
  std::uint64_t request_variance = 0;
  // These runs had too few requests, or too little time, for their batches to tell anything.
  std::uint64_t brief_runs = 0;
  // A longer run may be faster: the second half was, or a rare fault may have filled the window.
  std::uint64_t falling_runs = 0;
  // Most of their requests have failed. If only some runs are such, the system has two states.
  std::uint64_t collapsed_runs = 0;
  BALLAST_DESCRIBE(Steadiness, runs, long_batch_variance, short_batch_variance, request_variance,
                   brief_runs, falling_runs, collapsed_runs);

  void add(const Steadiness& other);

  // `settled` allows an interval. `well_settled` leaves a margin, so that other seeds settle too.
  // Runs that are `drifting` would have to be about ten times as long.
  enum class Level : std::uint8_t { drifting, unsettled, settled, well_settled };
  Level level() const;
  bool is_settled() const { return level() >= Level::settled; }
  // Whether the system is still getting faster, as one does that scales out.
  bool is_falling() const { return 4 * falling_runs > 3 * runs; }
  // Returns how many independent requests would tell as much as these `requests` of the runs.
  std::uint64_t independent_of(std::uint64_t requests) const;
};

// Measures one run, in constant memory.
class SteadinessMeter {
 public:
  // Takes the time that a request has spent in the system, in the order in which they end.
  void add(Duration waited) {
    const auto ns = static_cast<std::uint64_t>(waited.ns);
    sum_ += ns;
    squares_ += Wide{ns} * ns;
    if (++count_ % stride_ == 0) mark();
  }
  // `has_stuck_request` says that some request has been open for the whole window.
  Steadiness of_window(Duration length, bool has_stuck_request) const;

 private:
  void mark();
  std::vector<Wide> batch_means(std::size_t batches) const;

  std::uint64_t count_ = 0;
  Wide sum_ = 0;
  Wide squares_ = 0;
  std::uint64_t stride_ = 1;
  std::vector<Wide> sums_{0};  // Element i holds the sum of the first i * stride_ requests.
};

}  // namespace ballast
