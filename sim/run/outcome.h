// Completes the outcome of a run.
#pragma once

#include "sim/run/run.h"

namespace ballast {

// Adds the world's counters and coverage goals, and derives the verdict and the fingerprint from
// the violations and reasons in the outcome.
void conclude(const Scenario& scenario, const World& world, const RunDemands& demands,
              RunOutcome& outcome);

}  // namespace ballast
