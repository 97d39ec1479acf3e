// Chooses the passes for a failure, and runs them.
#pragma once

#include "sim/sweep/shrink/search.h"

namespace ballast::shrinking {

// Leaves the smallest run that the passes find in the search. Returns false, with the scenario
// unchanged, if the explicit schedule does not reproduce the failure.
bool run_strategy(Search& search);

}  // namespace ballast::shrinking
