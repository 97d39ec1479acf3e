// Estimates how slow a scenario's servers are without any fault.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast {

// Caps estimated waits at about thirteen days, so that sums of a few of them cannot overflow.
inline constexpr Duration max_estimated_wait{std::int64_t{1} << 50};

// Estimates a slow round trip, including a step and a disk flush on each side.
Duration round_trip(const Scenario& scenario);

}  // namespace ballast
