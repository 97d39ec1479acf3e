// Imposes, applies and lifts the conditions of nodes; see condition.h.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {

namespace {

// A fault of zero intensity must leave the fingerprint unchanged.
bool changes_nothing(const NodeCondition& what) {
  if (const auto* slow = std::get_if<condition::SlowSteps>(&what)) {
    return slow->service.max() == Duration{} && slow->factor == Ratio{1, 1};
  }
  if (const auto* timers = std::get_if<condition::LateTimers>(&what)) {
    return timers->late.max() == Duration{};
  }
  if (const auto* pace = std::get_if<condition::RateMultiplier>(&what))
    return pace->factor == Ratio{1, 1};
  if (const auto* twice = std::get_if<condition::DoubleSubmit>(&what)) {
    return twice->share.is_zero();
  }
  if (const auto* failing = std::get_if<condition::FailingRequests>(&what))
    return failing->share.is_zero();
  return false;
}

}  // namespace

// A stream keyed by time, node and purpose. A replay gets the same stream, regardless of faults at
// other times and nodes.
Stream World::fault_stream(Purpose purpose, NodeId node, std::uint64_t salt) const {
  const std::uint64_t instant = mix(static_cast<std::uint64_t>(now().ns));
  return {seed_, purpose, mix(instant + node.value) + salt};
}

ConditionId World::impose(NodeId id, NodeCondition what) {
  if (changes_nothing(what)) return {};
  event_context().announce_condition(OccurrenceKind::imposed, id, what);
  Machine& node = at(id);
  const std::size_t kind = what.index();
  const auto rank =
      std::ranges::count_if(node.conditions.all(), [&](const NodeConditions::Imposed& each) {
        return each.what.index() == kind && each.since == now();
      });
  const Stream draws =
      fault_stream(Purpose::condition, id, (static_cast<std::uint64_t>(rank) << 8) + kind);
  if (std::holds_alternative<condition::FrozenClock>(what)) node.freeze_clock(now());
  const NodeConditions::Imposed& imposed =
      node.conditions.add({next_condition_++, std::move(what), now(), draws});
  const ConditionId number{id, imposed.number};
  event_context().show_condition(OccurrenceKind::imposed, id, imposed.what);
  refresh_drift(node, id);
  node.inform_process(timers_, scheduler_);
  if (std::holds_alternative<condition::StalledThread>(imposed.what)) {
    if (const auto timer = node.process->stall_thread(node.conditions.thread_stall()))
      timers_.expire_now(id, *timer, scheduler_);
  }
  return number;
}

void World::lift(ConditionId condition) {
  if (!condition) return;
  Machine& node = at(condition.node);
  for (const NodeConditions::Imposed& each : node.conditions.all()) {
    if (each.number == condition.number)
      event_context().announce_condition(OccurrenceKind::lifted, condition.node, each.what);
  }
  const NodeConditions::Imposed imposed = node.conditions.remove(condition.number);
  event_context().show_condition(OccurrenceKind::lifted, condition.node, imposed.what);
  refresh_drift(node, condition.node);
  node.inform_process(timers_, scheduler_);
  end_condition(node, condition.node, imposed);
}

void World::end_condition(Machine& node, NodeId id, const NodeConditions::Imposed& imposed) {
  if (std::holds_alternative<condition::Stall>(imposed.what) &&
      !node.conditions.holds<condition::Stall>()) {
    node.requeue_stalled_flushes(scheduler_);
  } else if (std::holds_alternative<condition::LyingFlush>(imposed.what) &&
             !node.conditions.holds<condition::LyingFlush>()) {
    node.disk.end_lie();
  } else if (std::holds_alternative<condition::SlowFlush>(imposed.what)) {
    node.reschedule_flush(held_steps_, scheduler_, counters_.node_faults);
  } else if (std::holds_alternative<condition::StalledThread>(imposed.what)) {
    if (const auto timer = node.process->stall_thread(node.conditions.thread_stall()))
      timers_.expire_now(id, *timer, scheduler_);
  } else if (std::holds_alternative<condition::SlowSteps>(imposed.what)) {
    if (node.conditions.holds<condition::SlowSteps>()) return;
    node.cpu.end_service();
    queue_dispatch(node, id);
  } else if (const auto* frozen = std::get_if<condition::FrozenClock>(&imposed.what)) {
    if (!node.has_frozen_clock() && !frozen->catches_up) {
      jump_clock(id, node.frozen_reading() - node.clock.local(now()));
    }
  } else if (node.awaits_lifting_of(imposed.number)) {
    restart(id);
  }
}

void World::refresh_drift(Machine& node, NodeId id) {
  const std::int64_t ppb = node.target_drift_ppb();
  if (ppb == node.clock.drift_ppb()) return;
  const EventId event = begin_event(OccurrenceKind::clock_set, id, static_cast<std::uint64_t>(ppb));
  node.clock.set_drift(now(), ppb);
  if (watched(OccurrenceKind::clock_set)) show(occurrence(OccurrenceKind::clock_set, id, event));
}

// Crashes the node if a condition makes the current step's write fail. Returns whether it did.
bool World::crash_if_write_fails(Machine& node, NodeId id, EventId step) {
  if (node.conditions.holds<condition::FullDisk>()) {
    ++counters_.node_faults.writes_failed;
    const std::uint64_t number = node.conditions.newest<condition::FullDisk>()->number;
    hold_for_flush(node, step);
    crash(id);
    node.restart_when_lifted(number);
    return true;
  }
  const std::optional<condition::CrashOnWrite> fault =
      node.conditions.crash_at_write(*node.process, effects_);
  if (!fault) return false;
  std::uint64_t kept = node.disk.durable();
  if (fault->keep) {
    const std::uint64_t before = node.disk.written() - effects_.records;
    kept = before + std::min(effects_.records, *fault->keep);
    ++counters_.node_faults.crashes_on_write;
    crashes_at_writes_.emplace(id, fault->nth, fault->of, now());
  } else {
    ++counters_.node_faults.writes_failed;
  }
  hold_for_flush(node, step);
  node.disk.keep(kept);
  crash(id);
  if (fault->down) node.restart_after(*fault->down, last_event(), scheduler_);
  return true;
}

std::vector<ActiveCondition> World::conditions(NodeId id) const {
  std::vector<ActiveCondition> all;
  for (const NodeConditions::Imposed& each : machine(id).conditions.all()) {
    all.push_back({{id, each.number}, name_of_kind(each.what), each.what, each.since});
  }
  return all;
}

}  // namespace ballast
