// The only file that includes CLI11, whose header is slow to compile. CLI11 assigns words to
// options and formats the help. Arguments converts the values, because CLI11 reads -1 as 2^64 - 1
// and 010 as 8.
#include "sim/cli/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <new>
#include <utility>

#include "sim/base/cancellation.h"
#include "sim/base/invocation.h"
#include "sim/base/json_writer.h"
#include "sim/base/parts.h"
#include "sim/base/problems.h"
#include "sim/base/similar_names.h"
#include "sim/cli/commands.h"
#include "sim/cli/help.h"
#include "sim/command/interrupt.h"
#include "sim/command/options.h"
#include "sim/command/shipped.h"
#include "sim/command/watchdog.h"
#include "sim/output/files/output.h"
#include "sim/output/files/version.h"

#ifdef __GLIBC__
#include <malloc.h>
#endif

namespace ballast {
namespace {

// Exits without running destructors, which would wait for the stuck thread.
[[noreturn]] void end_program(const std::string& why, ExitCode code) {
  complain(why);
  std::_Exit(static_cast<int>(code));
}

// A handler that has computed for a minute counts as endless, which is a violation. One that
// sleeps, or gets no CPU, is given up much later and accused of nothing.
void report_stuck_handler(StuckHandler& stuck) {
  using namespace literals;
  // A handler cannot be cancelled. The command first gets the time to save what it can without this
  // one.
  if (is_interrupted(/*milliseconds_ago=*/2 * GracePeriod::milliseconds) &&
      !UnsavedResults::exist()) {
    end_program("ballast: interrupted in " + stuck.description() + ", which does not return\n",
                ExitCode::interrupted);
  }
  if (stuck.cpu_time >= 60_s) {
    end_program("VIOLATED  " + stuck.description() + " has not returned within 60 s of CPU time\n",
                ExitCode::violated);
  }
  if (stuck.real_time >= 600_s) {
    end_program("INCONCLUSIVE  " + stuck.description() +
                    " has not returned for 10 minutes; it waits for something, or gets no CPU\n",
                ExitCode::inconclusive);
  }
  const bool has_computed = stuck.cpu_time >= 5_s;
  if ((has_computed || stuck.real_time >= 60_s) && !std::exchange(stuck.is_announced, true)) {
    complain(formatted("ballast: {} has not returned {}; Ctrl-C ends the program\n",
                       stuck.description(), has_computed ? "within 5 s of CPU time" : "for 60 s"));
  }
}

void declare_option(CLI::App& app, const OptionSpec& spec) {
  const std::string names(spec.names);
  const std::string help(spec.help);
  if (!spec.is_positional() && spec.shown_form().empty()) {
    app.add_flag(names, help)->disable_flag_override();
    return;
  }
  CLI::Option* option = app.add_option(names, CLI::callback_t(), help);
  option->type_name(spec.shown_form())->required(spec.is_required());
  if (spec.repeats()) option->expected(1, -1)->allow_extra_args(spec.is_positional());
}

// Spells the examples as the user calls the program, so that they can be pasted.
std::string examples_of(const CommandSpec& spec) {
  return replaced(std::string(spec.examples), "\n  ballast " + std::string(spec.name) + " ",
                  "\n  " + own_command(spec.name));
}

ExitCode show_version(bool json) {
  std::string text(tool_version());
  if (json) {
    text.clear();
    JsonWriter w(text, JsonWriter::Style::indented);
    w.begin_object().member("tool", tool_version()).member("compiler", compiler());
    w.member("fingerprint_schema", Fingerprint::schema).end_object();
  } else {
    text += " (" + std::string(compiler()) + ")";
  }
  return print_text(text + "\n");
}

// The commands that have become options of others.
struct FoldedCommand {
  std::string_view old_name;
  std::string_view verb;
  std::string_view arguments;
};
constexpr std::array folded_commands{
    FoldedCommand{"node", "validate", "--program COMMAND"},
    FoldedCommand{"critical-path", "diagnose", "RUN --critical-path"}};

class CommandLine {
 public:
  CommandLine() {
    const CommandSpec program = program_spec();
    app_.set_help_flag(std::string(help_option.names), std::string(help_option.help));
    for (const OptionSpec& option : program.options) declare_option(app_, option);
  }

