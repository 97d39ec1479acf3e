// The last part of the check `liveness`: the healed nodes must finish their background work, such
// as bringing a follower up to date. Each kind of work has a check of the class Duty, in sim/check
// or beside its algorithm.
#pragma once

#include "sim/run/liveness/core.h"
#include "sim/run/run_check.h"

namespace ballast {

// Simulates until the nodes of `core` have finished that work, which usually takes few events or
// none. Raises a violation if the amount of outstanding work stops falling. Returns a claim that
// says why the work is still owed, if the wait has ended without either.
std::optional<Claim> await_duties(const RunView& run, RunExtension& extension, Core core,
                                  const std::vector<FaultTolerance*>& fault_tolerances);

}  // namespace ballast
