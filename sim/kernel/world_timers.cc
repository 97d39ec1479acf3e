// Timers with keys. Invariant: such a timer is in keyed_timers_ exactly while it is armed, and its
// slot is otherwise among the idle ones of its node. A slot never changes its node, because a pause
// or a CPU's queue may still refer to it.
#include "sim/kernel/world.h"

namespace ballast {

std::uint32_t World::keyed_slot(NodeId id, const TimerChange& change) {
  const std::uint64_t hash = draw(std::uint64_t{id.value} << 32 | change.timer, change.key);
  std::uint32_t index = keyed_timers_.find(hash, [&](std::uint32_t each) {
    const Timer& timer = timers_[each];
    return timer.node == id && timer.kind == change.timer && timer.key == change.key;
  });
  if (index != HashIndex::none || change.cancel) return index;
  Node& node = at(id);
  if (node.idle_timers.empty()) {
    index = static_cast<std::uint32_t>(timers_.size());
    SIM_ASSERT(index < dispatch_bit, "the number of a timer leaves room for the flags");
    timers_.emplace_back().node = id;
    node.keyed_timers.push_back(index);
  } else {
    index = node.idle_timers.back();
    node.idle_timers.pop_back();
  }
  SIM_ASSERT(!timers_[index].armed, "an idle timer is not armed");
  timers_[index].kind = change.timer;
  timers_[index].key = change.key;
  keyed_timers_.add(index, hash);
  return index;
}

void World::release_timer(std::uint32_t index) {
  SIM_ASSERT(keyed_timers_.contains(index), "a timer with a key is released once");
  timers_[index].armed = false;
  keyed_timers_.remove(index);
  at(timers_[index].node).idle_timers.push_back(index);
}

void World::disarm_timers(Node& node) {
  for (std::uint32_t kind = 0; kind < node.process->timer_count(); ++kind) {
    timers_[node.first_timer + kind].armed = false;
  }
  for (const std::uint32_t index : node.keyed_timers) {
    if (timers_[index].armed) release_timer(index);
  }
  SIM_ASSERT(node.idle_timers.size() == node.keyed_timers.size(), "no timer survives a crash");
}

// Returns the slot without a key if no timer of this kind is armed.
std::uint32_t World::first_due(NodeId id, std::uint32_t kind) const {
  std::uint32_t first = at(id).first_timer + kind;
  for (const std::uint32_t index : at(id).keyed_timers) {
    const Timer& timer = timers_[index];
    if (!timer.armed || timer.kind != kind) continue;
    if (!timers_[first].armed || timer.deadline < timers_[first].deadline) first = index;
  }
  return first;
}

std::optional<Time> World::timer_due(NodeId node, std::uint32_t timer) const {
  const Timer& first = timers_[first_due(node, timer)];
  return first.armed ? std::optional(first.deadline) : std::nullopt;
}

}  // namespace ballast
