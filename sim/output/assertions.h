// Shows the assertions of programs, for one run or for a sweep.
#pragma once

#include <span>
#include <vector>

#include "sim/output/result.h"
#include "sim/protocol/host/assertion_tally.h"

namespace ballast {

// Returns a line for each assertion, up to a screenful. The violated ones come first, and then
// those that have never passed.
std::vector<ResultLine> assertion_lines(std::vector<AssertionTally> assertions);
ResultTable assertion_table(std::span<const AssertionTally> assertions);

}  // namespace ballast
