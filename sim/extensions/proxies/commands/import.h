// Lets a command take a configuration of HAProxy, nginx or Envoy in place of a scenario.
#pragma once

#include <vector>

#include "sim/command/load.h"

namespace ballast {

// Appends the options for what a proxy's configuration does not say, such as --rate and --service.
// A command that has them can use loader_for().
std::vector<OptionSpec> with_import_options(std::vector<OptionSpec> options);

}  // namespace ballast
