// Serves many deadlines with one timer.
#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/protocol/step.h"

namespace ballast::locks {

BALLAST_ENUM(Timer, alarm);

// The owner asks is_due() for each new deadline, and for all deadlines after the timer has fired.
//
// Invariants:
//   - armed_ is the earliest deadline that wake_at() has received since the timer last fired, and
//     the timer is set for it. Without such a deadline, armed_ is Time::max().
class Alarm {
 public:
  // Returns whether the deadline has come. If not, makes the timer fire by then.
  template <class P>
  bool is_due(Time deadline, Step<P>& step) {
    if (deadline <= step.now()) return true;
    wake_at(deadline, step);
    return false;
  }
  // Returns the deadline.
  template <class P>
  Time wake_at(Time deadline, Step<P>& step) {
    if (deadline < armed_) {
      armed_ = deadline;
      step.set_timer(Timer::alarm, std::max(deadline - step.now(), resolution));
    }
    return deadline;
  }
  template <class P>
  Time wake_in(Duration wait, Step<P>& step) {
    return wake_at(step.now() + wait, step);
  }
  void fired() { armed_ = Time::max(); }

 private:
  // Keeps a node from spinning if its clock stops just before a deadline.
  static constexpr Duration resolution{1'000'000};
  Time armed_ = Time::max();
};

}  // namespace ballast::locks
