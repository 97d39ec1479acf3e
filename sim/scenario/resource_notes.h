// Notes on CPUs, NICs and sizes that have no effect.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast {

void note_resources(const Scenario& scenario, const Notes& notes);

}  // namespace ballast
