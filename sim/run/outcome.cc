#include "sim/run/outcome.h"

#include <algorithm>

#include "sim/run/metrics/metrics.h"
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

}  // namespace

void conclude(const Scenario& scenario, const World& world, const RunDemands& demands,
              RunOutcome& outcome) {
  outcome.ended = world.now();
  outcome.counters = world.counters();
  for (std::uint32_t node = 1, last = scenario.server_count(); node <= last; ++node) {
    outcome.servers_up += world.is_up({node});
  }
  outcome.goals = count_goals(scenario, world);
  detect_vacuous_run(scenario, world, demands, outcome);
  std::vector<Note> setting_notes = notes_of(scenario);
  outcome.notes.insert(outcome.notes.begin(), std::make_move_iterator(setting_notes.begin()),
                       std::make_move_iterator(setting_notes.end()));
  outcome.verdict = !outcome.violations.empty() ? Verdict::violated
                    : !outcome.reasons.empty()  ? Verdict::inconclusive
                                                : Verdict::held;
  // Violations are part of the fingerprint; the choice of checks is not.
  Fingerprint whole;
  whole.fold(world.fingerprint());
  for (const Violation& violation : outcome.violations) fold(whole, violation.property);
  outcome.fingerprint = whole.value();
  if (scenario.expect) {
    const ExpectSpec& expect = *scenario.expect;
    outcome.as_expected = outcome.verdict == expect.verdict &&
                          (!expect.property || outcome.violations.empty() ||
                           outcome.violations.front().property == *expect.property);
  }
  judge_bounds(scenario, demands, outcome);
}

Scenario as_it_happened(const Scenario& scenario, const RunOutcome& outcome) {
  Scenario happened = scenario;
  happened.faults.clear();
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired) happened.faults.push_back(each.fault);
  }
  for (const FaultRecord& each : outcome.faults) {
    // Keep an unfired fault only if it affects the verdict. Any other might fire in the replay.
    if (!each.fired && !each.fault.optional && each.why_suppressed.empty()) {
      happened.faults.push_back(each.fault);
    }
  }
  // A rolling restart is recorded as its stops, so a fault that still waited for it has no trigger.
  const auto is_orphan = [&](const Fault& fault) {
    return fault.after && std::ranges::count(happened.faults, fault.after->fault, &Fault::id) == 0;
  };
  for (auto each = happened.faults.begin(); each != happened.faults.end();) {
    if (!is_orphan(*each++)) continue;
    happened.faults.erase(each - 1);
    each = happened.faults.begin();
  }
  return happened;
}

Scenario without_event_numbers(Scenario scenario, Duration delay) {
  for (Fault& fault : scenario.faults) {
    if (fault.after_event && fault.at < Time{} + scenario.duration) fault.at += delay;
    fault.after_event.reset();
  }
  return scenario;
}

RunOutcome::RunOutcome() = default;
RunOutcome::RunOutcome(const RunOutcome&) = default;
RunOutcome::RunOutcome(RunOutcome&&) noexcept = default;
RunOutcome& RunOutcome::operator=(const RunOutcome& other) { return *this = RunOutcome(other); }
RunOutcome& RunOutcome::operator=(RunOutcome&&) noexcept = default;
RunOutcome::~RunOutcome() = default;

void RunOutcome::mark_too_little_work(Note reason) {
  reasons.push_back(std::move(reason));
  ++too_little_work_count;
}

}  // namespace ballast
