// Draws pictures with matplotlib. The program holds the Python code of scripts/plots.
#pragma once

#include <string>
#include <vector>

#include "sim/output/result.h"
#include "sim/run/exit_code.h"

namespace ballast {

// Runs the plotting code on folders and kinds of pictures, and lets it print what it has drawn.
ExitCode draw_pictures(const std::vector<std::string>& words,
                       const std::vector<std::string>& options);

// Draws one kind of picture for a folder of results if it is `wanted`. Adds the path to
// Result::next, or else the command that draws. Errors go to standard error. Without matplotlib,
// says how to install it and returns ExitCode::unavailable.
ExitCode add_picture(Result& result, const std::string& results, const std::string& kind,
                     bool wanted);

}  // namespace ballast
