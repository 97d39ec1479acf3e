// Finds out how the requests, outages and failovers end that are still under way when the
// scenario's duration is over.
//
// A history cannot tell a request that is about to be answered from one that never will be, nor a
// short failover from an endless one. So a copy of the run goes on, under the scenario's own
// faults.
#pragma once

#include "sim/run/run_view.h"

namespace ballast {

// Whether to simulate a copy of the run past its end. Copying doubles the memory of the simulation,
// and an external program must repeat all its steps for it.
bool is_copy_worthwhile(const RunView& run);

// Ends the tallies of the run without a copy. An open request counts as failed once it has waited
// longer than the slowest success, unless a violation or a budget has cut it short. It lowers the
// availability from then on, or from the latency limit if that is shorter. Others do not count.
ClientMetrics estimate_open_requests(const RunView& run);

// A copy of the run that goes on past the end of the duration, without checks. The run must stand
// still while the copy exists.
class Continuation {
 public:
  explicit Continuation(const RunView& run);

  // Steps until the requests have ended that were open. Call this once, before any other step.
  ClientMetrics finish_open_requests();
  // Takes one step to decide a bound on the length of something that is under way. If nothing is
  // left to happen, that goes on for ever, and so the clock moves past the bound. Returns false if
  // the copy can go no further.
  bool step_towards(Duration bound);
  bool is_out_of_events() const { return events_left_ == 0; }

  Time now() const { return copy_.world.now(); }
  // Its tallies and its catch-ups leave out what begins after the end of the duration.
  const Simulation& simulation() const { return copy_; }

 private:
  bool step();

  const RunView run_;
  Simulation copy_;
  std::uint64_t events_left_;
};

}  // namespace ballast
