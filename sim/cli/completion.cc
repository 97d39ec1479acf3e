// `ballast completion`: fills a script of shells/ with a table of what may follow what. The keys:
//
//   "run -"                 the options of a command; the program itself is the command "top"
//   "run --trace"           the values of an option; a flag has no key
//   "run 1", "sweep more"   the values of a positional argument, and of one that repeats
//   "describe after fault"  the values of the second positional argument, given the first
//
// An entry is "WORD", "WORD:DESCRIPTION", "<file>" or "<dir>".
#include "sim/base/embedded.h"
#include "sim/base/invocation.h"
#include "sim/cli/commands.h"
#include "sim/command/options.h"

namespace ballast {
namespace {

constexpr std::array<std::string_view, 3> shell_names{"bash", "zsh", "fish"};

std::vector<std::string> completions_of(const OptionSpec& option) {
  std::vector<std::string> entries;
  if (option.suggest != nullptr) entries = option.suggest("");
  for (const std::string_view word : option.choices) entries.emplace_back(word);
  if (option.is_positional() && option.suggest == nullptr && entries.empty()) return {"<file>"};
  for (const std::string& form : parts_between('|', option.form)) {
    if (form == "FILE" || form == "PATH" || form == "COMMAND") entries.push_back("<file>");
    if (form == "DIR") entries.push_back("<dir>");
    const bool literal = form.find_first_not_of("abcdefghijklmnopqrstuvwxyz") == std::string::npos;
    if (literal && !form.empty()) entries.push_back(form);
  }
  return entries;
}

class CompletionTable {
 public:
  explicit CompletionTable(bool for_fish) : for_fish_(for_fish) {}
  const std::string& text() const { return text_; }

  void add(const std::string& key, const std::vector<std::string>& entries) {
    text_ += for_fish_ ? "    case " + literal(key) + "\n      printf '%s\\n'"
                       : "    " + literal(key) + ") entries=(";
    for (const std::string& entry : entries) text_ += " " + literal(entry);
    text_ += for_fish_ ? "\n" : " ) ;;\n";
  }

  void add_command(const std::string& name, std::vector<OptionSpec> options) {
    options.push_back(help_option);
    std::vector<std::string> spellings;
    std::vector<std::string> first_words;
    int position = 0;
    for (const OptionSpec& option : options) {
      const std::vector<std::string> values = completions_of(option);
      if (!option.is_positional()) {
        for (const std::string& spelling : parts_between(',', option.names)) {
          spellings.push_back(spelling + ":" + std::string(option.help));
          if (!option.shown_form().empty()) add(name + " " + spelling, values);
        }
        continue;
      }
      if (++position == 1) first_words = values;
      add(name + " " + (option.repeats() ? "more" : std::to_string(position)), values);
      if (position != 2 || option.suggest == nullptr) continue;
      for (const std::string& first : first_words) {
        const std::vector<std::string> following = option.suggest(first);
        if (following != values) add(name + " after " + first, following);
      }
    }
    add(name + " -", spellings);
  }

 private:
  std::string literal(std::string text) const {
    if (for_fish_) text = replaced(text, "\\", "\\\\");
    return "'" + replaced(replaced(text, "\n", " "), "'", "'\\''") + "'";
  }

  bool for_fish_;
  std::string text_;
};

ExitCode execute_completion(const Arguments& arguments) {
  const std::string shell = arguments.text("SHELL");
  parse_choice("SHELL", shell, shell_names);
  CompletionTable table(shell == "fish");
  std::vector<std::string> commands;
  for (const CommandSpec& spec : all_commands()) {
    commands.push_back(std::string(spec.name) + ":" + std::string(spec.summary));
    table.add_command(std::string(spec.name), spec.options);
  }
  table.add("top 1", commands);
  table.add_command("top", program_spec().options);
  const std::string script(embedded_files("sim/cli/shells/completion." + shell)[0].text);
  return print_document(
      arguments, replaced(replaced(script, "@PROGRAM@", own_name()), "@TABLE@\n", table.text()));
}

}  // namespace

CommandSpec completion_spec() {
  return {"completion",
          "Print the script that completes commands and options in a shell",
          "Examples:\n"
          "  ballast completion bash > completion.bash && source completion.bash\n"
          "  ballast completion zsh > completion.zsh && source completion.zsh\n"
          "  ballast completion fish | source\n\n"
          "In zsh, run compinit first. cmake --install installs all three scripts.",
          {{"SHELL", "", "The shell that will read the script", Occurs::once, shell_names},
           json_option},
          execute_completion};
}

}  // namespace ballast
