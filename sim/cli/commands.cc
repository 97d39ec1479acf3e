#include "sim/cli/commands.h"

#include <algorithm>

#include "sim/curve/commands/commands.h"
#include "sim/replay/commands/commands.h"
#include "sim/sweep/commands/commands.h"

namespace ballast {
namespace {

using MakeSpec = CommandSpec (*)();

std::vector<MakeSpec> core_commands(CommandGroup group) {
  switch (group) {
    case CommandGroup::start:
      return {new_spec, validate_spec, describe_spec};
    case CommandGroup::replay:
      return {run_spec, replay_spec};
    case CommandGroup::sweep:
      return {sweep_spec, shrink_spec};
    case CommandGroup::curve:
      return {curve_spec, compare_spec, plot_spec};
    case CommandGroup::inspect:
      return {show_spec, diff_spec};
    case CommandGroup::search:
      return {merge_spec, frontier_spec, fit_spec, bugs_spec};
    case CommandGroup::maintainers:
      return {fingerprints_spec};
    case CommandGroup::reference:
      break;
  }
  return {list_spec, schema_spec, help_spec, man_spec, completion_spec};
}

struct CommandRegister {
  std::vector<std::pair<CommandGroup, MakeSpec>> added;
  std::vector<void (*)(CommandSpec&)> edits;
};

CommandRegister& command_register() {
  static CommandRegister registered;
  return registered;
}

}  // namespace

RegisterCommand::RegisterCommand(CommandGroup group, CommandSpec (*spec)()) {
  command_register().added.emplace_back(group, spec);
}

RegisterCommandEdit::RegisterCommandEdit(void (*edit)(CommandSpec&)) {
  command_register().edits.push_back(edit);
}

std::vector<CommandSpec> commands_of(CommandGroup group) {
  std::vector<CommandSpec> commands;
  for (const MakeSpec make : core_commands(group)) commands.push_back(make());
  const std::ptrdiff_t of_core = std::ssize(commands);
  for (const auto& [its_group, make] : command_register().added) {
    if (its_group == group) commands.push_back(make());
  }
  std::stable_sort(commands.begin() + of_core, commands.end(),
                   [](const CommandSpec& a, const CommandSpec& b) { return a.name < b.name; });
  for (CommandSpec& command : commands) {
    for (const auto edit : command_register().edits) edit(command);
  }
  return commands;
}

std::vector<CommandSpec> all_commands(CommandGroup last) {
  std::vector<CommandSpec> all;
  for (int group = 0; group <= static_cast<int>(last); ++group) {
    for (CommandSpec& each : commands_of(static_cast<CommandGroup>(group)))
      all.push_back(std::move(each));
  }
  return all;
}

}  // namespace ballast
