// Plans the reads that a client adds to its workload in order to expose stale or lost data.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "sim/base/ring.h"
#include "sim/load/workload.h"

namespace ballast {

struct PlannedRead {
  std::uint64_t key = 0;
  std::uint32_t target = 0;  // The first attempt goes to the server with this index.

  Command command() const { return {.operation = Operation::read, .key = key}; }
};

// Implements Workload::read_back. Once the client has seen a new value, it reads the key from
// several servers. A server that still returns the old value has served a stale read.
class ReadBackQueue {
 public:
  explicit ReadBackQueue(std::uint32_t target_count) : target_count_(target_count) {}

  void add(std::uint64_t key);
  // Removes and returns the next read, if there is one.
  std::optional<PlannedRead> take();
  void clear() { keys_.clear(); }

 private:
  // This limit bounds the added load in a large group. The reads go round-robin, so later keys
  // reach the other servers.
  static constexpr std::uint32_t max_reads_per_key = 5;

  std::uint32_t target_count_;
  std::uint32_t last_target_ = 0;
  Ring<std::uint64_t> keys_;  // A key has one entry for each of its reads.
};

// Implements Workload::final_reads. The servers take turns, and in each turn the client reads all
// keys that it has tried to change. Without that option, the queue stays empty.
class FinalReadQueue {
 public:
  FinalReadQueue(const std::optional<FinalReads>& schedule, std::uint32_t target_count)
      : schedule_(schedule), target_count_(target_count) {}

  // Remembers the key of a command that carries a value to store.
  void note_command(const Command& command) {
    if (!schedule_ || command.operation == Operation::administer) return;
    const bool may_store_zero = command.operation == Operation::delete_ ||
                                command.operation == Operation::write ||
                                command.operation == Operation::cas;
    if (command.value != 0 || may_store_zero) changed_keys_.insert(command.key);
  }
  // Queues the reads of every server whose turn has come. Returns the time of the next turn, or
  // Time::max() if there is none.
  Time queue_due_turns(Time now);
  bool empty() const { return queued_.empty(); }
  // Removes and returns the next read, unless too many are outstanding. Call note_read_ended() when
  // that read is over.
  std::optional<PlannedRead> take();
  void note_read_ended() { --outstanding_; }
  // A crash of the client loses the outstanding reads. The queued ones begin after its restart.
  void forget_outstanding() { outstanding_ = 0; }

  // Random and recorded requests pause from the first turn to the end of the last. Returns the rest
  // of that pause, which is zero or negative at all other times.
  Duration workload_pause_left(Time now) const {
    return schedule_ && now >= schedule_->at ? schedule_->turn(target_count_) - now : Duration{};
  }

 private:
  // Reading all keys at once could overload the store. A lower limit makes the reads take longer.
  static constexpr std::uint32_t max_outstanding = 6;

  std::optional<FinalReads> schedule_;
  std::uint32_t target_count_;
  std::uint32_t next_target_ = 0;
  std::uint32_t outstanding_ = 0;
  std::set<std::uint64_t> changed_keys_;
  Ring<PlannedRead> queued_;
};

}  // namespace ballast
