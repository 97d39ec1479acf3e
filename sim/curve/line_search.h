// Finds the capacity of one line of a curve, and chooses its points.
//
// The loads lie on a ladder whose rungs are two thirds of the precision apart. The capacity is a
// Boundary on it: the last load that likely keeps up. So is the load within the objective, which
// fresh seeds must also confirm. Other loads stay short unless their latencies are too vague.
// tests/curve/calibration_test.py counts how often the answers are right.
#pragma once

#include <functional>

#include "sim/curve/load_cells.h"

namespace ballast {

// Returns what is known when the search ends, is cancelled, or meets a violation. `preview` hears
// of the line after each step.
CurveLine search_line(LoadCells cells, const std::function<void(const CurveLine&)>& preview);

// Finds only the capacity.
CurveLine search_capacity(LoadCells cells);

// Finds the capacity of an upgrade of the `original`. Ends at once if the upgrade does not keep up
// with the least gain.
CurveLine search_upgrade(LoadCells cells, const CurveLine& original);

}  // namespace ballast
