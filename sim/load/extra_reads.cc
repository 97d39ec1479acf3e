#include "sim/load/extra_reads.h"

#include <algorithm>
#include <utility>

namespace ballast {

void ReadBackQueue::add(std::uint64_t key) {
  for (std::uint32_t i = 0; i < std::min(target_count_, max_reads_per_key); ++i) keys_.push(key);
}

std::optional<PlannedRead> ReadBackQueue::take() {
  if (keys_.empty()) return std::nullopt;
  last_target_ = (last_target_ + 1) % target_count_;
  const PlannedRead next{.key = keys_.front(), .target = last_target_};
  keys_.pop();
  return next;
}

Time FinalReadQueue::queue_due_turns(Time now) {
  if (!schedule_) return Time::max();
  for (; next_turn_ < turns_; ++next_turn_) {
    if (const Time turn = schedule_->turn(next_turn_); turn > now) return turn;
    for (const std::uint64_t key : changed_keys_) queued_.push({key, next_turn_ % target_count_});
  }
  return Time::max();
}

std::optional<PlannedRead> FinalReadQueue::take() {
  if (queued_.empty() || outstanding_ >= max_outstanding) return std::nullopt;
  const PlannedRead next = queued_.front();
  queued_.pop();
  ++outstanding_;
  return next;
}

// The reads go round the keys, so that one which cannot be read does not keep back the others.
std::optional<Command> RestartReadQueue::take(std::uint64_t restarts) {
  if (std::exchange(restarts_, restarts) != restarts) unread_keys_ = changed_keys_;
  if (unread_keys_.empty()) return std::nullopt;
  const auto next = unread_keys_.upper_bound(last_key_);
  last_key_ = next == unread_keys_.end() ? *unread_keys_.begin() : *next;
  return Command{.operation = Operation::read, .key = last_key_};
}

}  // namespace ballast
