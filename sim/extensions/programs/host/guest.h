// Finds the executable that the host must load for a command.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/host/setup.h"
#include "sim/extensions/programs/images/image.h"

namespace ballast::external {

// Empty if the host can run on this machine.
std::string why_host_cannot_run();

// The texts are as the program will see them, with its directory called BALLAST_GUEST_DIRECTORY.
struct Guest {
  std::string directory;  // the real one
  std::string file;
  std::vector<std::string> arguments;
  std::vector<std::string> variables;  // as "NAME=value"
  // Only a guest with an image has these three.
  std::string image_root;
  std::string working_folder;
  Account account;
};

// Returns the user's PATH, without the folders that this machine lacks.
const std::string& users_search_path();
// Returns the recorded PATH of a replay, or else the user's.
const std::string& search_path_of(const Launch& launch);
// Returns the executable that a bare word names in that PATH. Any other word stays.
std::string located(const std::string& word, const Launch& launch);

// Finds the first word of a server's command among the node's files or in PATH. Nothing runs: a
// script is the guest itself. Throws ProgramError.
Guest confined_guest(const Launch& launch, const MachineSetup& setup);

// For a program that speaks a protocol, and may start no process under the host.
// Follows PATH, #! lines and env. A shell script, such as the shim of a version manager, runs once
// outside the host, until it calls exec. The result lasts until the simulator ends. Throws
// ProgramError, also for a command that the host cannot follow. REQUIRES that the host can run.
const Guest& guest_of_program(const Launch& launch);

// Makes a program load the library that it inherits.
std::string preload_variable();

constexpr const char* image_name = "ballast-image";  // as /proc/PID/maps shows it
// Puts an image into a file in memory, whose descriptor is at least `least`. Throws ProgramError.
void open_image(Descriptor& file, std::span<const unsigned char> image, int least);

}  // namespace ballast::external
