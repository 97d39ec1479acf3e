// Shows the assertions, commands and known failures of programs, for one run or for a sweep.
#pragma once

#include <vector>

#include "sim/output/result.h"
#include "sim/protocol/host/program_tallies.h"

namespace ballast {

// Returns a line for each command, assertion and known failure. Of the assertions, the violated
// ones come first, then those that have never passed, and the rest beyond `max_assertions` is only
// counted.
std::vector<ResultLine> tally_lines(const ProgramTallies& tallies, std::size_t max_assertions = 10);

}  // namespace ballast
