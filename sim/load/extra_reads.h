// Plans the reads that a client adds to its workload in order to expose stale or lost data.
#pragma once

#include <algorithm>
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

// Whether the command carries a value to store, or removes one.
inline bool may_change_key(const Command& command) {
  const bool may_store_zero = command.operation == Operation::delete_ ||
                              command.operation == Operation::write ||
                              command.operation == Operation::cas;
  return command.operation != Operation::administer && (command.value != 0 || may_store_zero);
}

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
      : schedule_(schedule),
        target_count_(target_count),
        turns_(std::max(target_count, schedule ? schedule->turns : 0)) {}

  void note_command(const Command& command) {
    if (schedule_ && may_change_key(command)) changed_keys_.insert(command.key);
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
    return schedule_ && now >= *schedule_->at ? schedule_->turn(turns_) - now : Duration{};
  }

 private:
  // Reading all keys at once could overload the store. A lower limit makes the reads take longer.
  static constexpr std::uint32_t max_outstanding = 6;

  std::optional<FinalReads> schedule_;
  std::uint32_t target_count_;
  std::uint32_t turns_;
  std::uint32_t next_turn_ = 0;
  std::uint32_t outstanding_ = 0;
  std::set<std::uint64_t> changed_keys_;
  Ring<PlannedRead> queued_;
};

// Implements Workload::read_after_restart. Nobody knows how long a recovery takes, so these reads
// have no timetable. The client asks for one whenever it would otherwise begin a random request.
class RestartReadQueue {
 public:
  void note_command(const Command& command) {
    if (may_change_key(command)) changed_keys_.insert(command.key);
  }
  // Returns the next read, if there is one. `restarts` counts the restarts of all nodes so far, and
  // a new one makes all keys due again.
  std::optional<Command> take(std::uint64_t restarts);
  // A key stays due until this is called, so no session writes while another one still reads.
  void note_successful_read(std::uint64_t key) { unread_keys_.erase(key); }

 private:
  std::uint64_t restarts_ = 0;
  std::uint64_t last_key_ = 0;
  std::set<std::uint64_t> changed_keys_;
  std::set<std::uint64_t> unread_keys_;
};

}  // namespace ballast
