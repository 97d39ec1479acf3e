// Verifies that the workload sends prompts exactly if its servers expect them (Hook::use_prompts).
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast {

// REQUIRES a workload.
std::vector<Problem> prompt_problems(const Scenario& scenario, Position workload_at);

}  // namespace ballast
