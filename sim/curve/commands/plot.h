// Draws pictures with matplotlib. The program holds the Python code of scripts/plots.
#pragma once

#include <string>

#include "sim/command/exit_code.h"

namespace ballast {

// Draws the pictures of a results directory, for a command that names them itself. Errors go to
// standard error. Without matplotlib, says how to install it and returns ExitCode::unavailable.
ExitCode draw_results(const std::string& results);

}  // namespace ballast
