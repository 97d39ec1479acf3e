// Finds the scenarios that come with the program, so that its examples work in any folder.
#pragma once

#include <string>

namespace ballast {

// The prefix in which this program is installed, or the folder in which it was built.
struct Home {
  std::string folder;  // empty if the system does not tell
  bool is_build = false;
};
Home own_home();

// The folder that holds the shipped scenarios/: share/ballast of an installation, or the source
// tree of a build. Ends in a slash; empty if there is none.
std::string shipped_root();

// Returns the path as it is, unless it begins with "scenarios/" and only the shipped folder has
// such a file. The path may end in @SEED.
std::string own_or_shipped(const std::string& path);

}  // namespace ballast
