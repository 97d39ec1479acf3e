// `ballast new` with the starters that are programs.
#pragma once

#include "sim/command/arguments.h"

namespace ballast {

// Replaces new_spec(), and leaves plain scenarios and nodes in C++ to that command.
CommandSpec new_with_programs_spec();

}  // namespace ballast
