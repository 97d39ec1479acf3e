// Keeps a run from passing vacuously: a run in which nothing happened proves nothing.
#pragma once

#include "sim/run/run_view.h"

namespace ballast {

// Returns the reasons why a run is inconclusive without a violation: unfired faults, no leader, no
// operations. The outcome needs its counts, violations and checks. `earlier` has the reasons of all
// other parts, whose mere consequences are left out.
Report find_lack_of_work(const RunView& run, const RunOutcome& outcome, const Report& earlier);

// A scenario without a workload can hold by its elections alone if it stages something: it has
// faults, scripted messages or bounds of its own. For such a scenario, this returns the note that
// says what the verdict leaves out. A bare cluster has more likely just lost its workload.
std::optional<Note> elections_only_note(const Scenario& scenario, const RunDemands& demands);

}  // namespace ballast
