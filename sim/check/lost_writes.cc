#include "sim/check/lost_writes.h"

#include <algorithm>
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

// The writes of one value of a key. Only the 0 that deletes leave is often written twice.
struct WritesOfValue {
  // For each write in the order of their starts: the start, and the last time at which this or an
  // earlier write may have taken effect.
  std::vector<std::pair<Time, Time>> writes;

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

// A delete that found nothing may still remove a concurrent write, but has promised nothing.
bool is_acknowledged_write(const ClientOperation& op) {
  return op.succeeded() && value_written(op) &&
         (op.operation != Operation::delete_ || op.result != 0);
}

void add_losses_of_key(std::span<const ClientOperation* const> operations, Time from,
                       std::size_t servers, LostWrites& losses) {
  HashMap<std::uint64_t, WritesOfValue> values;
  std::size_t ended_reads = 0;
  std::optional<Time> newest;  // No final read has returned a value that was written later.
  std::optional<Time> oldest;  // Nor one that was written earlier.
  for (const ClientOperation* op : operations) {
    if (op->operation == Operation::add) return;  // The values of a counter name no write.
    if (const auto value = value_written(*op)) {
      if (op->invoked >= from) break;
      values[static_cast<std::uint64_t>(*value)].add_write(*op);
    } else if (op->operation == Operation::read && op->invoked >= from && !op->is_open()) {
      ++ended_reads;
      if (!op->succeeded()) continue;
      const Time written = values[static_cast<std::uint64_t>(op->result)].written_for(*op);
      newest = std::max(newest.value_or(written), written);
      oldest = std::min(oldest.value_or(written), written);
    }
  }
  const auto missed_by = [&](std::optional<Time> read) {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(operations, [&](const ClientOperation* op) {
          return is_acknowledged_write(*op) && op->returned < from && read < op->invoked;
        }));
  };
  const std::uint64_t missed = missed_by(newest);
  losses.disputed_keys += missed_by(oldest) > missed;
  if (newest && ended_reads >= servers) {
    losses.count += missed;
  } else {
    losses.unsettled_keys += missed > 0;
  }
}

}  // namespace

LostWrites count_lost_writes(const std::deque<ClientOperation>& history, Time from,
                             std::size_t servers) {
  std::vector<const ClientOperation*> all;
  for (const ClientOperation& op : history) all.push_back(&op);
  sort_by(all, [](const ClientOperation* op) { return op->key; });
  LostWrites losses;
  for (auto first = all.begin(); first != all.end();) {
    const auto end =
        std::ranges::upper_bound(first, all.end(), (*first)->key, {}, &ClientOperation::key);
    add_losses_of_key({first, end}, from, servers, losses);
    first = end;
  }
  return losses;
}

}  // namespace ballast
