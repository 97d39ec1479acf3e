// The simulated time, and the future events in the order in which they will happen.
#pragma once

#include <algorithm>
#include <cstdint>

#include "sim/base/random.h"
#include "sim/base/slab.h"
#include "sim/kernel/event_queue.h"
#include "sim/protocol/host/effects.h"

namespace ballast {

// The order of events at one instant: as they were scheduled, or shuffled by the seed.
BALLAST_ENUM(Ties, fifo, shuffled);

struct ScheduledEvent {
  enum class Kind : std::uint8_t {
    deliver,   // A message reaches the node.
    flushed,   // The node's oldest unflushed step becomes durable.
    restart,   // The node restarts by itself.
    sigterm,   // A graceful stop reaches the process.
    exit,      // The stopping process ends by itself.
    sigkill,   // The grace period of the stopping process ends.
    finished,  // The oldest step on the node's CPU ends.
    converge,  // The routes learn of a cut or a healing.
    packet     // A TCP packet arrives, or a TCP timer expires.
  };
  Kind kind = Kind::deliver;
  NodeId node = {};
  NodeId from = {};
  // A crash removes nothing from the queue, so an event names the incarnation that it is meant for.
  // A datagram on its link has 0, because any incarnation may receive it. It gets the node's
  // incarnation if it has to wait there, and is then lost in a crash.
  Incarnation incarnation = {};
  PayloadRef payload = {};
  // Identifies the message (deliver), the flush generation (flushed) or the stored packet (packet).
  std::uint64_t number = 0;
  EventId cause = {};
  ConnectionId connection = {};
};

// The queue holds 32-bit entries of three kinds:
//   slot                 a ScheduledEvent that is stored here
//   timer_bit | index    a timer; see Timers
//   dispatch_bit | node  a node whose CPU may begin its next step
// A popped event keeps its slot until release(), so it can wait elsewhere and be pushed again.
//
// Invariant: now() never decreases, and no entry is due before it.
class Scheduler {
 public:
  static constexpr std::uint32_t timer_bit = 0x80000000u;
  static constexpr std::uint32_t dispatch_bit = 0x40000000u;
  static bool is_timer(std::uint32_t entry) { return (entry & timer_bit) != 0; }

  Scheduler(std::uint64_t seed, Ties ties) : ties_(ties) { reseed(seed); }
  void reseed(std::uint64_t seed) { tie_key_ = stream_key(seed, Purpose::tie, 0); }

  Time now() const { return now_; }
  std::size_t size() const { return queue_.size(); }
  void advance(Time at) {
    SIM_ASSERT(at >= now_, "time never goes back");
    now_ = at;
  }
  // Takes the earliest entry and moves now() to it. Returns false if none is due by `limit`.
  [[gnu::always_inline]] bool pop(Time limit, EventQueue::Popped& next) {
    if (!queue_.pop(limit, next)) return false;
    now_ = next.at;
    return true;
  }

  // Returns the event's slot, which the caller then pushes.
  [[gnu::always_inline]] std::uint32_t store(const ScheduledEvent& event) {
    const std::uint32_t slot = events_.acquire();
    events_[slot] = event;
    return slot;
  }
  ScheduledEvent& event(std::uint32_t slot) { return events_[slot]; }
  void release(std::uint32_t slot) { events_.release(slot); }

  // Sequence numbers start at 1, and decide the order of the entries of one instant.
  std::uint64_t take_sequence() { return next_sequence_++; }
  [[gnu::noinline]] void push(Time at, std::uint64_t sequence, std::uint32_t entry) {
    queue_.push(at, tie_of(sequence), sequence, entry);
  }
  [[gnu::always_inline]] void push(Time at, std::uint32_t entry) {
    push(at, take_sequence(), entry);
  }
  // Has the effect of push(), but is faster for entries whose times mostly ascend.
  [[gnu::always_inline]] void push_in_order(Time at, std::uint32_t entry) {
    const std::uint64_t sequence = take_sequence();
    queue_.push_in_order(at, tie_of(sequence), sequence, entry);
  }
  // Queues the entry ahead of the ordinary ones of its instant, and returns its sequence number.
  // Such entries are never shuffled, so events that have waited, as for a pause, keep their order.
  [[gnu::noinline]] std::uint64_t push_ahead(Time at, std::uint32_t entry) {
    const std::uint64_t sequence = take_sequence();
    queue_.push(at, ahead_tie, sequence, entry);
    return sequence;
  }
  [[gnu::always_inline]] void schedule(Time at, const ScheduledEvent& event) {
    push(at, store(event));
  }

 private:
  static constexpr std::uint32_t ahead_tie = 0;

  std::uint32_t tie_of(std::uint64_t sequence) const {
    constexpr std::uint32_t least = ahead_tie + 1;
    if (ties_ != Ties::shuffled) return least;
    const std::uint64_t word = draw(tie_key_, sequence) >> (64 - EventQueue::tie_bits);
    return std::max(least, static_cast<std::uint32_t>(word));
  }

  Time now_;
  Ties ties_;
  std::uint64_t tie_key_ = 0;
  std::uint64_t next_sequence_ = 1;
  EventQueue queue_;
  Slab<ScheduledEvent> events_;
};

}  // namespace ballast
