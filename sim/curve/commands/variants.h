// Loads the scenarios that `ballast compare` compares: several files, or the cells of a grid.
#pragma once

#include <string>
#include <vector>

#include "sim/command/arguments.h"
#include "sim/curve/results/compare.h"

namespace ballast {

// Several files form one axis with the path "file". A list of --vary that goes on with another path
// forms the axis "setting", whose values are assignments.
//
// A combination of values that makes no valid scenario is left out, because a grid is rectangular
// and the valid settings may not be: a heartbeat must be shorter than the election timeout. Throws
// InputError if a file is invalid, or a value is invalid in all its combinations.
VariantGrid load_variants(const Arguments& arguments);

}  // namespace ballast