  ExitCode execute(std::vector<std::string> words) {
    if (words.empty()) {
      complain(short_help());
      return ExitCode::usage;
    }
    for (std::string& word : words) {
      // Scripts of users still have this earlier name.
      if (word.substr(0, word.find('=')) == "--measures")
        word = replaced(word, "--measures", "--metrics");
    }
    find_command(words);
    if (command_ != nullptr) declare_command();
    try {
      app_.parse(std::vector<std::string>(words.rbegin(), words.rend()));  // CLI11 reads backwards
    } catch (const CLI::CallForHelp&) {
      const std::string help = command_ == nullptr ? short_help() : parser().help("ballast");
      return print_text(help);
    } catch (const CLI::RequiredError& error) {
      throw UsageError{ErrorCode::missing_argument, error.what()};
    } catch (const CLI::ParseError& error) {
      throw UsageError{ErrorCode::syntax, error.what()};
    }
    if (app_.count("--version") > 0) return show_version(app_.count("--json") > 0);
    if (command_ == nullptr)
      throw UsageError{ErrorCode::missing_argument,
                       "a command is needed; ballast --help lists them"};
    Arguments arguments("ballast" + shell_arguments(words));
    for (const OptionSpec& option : command_->options) {
      const std::string_view key = option.long_name();
      std::vector<std::string> values = parser().get_option(std::string(key))->results();
      if (option.names_input()) {
        for (std::string& value : values) value = own_or_shipped(value);
      }
      arguments.add(key, std::move(values));
    }
    if (command_->wrapper != nullptr) return command_->wrapper(*command_, arguments);
    return command_->execute(arguments);
  }

  // Returns "ballast run", or "ballast" while the command is unknown.
  std::string name() const {
    return command_ == nullptr ? "ballast" : "ballast " + std::string(command_->name);
  }

  std::string help_command() const {
    std::string text = own_command(command_ == nullptr ? "--help" : command_->name);
    return command_ == nullptr ? text.erase(text.size() - 1) : text + "--help";
  }

  // Throws UsageError if there is no such command.
  const CommandSpec& command_named(const std::string& word) const {
    std::vector<std::string_view> known;
    for (const CommandSpec& each : commands_) {
      if (each.name == word) return each;
      known.push_back(each.name);
    }
    for (const auto& [old_name, verb, arguments] : folded_commands) {
      if (word != old_name) continue;
      throw UsageError{ErrorCode::unknown_name,
                       word + " is now " + own_command(verb) + std::string(arguments)};
    }
    const std::string unknown = formatted("unknown command \"{}\"", word);
    if (const std::string part = needs_absent_part(word); !part.empty())
      throw UsageError{ErrorCode::not_in_build, unknown + part};
    throw UsageError{ErrorCode::unknown_name, unknown + did_you_mean(word, known),
                     closest(word, known)};
  }

 private:
  CLI::App& parser() { return *app_.get_subcommand(std::string(command_->name)); }

  // Declaring all commands would slow down every start.
  void declare_command() {
    app_.require_subcommand(0, 1);  // in "describe describe", the second word is an argument
    CLI::App& app =
        *app_.add_subcommand(std::string(command_->name), std::string(command_->summary));
    app.footer(examples_of(*command_));
    for (const OptionSpec& option : command_->options) declare_option(app, option);
  }

  // Also rejects unknown commands and options, because CLI11 would not suggest a correction.
  void find_command(const std::vector<std::string>& words) {
    for (const std::string& word : words) {
      if (word == "--") return;
      if (word.starts_with("--")) {
        require_option(word.substr(0, word.find('=')));
      } else if (command_ == nullptr && !word.starts_with('-')) {
        command_ = &command_named(word);
      }
    }
  }

  void require_option(const std::string& word) const {
    std::vector<std::string_view> known{"--help", "--version", "--json"};
    if (command_ != nullptr) {
      known = {"--help"};
      for (const OptionSpec& each : command_->options) known.push_back(each.long_name());
    }
    if (std::find(known.begin(), known.end(), word) != known.end()) return;
    throw UsageError{ErrorCode::unknown_option,
                     formatted("unknown option \"{}\"{}", word, did_you_mean(word, known)),
                     closest(word, known)};
  }

