// Measures a line at the loads that the user has given. Each is a cell of its own, whose runs grow
// until they say all that is asked of it.
#pragma once

#include "sim/curve/load_cells.h"

namespace ballast {

// Returns what is known when that is done, is cancelled, or meets a violation.
CurveLine measure_given_loads(LoadCells cells, const std::vector<OfferedLoad>& loads);

}  // namespace ballast
