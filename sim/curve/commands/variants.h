// Loads the scenarios that `compare` and `curve` compare: each file at each point of a grid.
#pragma once

#include "sim/command/arguments.h"
#include "sim/curve/results/compare.h"

namespace ballast {

// Several files form the first axis, with the path "file". A list of --vary that goes on with
// another path forms the axis "setting", whose values are assignments. A command that
// `chooses_arrivals` gets none that only the import of a file has added.
//
// A combination of values that makes no valid scenario is left out, because a grid is rectangular
// and the valid settings may not be: a heartbeat must be shorter than the election timeout. Throws
// InputError if a file is invalid, or a value is invalid in all its combinations.
VariantGrid load_variants(const Arguments& arguments, std::size_t max_cells,
                          bool chooses_arrivals = false);

}  // namespace ballast
