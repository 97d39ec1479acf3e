#include "sim/check/lost_writes.h"

#include <algorithm>
#include <set>
#include <span>
#include <vector>

#include "sim/base/hash_map.h"
#include "sim/base/sort.h"

namespace ballast {
namespace {

// The value that an operation leaves in its register if it takes effect.
std::optional<std::int64_t> value_written(const ClientOperation& op) {
  if (op.outcome == Completion::fail) return std::nullopt;
  if (op.operation == Operation::write) return op.value;
  if (op.operation == Operation::cas && (!op.succeeded() || op.result != 0)) return op.value;
  if (op.operation == Operation::delete_) return 0;
  return std::nullopt;
}

// The writes and reads of one value of a key. Only the 0 that deletes leave is often written twice.
struct UsesOfValue {
  // For each write in the order of their starts: the start, and the last time at which this or an
  // earlier write may have taken effect.
  std::vector<std::pair<Time, Time>> writes;
  Time last_read;  // The start of the last read that returned the value.

  void add_write(const ClientOperation& op) {
    const Time done = op.succeeded() ? op.returned : Time::max();
    writes.emplace_back(op.invoked, writes.empty() ? done : std::max(done, writes.back().second));
  }
  // The last time at which the value may have been written, for a read that has returned it.
  Time written_for(const ClientOperation& read) const {
    const auto later = std::ranges::upper_bound(writes, std::pair(read.returned, Time::max()));
    return later == writes.begin() ? Time{} : std::prev(later)->second;
  }
};

std::uint64_t lost_of_key(std::span<const ClientOperation* const> operations) {
  HashMap<std::uint64_t, UsesOfValue> values;
  const auto seen = [&](std::int64_t value) -> UsesOfValue& {
    return values[static_cast<std::uint64_t>(value)];
  };
  std::vector<const ClientOperation*> reads;
  for (const ClientOperation* op : operations) {
    if (op->operation == Operation::add) return 0;  // the values of a counter name no write
    if (const auto value = value_written(*op)) {
      seen(*value).add_write(*op);
    } else if (op->operation == Operation::read && op->succeeded()) {
      seen(op->result).last_read = op->invoked;
      reads.push_back(op);
    }
  }
  // oldest[i] is when the oldest value was written that the reads from i on have returned.
  std::vector<Time> oldest(reads.size() + 1, Time::max());
  for (std::size_t i = reads.size(); i-- > 0;)
    oldest[i] = std::min(oldest[i + 1], seen(reads[i]->result).written_for(*reads[i]));
  return static_cast<std::uint64_t>(
      std::ranges::count_if(operations, [&](const ClientOperation* op) {
        const std::optional<std::int64_t> value = value_written(*op);
        if (!value || !op->succeeded()) return false;
        // A delete that found nothing may still remove a concurrent write, but has promised
        // nothing.
        if (op->operation == Operation::delete_ && op->result == 0) return false;
        const auto later = std::ranges::upper_bound(
            reads, std::max(op->returned, seen(*value).last_read), {}, &ClientOperation::invoked);
        return oldest[static_cast<std::size_t>(later - reads.begin())] < op->invoked;
      }));
}

}  // namespace

std::uint64_t count_lost_writes(const std::deque<ClientOperation>& history) {
  std::vector<const ClientOperation*> all;
  for (const ClientOperation& op : history) all.push_back(&op);
  sort_by(all, [](const ClientOperation* op) { return op->key; });
  std::uint64_t lost = 0;
  for (auto first = all.begin(); first != all.end();) {
    const auto end =
        std::ranges::upper_bound(first, all.end(), (*first)->key, {}, &ClientOperation::key);
    if (end - first > 1) lost += lost_of_key({first, end});
    first = end;
  }
  return lost;
}

bool has_unread_write(const std::deque<ClientOperation>& history, Time time) {
  std::set<std::uint64_t> unread_keys;
  for (const ClientOperation& op : history) {
    if (!op.succeeded()) continue;
    if (op.returned < time && value_written(op).value_or(0) != 0) unread_keys.insert(op.key);
    if (op.invoked >= time && op.operation == Operation::read) unread_keys.erase(op.key);
  }
  return !unread_keys.empty();
}

}  // namespace ballast
