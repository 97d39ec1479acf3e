// The rules of the ProgramErrors that are no fault of the algorithm.
#pragma once

#include <string_view>

namespace ballast::external {

// These never become a violation. A machine without processes or descriptors to spare says nothing
// about the algorithm, so the error ends the command.
constexpr std::string_view cannot_start = "the program cannot be started";
constexpr std::string_view not_allowed = "you have not allowed this program to start";

// The rule that a program breaks by doing what has no virtual counterpart. This is an error of the
// scenario at the program's start, and makes a run inconclusive later on.
constexpr std::string_view not_covered = "Ballast cannot simulate this program";

// This is an error of the scenario at a server's start, and makes a run inconclusive later on.
constexpr std::string_view changes_real_file = "the server would change a file of this machine";

}  // namespace ballast::external