  CLI::App app_{"", "ballast"};
  const std::vector<CommandSpec> commands_ = all_commands(CommandGroup::maintainers);
  const CommandSpec* command_ = nullptr;
};

ExitCode execute_help(const Arguments& arguments) {
  const std::string name = arguments.text("COMMAND");
  if (!name.empty()) CommandLine().command_named(name);
  if (arguments.has("--all") && !name.empty())
    throw UsageError{ErrorCode::conflict, "--all takes no COMMAND"};
  if (arguments.has("--markdown") && arguments.has("--json")) {
    throw UsageError{ErrorCode::conflict, "give --markdown or --json, not both"};
  }
  if (format_of(arguments) == Format::json) return print_text(help_as_json(name));
  if (arguments.has("--markdown")) return print_text(help_as_markdown(name));
  if (name.empty()) return print_text(arguments.has("--all") ? full_help() : short_help());
  return CommandLine().execute({name, "--help"});
}

std::vector<std::string> command_names(std::string_view) {
  std::vector<std::string> names;
  for (const CommandSpec& spec : all_commands()) names.emplace_back(spec.name);
  return names;
}

// This searches the words themselves, because a wrong command line yields no Arguments.
bool asks_for_json(const std::vector<std::string>& words) {
  const auto options_end = std::find(words.begin(), words.end(), "--");
  return std::find(words.begin(), options_end, json_option.names) != options_end;
}

void print_errors_as_json(const std::vector<ErrorReport>& reports) {
  if (has_printed()) return;  // A second document would make the output invalid JSON.
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  write_json(w.begin_object().key("errors"), reports);
  w.end_object();
  print(json + "\n");
}

ExitCode execute_and_report_errors(const std::vector<std::string>& words) {
  CommandLine line;
  try {
    const CancelScope until_interrupt([] { return is_interrupted(); });
    return line.execute(words);
  } catch (const Cancelled&) {
    return ExitCode::interrupted;
  } catch (const InputError& error) {
    complain(error.exit_code == ExitCode::usage
                 ? line.name() + ": " + error.text + "\nSee " + line.help_command() + ".\n"
                 : error.text);
    if (asks_for_json(words)) print_errors_as_json(error.reports);
    return error.exit_code;
  } catch (const OutputError& error) {
    complain("ballast: " + visible(error.sentence) + "\n");
    if (asks_for_json(words)) print_errors_as_json({{error.code, error.sentence}});
    return error.exit_code();
  } catch (const std::bad_alloc&) {
    complain("ballast: out of memory\n");
  } catch (const std::exception& error) {
    complain(std::string("ballast: internal error: ") + error.what() + "\n");
  }
  return ExitCode::internal_error;
}

// By default glibc returns the memory of a finished run to the kernel, and the next run faults it
// in again. These limits are the highest that glibc would choose by itself.
void keep_freed_memory() {
#ifdef __GLIBC__
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  mallopt(M_TRIM_THRESHOLD, 64 << 20);
#endif
}

}  // namespace

CommandSpec program_spec() {
  return {
      "ballast",
      "Runs consensus and load-balancing algorithms in a simulated world with injected faults.\n"
      "A run depends on its scenario and its seed, and on nothing else.",
      "Exit codes: 0 as expected (held, or what the scenario or --expect says), 1 violated,\n"
      "2 inconclusive, 3 a bound was missed, 4 a repeat differs, 64 usage, 65 invalid scenario,\n"
      "66 no such file, 69 no matplotlib, 70 internal error, 73/74 cannot write, 130 interrupted.",
      {{"--version", "", "Show the version"}, {"--json", "", "With --version: print JSON"}}};
}

CommandSpec help_spec() {
  return {"help",
          "Show the options and examples of a command",
          "Examples:\n  ballast help run\n  ballast help --all",
          {{"COMMAND",
            "",
            "The command; default a list of the main ones",
            Occurs::at_most_once,
            {},
            command_names},
           {"--all", "", "List every command, and the exit codes"},
           markdown_option,
           json_option},
          execute_help};
}

int run_command_line(int argc, const char* const* argv) {
  if (argc > 0) set_invocation(argv[0]);
  watch_for_endless_handlers(report_stuck_handler);
  std::signal(SIGXFSZ, SIG_IGN);  // a file size limit becomes a write error, like a full disk
  std::signal(SIGCHLD, SIG_DFL);  // an inherited SIG_IGN would hide the end of a program
  keep_freed_memory();
  return static_cast<int>(execute_and_report_errors({argv + 1, argv + argc}));
}

}  // namespace ballast
