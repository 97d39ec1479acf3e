// `ballast man`: the texts of --help as a manual page, in the macros of man(7).
#include <algorithm>

#include "sim/cli/commands.h"
#include "sim/command/options.h"
#include "sim/output/files/version.h"

namespace ballast {
namespace {

// Escapes one line. Typesetting would turn plain hyphens and quotes into characters that no shell
// understands.
std::string roff(std::string_view line) {
  std::string out = line.starts_with('.') ? "\\&" : "";
  for (const char c : line) {
    out += c == '\\'   ? "\\e"
           : c == '-'  ? "\\-"
           : c == '\'' ? "\\(aq"
           : c == '\n' ? " "
                       : std::string(1, c);
  }
  return out;
}

// Indented lines keep their layout, and the others are filled.
std::string roff_paragraphs(std::string_view text) {
  std::string out;
  bool verbatim = false;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.starts_with(' ') != verbatim) out += verbatim ? ".fi\n" : ".nf\n";
    verbatim = line.starts_with(' ');
    out += (line.empty() ? ".PP" : roff(line)) + "\n";
  }
  return verbatim ? out + ".fi\n" : out;
}

std::string roff_option(const OptionSpec& option) {
  std::string text =
      (option.is_positional() ? "\\fI" : "\\fB") + replaced(roff(option.names), ",", ", ");
  const std::string form = replaced(roff(option.shown_form()), "|", "|\\:");  // may break there
  if (!form.empty()) text += " \\fI" + form;
  return text + (option.repeats() ? "\\fR..." : "\\fR");
}

std::string roff_details(const CommandSpec& spec) {
  std::string text;
  for (const OptionSpec& option : spec.options)
    text += ".TP\n" + roff_option(option) + "\n" + roff(option.help) + "\n";
  return text + ".PP\n" + roff_paragraphs(spec.examples);
}

ExitCode execute_man(const Arguments& arguments) {
  CommandSpec program = program_spec();
  program.options.push_back(help_option);
  // The page has no date, so that the same program always writes the same bytes.
  std::string text = ".TH BALLAST 1 \"\" \"" + roff(tool_version()) + "\"\n.nh\n.ad l\n";
  text += ".SH NAME\nballast \\- deterministic simulator for distributed algorithms\n";
  text += ".SH SYNOPSIS\n\\fBballast\\fR \\fICOMMAND\\fR [\\fIOPTIONS\\fR] [\\fIARGUMENTS\\fR]\n";
  text += ".SH DESCRIPTION\n" + roff_paragraphs(program.summary);
  text += ".SH OPTIONS\n" + roff_details(program) + ".SH COMMANDS\n";
  for (const CommandSpec& spec : all_commands()) {
    text +=
        formatted(".SS {}\n\\fBballast {}\\fR [\\fIOPTIONS\\fR]", roff(spec.name), roff(spec.name));
    for (const OptionSpec& option : spec.options) {
      if (option.is_required()) {
        text += " " + roff_option(option);
      } else if (option.is_positional()) {
        text += " [" + roff_option(option) + "]";
      }
    }
    text += "\n.PP\n" + roff(spec.summary) + ".\n" + roff_details(spec);
  }
  return print_document(arguments, text);
}

}  // namespace

CommandSpec man_spec() {
  return {"man",
          "Print the manual page",
          "Example:\n  ballast man | man -l -",
          {json_option},
          execute_man};
}

}  // namespace ballast
