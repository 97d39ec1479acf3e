// Prepares the cells of sweep, compare and frontier from the options that they share.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "sim/command/options.h"
#include "sim/trials/cell_plan.h"

namespace ballast {

// Returns the cell that these options have loaded. Throws InputError if its profile is invalid.
CellPlan cell_of(const ScenarioOptions& options, Scenario scenario);

std::vector<Scenario> scenarios_of(std::span<const CellPlan> cells);

// Lets the runs of all cells measure the metrics of --metrics, which it returns, and judge the
// bounds of --require. One cell with a metric is enough. Throws InputError.
std::vector<Metric> ask_of_cells(std::span<CellPlan> cells, const std::string& metrics,
                                 const std::vector<std::string>& bounds);

// Some defaults depend on other settings, as the transport does on `like`. A difference that the
// user has not asked for must not decide a comparison. So a side that leaves such a key open gets
// the default of the others. Then describes the sides.
void share_defaults(std::span<CellPlan> sides);

}  // namespace ballast
