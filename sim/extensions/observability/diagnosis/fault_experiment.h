// Asks the simulator what a fault does: runs a scenario with the fault and without it.
#pragma once

#include "sim/run/run.h"

namespace ballast {

// The runs come in pairs. All repeat the original run up to the fault. Pair 0 then keeps the
// original seed, and each other pair goes on with a seed of its own, so that luck is not taken for
// an effect.
struct FaultExperiment {
  Scenario with_fault;
  Scenario without_fault;
  std::uint64_t fork_event = 0;  // The last event before the fault.

  // Runs one side of a pair, without checks. Any thread may call this.
  RunOutcome rerun(std::uint64_t pair, bool has_fault, Recorder& recorder) const {
    RunOptions options{.recorder = &recorder};
    if (pair > 0) options.reseed = Reseed{fork_event, mix(with_fault.seed) + pair};
    return run(has_fault ? with_fault : without_fault, demands_of(with_fault).for_measuring(),
               options);
  }
};

}  // namespace ballast
