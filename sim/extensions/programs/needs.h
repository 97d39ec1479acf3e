// Finds the software that a machine must have to run the programs of a group.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/value.h"
#include "sim/scenario/programs.h"

namespace ballast::external {

// Returns Debian's package with this program, library or module, or an empty text if it is unknown.
std::string_view package_of(std::string_view name);

// Reads the commands and files of a resolved group, and the scripts in `directory` that they name.
void add_needs(const Value& group, const std::string& directory, SoftwareNeeds& needs);

}  // namespace ballast::external
