// The timers of all nodes, and their entries in the Scheduler.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/hash_index.h"
#include "sim/kernel/scheduler.h"

namespace ballast {

// Postponing a timer only stores its new deadline. Suppose that an election timer is queued for
// 300 ms, and heartbeats move it to 350 and then to 400 ms. The entry for 300 ms stays. When it is
// popped, the timer is queued for 400 ms, and neither heartbeat has touched the queue.
//
// A node has a permanent slot for each kind of timer. A timer with a key borrows a further slot
// while it is armed.
//
// Invariants:
//   - An armed timer is queued no later than its deadline, unless it waits at its node.
//   - A timer with a key is in armed_by_key_ exactly while it is armed. Otherwise its slot is idle.
//   - A slot never changes its node, because a pause or a CPU's queue may still refer to it.
class Timers {
 public:
  struct Timer {
    NodeId node;
    std::uint32_t kind = 0;
    std::uint64_t key = 0;  // 0 means that the timer has no key.
    bool armed = false;
    bool queued = false;
    Time deadline;
    std::uint64_t sequence = 0;
    // These describe the entry in the queue. They lag behind the two above after a postponement.
    Time queued_at;
    std::uint64_t queued_sequence = 0;
    EventId cause;
    // Timers with keys draw from the permanent slot of their kind.
    Stream random_lengths;
  };

  // REQUIRES that nodes are added in the order of their numbers.
  void add_node(NodeId id, std::uint32_t kinds, std::uint64_t seed);
  void reseed(std::uint64_t seed);
  std::size_t slot_count() const { return timers_.size(); }

  // Sets and cancels timers as a step has asked. `deadline_after(span)` converts a span of the
  // node's clock to the true time at which it ends.
  template <class DeadlineAfter>
  [[gnu::always_inline]] void apply(NodeId id, const std::vector<TimerChange>& changes,
                                    EventId step, Scheduler& scheduler,
                                    DeadlineAfter deadline_after) {
    const std::uint32_t first_permanent = slots_of(id).first_permanent;
    for (const TimerChange& change : changes) {
      const std::uint32_t permanent = first_permanent + change.timer;
      const std::uint32_t index = change.key == 0 ? permanent : keyed_slot(id, change);
      if (index == HashIndex::none) continue;
      Timer& timer = timers_[index];
      if (change.cancel) {
        timer.armed = false;
        if (change.key != 0) release_keyed(index);
        continue;
      }
      Duration span = change.min;
      if (change.max > change.min) {
        const auto choices = static_cast<std::uint64_t>((change.max - change.min).ns) + 1;
        span.ns += static_cast<std::int64_t>(timers_[permanent].random_lengths.below(choices));
      }
      if (span < Duration{}) span = {};
      timer.armed = true;
      timer.deadline = deadline_after(span);
      timer.sequence = scheduler.take_sequence();
      timer.cause = step;
      if (!timer.queued || timer.queued_at > timer.deadline) enqueue(timer, index, scheduler);
    }
  }
  void disarm_all(NodeId id);

  // Returns the armed timers of a node, by deadline.
  std::vector<Timer> armed(NodeId id) const;
  // Of a node's armed timers of one kind, these two take the one that is due first, if any.
  std::optional<Time> next_deadline(NodeId id, std::uint32_t kind) const;
  void expire_now(NodeId id, std::uint32_t kind, Scheduler& scheduler);

  // --- Entries that the scheduler has popped ---
  const Timer& of_entry(std::uint32_t entry) const { return timers_[index_of(entry)]; }
  // Returns whether the timer is due. A timer that was postponed is queued again.
  [[gnu::always_inline]] bool handle_popped(std::uint32_t entry, std::uint64_t sequence,
                                            Scheduler& scheduler) {
    Timer& timer = timers_[index_of(entry)];
    if (timer.queued_sequence != sequence) return false;  // An earlier entry has replaced this one.
    timer.queued = false;
    if (!timer.armed) return false;
    if (timer.sequence == sequence) return true;
    enqueue(timer, index_of(entry), scheduler);
    return false;
  }
  [[gnu::always_inline]] void disarm(std::uint32_t entry) {
    Timer& timer = timers_[index_of(entry)];
    timer.armed = false;
    if (timer.key != 0) release_keyed(index_of(entry));
  }
  // Whether the timer was cancelled or set again while this entry waited for the CPU.
  bool is_stale(std::uint32_t entry, std::uint64_t sequence) const {
    return !of_entry(entry).armed || of_entry(entry).sequence != sequence;
  }
  // Queues a timer that has waited for a pause, ahead of the other events of this instant.
  void requeue(std::uint32_t entry, Scheduler& scheduler);

 private:
  struct NodeSlots {
    std::uint32_t first_permanent = 0;
    std::uint32_t kinds = 0;
    std::vector<std::uint32_t> keyed = {};
    std::vector<std::uint32_t> idle_keyed = {};
  };

  static std::uint32_t index_of(std::uint32_t entry) { return entry & ~Scheduler::timer_bit; }
  NodeSlots& slots_of(NodeId id) { return nodes_[id.value - 1]; }
  const NodeSlots& slots_of(NodeId id) const { return nodes_[id.value - 1]; }
  [[gnu::always_inline]] static void enqueue(Timer& timer, std::uint32_t index,
                                             Scheduler& scheduler) {
    timer.queued = true;
    timer.queued_at = timer.deadline;
    timer.queued_sequence = timer.sequence;
    scheduler.push(timer.deadline, timer.sequence, index | Scheduler::timer_bit);
  }
  // Returns HashIndex::none if the change cancels a timer that is not armed.
  [[gnu::noinline]] std::uint32_t keyed_slot(NodeId id, const TimerChange& change);
  [[gnu::noinline]] void release_keyed(std::uint32_t index);
  std::uint32_t first_due(NodeId id, std::uint32_t kind) const;

  std::vector<Timer> timers_;
  std::vector<NodeSlots> nodes_;
  HashIndex armed_by_key_;
};

}  // namespace ballast
