// Keeps a run from passing vacuously: a run in which nothing happened proves nothing.
#pragma once

#include "sim/run/run.h"

namespace ballast {

// Adds the reasons why a run is inconclusive without a violation: unfired faults, no leader, no
// operations. `checked` says whether the checks were enabled.
void detect_vacuous_run(const Scenario& scenario, const World& world, bool checked,
                        RunOutcome& outcome);

}  // namespace ballast
