// Finds the causes of outages by rerunning the scenario without each of its faults.
//
// A fault of the scenario is a cause if the outage goes away without it: in the same period, less
// than half as much of an outage is left. That must hold for the run's own seed, and for two others
// from the fault on, so that luck is not taken for an effect. The other faults stay as the user
// wrote them, so one that selects the leader still hits the leader.
//
// Each rerun starts from a copy of the run just before the fault. The last fault before the outage
// and those within it are tested singly. All earlier ones are first left out together, and tested
// in halves only if that makes it go away.
#pragma once

#include "sim/run/run_view.h"

namespace ballast {

// Sets the `causes` of each report, and marks those that faults have caused for the
// report. Does nothing after a violation. A run with external programs, over a million events, over
// a dozen faults or a third of its memory is too expensive to repeat. An outage of the whole
// service is then marked without a cause, if something like a lost quorum was observed during it.
void find_outage_causes(const RunView& run, std::vector<OutageReport>& reports);

}  // namespace ballast
