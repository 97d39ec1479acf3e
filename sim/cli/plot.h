// Runs scripts/plot, for a command that draws its own picture.
#pragma once

#include <string>

#include "sim/cli/exit_code.h"

namespace ballast {

// Draws the pictures of a results directory. Returns the exit code of the script, which reports its
// progress and its errors on standard error.
ExitCode draw_results(const std::string& results);

}  // namespace ballast
