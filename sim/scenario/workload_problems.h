// Checks the workload against the nodes that answer it: its operations, its script, and its job
// model.
#pragma once

#include "sim/scenario/cross_validation.h"

namespace ballast {

// Also gives a workload without operations those that the nodes serve. REQUIRES a workload that
// asks `target`.
std::vector<Problem> workload_problems(Scenario& scenario, const NodeGroup& target,
                                       const Places& places);

// If the file names no target, and a later group can serve the workload but the first cannot,
// reports the errors of cross_validate() with that advice, and returns false.
bool check_default_target(const Scenario& scenario, const Places& places, Reader& r);

}  // namespace ballast
