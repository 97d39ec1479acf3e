// Estimates how slow a scenario's servers are without any fault.
#pragma once

#include "sim/scenario/network.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Estimates a slow round trip, including a step and a disk flush on each side.
Duration round_trip(const Scenario& scenario);

}  // namespace ballast
