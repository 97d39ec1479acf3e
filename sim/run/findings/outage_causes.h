// Finds the causes of outages by rerunning the scenario without each of its faults.
//
// A fault of the scenario is a cause if the outage goes away without it: in the same period, less
// than half as much of an outage is left. That must hold for the run's own seed and for two others;
// see fault_experiment.h. The other faults stay as the user wrote them, so one that selects the
// leader still hits the leader.
#pragma once

#include "sim/run/run_view.h"

namespace ballast {

// Sets the `causes` of each report, and marks those that faults have caused for the
// report. Does nothing after a violation. A run with external programs, over a
// million events or over a dozen faults is too expensive to repeat. An outage of the whole service
// is then marked without a cause, if something like a lost quorum was observed during it.
void find_outage_causes(const RunView& run, std::vector<OutageReport>& reports);

}  // namespace ballast
