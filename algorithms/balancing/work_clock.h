// Measures how much work a server can have done, while faults change its speed.
#pragma once

#include <algorithm>

#include "sim/base/ratio.h"
#include "sim/base/time.h"
#include "sim/base/wide.h"

namespace ballast::balancing {

// The clock runs as fast as the monotonic clock on a healthy server, and at a fifth of that rate on
// one that is five times slower. So the end of a task, on this clock, stays fixed when a fault
// begins or ends. All readings derive from the latest change, so rounding errors do not add up.
class WorkClock {
 public:
  const Ratio& slowdown() const { return slowdown_; }
  // REQUIRES slowdown >= 1.
  void set_slowdown(Ratio slowdown, Time monotonic) {
    reading_at_change_ = reading_at(monotonic);
    changed_at_ = monotonic;
    slowdown_ = slowdown;
  }

  // REQUIRES that `monotonic` is not before the latest change.
  Time reading_at(Time monotonic) const {
    const Duration elapsed = monotonic - changed_at_;
    if (is_healthy()) return reading_at_change_ + elapsed;
    const Wide ns = static_cast<Wide>(elapsed.ns) * slowdown_.denominator / slowdown_.numerator;
    return reading_at_change_ + Duration{static_cast<std::int64_t>(ns)};
  }

  // Returns the monotonic time at which the clock reaches `reading` at its present rate.
  Time time_of(Time reading) const {
    const Duration work = std::max(reading - reading_at_change_, Duration{});
    if (is_healthy()) return saturating_add(changed_at_, work);
    const Wide ns = (static_cast<Wide>(work.ns) * slowdown_.numerator + slowdown_.denominator - 1) /
                    slowdown_.denominator;
    const auto longest = static_cast<Wide>(Duration::max().ns);
    return saturating_add(changed_at_, {static_cast<std::int64_t>(std::min(ns, longest))});
  }

 private:
  bool is_healthy() const { return slowdown_.numerator == slowdown_.denominator; }

  Ratio slowdown_{1, 1};
  Time changed_at_;
  Time reading_at_change_;
};

}  // namespace ballast::balancing
