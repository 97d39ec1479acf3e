// Compares the timeouts of each algorithm with the round trips of the scenario.
#pragma once

#include "sim/protocol/notes.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Notes each of AlgorithmConfig::timeouts() that may expire without any fault.
void note_short_timeouts(const Scenario& scenario, const Notes& notes);

}  // namespace ballast
