// `ballast new` with the starters that are programs.
#pragma once

#include "sim/command/arguments.h"

namespace ballast {

// Replaces new_spec(), and leaves plain scenarios and nodes in C++ to that command.
CommandSpec new_with_programs_spec();

// Returns the starter that runs a product such as "Redis" or "postgresql", or an empty string.
std::string_view server_starter_for(std::string_view product);

}  // namespace ballast
