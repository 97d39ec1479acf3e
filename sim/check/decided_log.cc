#include "sim/check/decided_log.h"

#include <algorithm>

#include "sim/base/sort.h"
#include "sim/history/table.h"

namespace ballast {

void DecidedLog::assign_slots(std::deque<ClientOperation>& operations) const {
  if (value_digests_.empty()) return;
  history::WordTable digests;
  digests.reserve(value_digests_.size());
  std::vector<std::uint32_t> first_slots;  // The index is the number that `digests` gives.
  first_slots.reserve(value_digests_.size());
  for (std::uint32_t i = 0; i < value_digests_.size(); ++i) {
    if (value_digests_[i] == 0) continue;
    const std::uint32_t number = digests.number(static_cast<std::int64_t>(value_digests_[i]));
    if (number == first_slots.size())
      first_slots.push_back(static_cast<std::uint32_t>(forgotten_slots_ + i + 1));
  }
  bool has_unknown = false;
  for (ClientOperation& op : operations) {
    if (op.outcome == Completion::fail || op.slot > 0) continue;
    const std::uint32_t number = digests.find(static_cast<std::int64_t>(digest(op.as_request())));
    if (number == history::WordTable::none) continue;
    op.slot = first_slots[number];
    has_unknown |= !op.succeeded();
  }
  if (has_unknown) clear_superseded_slots(operations);
}

HashMap<std::uint64_t, std::vector<std::uint32_t>> DecidedLog::slots_by_request() const {
  HashMap<std::uint64_t, std::vector<std::uint32_t>> slots;
  for (std::size_t i = 0; i < value_digests_.size(); ++i)
    slots[value_digests_[i]].push_back(static_cast<std::uint32_t>(forgotten_slots_ + i + 1));
  return slots;
}

void DecidedLog::forget() {
  // Slots may be decided out of order, and the decision of a forgotten slot is ignored. A longer
  // tail tolerates more disorder, at eight bytes for each slot.
  constexpr std::size_t kept_slots = 8192;
  if (value_digests_.size() <= kept_slots) return;
  forgotten_slots_ += value_digests_.size() - kept_slots;
  value_digests_.erase(value_digests_.begin(), value_digests_.end() - kept_slots);
}

void clear_superseded_slots(std::deque<ClientOperation>& operations) {
  // Only the sessions that have a logged operation of unknown outcome get a number.
  history::PairTable sessions;
  std::uint32_t count = 0;
  for (const ClientOperation& op : operations) {
    if (op.succeeded() || op.slot == 0) continue;
    if (sessions.insert(op.request.client.value, op.request.session, count) == count) ++count;
  }
  if (count == 0) return;
  const auto session_of = [&](const ClientOperation& op) {
    return sessions.find(op.request.client.value, op.request.session);
  };
  std::vector<ClientOperation*> logged;
  for (ClientOperation& op : operations) {
    if (op.slot > 0 && session_of(op) != history::PairTable::none) logged.push_back(&op);
  }
  sort_by(logged, [](const ClientOperation* op) { return op->slot; });
  std::vector<Time> last_invoked(count);  // The index is the session's number.
  for (ClientOperation* op : logged) {
    Time& latest = last_invoked[session_of(*op)];
    if (!op->succeeded() && op->invoked < latest) op->slot = 0;
    latest = std::max(latest, op->invoked);
  }
}

}  // namespace ballast
