// Checks a fault against the rest of its scenario: its time, its trigger, and its targets.
#pragma once

#include <vector>

#include "sim/base/problems.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// The names in the fault's selectors must have been resolved. If some of them were wrong, only the
// time and the trigger are checked, because further errors would repeat that mistake.
std::vector<Problem> fault_problems(const Scenario& scenario, const Fault& fault,
                                    bool has_valid_names);

}  // namespace ballast
