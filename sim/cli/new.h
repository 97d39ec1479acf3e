// `ballast new`: copies a scenario, or a node with its scenario, from sim/cli/starters. An
// extension uses these functions for starters of its own. The functions throw UsageError.
#pragma once

#include <string>
#include <vector>

#include "sim/command/arguments.h"
#include "sim/output/files/output.h"

namespace ballast {

// The files to write, and the commands to type next.
struct Starter {
  struct Step {
    std::string name;
    std::string command;
  };
  std::string name;
  std::string summary;
  std::string_view language = {};
  std::vector<OutputFile> files = {};
  std::vector<std::string> built = {};  // the build would overwrite these
  std::vector<Step> steps = {};
};

// The names of the core's scenarios; none for another kind than "scenario".
std::vector<std::string> scenario_starters(std::string_view kind);
// Reads NAME and FILE. REQUIRES that the embedded folder `sources` has NAME.json.
Starter scenario_starter(const Arguments& arguments, std::string_view sources);

// Reads NAME as the folder of a node.
std::string node_folder(const Arguments& arguments);
// Returns the last part of the path, which must fit into a string literal of every language.
std::string node_name_of(const std::string& folder);
// Adds the files of the embedded folder `sources`, with the starter's name in place of "mynode".
void copy_files(Starter& starter, const std::string& sources, const std::string& folder);

// `purpose` completes the sentence "... applies only to".
void refuse_options(const Arguments& arguments, std::initializer_list<std::string_view> options,
                    const std::string& purpose);
// Writes the files unless one of them exists, and prints the next commands.
ExitCode write_starter(const Starter& starter, const Arguments& arguments);

}  // namespace ballast
