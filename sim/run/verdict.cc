#include "sim/run/verdict.h"

#include <algorithm>

#include "sim/run/liveness/liveness.h"
#include "sim/run/run_claims.h"
#include "sim/run/work.h"
#include "sim/scenario/notes.h"

namespace ballast {
namespace {

// Two groups of real servers may have the same name, but each has goals of its own.
std::uint64_t times_reached(const AlgorithmInfo& algorithm, std::size_t goal, const RunView& run) {
  std::uint64_t count = 0;
  for (const NodeGroup& group : run.scenario.groups) {
    if (group.algorithm != &algorithm) continue;
    for (const NodeId node : run.nodes_in(group)) {
      const auto& reached = run.world.machine(node).goals_reached;
      if (!reached.empty()) count += reached[goal];
    }
  }
  return count;
}

std::vector<GoalTally> count_goals(const RunView& run) {
  const Scenario& scenario = run.scenario;
  std::vector<GoalTally> all;
  std::vector<const AlgorithmInfo*> seen;
  const std::vector<Operation> workload_operations =
      scenario.workload ? operations_of(*scenario.workload) : std::vector<Operation>{};
  for (const NodeGroup& group : scenario.groups) {
    if (std::ranges::contains(seen, group.algorithm)) continue;
    seen.push_back(group.algorithm);
    const bool gets_workload = std::ranges::any_of(scenario.groups, [&](const NodeGroup& other) {
      return other.algorithm == group.algorithm && scenario.gets_workload(other);
    });
    // The few requests of a script, or of a workload that stops, cannot reach every goal.
    const bool demanded = !scenario.workload || (gets_workload && !scenario.workload->is_finite());
    const AlgorithmConfig& options = group.algorithm->options(group.config);
    for (std::size_t goal = 0; goal < group.algorithm->goals.size(); ++goal) {
      const GoalInfo& info = group.algorithm->goals[goal];
      const bool lacks_operation =
          gets_workload && info.needs && !std::ranges::contains(workload_operations, *info.needs);
      all.push_back({group.algorithm->name, info.name, times_reached(*group.algorithm, goal, run),
                     options.can_reach(goal) && !lacks_operation, demanded, info.if_idle});
    }
  }
  return all;
}

// An unfired fault or a missing leader explains more than the metric that it leaves unobserved, and
// that more than a lack of work.
void add_bounds(std::vector<Claim> bounds, Report& report) {
  const bool is_explained = report.has_claim(ClaimState::undecided);
  report.claims.insert(is_explained ? report.claims.end() : report.claims.begin(), bounds.begin(),
                       bounds.end());
}

// A claim that nobody has settled is mostly a consequence, so it counts only as the sole reason.
std::vector<Note> reasons_of(const std::vector<Claim>& reported, const std::vector<Claim>& all) {
  std::vector<Note> reasons;
  for (const Claim& each : std::ranges::any_of(reported, &Claim::is_open) ? reported : all) {
    if (each.is_open() && std::ranges::count(reasons, *each.why) == 0) reasons.push_back(*each.why);
  }
  return reasons;
}

// Violations are part of the fingerprint; the choice of checks is not.
std::uint64_t fingerprint_of(const World& world, const std::vector<Violation>& violations) {
  Fingerprint whole;
  whole.fold(world.fingerprint());
  for (const Violation& violation : violations) fold(whole, violation.property);
  return whole.value();
}

}  // namespace

RunOutcome counts_of(const RunView& run) {
  RunOutcome outcome;
  outcome.workload_start = run.simulation.workload_start;
  outcome.ended = run.world.now();
  outcome.cut_short = run.status.is_cut_short;
  outcome.counters = run.world.counters();
  outcome.operations = run.observer.operation_counts();
  outcome.activity = run.observer.activity();
  outcome.faults = run.injector.history();
  outcome.goals = count_goals(run);
  return outcome;
}

RunOutcome with_verdict(const RunView& run, RunOutcome outcome, Report report,
                        MeasuredBounds bounds) {
  outcome.checks = std::move(report.checks);
  outcome.healing = std::move(report.healing);
  outcome.fingerprint = fingerprint_of(run.world, outcome.violations);
  report.add(find_lack_of_work(run, outcome, report));
  add_bounds(judge_bounds(run, outcome, bounds), report);
  outcome.claims = claims_of(run, outcome, report.claims);
  outcome.verdict = verdict_of_all(outcome.claims);
  outcome.reasons = reasons_of(report.claims, outcome.claims);
  Expectation& expectation = outcome.expectation;
  expectation.values = std::move(bounds.values);
  for (const Claim& each : outcome.claims) {
    if (each.kind == ClaimKind::bound && each.state == ClaimState::broken)
      expectation.missed.push_back(*each.why);
  }
  apply_expectation(run, outcome);
  if (!(expectation.verdict && expectation.as_expected) &&
      std::ranges::count(outcome.violations, Liveness::name, &Violation::property) > 0)
    report.notes.push_back(weaker_liveness_note());
  outcome.findings = std::move(report.findings);
  std::ranges::move(outcome.notes, std::back_inserter(report.notes));
  outcome.notes = notes_of(run.scenario);
  std::ranges::move(report.notes, std::back_inserter(outcome.notes));
  return outcome;
}

}  // namespace ballast
