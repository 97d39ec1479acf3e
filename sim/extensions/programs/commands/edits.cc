// The changes that programs make to the core's commands: consent for all, and more for `validate`,
// `describe` and `new`.
#include <algorithm>

#include "sim/cli/catalogue_entries.h"
#include "sim/cli/commands.h"
#include "sim/extensions/programs/commands/consent.h"
#include "sim/extensions/programs/commands/conversation.h"
#include "sim/extensions/programs/commands/import_compose.h"
#include "sim/extensions/programs/commands/new.h"
#include "sim/extensions/programs/program.h"

namespace ballast {
namespace {

ExitCode execute_with_consent(const CommandSpec& command, const Arguments& arguments) try {
  UserConsent consent;
  consent.read(command, arguments);
  return command.execute(arguments);
} catch (const external::ProgramError& error) {
  throw input_error(error.error_code(), error.text());
}

ExitCode validate_or_talk(const Arguments& arguments) {
  if (!arguments.all("FILES").empty()) {
    for (const OptionSpec& option : conversation_options) {
      if (!arguments.has(option.names)) continue;
      throw UsageError{ErrorCode::conflict, std::string(option.names) +
                                                " goes with --program alone; leave out the files"};
    }
  } else if (arguments.has("--program")) {
    for (const std::string option : {"--recordings", "--set"}) {
      if (arguments.has(option))
        throw UsageError{ErrorCode::missing_argument, option + " needs a scenario file"};
    }
    return show_conversation(arguments);
  }
  return validate_spec().execute(arguments);
}

reference::Entry program_entry(const std::string& command) try {
  const external::Hello& hello = external::Program::of({command}).hello();
  std::string operations;
  for (const Operation operation : hello.operations)
    reference::add_listed(operations, name_of(operation));
  std::string timers;
  for (const std::string& timer : hello.timers) reference::add_listed(timers, timer);
  reference::Entry entry{hello.name, hello.summary.empty() ? "A program." : hello.summary,
                         wrap("Serves: ", operations.empty() ? "no requests" : operations, 2)};
  entry.details += wrap("Timers: ", timers.empty() ? "none" : timers, 2);
  entry.details += "Longest timeout: " + to_text(hello.max_timeout) + "\n";
  for (const Value& option : hello.options.children) {
    entry.options.fields.push_back(
        FieldInfo::optional(visible(option.key), {}, visible(option.text)));
  }
  return entry;
} catch (const external::ProgramError& error) {
  throw input_error(error.error_code(), error.text(), ExitCode::invalid_scenario,
                    "ballast describe");
}

void add_programs(CommandSpec& command) {
  if (command.name == "new") command = new_with_programs_spec();
  if (command.name == "validate") {
    const auto program = std::ranges::find(command.options, "--program", &OptionSpec::names);
    command.options.insert(program + 1, conversation_options.begin(), conversation_options.end());
    command.execute = validate_or_talk;
  }
  command.wrapper = execute_with_consent;
  if (command.name == "import") add_compose(command);
}

const RegisterCommandEdit registered_edit{add_programs};
const reference::RegisterKind registered_lookup{reference::Lookup{"program", program_entry}};

}  // namespace
}  // namespace ballast
