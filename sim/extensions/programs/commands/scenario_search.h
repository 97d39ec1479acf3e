// Finds the scenario to which an entry of a corpus belongs, if the sweep does not have it.
#pragma once

#include <string>
#include <string_view>

namespace ballast::external {

// Returns a file that a user has written, has this name and runs a program, or else an empty text.
// The search covers this folder and the working directory, with their subfolders.
std::string find_scenario_named(std::string_view name, const std::string& folder);

}  // namespace ballast::external
