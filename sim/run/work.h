// Keeps a run from passing vacuously: a run in which nothing happened proves nothing.
#pragma once

#include "sim/run/run.h"

namespace ballast {

// Adds the reasons why a run is inconclusive without a violation: unfired faults, no leader, no
// operations.
void detect_vacuous_run(const Scenario& scenario, const World& world, const RunDemands& demands,
                        RunOutcome& outcome);

// A scenario without a workload can hold by its elections alone if it stages something: it has
// faults, scripted messages or bounds of its own. For such a scenario, this returns the note that
// says what the verdict leaves out. A bare cluster has more likely just lost its workload.
std::optional<Note> elections_only_note(const Scenario& scenario, const RunDemands& demands);

}  // namespace ballast
