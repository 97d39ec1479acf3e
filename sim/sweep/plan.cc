#include "sim/sweep/plan.h"

#include <utility>

#include "sim/base/escape.h"
#include "sim/base/text.h"
#include "sim/output/files/invocation.h"
#include "sim/run/metrics.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/stores.h"
#include "sim/trials/random_faults.h"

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

}  // namespace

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
  if (profile && scenario.expect && !scenario.expect->bounds.empty())
    cell.notes.push_back(bounds_need_own_faults());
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

Scenario LoadedPlan::scenario(std::uint64_t cell, std::uint64_t seed) const {
  const auto index = static_cast<std::size_t>(cell);
  if (profiles[index])
    return with_random_faults(scenarios[index], *profiles[index], seed, baseline_runs[index]);
  Scenario scenario = scenarios[index];
  scenario.seed = seed;
  return scenario;
}

std::string cell_label(const SweepPlan& plan, const SweepCell& cell) {
  bool names_file = plan.axis_paths.empty();
  for (const SweepCell& each : plan.cells) names_file = names_file || each.file != cell.file;
  std::string text = names_file ? cell.file : "";
  for (std::size_t i = 0; i < plan.axis_paths.size(); ++i) {
    text += (text.empty() ? "" : " ") + plan.axis_paths[i] + "=" + cell.values[i];
  }
  return text;
}

std::string replay_arguments(const SweepCell& cell) {
  std::string text;
  for (std::size_t i = 0; i + 1 < cell.arguments.size(); i += 2) {
    text += cell.arguments[i] == "--program" ? " --program \"${PROGRAM:?}\""
                                             : shell_arguments({&cell.arguments[i], 2});
  }
  return text;
}

std::string run_command(const SweepCell& cell, std::uint64_t seed) {
  const std::string file = cell.file.starts_with('-') ? "./" + cell.file : cell.file;
  return own_command("run") + shell_quoted(file) + " --seed " + std::to_string(seed) +
         replay_arguments(cell);
}

}  // namespace ballast
