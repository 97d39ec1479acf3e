// The order in which a group decided client requests: its log or, without a log, its execution
// order. The linearizability check tries this order before it searches.
#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "sim/base/hash_map.h"
#include "sim/check/client_operation.h"
#include "sim/protocol/checking/digest_set.h"
#include "sim/protocol/fact.h"
#include "sim/protocol/request.h"

namespace ballast {

// Nodes report only a hash of each decided value. So a client request is found in this log only if
// that hash is the request's own.
class DecidedLog {
 public:
  void decide(const Decided& decided) {
    const std::uint64_t slot = decided.slot.value;
    ++decisions_;
    if (slot <= forgotten_slots_ || slot > decisions_ + max_slots_ahead) return;
    const std::uint64_t index = slot - forgotten_slots_ - 1;
    if (index >= value_digests_.size()) value_digests_.resize(index + 1);
    if (value_digests_[index] == 0) value_digests_[index] = decided.value.value;
  }

  // All replicas execute interfering commands in the same order (Moraru, Andersen and Kaminsky,
  // 2013, 4.2), so the first execution anywhere gives the order for each key.
  void execute(ValueDigest command) {
    if (executed_.contains(command)) return;
    executed_.insert(command);
    value_digests_.emplace_back(command.value);
  }

  // The digests of the decided values; 0 for a slot that is undecided. Begins after the
  // forgotten slots.
  std::span<const std::uint64_t> values() const { return value_digests_; }

  // Sets each operation's `slot` to its position in the log. A request that was decided twice gets
  // the first position, where it took effect.
  void assign_slots(std::deque<ClientOperation>& operations) const;
  // Maps the digest of each request to all its positions in the log, in ascending order.
  HashMap<std::uint64_t, std::vector<std::uint32_t>> slots_by_request() const;
  // Forgets all but the latest slots, which may not be decided yet. Call assign_slots() first.
  void forget();
  std::uint64_t bytes_held() const {
    return value_digests_.size() * sizeof(std::uint64_t) + executed_.bytes_held();
  }

 private:
  // A slot is ignored if it exceeds the number of decisions by more than this. Otherwise one huge
  // slot number would allocate a huge vector. The log is only a hint, so a gap in it is safe.
  static constexpr std::uint64_t max_slots_ahead = 100'000;
  // The digests are in the order of slots, or of execution.
  std::vector<std::uint64_t> value_digests_;
  std::uint64_t forgotten_slots_ = 0;
  std::uint64_t decisions_ = 0;
  DigestSet executed_;
};

// A request that is logged after a later one of its session has no effect (Ongaro, 2014, 6.3).
// Clears the slot of such a request if its outcome is unknown.
void clear_superseded_slots(std::deque<ClientOperation>& operations);

}  // namespace ballast
