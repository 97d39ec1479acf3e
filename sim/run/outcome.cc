#include "sim/run/outcome.h"

#include <algorithm>

#include "sim/run/work.h"
#include "sim/scenario/offered_load.h"

namespace ballast {
namespace {

std::vector<GoalTally> count_goals(const Scenario& scenario, const World& world) {
  std::vector<GoalTally> all;
  std::vector<const AlgorithmInfo*> seen;
  for (const NodeGroup& group : scenario.groups) {
    if (std::find(seen.begin(), seen.end(), group.algorithm) != seen.end()) continue;
    seen.push_back(group.algorithm);
    for (std::size_t goal = 0; goal < group.algorithm->goals.size(); ++goal) {
      GoalTally tally{group.algorithm->name, group.algorithm->goals[goal].name, 0,
                      (group.algorithm->open_goals(group.config) >> goal & 1) != 0};
      for (std::uint32_t node = 1; node <= scenario.server_count(); ++node) {
        const auto& reached = world.reached({node});
        const bool its_own = world.process({node}).algorithm() == group.algorithm->name;
        if (its_own && !reached.empty()) tally.count += reached[goal];
      }
      all.push_back(tally);
    }
  }
  return all;
}

}  // namespace

void conclude(const Scenario& scenario, const World& world, bool checked, RunOutcome& outcome) {
  outcome.ended = world.now();
  outcome.counters = world.counters();
  for (std::uint32_t node = 1; node <= scenario.server_count(); ++node) {
    outcome.servers_up += world.is_up({node});
  }
  outcome.goals = count_goals(scenario, world);
  judge_work(scenario, checked, outcome);
  const std::string overload = overload_warning(scenario);
  if (!overload.empty()) outcome.notes.push_back(overload);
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
}

Scenario as_it_happened(const Scenario& scenario, const RunOutcome& outcome) {
  Scenario happened = scenario;
  happened.faults.clear();
  for (const FiredFault& each : outcome.faults) {
    if (each.fired) happened.faults.push_back(each.fault);
  }
  for (const FiredFault& each : outcome.faults) {
    // Keep an unfired fault only if it affects the verdict. Any other might fire in the replay.
    if (!each.fired && !each.fault.optional && each.why.empty()) {
      happened.faults.push_back(each.fault);
    }
  }
  return happened;
}

RunOutcome::RunOutcome() = default;
RunOutcome::RunOutcome(const RunOutcome&) = default;
RunOutcome::RunOutcome(RunOutcome&&) noexcept = default;
RunOutcome& RunOutcome::operator=(const RunOutcome& other) { return *this = RunOutcome(other); }
RunOutcome& RunOutcome::operator=(RunOutcome&&) noexcept = default;
RunOutcome::~RunOutcome() = default;

std::uint64_t throughput_milli(const RunOutcome& outcome) {
  const auto elapsed = static_cast<std::uint64_t>(outcome.ended.ns);
  if (elapsed == 0) return 0;
  return static_cast<std::uint64_t>(static_cast<Wide>(outcome.ok) * 1'000'000'000'000 / elapsed);
}

}  // namespace ballast
