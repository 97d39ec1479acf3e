// The list of all commands. Each command defines its options and help text in its own file. The
// core's commands are listed in commands.cc, and an extension registers its own.
#pragma once

#include <array>
#include <vector>

#include "sim/command/options.h"

namespace ballast {

// The texts and options of the program itself.
CommandSpec program_spec();

CommandSpec new_spec();
CommandSpec validate_spec();
CommandSpec fingerprints_spec();
CommandSpec list_spec();
CommandSpec describe_spec();
CommandSpec schema_spec();
CommandSpec help_spec();
CommandSpec man_spec();
CommandSpec completion_spec();

// The headings of the help. `ballast --help` shows those up to `curve`.
enum class CommandGroup : std::uint8_t {
  start,
  replay,
  sweep,
  curve,
  inspect,
  search,
  reference,
  maintainers  // No help lists these commands.
};

// The commands in the order of the help: in each group the core's, then the others by name.
std::vector<CommandSpec> commands_of(CommandGroup group);
std::vector<CommandSpec> all_commands(CommandGroup last = CommandGroup::reference);

// Adds a command. At namespace scope: const RegisterCommand registered{CommandGroup::inspect,
// export_spec};
struct RegisterCommand {
  RegisterCommand(CommandGroup group, CommandSpec (*spec)());
};

// Lets an extension change commands, for example to give `curve` more options. The function gets
// each command in turn.
struct RegisterCommandEdit {
  explicit RegisterCommandEdit(void (*edit)(CommandSpec& command));
};

}  // namespace ballast
