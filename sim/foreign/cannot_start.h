// The rule of the only ProgramError that never becomes a violation. A machine without processes or
// descriptors to spare says nothing about the algorithm, so the error ends the command.
#pragma once

#include <string_view>

namespace ballast::foreign {

constexpr std::string_view cannot_start = "the program cannot be started";

}  // namespace ballast::foreign
