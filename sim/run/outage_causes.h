// Finds the causes of outages by experiment.
//
// A fault of the scenario is a cause if the outage goes away without it: in the same period, less
// than half as much of an outage is left. That must hold for the run's own seed and for two others;
// see fault_experiment.h. The other faults stay as the user wrote them, so one that selects the
// leader still hits the leader.
#pragma once

#include "sim/run/run.h"

namespace ballast {

// Sets `causes` and `is_finding` of RunOutcome::outages. Does nothing after random faults or a
// violation. A run with programs, over a million events or over a dozen faults is too expensive to
// repeat; its longest outage is then a finding without a cause, if a fault has preceded it.
void find_causes(const Scenario& scenario, RunOutcome& outcome, const volatile int* interrupted);

}  // namespace ballast
