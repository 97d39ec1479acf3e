// `ballast diagnose --critical-path`: shows where the time of one request went.
#pragma once

#include "sim/command/arguments.h"

namespace ballast {

// Reads --request, --json and the options of Rerun.
ExitCode show_critical_path(const Arguments& arguments);

}  // namespace ballast
