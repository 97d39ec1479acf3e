// Fills in the counts of an outcome, and has the parts of run.h that work on a finished one.
#include <algorithm>

#include "sim/run/run_view.h"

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

}  // namespace

RunOutcome counts_of(const RunView& run) {
  RunOutcome outcome;
  outcome.workload_start = run.simulation.workload_start;
  outcome.ended = run.world.now();
  outcome.cut_short = run.status.is_cut_short;
  outcome.counters = run.world.counters();
  outcome.operations = run.observer.operation_counts();
  outcome.activity = {run.observer.leaders(), run.observer.stated(facts<Campaigned>()),
                      run.observer.decisions(), run.observer.stated(facts<Routed>())};
  outcome.faults = run.injector.history();
  outcome.goals = count_goals(run);
  return outcome;
}

std::optional<Time> ServerActivity::leader_since() const {
  const Time since = leaders.in_office_since();
  return since < Time::max() ? std::optional(since) : std::nullopt;
}

void drop_orphans(std::vector<Fault>& faults) {
  const auto is_orphan = [&](const Fault& fault) {
    return fault.after && !std::ranges::contains(faults, fault.after->fault, &Fault::id);
  };
  for (auto each = faults.begin();
       (each = std::ranges::find_if(faults, is_orphan)) != faults.end();)
    faults.erase(each);
}

Scenario as_it_happened(const Scenario& scenario, const RunOutcome& outcome) {
  Scenario happened = scenario;
  if (happened.workload && !happened.workload->script)
    happened.workload->start = outcome.workload_start - Time{};
  happened.faults.clear();
  for (const FaultRecord& each : outcome.faults) {
    if (each.fired) happened.faults.push_back(each.fault);
  }
  const bool any_fired = !happened.faults.empty();
  for (const FaultRecord& each : outcome.faults) {
    if (each.was_held_back && any_fired) continue;
    // Keep an unfired fault only if it affects the verdict. Any other might fire in the replay.
    if (!each.fired && (!each.fault.optional || each.was_held_back) &&
        each.why_suppressed.empty()) {
      happened.faults.push_back(each.fault);
    }
  }
  // A rolling restart is recorded as its stops, so a fault that still waited for it has no trigger.
  drop_orphans(happened.faults);
  return happened;
}

Scenario without_event_numbers(Scenario scenario, Duration delay) {
  for (Fault& fault : scenario.faults) {
    if (fault.after_event && fault.at < Time{} + scenario.duration) fault.at += delay;
    fault.after_event.reset();
  }
  return scenario;
}

// Among requests, that is the last update that had ended before the wrong answer was asked for.
Time RunOutcome::subject_time() const {
  if (evidence.event) return evidence.event->clash_at.value_or(evidence.event->at);
  if (evidence.stall) return evidence.stall->since;
  Time last_invocation;
  for (const ClientOperation& each : evidence.requests)
    last_invocation = std::max(last_invocation, each.invoked);
  std::optional<Time> updated;
  for (const ClientOperation& each : evidence.requests) {
    if (each.operation != Operation::read && each.returned <= last_invocation)
      updated = std::max(updated.value_or(Time{}), each.returned);
  }
  return updated.value_or(violations.front().at);
}

bool RunOutcome::is_starved() const {
  return verdict == Verdict::inconclusive &&
         std::ranges::count(claims, ClaimState::undecided, &Claim::state) == 0;
}

RunOutcome::RunOutcome() = default;
RunOutcome::RunOutcome(const RunOutcome&) = default;
RunOutcome::RunOutcome(RunOutcome&&) noexcept = default;
RunOutcome& RunOutcome::operator=(const RunOutcome& other) { return *this = RunOutcome(other); }
RunOutcome& RunOutcome::operator=(RunOutcome&&) noexcept = default;
RunOutcome::~RunOutcome() = default;

}  // namespace ballast
