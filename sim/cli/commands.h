// The commands of the program. Each command defines its options and help text in its own file.
#pragma once

#include <array>

#include "sim/cli/arguments.h"
#include "sim/cli/options.h"

namespace ballast {

// The texts and options of the program itself.
CommandSpec program_spec();

CommandSpec run_spec();
CommandSpec replay_spec();
CommandSpec show_spec();
CommandSpec sweep_spec();
CommandSpec shrink_spec();
CommandSpec diff_spec();
CommandSpec frontier_spec();
CommandSpec diagnose_spec();
CommandSpec export_spec();
CommandSpec check_spec();
CommandSpec compare_spec();
CommandSpec curve_spec();
CommandSpec fit_spec();
CommandSpec plot_spec();
CommandSpec bugs_spec();
CommandSpec merge_spec();
CommandSpec new_spec();
CommandSpec import_spec();
CommandSpec route_spec();
CommandSpec validate_spec();
CommandSpec fingerprints_spec();
CommandSpec list_spec();
CommandSpec describe_spec();
CommandSpec schema_spec();
CommandSpec help_spec();
CommandSpec man_spec();
CommandSpec completion_spec();

struct CommandGroup {
  std::string_view title;
  std::size_t size = 0;
};

// The help, the manual page and the completions list the commands in this order.
inline constexpr std::array all_commands{
    new_spec,   validate_spec, describe_spec,  run_spec,   replay_spec,       diagnose_spec,
    check_spec, sweep_spec,    shrink_spec,    curve_spec, compare_spec,      plot_spec,
    show_spec,  diff_spec,     export_spec,    merge_spec, frontier_spec,     import_spec,
    route_spec, fit_spec,      bugs_spec,      list_spec,  fingerprints_spec, schema_spec,
    help_spec,  man_spec,      completion_spec};

// Each group takes the next commands of that list. `ballast --help` shows the first groups only.
inline constexpr std::array command_groups{CommandGroup{"Start", 3},
                                           CommandGroup{"Replay a scenario", 4},
                                           CommandGroup{"Sweep in CI", 2},
                                           CommandGroup{"Plot latency against throughput", 3},
                                           CommandGroup{"Look closer at a run", 3},
                                           CommandGroup{"Search and measure", 6},
                                           CommandGroup{"Reference and tools", 6}};
constexpr std::size_t main_groups = 4;

}  // namespace ballast
