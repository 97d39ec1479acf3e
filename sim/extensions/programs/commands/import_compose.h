// Lets `ballast import` take a Compose file.
#pragma once

#include "sim/command/arguments.h"

namespace ballast {

// Adds the options, and sets the wrapper.
void add_compose(CommandSpec& import);

}  // namespace ballast
