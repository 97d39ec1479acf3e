#include "sim/cli/help.h"

#include <map>

#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/json_writer.h"
#include "sim/cli/catalogue_entries.h"
#include "sim/cli/commands.h"
#include "sim/cli/markdown.h"
#include "sim/command/shipped.h"

namespace ballast {
namespace {

// By CommandGroup.
constexpr std::array group_titles{"Start",
                                  "Replay a scenario",
                                  "Sweep in CI",
                                  "Plot latency against throughput",
                                  "Look closer at a run",
                                  "Search and measure",
                                  "Reference and tools"};

std::string help_line(std::string_view name, std::string_view text) {
  std::string first = "  " + std::string(name);
  first.resize(16, ' ');
  return first + std::string(text) + "\n";
}

std::string groups_up_to(CommandGroup last) {
  std::string text;
  for (std::size_t group = 0; group <= static_cast<std::size_t>(last); ++group) {
    text += std::string(group_titles[group]) + "\n";
    for (const CommandSpec& spec : commands_of(static_cast<CommandGroup>(group)))
      text += help_line(spec.name, spec.summary);
  }
  return text;
}

std::string guide_line() {
  const std::string root = shipped_root();
  return root.empty() ? "" : "Read: " + visible(root) + "scenarios/guide/README.md\n";
}

std::vector<CommandSpec> commands_named(const std::string& name) {
  std::vector<CommandSpec> specs = all_commands();
  if (!name.empty())
    std::erase_if(specs, [&](const CommandSpec& spec) { return spec.name != name; });
  return specs;
}

}  // namespace

std::string short_help() {
  return "Ballast simulates consensus and load-balancing algorithms under faults.\n"
         "Usage: ballast COMMAND [OPTIONS]\n\n" +
         groups_up_to(CommandGroup::curve) + "\nTry:  " + own_command("run") +
         "scenarios/quick/raft_leader_crash.json\nMore: " + own_command("help") + "COMMAND, " +
         own_command("help") + "--all\n" + guide_line();
}

std::string full_help() {
  const CommandSpec program = program_spec();
  std::string text = formatted("{}\nUsage: ballast COMMAND [OPTIONS]\n\n{}Options\n{}",
                               program.summary, groups_up_to(CommandGroup::reference),
                               help_line(help_option.names, help_option.help));
  for (const OptionSpec& option : program.options) text += help_line(option.names, option.help);
  return text + "\n" + std::string(program.examples) + "\n";
}

std::string help_as_json(const std::string& name) {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  w.begin_object().key("commands").begin_array();
  for (const CommandSpec& spec : commands_named(name)) {
    w.begin_object().member("name", spec.name).member("summary", spec.summary);
    w.key("options").begin_array();
    for (const OptionSpec& option : spec.options) {
      w.begin_object().member("name", option.long_name()).member("value", option.shown_form());
      w.member("help", option.help).member("required", option.is_required());
      w.member("repeats", option.repeats()).end_object();
    }
    w.end_array().end_object();
  }
  w.end_array().end_object();
  return text + "\n";
}

std::string help_as_markdown(const std::string& name) {
  constexpr std::size_t least_sharers = 3;
  const auto row_of = [](const OptionSpec& option) {
    const std::string form = option.shown_form();
    return markdown_row(
        {markdown_code(std::string(option.names) + (form.empty() ? "" : " " + form)),
         markdown(option.help)});
  };
  std::map<std::string, std::size_t> commands_by_row;
  for (const CommandSpec& spec : commands_named(name)) {
    for (const OptionSpec& option : spec.options)
      commands_by_row[row_of(option)] += option.names.starts_with('-');
  }
  std::string text =
      reference_opening("Commands", "help") + std::string(program_spec().examples) + "\n";
  std::string shared_rows;
  for (const auto& [row, count] : commands_by_row) shared_rows += count >= least_sharers ? row : "";
  if (!shared_rows.empty())
    text += "\n## Shared options\n\n" + markdown_head({"option", "meaning"}) + shared_rows;
  for (const CommandSpec& spec : commands_named(name)) {
    std::string own_rows, shared;
    for (const OptionSpec& option : spec.options) {
      if (commands_by_row[row_of(option)] >= least_sharers) {
        add_listed(shared, markdown_code(option.long_name()));
      } else {
        own_rows += row_of(option);
      }
    }
    text += "\n## " + std::string(spec.name) + "\n\n" + markdown(spec.summary) + ".\n";
    if (!own_rows.empty()) text += "\n" + markdown_head({"option", "meaning"}) + own_rows;
    if (!shared.empty()) text += "\n[Shared options](#shared-options): " + shared + ".\n";
    text += "\n```text\n" + std::string(spec.examples) + "\n```\n";
  }
  return text;
}

}  // namespace ballast
