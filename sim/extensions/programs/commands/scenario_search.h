// Finds the scenario to which an entry of a corpus belongs, if the sweep does not have it.
#pragma once

#include <string>

namespace ballast::external {

// An entry has recorded this of its scenario and of a program in it.
struct ScenarioMark {
  std::string name;
  std::string command;
  std::string folder;
};

// Returns a file that a user has written, with that name and that command or folder, or else an
// empty text. The search covers the folder and the working directory, with their subfolders.
std::string find_scenario(const ScenarioMark& mark);

}  // namespace ballast::external
