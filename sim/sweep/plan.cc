#include "sim/sweep/plan.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "sim/base/text.h"
#include "sim/nemesis/context.h"
#include "sim/nemesis/random_faults.h"
#include "sim/nemesis/variations.h"
#include "sim/output/grid_table.h"
#include "sim/run/work.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/stores.h"
#include "sim/trials/settling.h"

namespace ballast {
namespace {

// Returns CellSpec::decided_line. Only a user's own replicated store needs the advice. Built-in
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

// Forced elections find bugs that others miss, so the user must know if a pinned value rules them
// out.
std::optional<Note> no_dense_runs(const Scenario& scenario, const Profile& profile) {
  const std::string pinned(pinned_against_own_pace(scenario));
  if (pinned.empty() || profile.dense_share.is_zero() || !scenario.faults.empty() ||
      stores_of(scenario).size() != 1 || !scenario.all_have(Ability::instant_start))
    return std::nullopt;
  return setting_note("no_dense_runs", pinned,
                      "comes from the command line, so the sweep forces no elections, which would "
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

// A profile chooses for each seed; see with_random_faults().
void keep_disks_without_profile(CellPlan& cell) {
  Scenario& scenario = cell.scenario;
  if (cell.profile || scenario.kept_disks || scenario.is_pinned("kept_disks") ||
      attacks_first_start(scenario))
    return;
  scenario.kept_disks = tested_kept_disks(scenario);
  if (!scenario.kept_disks) return;
  scenario.kept_disks->drawn_options.clear();
  cell.note_setting("kept_disks", "{}");
}

}  // namespace

bool SweepPlan::has_random_faults() const {
  return std::ranges::any_of(cells, [](const CellSpec& cell) { return !cell.profile.empty(); });
}

void LoadedPlan::add_cell(CellPlan cell) {
  const Scenario& scenario = cell.scenario;
  std::vector<Note>& notes = cell.spec.notes;
  if (const std::optional<Profile>& profile = cell.profile) {
    for (const std::optional<Note>& note :
         {no_dense_runs(scenario, *profile), options_not_varied(scenario, *profile)}) {
      if (note) notes.push_back(*note);
    }
    add_notes_on_commands(scenario, *profile, notes);
    cell.spec.decided_line = decided_line_of(scenario);
  } else if (const std::optional<Note> note = elections_only_note(scenario, demands_of(scenario))) {
    notes.push_back(*note);
  }
  add_metrics(plan.metrics, metrics_for(scenario));
  for (const Metric& each : scenario.asked_metrics) {
    if (std::ranges::count(plan.asked_metrics, each.name) == 0)
      plan.asked_metrics.push_back(each.name);
  }
  plan.cells.push_back(cell.spec);
  cells.push_back(std::move(cell));
}

void LoadedPlan::settle_cells(std::uint64_t likely_seeds, WorkerPool& pool) {
  Trials pilots(pool);
  for (const std::span<CellPlan> sides : cells_by_file(cells)) settle(sides, likely_seeds, pilots);
  for (CellPlan& cell : cells) keep_disks_without_profile(cell);
  std::ranges::transform(cells, plan.cells.begin(), &CellPlan::spec);
}

std::vector<std::span<CellPlan>> cells_by_file(std::span<CellPlan> cells) {
  const auto share_file = [](const auto& a, const auto& b) { return a.spec.file == b.spec.file; };
  return {std::from_range, cells | std::views::chunk_by(share_file)};
}

std::string cell_label(const SweepPlan& plan, const CellSpec& cell) {
  return joined(
      {plan.labels_name_files() ? cell.file : "", grid_label(plan.axis_names, cell.values)}, " ");
}

}  // namespace ballast
