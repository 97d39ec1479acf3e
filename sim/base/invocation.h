// Spells the commands that Ballast prints, so that the reader can paste them.
#pragma once

#include <string>
#include <string_view>

namespace ballast {

// Remembers how the user called this program: argv[0]. Call it before any thread starts.
void set_invocation(std::string_view program);

// Returns that name.
std::string invocation();

// Returns a command of this program: "scripts/ballast replay " or "build/mysim replay " for the
// verb "replay".
std::string own_command(std::string_view verb);

// Returns the command that plots a results directory.
std::string plot_command(std::string_view results);

// Returns the file name by which this program was called, or "ballast" if a shell would need
// quotes.
std::string own_name();

// Returns the absolute path of this program; empty if the system does not tell.
std::string own_path();

}  // namespace ballast
