#include "sim/sweep/plan.h"

#include <algorithm>
#include <utility>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/nemesis/random_faults.h"
#include "sim/output/files/invocation.h"
#include "sim/output/grid_table.h"
#include "sim/run/work.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/stores.h"

namespace ballast {
namespace {

// Returns SweepCell::decided_line. Only a user's own replicated store needs the advice. Built-in
// stores have checks of their own, and are recognised by their coverage goals.
std::string decided_line_of(const Scenario& scenario) {
  for (const Store& store : stores_of(scenario)) {
    const NodeGroup& group = *store.groups.front();
    if (group.count == 1 || scenario.dialect() != nullptr || !group.algorithm->goals.empty())
      continue;
    return std::string(group.program ? group.program->decided_line
                                     : "step.observe(Decided{Slot{index}, {digest(request)}});");
  }
  return {};
}

// Dense runs find bugs that others miss, so the user must know if a pinned value rules them out.
std::optional<Note> no_dense_runs(const Scenario& scenario, const Profile& profile) {
  const std::string pinned(pinned_against_dense_runs(scenario));
  if (pinned.empty() || profile.dense_share.is_zero() || !scenario.faults.empty() ||
      stores_of(scenario).size() != 1 || !scenario.all_have(Ability::instant_start))
    return std::nullopt;
  return setting_note("no_dense_runs", pinned,
                      "comes from the command line, so the sweep has no dense runs, which would "
                      "change it; for a deeper search, put the value into the file");
}

// The same holds for drawn options, without which a short run may never take a snapshot.
std::optional<Note> options_not_varied(const Scenario& scenario, const Profile& profile) {
  const std::string pinned =
      profile.vary_options.is_zero() ? "" : pinned_against_varied_options(scenario);
  if (pinned.empty()) return std::nullopt;
  return setting_note("options_not_varied", pinned,
                      "comes from the command line, so runs that would change it vary no option of "
                      "its group, and may miss bugs; for a deeper search, put the value into the "
                      "file");
}

// Changes of membership must not pass for tested if no run asks for one. An algorithm with coverage
// goals needs no note, because the sweep lists the goals that it has missed.
void add_notes_on_commands(const Scenario& scenario, const Profile& profile,
                           std::vector<Note>& notes) {
  const std::string_view why = why_no_commands(scenario);
  if (why.empty() || !profile.has(Family::operator_)) return;
  for (const NodeGroup& group : scenario.groups) {
    if (!group.takes_commands() || !group.algorithm->goals.empty()) continue;
    notes.push_back(setting_note(
        "no_operator_commands", "nodes." + group.name,
        formatted("serves administer, but the sweep sends it no operator's commands, because {}; "
                  "add the fault \"administer\" to the scenario, and sweep with --profile default",
                  why)));
  }
}

// The defaults are as much as a run should take of a machine that runs several.
std::uint64_t larger_limit(std::uint64_t given, std::uint64_t usual) {
  constexpr std::uint64_t factor = 10;
  return given >= usual ? given : std::min(given * factor, usual);
}

}  // namespace

bool SweepPlan::has_random_faults() const {
  return std::ranges::any_of(cells, [](const SweepCell& cell) { return !cell.profile.empty(); });
}

void LoadedPlan::add_cell(SweepCell cell, Scenario scenario, std::optional<Profile> profile) {
  // The seed in the file must not affect the digest: a sweep uses its own seeds.
  scenario.seed = seeds[0];
  cell.name = scenario.name;
  cell.notes = profile ? notes_of(scenario, *profile) : notes_of(scenario);
  if (profile && scenario.check.heals(Heal::scheduled) && adds_liveness(*profile, scenario)) {
    cell.notes.push_back(
        {"liveness_heals_core",
         "random faults need not end, so check.liveness heals a core in place of \"scheduled\"",
         "check.liveness"});
  }
  if (profile && scenario.expect && !scenario.expect->bounds.empty()) {
    cell.notes.push_back({"bounds_judged_as_written",
                          "the figures are those under random faults; the bounds are judged in a "
                          "second run of each seed, without them",
                          "expect"});
  }
  if (const std::optional<Note> note = profile ? no_dense_runs(scenario, *profile) : std::nullopt)
    cell.notes.push_back(*note);
  if (const std::optional<Note> note =
          profile ? options_not_varied(scenario, *profile) : std::nullopt)
    cell.notes.push_back(*note);
  if (const auto note = elections_only_note(scenario, demands_of(scenario)); note && !profile)
    cell.notes.push_back(*note);
  if (profile) add_notes_on_commands(scenario, *profile, cell.notes);
  cell.has_own_faults = !scenario.faults.empty();
  cell.larger_events = larger_limit(scenario.budget.events, BudgetSpec{}.events);
  cell.larger_megabytes = larger_limit(scenario.budget.megabytes, BudgetSpec{}.megabytes);
  if (profile) cell.decided_line = decided_line_of(scenario);
  if (profile) cell.profile = to_json(*profile);
  cell.digest = to_hex(digest(identity_of(scenario) + cell.profile));
  if (scenario.expect) cell.expect = scenario.expect->verdict;
  add_metrics(plan.metrics, metrics_for(scenario));
  for (const Metric& each : scenario.asked_metrics) {
    if (std::ranges::count(plan.asked_metrics, each.name) == 0)
      plan.asked_metrics.push_back(each.name);
  }
  plan.cells.push_back(std::move(cell));
  scenarios.push_back(std::move(scenario));
  profiles.push_back(std::move(profile));
  baseline_runs.emplace_back();
}

Scenario LoadedPlan::scenario(std::uint64_t cell, std::uint64_t seed, RunVariant variant) const {
  const auto index = static_cast<std::size_t>(cell);
  Scenario scenario =
      profiles[index] && !variant.is_as_written
          ? with_random_faults(scenarios[index], *profiles[index], seed, baseline_runs[index])
          : scenarios[index];
  scenario.seed = seed;
  if (variant.has_larger_budget) {
    scenario.budget.events = plan.cells[index].larger_events;
    scenario.budget.megabytes = plan.cells[index].larger_megabytes;
  }
  return scenario;
}

std::string cell_label(const SweepPlan& plan, const SweepCell& cell) {
  return joined(
      {plan.labels_name_files() ? cell.file : "", grid_label(plan.axis_names, cell.values)}, " ");
}

std::string replay_arguments(const SweepCell& cell, const std::string& consent_flags) {
  const bool has_typed_program = consent_flags.find(" --program ") != std::string::npos;
  std::string text;
  for (std::size_t i = 0; i + 1 < cell.arguments.size(); i += 2) {
    if (cell.arguments[i] != "--program")
      text += shell_arguments({&cell.arguments[i], 2});
    else if (!has_typed_program)
      text += " --program \"${PROGRAM:?}\"";
  }
  return text + consent_flags;
}

std::string run_command(const SweepCell& cell, std::uint64_t seed, RunVariant variant,
                        const std::string& consent_flags) {
  SweepCell varied;
  for (std::size_t i = 0; i + 1 < cell.arguments.size(); i += 2) {
    if (variant.is_as_written && cell.arguments[i] == "--profile") continue;
    varied.arguments.insert(varied.arguments.end(), {cell.arguments[i], cell.arguments[i + 1]});
  }
  const auto enlarge = [&](std::string_view key, std::uint64_t limit) {
    varied.arguments.insert(varied.arguments.end(),
                            {"--set", formatted("budget.{}={}", key, std::to_string(limit))});
  };
  if (variant.has_larger_budget) {
    enlarge("events", cell.larger_events);
    enlarge("megabytes", cell.larger_megabytes);
  }
  const std::string file = cell.file.starts_with('-') ? "./" + cell.file : cell.file;
  return own_command("run") + shell_quoted(file) + " --seed " + std::to_string(seed) +
         replay_arguments(varied, consent_flags);
}

}  // namespace ballast
