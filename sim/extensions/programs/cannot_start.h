// The rules of the ProgramErrors that are no fault of the algorithm.
#pragma once

#include "sim/protocol/host/broken_rule.h"

namespace ballast::external {

// These never become a violation. A machine without processes or descriptors to spare says nothing
// about the algorithm, so the error ends the command.
constexpr StepRule cannot_start{"cannot_start", "the program cannot be started"};
constexpr StepRule not_allowed{"not_allowed", "you have not allowed this program to start"};

// The rule that a program breaks by doing what has no virtual counterpart. This is an error of the
// scenario at the program's start, and makes a run inconclusive later on.
constexpr StepRule not_covered{"not_covered", "Ballast cannot simulate this program"};

// This is an error of the scenario at a server's start, and makes a run inconclusive later on.
constexpr StepRule changes_real_file{"changes_real_file",
                                     "the server would change a file of this machine"};

}  // namespace ballast::external
