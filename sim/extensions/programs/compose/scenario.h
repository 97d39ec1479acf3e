// Writes the scenario of a Compose project.
#pragma once

#include <string>
#include <vector>

#include "sim/extensions/programs/compose/project.h"

namespace ballast::external::compose {

struct Answers {
  std::string folder;  // The scenario's paths lead from this absolute one.
  Words image_files;
  std::string test;  // SERVICE=COMMAND
};

// Adds what it assumes to the project. Throws InputError if an image or the test is missing.
std::string scenario_of(Project& project, const Answers& answers);

}  // namespace ballast::external::compose
