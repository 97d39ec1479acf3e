#include "sim/kernel/timers.h"

#include <algorithm>

namespace ballast {

namespace {

Stream timer_stream(std::uint64_t seed, NodeId node, std::uint32_t kind) {
  return {seed, Purpose::timer, (static_cast<std::uint64_t>(node.value) << 32) | kind};
}

}  // namespace

void Timers::add_node(NodeId id, std::uint32_t kinds, std::uint64_t seed) {
  SIM_ASSERT(id.value == nodes_.size() + 1, "nodes are added in order");
  nodes_.push_back({.first_permanent = static_cast<std::uint32_t>(timers_.size()), .kinds = kinds});
  for (std::uint32_t kind = 0; kind < kinds; ++kind) {
    Timer& timer = timers_.emplace_back();
    timer.node = id;
    timer.kind = kind;
    timer.random_lengths = timer_stream(seed, id, kind);
  }
}

void Timers::reseed(std::uint64_t seed) {
  for (Timer& timer : timers_) timer.random_lengths = timer_stream(seed, timer.node, timer.kind);
}

std::uint32_t Timers::keyed_slot(NodeId id, const TimerChange& change) {
  const std::uint64_t hash = draw(std::uint64_t{id.value} << 32 | change.timer, change.key);
  std::uint32_t index = armed_by_key_.find(hash, [&](std::uint32_t each) {
    const Timer& timer = timers_[each];
    return timer.node == id && timer.kind == change.timer && timer.key == change.key;
  });
  if (index != HashIndex::none || change.cancel) return index;
  NodeSlots& slots = slots_of(id);
  if (slots.idle_keyed.empty()) {
    index = static_cast<std::uint32_t>(timers_.size());
    SIM_ASSERT(index < Scheduler::dispatch_bit, "the number of a timer leaves room for the flags");
    timers_.emplace_back().node = id;
    slots.keyed.push_back(index);
  } else {
    index = slots.idle_keyed.back();
    slots.idle_keyed.pop_back();
  }
  SIM_ASSERT(!timers_[index].armed, "an idle timer is not armed");
  timers_[index].kind = change.timer;
  timers_[index].key = change.key;
  armed_by_key_.add(index, hash);
  return index;
}

void Timers::release_keyed(std::uint32_t index) {
  SIM_ASSERT(armed_by_key_.contains(index), "a timer with a key is released once");
  timers_[index].armed = false;
  armed_by_key_.remove(index);
  slots_of(timers_[index].node).idle_keyed.push_back(index);
}

void Timers::disarm_all(NodeId id) {
  const NodeSlots& slots = slots_of(id);
  for (std::uint32_t kind = 0; kind < slots.kinds; ++kind) {
    timers_[slots.first_permanent + kind].armed = false;
  }
  for (const std::uint32_t index : slots.keyed) {
    if (timers_[index].armed) release_keyed(index);
  }
  SIM_ASSERT(slots.idle_keyed.size() == slots.keyed.size(), "no timer survives a crash");
}

// Returns the permanent slot if no timer of this kind is armed.
std::uint32_t Timers::first_due(NodeId id, std::uint32_t kind) const {
  std::uint32_t first = slots_of(id).first_permanent + kind;
  for (const std::uint32_t index : slots_of(id).keyed) {
    const Timer& timer = timers_[index];
    if (!timer.armed || timer.kind != kind) continue;
    if (!timers_[first].armed || timer.deadline < timers_[first].deadline) first = index;
  }
  return first;
}

std::vector<Timers::Timer> Timers::armed(NodeId id) const {
  std::vector<Timer> found;
  for (const Timer& timer : timers_) {
    if (timer.node == id && timer.armed) found.push_back(timer);
  }
  std::ranges::stable_sort(found, {}, &Timer::deadline);
  return found;
}

std::optional<Time> Timers::next_deadline(NodeId id, std::uint32_t kind) const {
  const Timer& first = timers_[first_due(id, kind)];
  return first.armed ? std::optional(first.deadline) : std::nullopt;
}

void Timers::expire_now(NodeId id, std::uint32_t kind, Scheduler& scheduler) {
  const std::uint32_t index = first_due(id, kind);
  Timer& timer = timers_[index];
  if (!timer.armed) return;
  timer.deadline = scheduler.now();
  timer.sequence = scheduler.take_sequence();
  enqueue(timer, index, scheduler);
}

void Timers::requeue(std::uint32_t entry, Scheduler& scheduler) {
  Timer& timer = timers_[index_of(entry)];
  timer.queued = true;
  timer.queued_at = timer.deadline = scheduler.now();
  timer.queued_sequence = timer.sequence = scheduler.push_ahead(scheduler.now(), entry);
}

}  // namespace ballast
