// The Process of a node that a program runs. The journal stays in the simulator.
#pragma once

#include <memory>

#include "sim/extensions/programs/program.h"

namespace ballast::external {

// Starts no child process before the node boots.
std::unique_ptr<Process> make_node(const Settings& settings);

}  // namespace ballast::external
