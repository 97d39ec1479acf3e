// Imposes, applies and lifts the conditions of nodes; see condition.h.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {

namespace {

std::string_view name_of_kind(const NodeCondition& what) {
  return std::visit([](const auto& held) { return std::string_view(held.name); }, what);
}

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
  return false;
}

// Observers see these conditions, but the fingerprint has them only through flush times and
// `clock_set`.
bool has_no_event(const NodeCondition& what) {
  return std::holds_alternative<condition::SlowFlush>(what) ||
         std::holds_alternative<condition::Drift>(what);
}

}  // namespace

template <class C>
World::Imposed* World::newest(Node& node) {
  if (!holds<C>(node)) return nullptr;
  const auto found =
      std::find_if(node.conditions.rbegin(), node.conditions.rend(),
                   [](const Imposed& each) { return std::holds_alternative<C>(each.what); });
  return &*found;
}

// A stream keyed by time, node and purpose. A replay gets the same stream, regardless of faults at
// other times and nodes.
Stream World::draws_of(Purpose purpose, NodeId node, std::uint64_t more) const {
  const std::uint64_t instant = mix(static_cast<std::uint64_t>(now().ns));
  return {seed_, purpose, mix(instant + node.value) + more};
}

ConditionId World::impose(NodeId id, NodeCondition what) {
  if (changes_nothing(what)) return {};
  Node& node = at(id);
  const std::size_t kind = what.index();
  const auto rank = std::count_if(
      node.conditions.begin(), node.conditions.end(),
      [&](const Imposed& each) { return each.what.index() == kind && each.since == now(); });
  const Stream draws =
      draws_of(Purpose::condition, id, (static_cast<std::uint64_t>(rank) << 8) + kind);
  node.conditions.push_back({next_condition_++, std::move(what), now(), draws});
  const Imposed& imposed = node.conditions.back();
  const ConditionId number{id, imposed.number};
  if (std::holds_alternative<condition::FrozenClock>(imposed.what) &&
      !holds<condition::FrozenClock>(node)) {
    node.frozen_at = node.clock.local(now());
  }
  node.fault_bits |= std::uint32_t{1} << kind;
  show_condition(OccurrenceKind::imposed, id, imposed.what);
  refresh_drift(node, id);
  refresh_load(node);
  if (std::holds_alternative<condition::StalledThread>(imposed.what)) refresh_stall(node, id);
  return number;
}

void World::lift(ConditionId condition) {
  if (!condition) return;
  Node& node = at(condition.node);
  const auto found =
      std::find_if(node.conditions.begin(), node.conditions.end(),
                   [&](const Imposed& each) { return each.number == condition.number; });
  SIM_ASSERT(found != node.conditions.end(), "a condition is lifted once");
  const Imposed imposed = std::move(*found);
  node.conditions.erase(found);
  const std::size_t kind = imposed.what.index();
  const bool another = std::any_of(node.conditions.begin(), node.conditions.end(),
                                   [&](const Imposed& each) { return each.what.index() == kind; });
  if (!another) node.fault_bits &= ~(std::uint32_t{1} << kind);
  show_condition(OccurrenceKind::lifted, condition.node, imposed.what);
  refresh_drift(node, condition.node);
  refresh_load(node);
  end_condition(node, condition.node, imposed);
}

void World::end_condition(Node& node, NodeId id, const Imposed& imposed) {
  if (std::holds_alternative<condition::Stall>(imposed.what) && !holds<condition::Stall>(node)) {
    std::vector<std::uint32_t> stalled;
    stalled.swap(node.stalled);
    for (const std::uint32_t slot : stalled) scheduler_.push_ahead(now(), slot);
  } else if (std::holds_alternative<condition::LyingFlush>(imposed.what) &&
             !holds<condition::LyingFlush>(node)) {
    node.disk.end_lie();
  } else if (std::holds_alternative<condition::SlowFlush>(imposed.what)) {
    reschedule_flush(node, id);
  } else if (std::holds_alternative<condition::StalledThread>(imposed.what)) {
    refresh_stall(node, id);
  } else if (std::holds_alternative<condition::SlowSteps>(imposed.what)) {
    if (holds<condition::SlowSteps>(node)) return;
    node.cpu.end_service();
    queue_dispatch(node, id);
  } else if (const auto* frozen = std::get_if<condition::FrozenClock>(&imposed.what)) {
    if (!holds<condition::FrozenClock>(node) && !frozen->catches_up) {
      jump_clock(id, node.frozen_at - node.clock.local(now()));
    }
  } else if (node.crashed_by == imposed.number) {
    restart(id);
  }
}

void World::show_condition(OccurrenceKind what, NodeId id, const NodeCondition& condition) {
  const EventId event =
      has_no_event(condition) ? EventId{} : begin_event(what, id, condition.index());
  if (!watched(what)) return;
  Occurrence seen = occurrence(what, id, event);
  seen.sentence = name_of_kind(condition);
  seen.target = std::visit([](const auto& held) { return held.target; }, condition);
  show(seen);
}

// A command is no event itself, but causes one.
void World::show_command(NodeId id, std::string_view name) {
  for (const OccurrenceKind what : {OccurrenceKind::imposed, OccurrenceKind::lifted}) {
    if (!watched(what)) continue;
    Occurrence seen = occurrence(what, id, {});
    seen.sentence = name;
    seen.target = FaultTarget::command;
    show(seen);
  }
}

