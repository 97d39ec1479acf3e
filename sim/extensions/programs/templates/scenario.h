// Finds the commands of a scenario's test template among the files of its servers.
#pragma once

#include "sim/scenario/scenario.h"

namespace ballast::external {

// See Programs::fit_to_template(). This fills in Settings::commands.
bool fit_to_template(Scenario& scenario, Position at, Reader& r);

}  // namespace ballast::external
