// Finds the faults of a scenario that will not do what their author expects.
#pragma once

#include <string>

#include "sim/protocol/notes.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Says why a fault or an option does nothing without this ability.
std::string why_lacking(Ability ability);

// Adds the notes on the scenario's own faults. REQUIRES a valid scenario.
void note_faults(const Scenario& s, const Notes& notes);

}  // namespace ballast
