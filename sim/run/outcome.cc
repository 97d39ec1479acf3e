// The parts of run.h that work on a finished outcome.
#include <algorithm>

#include "sim/run/run.h"

namespace ballast {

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
