// Generates job scripts from the templates in sim/sweep/jobs. Each task runs one shard into its own
// directory. Only `ballast merge` gives the verdict: a scheduler's exit code is the number of
// failed tasks (GNU parallel) or their highest code (Slurm).
#include <algorithm>
#include <span>

#include "sim/base/embedded.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/command/load.h"
#include "sim/scenario/programs.h"
#include "sim/sweep/commands/sweep.h"

namespace ballast {
namespace {

// Quotes for a shell the options that decide what a shard runs and writes.
std::string sweep_arguments(const SweepCommand& command, const std::string& seeds) {
  const SweepPlan& plan = command.plan;
  std::string text;
  for (const std::string& file : command.files) text += shell_quoted(file) + " ";
  text += "--seeds " + seeds + scenario_arguments(command.scenario);
  for (const GridAxis& axis : command.grid)
    text += " --vary " + shell_quoted(axis.path + "=" + joined(axis.values, ","));
  if (command.time_limit) text += " --for " + to_text(*command.time_limit);
  if (plan.min_runs != 1) text += " --min-runs " + std::to_string(plan.min_runs);
  if (plan.may_miss) text += " --may-miss " + to_text(*plan.may_miss);
  if (!command.metrics.empty()) text += " --metrics " + shell_quoted(command.metrics);
  if (command.corpus) {
    text += " --corpus " + (command.corpus->empty() ? "none" : shell_quoted(*command.corpus));
  }
  if (plan.expect_violation) text += " --expect violation";
  if (command.shrink_milliseconds)
    text += " --shrink " + std::to_string(*command.shrink_milliseconds) + "ms";
  if (plan.trace != SweepPlan{}.trace) text += formatted(" --trace {}", plan.trace);
  if (plan.trace_cap != 0) text += formatted(" --trace-cap {}", plan.trace_cap);
  return text;
}

// A nightly job should try new seeds every night. So `text` adds the shell variable `offset` to
// each number: 1..100 becomes "$((offset + 1))..$((offset + 100))". Two nights share no seed if
// their offsets differ by at least `span`, which is 100 here.
struct NightlySeeds {
  std::string text;
  std::uint64_t span = 0;
};

NightlySeeds nightly_seeds(const SeedList& seeds) {
  const std::string& list = seeds.text();
  std::string text;
  std::uint64_t lowest = ~std::uint64_t{0}, highest = 0;
  for (std::size_t i = 0; i < list.size();) {
    const std::string number = list.substr(i, list.find_first_of(".,", i) - i);
    if (number.empty()) {
      text += list[i++];
      continue;
    }
    lowest = std::min(lowest, *parse_seed(number));
    highest = std::max(highest, *parse_seed(number));
    text += "$((offset + " + number + "))";
    i += number.size();
  }
  return {'"' + text + '"', highest - lowest + 1};
}

// Protects shell text from the scheduler's own expansions.
std::string escaped_for(JobScheduler scheduler, const std::string& text) {
  if (scheduler == JobScheduler::github) return replaced(text, "${{", "${{ '${{' }}");
  if (scheduler == JobScheduler::make || scheduler == JobScheduler::kubernetes) {
    return replaced(text, "$", "$$");
  }
  return text;
}

struct Placeholder {
  std::string_view name;
  std::string value;
};

// Makes one pass, so that a file named like a placeholder keeps its name.
std::string fill_placeholders(std::string_view script_template,
                              std::span<const Placeholder> placeholders) {
  std::string text;
  while (!script_template.empty()) {
    const Placeholder* found = nullptr;
    for (const Placeholder& each : placeholders) {
      if (script_template.starts_with(each.name)) found = &each;
    }
    text += found != nullptr ? std::string_view(found->value) : script_template.substr(0, 1);
    script_template.remove_prefix(found != nullptr ? found->name.size() : 1);
  }
  return text;
}

// Returns the steps of a workflow up to the first input of Ballast's action. The action comes from
// the repository that this program was built from or, if that is not on GitHub, from an archive.
std::string steps_to_use_action() {
  const std::string_view action = embedded_files("github_action").front().text;
  const std::string source = action.empty() ? "archive" : "repository";
  return replaced(std::string(embedded_files("sim/sweep/jobs/github_from_" + source).front().text),
                  "@action@", action);
}

std::string steps_to_install_programs(const LoadedPlan& loaded) {
  SoftwareNeeds needs;
  for (const CellPlan& cell : loaded.cells) {
    for (const NodeGroup& group : cell.scenario.groups) {
      if (group.program) programs().add_needs(group, needs);
    }
  }
  std::string steps;
  if (!needs.packages.empty())
    steps = "      - run: apt-get update && apt-get install -y --no-install-recommends " +
            joined({needs.packages.begin(), needs.packages.end()}, " ") + "\n";
  for (const std::string& program : needs.other_programs)
    steps += formatted("      # Install or compile {} here.\n", visible(program));
  return steps;
}

}  // namespace

std::string job_script(const SweepCommand& command, const LoadedPlan& loaded) {
  // The user has allowed these programs, or the plan would not have loaded.
  const bool has_programs = std::ranges::any_of(
      loaded.cells, [](const CellPlan& each) { return !programs_digest(each.scenario).empty(); });
  const JobScheduler scheduler = *command.emit;
  const auto escaped = [&](const std::string& text) { return escaped_for(scheduler, text); };
  const std::string out =
      command.out.empty() ? "results/" + loaded.plan.result_folder : command.out;
  const std::string parts_folder = out + ".parts";
  std::string program = own_path();
  // A Makefile cannot quote control characters, so such a path is left to the search in PATH.
  if (program.empty() || visible(program) != program) program = "ballast";
  std::string shards = "1";
  for (std::uint64_t i = 2; i <= command.shards; ++i) shards += ", " + std::to_string(i);
  const NightlySeeds nightly = nightly_seeds(command.seeds);

  const Placeholder placeholders[] = {
      {"@count@", std::to_string(command.shards)},
      {"@shards@", shards},
      {"@consent@", has_programs ? "BALLAST_ALLOW_PROGRAMS=1 " : ""},
      {"@has_programs@", has_programs ? "true" : "false"},
      {"@install_programs@\n", steps_to_install_programs(loaded)},
      {"@use_action@\n", steps_to_use_action()},
      {"@program@", shell_quoted(program)},
      {"@program_in_make@", replaced(escaped(program), "#", "\\#")},
      {"@simulator@", escaped(replaced(program.substr(program.rfind('/') + 1), "'", "''"))},
      {"@arguments@", escaped(sweep_arguments(command, shell_quoted(command.seeds.text())))},
      {"@nightly_arguments@", escaped(sweep_arguments(command, nightly.text))},
      {"@seed_span@", std::to_string(nightly.span)},
      {"@out@", escaped(shell_quoted(out))},
      {"@parts@", escaped(shell_quoted(parts_folder))},
      {"@merge@", formatted("merge {} --out {}", shell_quoted(parts_folder), shell_quoted(out))},
      {"@logs@",
       shell_quoted(replaced(parts_folder, "%", "%%"))}};  // Slurm expands % in a log's name.
  const std::string template_prefix = "sim/sweep/jobs/" + std::string(name_of(scheduler)) +
                                      (command.shards == 0 ? "_pull_request." : ".");
  return fill_placeholders(embedded_files(template_prefix).front().text, placeholders);
}

}  // namespace ballast
