// Gray failures: a server runs, but works slowly or answers with errors. Only the algorithm knows
// which of its timers stand for work, so the kernel tells it of such faults:
//
//   std::optional<Timer> on_degradation(const Degradation& degradation, Time monotonic);
//
// The function is called whenever such a fault begins or ends, even while the node is frozen, and
// before on_start(). It is no step, and has no effects. It returns the timer whose deadline has
// become wrong, if any. That timer fires at once if it is set, so that the node can set it again.
#pragma once

#include "sim/base/ratio.h"

namespace ballast {

// The fault `fail_requests` explains these fields.
struct RequestErrors {
  Ratio share{0, 1};
  bool after_work = false;
  bool probes = false;
};

// The default is a healthy server.
struct Degradation {
  Ratio slowdown{1, 1};  // All work takes this many times as long. The factor is at least 1.
  RequestErrors errors;
};

}  // namespace ballast
