// Fits drawn faults to the scenario, which their generators do not see.
#pragma once

#include <vector>

#include "sim/base/random.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Adds those of the faults that suit the scenario, in a form that its transport and nodes have.
void add_faults(Scenario& scenario, std::vector<Fault> drawn, Stream& random);

// Makes the faults from index `first` onwards end within the scenario's duration. Skips instant
// faults and those with a repeated trigger.
void end_faults(Scenario& scenario, std::size_t first);

}  // namespace ballast
