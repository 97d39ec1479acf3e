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

// Returns the line that shows how to set a failure aside; see Violation::known_as.
std::string set_aside_advice(const std::string& known_as);

}  // namespace ballast
