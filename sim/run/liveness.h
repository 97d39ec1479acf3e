// The check `liveness`: after the faults, the system works again. Each way to heal has a file.
#pragma once

#include <memory>

#include "sim/run/run_check.h"

namespace ballast {

// These REQUIRE that the scenario asks for the check.
Duration liveness_limit(const Scenario& scenario);
std::unique_ptr<RunCheck> make_scheduled_liveness(const RunContext& run);
std::unique_ptr<RunCheck> make_core_liveness(const RunContext& run);
std::unique_ptr<RunCheck> make_all_liveness(const RunContext& run);

}  // namespace ballast
