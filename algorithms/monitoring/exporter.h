// The metrics that targets offer. README.md explains them.
#pragma once

#include "algorithms/monitoring/series.h"

namespace ballast::monitoring {

// Begins the name of each gauge that follows from an algorithm's visible state.
constexpr std::string_view state_prefix = "state_";

// The names of all other metrics of a target.
Names exported_metrics();

}  // namespace ballast::monitoring
