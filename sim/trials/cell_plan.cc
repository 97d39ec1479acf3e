#include "sim/trials/cell_plan.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/invocation.h"
#include "sim/base/text.h"
#include "sim/nemesis/random_faults.h"
#include "sim/scenario/metrics.h"
#include "sim/scenario/notes.h"
#include "sim/scenario/programs.h"
#include "sim/trials/steady_window.h"

namespace ballast {
namespace {

// The defaults are as much as a run should take of a machine that runs several.
std::uint64_t larger_limit(std::uint64_t given, std::uint64_t usual) {
  constexpr std::uint64_t factor = 10;
  return given >= usual ? given : std::min(given * factor, usual);
}

}  // namespace

bool is_about_usual_duration(const Requirement& bound, const Scenario& scenario, Duration usual) {
  const Metric& metric = bound.metric;
  const auto only_grows = [&](const ServiceMetric& each) {
    return each.only_grows && each.info.name == metric.figure();
  };
  const bool is_extreme = metric.statistic == RequestStatistic::max ||
                          std::ranges::any_of(service_metrics(), only_grows);
  return metric.unit == MetricUnit::count || (is_extreme && *cycle_of(scenario) * 2 <= usual);
}

void CellPlan::describe() {
  spec.name = scenario.name;
  spec.notes = profile ? notes_of(scenario, *profile) : notes_of(scenario);
  if (profile && scenario.check.heals(Heal::scheduled) && adds_liveness(*profile, scenario)) {
    spec.notes.push_back(
        {"liveness_heals_core",
         "random faults need not end, so check.liveness heals a core in place of \"scheduled\"",
         "check.liveness"});
  }
  if (profile && scenario.expect && !scenario.expect->bounds.empty()) {
    spec.notes.push_back({"bounds_judged_as_written",
                          "the figures are those under random faults; the bounds are judged in a "
                          "second run of each seed, without them",
                          "expect"});
  }
  spec.has_own_faults = !scenario.faults.empty();
  spec.larger_events = larger_limit(scenario.budget.events, BudgetSpec{}.events);
  spec.larger_megabytes = larger_limit(scenario.budget.megabytes, BudgetSpec{}.megabytes);
  if (profile) spec.profile = to_json(*profile);
  spec.digest = to_hex(digest(identity_of(scenario) + spec.profile));
  if (scenario.expect) spec.expect = scenario.expect->verdict;
  spec.length = scenario.length();
  spec.measure_from = scenario.measured_from() - Time{};
}

void CellPlan::note_setting(const std::string& path, const std::string& value) {
  scenario.pinned_paths.push_back(path);
  spec.arguments.insert(spec.arguments.end(), {"--set", path + "=" + value});
}

Scenario CellPlan::scenario_of(std::uint64_t seed, RunVariant variant) const {
  Scenario of_run = profile && !variant.is_as_written
                        ? with_random_faults(scenario, *profile, seed, baseline_runs)
                        : scenario;
  of_run.seed = seed;
  if (usual_duration) {
    std::erase_if(of_run.expect->bounds, [&](const Requirement& bound) {
      return is_about_usual_duration(bound, scenario, *usual_duration) != variant.is_as_written;
    });
    if (variant.is_as_written) {
      of_run.duration = *usual_duration;
      of_run.workload->measure_from.reset();
    }
  }
  if (variant.has_empty_disks) of_run.kept_disks.reset();
  if (variant.has_larger_budget) {
    of_run.budget.events = spec.larger_events;
    of_run.budget.megabytes = spec.larger_megabytes;
  }
  return of_run;
}

std::string replay_arguments(const CellSpec& cell, const std::string& consent_flags) {
  const bool has_typed_program = consent_flags.contains(" --program ");
  std::string text;
  for (std::size_t i = 0; i + 1 < cell.arguments.size(); i += 2) {
    if (cell.arguments[i] != "--program")
      text += shell_arguments({&cell.arguments[i], 2});
    else if (!has_typed_program)
      text += " --program \"${PROGRAM:?}\"";
  }
  return text + consent_flags;
}

std::string run_command(const CellSpec& cell, std::uint64_t seed, RunVariant variant,
                        const std::string& consent_flags) {
  CellSpec varied;
  for (std::size_t i = 0; i + 1 < cell.arguments.size(); i += 2) {
    if (variant.is_as_written && cell.arguments[i] == "--profile") continue;
    const bool is_of_growth =
        cell.warmup && (cell.arguments[i + 1].starts_with("duration=") ||
                        cell.arguments[i + 1].starts_with("workload.measure_from="));
    if (variant.is_as_written && is_of_growth) continue;
    if (variant.has_empty_disks && cell.arguments[i + 1].starts_with("kept_disks=")) continue;
    varied.arguments.insert(varied.arguments.end(), {cell.arguments[i], cell.arguments[i + 1]});
  }
  const auto set = [&](const std::string& assignment) {
    varied.arguments.insert(varied.arguments.end(), {"--set", assignment});
  };
  if (variant.has_empty_disks) set("kept_disks=null");
  if (variant.has_larger_budget) {
    set(formatted("budget.events={}", cell.larger_events));
    set(formatted("budget.megabytes={}", cell.larger_megabytes));
  }
  const std::string file = cell.file.starts_with('-') ? "./" + cell.file : cell.file;
  return own_command("run") + shell_quoted(file) + " --seed " + std::to_string(seed) +
         replay_arguments(varied, consent_flags);
}

}  // namespace ballast
