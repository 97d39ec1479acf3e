// Turns the faults of a run into shaded bands for the HTML page of its history.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/histories/histories.h"

namespace ballast {

// Reads the faults from the result files beside the history. A history from another tool has none.
std::vector<history::Band> bands_beside(const std::string& history_file);

}  // namespace ballast