void World::refresh_drift(Node& node, NodeId id) {
  const Imposed* drift = newest<condition::Drift>(node);
  const std::int64_t ppb =
      drift == nullptr ? node.own_drift_ppb : std::get<condition::Drift>(drift->what).ppb;
  if (ppb == node.clock.drift_ppb()) return;
  const EventId event = begin_event(OccurrenceKind::clock_set, id, static_cast<std::uint64_t>(ppb));
  node.clock.set_drift(now(), ppb);
  if (watched(OccurrenceKind::clock_set)) show(occurrence(OccurrenceKind::clock_set, id, event));
}

void World::refresh_load(Node& node) {
  Load load;
  if (const Imposed* pace = newest<condition::RateMultiplier>(node)) {
    load.pace = std::get<condition::RateMultiplier>(pace->what).factor;
  }
  if (const Imposed* twice = newest<condition::DoubleSubmit>(node)) {
    load.twice = std::get<condition::DoubleSubmit>(twice->what).share;
    load.elsewhere = std::get<condition::DoubleSubmit>(twice->what).elsewhere;
  }
  node.process->set_load(load);
}

// The time names the stall, so that removing another fault leaves the program's events as they are.
void World::refresh_stall(Node& node, NodeId id) {
  ThreadStall stall;
  if (const Imposed* held = newest<condition::StalledThread>(node)) {
    stall = {static_cast<std::uint64_t>(held->since.ns) + 1,
             std::get<condition::StalledThread>(held->what).call};
  }
  if (const auto timer = node.process->stall_thread(stall))
    timers_.expire_now(id, *timer, scheduler_);
}

const Distribution& World::flush(NodeId id) const {
  const Node& node = at(id);
  if (!holds<condition::SlowFlush>(node)) return node.disk.spec().flush;
  const auto found = std::find_if(
      node.conditions.rbegin(), node.conditions.rend(),
      [](const Imposed& each) { return std::holds_alternative<condition::SlowFlush>(each.what); });
  return std::get<condition::SlowFlush>(found->what).flush;
}

// --- Slow nodes ----------------------------------------------------------------------------------

Duration World::slow_service(Node& node) {
  Imposed* slow = newest<condition::SlowSteps>(node);
  if (slow == nullptr) return {};
  const condition::SlowSteps& steps = std::get<condition::SlowSteps>(slow->what);
  const Duration service = steps.service.at(slow->draws.next());
  const bool costs_more = node.cpu.has_costs() && steps.factor != Ratio{1, 1};
  counters_.node_faults.steps_slowed += service > Duration{} || costs_more;
  return service;
}

Cpu::Bill World::bill_of(Node& node) {
  const Imposed* slow = newest<condition::SlowSteps>(node);
  return {node.usage.cpu, slow == nullptr
                              ? std::nullopt
                              : std::optional(std::get<condition::SlowSteps>(slow->what).factor)};
}

Time World::delayed(Node& node, Time deadline) {
  Imposed* const timers = newest<condition::LateTimers>(node);
  const Distribution& late = std::get<condition::LateTimers>(timers->what).late;
  const Duration delay = late.at(timers->draws.next());
  counters_.node_faults.timers_late += delay > Duration{};
  return saturating_add(deadline, delay);
}

// A request that is sent twice is one payload with two references.
void World::count_double_submits() {
  for (std::size_t i = 1; i < effects_.sends.size(); ++i) {
    const PayloadRef a = effects_.sends[i - 1].payload;
    const PayloadRef b = effects_.sends[i].payload;
    const bool same = a.type == b.type && a.slot == b.slot;
    counters_.node_faults.submitted_twice += same && a.type == Pools::request_type;
  }
}

// --- Disks ---------------------------------------------------------------------------------------

// For a process that handles write errors: whether a condition makes the current write fail.
bool World::refuses_write(Node& node) {
  bool refuses = holds<condition::FullDisk>(node);
  for (Imposed& each : node.conditions) {
    auto* const error = std::get_if<condition::CrashOnWrite>(&each.what);
    if (error != nullptr && !error->keep && error->nth > 0 && --error->nth == 0) refuses = true;
  }
  counters_.node_faults.writes_failed += refuses;
  return refuses;
}

// Crashes the node if a condition makes the current step's write fail. Returns whether it did.
bool World::write_fails(Node& node, NodeId id, EventId step) {
  if (holds<condition::FullDisk>(node)) {
    ++counters_.node_faults.writes_failed;
    const std::uint64_t number = newest<condition::FullDisk>(node)->number;
    hold(node, step);
    crash(id);
    node.crashed_by = number;
    return true;
  }
  if (!holds<condition::CrashOnWrite>(node)) return false;
  for (Imposed& each : node.conditions) {
    auto* const crash = std::get_if<condition::CrashOnWrite>(&each.what);
    if (crash == nullptr || (!crash->keep && node.process->handles_write_errors())) continue;
    if (crash->nth == 0 || --crash->nth > 0) continue;
    std::uint64_t kept = node.disk.durable();
    if (crash->keep) {
      const std::uint64_t before = node.disk.written() - effects_.records;
      kept = before + std::min(effects_.records, *crash->keep);
      ++counters_.node_faults.crashes_on_write;
    } else {
      ++counters_.node_faults.writes_failed;
    }
    const std::optional<Duration> down = crash->down;
    hold(node, step);
    node.disk.keep(kept);
    World::crash(id);
    if (down) restart_later(node, id, *down);
    return true;
  }
  return false;
}

std::vector<ActiveCondition> World::conditions(NodeId id) const {
  std::vector<ActiveCondition> all;
  for (const Imposed& each : at(id).conditions) {
    all.push_back({{id, each.number}, name_of_kind(each.what), each.what, each.since});
  }
  return all;
}

}  // namespace ballast
