// `ballast validate --program`: runs a program in a small scenario, and shows both sides of the
// conversation.
#pragma once

#include "sim/command/arguments.h"

namespace ballast {

inline constexpr std::array conversation_options{
    OptionSpec{"--directory", "DIR", "Without FILES: the program's working directory"},
    OptionSpec{"--config", "JSON", R"(Without FILES: the program's options, as in '{"batch": 8}')"},
    OptionSpec{"--threads", "", "Without FILES: run the program in virtual time, with threads"},
    OptionSpec{"--nodes", "N", "Without FILES: the number of nodes; default 3"},
    OptionSpec{"--timeout", "TIME", "Without FILES: CPU time for one answer; default 5s"},
    OptionSpec{"--all", "", "Without FILES: show every exchange, not only the first of each kind"}};

// Reads those options, --program, --json and --color.
ExitCode show_conversation(const Arguments& arguments);

}  // namespace ballast
