// Tells the programs and libraries on this machine from data. scenarios/guide/how-to/servers.md
// states the rule for users.
#pragma once

#include <string>

namespace ballast::external {

// Whether `path` is the folder or lies in it. Neither ends with a slash, unless it is the root.
bool lies_in(const std::string& path, const std::string& folder);

// Whether a file is software, or a folder has software somewhere below it. A file is software if it
//
//   - is an executable or a script that may be executed,
//   - has the name of a library or a module, such as libz.so.1, store.py or server.jar, or
//   - lies in a folder of installed packages, such as /usr/lib, /etc or node_modules.
//
// Servers leave data where they are started. So for the files in `project`, the scenario's folder,
// no folder of packages above it counts. REQUIRES that both paths are canonical. The answer lasts
// until the simulator ends, so that all runs get the same.
bool has_software(const std::string& path, const std::string& project);

}  // namespace ballast::external
