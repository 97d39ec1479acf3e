// Chooses the duration of runs whose figures are meant to be those of the steady state.
//
// That is so if the user has set no duration, and nothing in the scenario names a time: its faults
// last or recur throughout, and its load neither changes nor ends. A pilot with seeds of its own
// then doubles the runs until they have settled; see sim/measure/steadiness.h. The first quarter of
// each run is its warm-up. Any other figures are those of the scenario's span.
#pragma once

#include <span>

#include "sim/trials/cell_plan.h"
#include "sim/trials/measure.h"

namespace ballast {

// Gives the sides of a comparison a warm-up and one duration, if all have a steady state. Each will
// run with so many `seeds`, which bounds the duration that can be afforded. Throws Cancelled.
void settle(std::span<CellPlan> sides, std::uint64_t seeds, Trials& trials);

}  // namespace ballast
