// The files with which Linux describes a machine. They are the same on every computer, and agree
// with what the host's system calls say; see host/runtime/machine.c.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/programs/host/setup.h"

namespace ballast::external {

// Returns the files of /proc and /sys that runtimes and servers read, and those of /etc that
// identify the machine.
std::vector<InstalledFile> machine_files(const std::string& host_name);

}  // namespace ballast::external
