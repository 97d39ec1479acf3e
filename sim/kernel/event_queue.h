// The pending-event set: future events in execution order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/ring.h"
#include "sim/base/time.h"
#include "sim/kernel/pending.h"
#include "sim/kernel/tournament.h"
#include "sim/kernel/wheel.h"

namespace ballast {

// A priority queue of events in the total order (at, tie, sequence). It holds keys only; `slot` is
// the caller's name for the payload. There is no erase: a timer that was postponed or cancelled
// stays until it is popped, and its owner then pushes it again or drops it.
//
// A copy pops the same sequence. A new queue owns no memory, and a queue allocates nothing once it
// has reached its peak size. Up to about 2,000 events live in a tournament tree. Further events
// wait in a timing wheel and come out in sorted runs, at a cost that depends little on their number
// or their times. sim/kernel/README.md says why the queue is no heap.
//
// Invariants: no entry is earlier than the one popped last; in_order_ is ascending and run_
// descending; every entry of the wheel is later than bound_, and no entry of near_ or run_ is.
class EventQueue {
 public:
  static constexpr unsigned tie_bits = 20;
  static constexpr unsigned sequence_bits = 44;

  // REQUIRES: `at` not earlier than what was popped last; `tie` below 2^20 and `sequence` below
  // 2^44 (17 million million events); no two pending events equal in all three.
  void push(Time at, std::uint32_t tie, std::uint64_t sequence, std::uint32_t slot) {
    put(entry_of(at, tie, sequence, slot));
  }
  // Like push(), for events that mostly arrive in order, such as messages with a constant delay.
  // Events that are in order use a plain FIFO queue.
  [[gnu::always_inline]] inline void push_in_order(Time at, std::uint32_t tie,
                                                   std::uint64_t sequence, std::uint32_t slot) {
    const Pending entry = entry_of(at, tie, sequence, slot);
    if (in_order_.empty() || in_order_.back() < entry) {
      Pending& last = in_order_.push();
      last.at = entry.at;
      last.order = entry.order;
      last.handle = entry.handle;
    } else {
      put(entry_of(at, tie, sequence, slot));
    }
  }

  bool empty() const { return size() == 0; }
  std::size_t size() const { return in_order_.size() + near_.size() + run_.size() + wheel_.size(); }

  struct Popped {
    Time at;
    std::uint32_t tie = 0;
    std::uint64_t sequence = 0;
    std::uint32_t slot = 0;
  };

  // Pops the earliest event, unless there is none at or before `limit`. The candidates are the
  // heads of the FIFO queue, the tournament and the sorted run.
  [[gnu::always_inline]] inline bool pop(Time limit, Popped& first) {
    if (near_.size() == 0 && run_.empty() && wheel_.size() > 0) refill();
    enum { nowhere, in_order, near, run } where = nowhere;
    const Pending* next = nullptr;
    if (!in_order_.empty()) {
      next = &in_order_.front();
      where = in_order;
    }
    if (near_.size() > 0 && (where == nowhere || near_.top() < *next)) {
      next = &near_.top();
      where = near;
    }
    if (!run_.empty() && (where == nowhere || run_.back() < *next)) {
      next = &run_.back();
      where = run;
    }
    if (where == nowhere || time_of(*next) > limit) return false;
    now_ = time_of(*next);
    first = {now_, static_cast<std::uint32_t>(next->order >> sequence_bits),
             next->order & ((std::uint64_t{1} << sequence_bits) - 1), next->slot()};
    if (where == in_order) {
      in_order_.pop();
    } else if (where == near) {
      near_.drop_top();
    } else {
      run_.pop_back();
    }
    return true;
  }
  // Takes the first event out. REQUIRES !empty().
  Popped pop() {
    Popped first;
    SIM_ASSERT(pop(Time::max(), first), "an event is taken from a queue that holds one");
    return first;
  }

 private:
  // Tuned on the hold model: the size at which the wheel beats the tournament, the entries that
  // stay in the tournament after a spill, and the range of efficient run lengths.
  static constexpr std::size_t tournament_limit = 2048;
  static constexpr std::size_t tournament_share = 512;
  static constexpr std::size_t shortest_run_limit = 64;
  static constexpr std::size_t longest_run_limit = 4096;

  Pending entry_of(Time at, std::uint32_t tie, std::uint64_t sequence, std::uint32_t slot) const {
    SIM_ASSERT(at >= now_, "an event is never scheduled in the past");
    SIM_ASSERT(tie >> tie_bits == 0, "a tie key has at most 20 bits");
    SIM_ASSERT(sequence >> sequence_bits == 0, "a run has fewer than 2^44 events");
    return {static_cast<std::uint64_t>(at.ns), std::uint64_t{tie} << sequence_bits | sequence,
            slot};
  }
  static Time time_of(const Pending& entry) { return {static_cast<std::int64_t>(entry.at)}; }
  void put(Pending entry) {
    if (bound_ < entry) {
      wheel_.put(entry);
    } else {
      if (near_.size() == spill_threshold_) return spill(entry);
      near_.push(entry);
    }
  }
  void spill(Pending entry);
  void refill();

  Ring<Pending> in_order_;  // the FIFO queue of push_in_order()

  // Other entries up to this bound are in `near_` or, if they came from the wheel, in `run_`. Later
  // entries are in the wheel. The bound is infinite while the wheel is empty.
  Pending bound_ = Pending::never();
  Time now_;  // of the event popped last
  Tournament near_;
  std::size_t spill_threshold_ = tournament_limit;
  std::vector<Pending> run_;  // sorted, earliest last
  Wheel wheel_;
};

}  // namespace ballast
