#include "sim/run/verdict.h"

#include <algorithm>

#include "sim/run/exit_code.h"
#include "sim/run/findings/program_notes.h"
#include "sim/run/liveness/liveness.h"
#include "sim/run/metrics/bounds.h"
#include "sim/run/work.h"
#include "sim/scenario/notes.h"

namespace ballast {
namespace {

// Two groups of real servers may have the same name, but each has goals of its own.
std::uint64_t times_reached(const AlgorithmInfo& algorithm, std::size_t goal,
                            const Scenario& scenario, const World& world) {
  std::uint64_t count = 0;
  std::uint32_t first_node = 1;
  for (const NodeGroup& group : scenario.groups) {
    for (std::uint32_t i = 0; i < group.count && group.algorithm == &algorithm; ++i) {
      const auto& reached = world.machine({first_node + i}).goals_reached;
      if (!reached.empty()) count += reached[goal];
    }
    first_node += group.count;
  }
  return count;
}

std::vector<GoalTally> count_goals(const Scenario& scenario, const World& world) {
  std::vector<GoalTally> all;
  std::vector<const AlgorithmInfo*> seen;
  const std::vector<Operation> workload_operations =
      scenario.workload ? operations_of(*scenario.workload) : std::vector<Operation>{};
  for (const NodeGroup& group : scenario.groups) {
    if (std::find(seen.begin(), seen.end(), group.algorithm) != seen.end()) continue;
    seen.push_back(group.algorithm);
    const bool gets_workload =
        std::any_of(scenario.groups.begin(), scenario.groups.end(), [&](const NodeGroup& other) {
          return other.algorithm == group.algorithm && scenario.gets_workload(other);
        });
    // The few requests of a script, or of a workload that stops, cannot reach every goal.
    const bool demanded = !scenario.workload || (gets_workload && !scenario.workload->is_finite());
    const AlgorithmConfig& options = group.algorithm->options(group.config);
    for (std::size_t goal = 0; goal < group.algorithm->goals.size(); ++goal) {
      const GoalInfo& info = group.algorithm->goals[goal];
      const bool lacks_operation =
          gets_workload && info.needs &&
          std::count(workload_operations.begin(), workload_operations.end(), *info.needs) == 0;
      GoalTally tally{group.algorithm->name,
                      info.name,
                      0,
                      options.can_reach(goal) && !lacks_operation,
                      demanded,
                      info.if_idle};
      tally.count = times_reached(*group.algorithm, goal, scenario, world);
      all.push_back(tally);
    }
  }
  return all;
}

Verdict verdict_of(const std::vector<Violation>& violations, const Report& report) {
  if (!violations.empty()) return Verdict::violated;
  return report.reasons.empty() ? Verdict::held : Verdict::inconclusive;
}

bool is_expected(const Scenario& scenario, Verdict verdict,
                 const std::vector<Violation>& violations) {
  if (!scenario.expect) return true;
  const std::optional<std::string>& property = scenario.expect->property;
  return verdict == scenario.expect->verdict &&
         (!property || violations.empty() || violations.front().property == *property);
}

// Returns the bounds that the run has missed. Adds to the report why any are not judged.
std::vector<Note> apply_bounds(const RunView& run, const RunOutcome& outcome, Report& report) {
  const std::optional<ExpectSpec>& expect = run.scenario.expect;
  if (!expect || expect->bounds.empty()) return {};
  if (!run.demands.judges_objectives) {
    report.notes.push_back(bounds_need_own_faults());
    return {};
  }
  const Verdict verdict = verdict_of(outcome.violations, report);
  if (verdict == Verdict::violated && !is_expected(run.scenario, verdict, outcome.violations))
    return {};
  if (outcome.cut_short && verdict == Verdict::inconclusive) {
    // The run may have missed a bound, so the other seeds of a sweep cannot make up for it.
    report.too_little_work_count = 0;
    report.notes.push_back({"bounds_need_whole_run",
                            "the bounds of expect are not judged: the run was cut short",
                            "expect"});
    return {};
  }
  // A violated run cannot also be inconclusive, and must not pass with an undecided bound.
  BoundsVerdict bounds = judge_bounds(expect->bounds, outcome.expectation.values, outcome.metrics,
                                      /*must_decide=*/verdict == Verdict::violated);
  // An unfired fault or a missing leader explains more than the metric that it leaves unobserved.
  report.reasons.insert(report.has_firm_reason() ? report.reasons.end() : report.reasons.begin(),
                        bounds.undecided.begin(), bounds.undecided.end());
  return std::move(bounds.missed);
}

ExitCode exit_code_of(const RunView& run, const RunOutcome& outcome) {
  const Expectation& expectation = outcome.expectation;
  if (run.status.is_interrupted) return ExitCode::interrupted;
  if (!run.demands.expects_violation)
    return worse(exit_code(run.scenario.expect, outcome.verdict, expectation.as_expected),
                 expectation.missed.empty() ? ExitCode::held : ExitCode::too_slow);
  if (outcome.verdict == Verdict::violated) return ExitCode::held;
  return outcome.verdict == Verdict::held ? ExitCode::violated : ExitCode::inconclusive;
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
  outcome.ended = run.world.now();
  outcome.cut_short = run.status.is_cut_short;
  outcome.counters = run.world.counters();
  outcome.operations = run.observer.operation_counts();
  outcome.activity = run.observer.activity();
  outcome.faults = run.injector.history();
  outcome.goals = count_goals(run.scenario, run.world);
  outcome.programs = program_remarks(run);
  return outcome;
}

RunOutcome with_verdict(const RunView& run, RunOutcome outcome, Report report,
                        std::vector<MetricValue> values_of_bounds) {
  outcome.violations = std::move(report.violations);
  outcome.evidence = std::move(report.evidence);
  outcome.checks = std::move(report.checks);
  outcome.healing = std::move(report.healing);
  outcome.fingerprint = fingerprint_of(run.world, outcome.violations);
  report.add(find_lack_of_work(run, outcome, report));
  Expectation& expectation = outcome.expectation;
  expectation.values = std::move(values_of_bounds);
  expectation.missed = apply_bounds(run, outcome, report);
  outcome.verdict = verdict_of(outcome.violations, report);
  outcome.is_starved = outcome.verdict == Verdict::inconclusive && !report.has_firm_reason();
  if (run.demands.expects_violation) {
    expectation.verdict = Verdict::violated;
    expectation.as_expected = outcome.verdict == Verdict::violated;
  } else if (run.scenario.expect) {
    expectation.verdict = run.scenario.expect->verdict;
    expectation.as_expected = is_expected(run.scenario, outcome.verdict, outcome.violations);
  }
  expectation.exit_code = exit_code_of(run, outcome);
  if (!(expectation.verdict && expectation.as_expected) &&
      std::ranges::count(outcome.violations, Liveness::name, &Violation::property) > 0)
    report.notes.push_back(weaker_liveness_note());
  outcome.reasons = std::move(report.reasons);
  outcome.findings = std::move(report.findings);
  outcome.notes = notes_of(run.scenario);
  std::ranges::move(report.notes, std::back_inserter(outcome.notes));
  return outcome;
}

}  // namespace ballast
