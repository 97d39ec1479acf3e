// A node's local clock, with offset, drift and jumps.
#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/base/assert.h"
#include "sim/base/time.h"
#include "sim/base/wide.h"

namespace ballast {

// local(t) = reading at the last change + elapsed true time * (1 + drift), rounded down. Drift is
// in parts per billion, positive for a fast clock, above -10^9.
//
// Invariant: monotonic(local(t)) never decreases as t grows, whatever the jumps and drifts.
class Clock {
 public:
  static constexpr std::int64_t billion = 1'000'000'000;

  Clock() = default;
  Clock(Duration offset, std::int64_t drift_ppb)
      : reading_{offset.ns}, jumped_(std::min(offset, Duration{})), drift_ppb_(drift_ppb) {}

  [[gnu::always_inline]] Time local(Time truth) const {
    const Duration elapsed = truth - since_;
    if (drift_ppb_ == 0) return reading_ + elapsed;
    return reading_ + elapsed + Duration{gain(elapsed.ns)};
  }

  // The monotonic time at a reading of local(): without jumps, and never negative.
  Time monotonic(Time reading) const { return reading - jumped_; }

  // Converts a non-negative `span` of this clock to true time. Timers count spans, so drift affects
  // them and jumps do not. Rounds up, so that the clock shows the full span when a timer fires;
  // otherwise a node could keep setting timers for the last nanosecond.
  Duration true_span(Duration span) const {
    if (drift_ppb_ == 0) return span;
    const WideSigned rate = billion + drift_ppb_;
    const WideSigned exact = (static_cast<WideSigned>(span.ns) * billion + rate - 1) / rate;
    constexpr WideSigned longest = Duration::max().ns;
    return {static_cast<std::int64_t>(exact < longest ? exact : longest)};
  }

  std::int64_t drift_ppb() const { return drift_ppb_; }

  // Sets the clock forward or back by `step`, at true time `truth`.
  void jump(Time truth, Duration step) {
    SIM_ASSERT(truth >= since_, "a clock changes in the order of time");
    reading_ = local(truth) + step;
    jumped_ = jumped_ + step;
    since_ = truth;
  }
  // Runs at another rate from true time `truth` on, without a jump.
  void set_drift(Time truth, std::int64_t drift_ppb) {
    SIM_ASSERT(drift_ppb > -billion, "a clock runs forwards");
    SIM_ASSERT(truth >= since_, "a clock changes in the order of time");
    reading_ = local(truth);
    since_ = truth;
    drift_ppb_ = drift_ppb;
  }

 private:
  std::int64_t gain(std::int64_t elapsed) const {
    const WideSigned product = static_cast<WideSigned>(elapsed) * drift_ppb_;
    const WideSigned down = product % billion < 0 ? 1 : 0;  // division rounds towards zero
    return static_cast<std::int64_t>(product / billion - down);
  }

  Time since_;    // true time of the last change
  Time reading_;  // the local time at that moment
  Duration jumped_;
  std::int64_t drift_ppb_ = 0;
};

}  // namespace ballast
