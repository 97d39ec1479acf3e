#include "sim/check/unordered_log.h"

#include <algorithm>

namespace ballast {

void UnorderedLog::learn(std::size_t replica, std::uint64_t key) {
  std::uint64_t& number = numbers_[key];
  if (number == 0) {
    keys_.push_back(key);
    number = keys_.size();
  }
  Replica& learner = replicas_[replica];
  if (learner.has.size() < number) learner.has.resize(2 * number);
  learner.has[number - 1] = true;
  learner.highest_key = std::max(learner.highest_key, key);
  extend_prefix(learner);
}

void UnorderedLog::learn_up_to(std::size_t replica, std::uint64_t slot) {
  Replica& learner = replicas_[replica];
  learner.snapshot_slot = std::max(learner.snapshot_slot, slot);
  learner.highest_key = std::max(learner.highest_key, slot);
  extend_prefix(learner);
}

void UnorderedLog::extend_prefix(Replica& replica) const {
  const auto has = [&](std::uint64_t index) {
    return (index < replica.has.size() && replica.has[index]) ||
           (replica.snapshot_slot > 0 && keys_[index] <= replica.snapshot_slot);
  };
  while (replica.prefix < keys_.size() && has(replica.prefix)) ++replica.prefix;
}

bool UnorderedLog::may_have_skipped(std::size_t replica) const {
  const Replica& learner = replicas_[replica];
  return learner.highest_key == 0 || learner.highest_key > keys_[learner.prefix];
}

std::uint64_t UnorderedLog::bytes_held() const {
  // An entry has a key, an element of the map and a share of its index. Each replica adds two bits.
  constexpr std::uint64_t bytes_per_entry = 8 + 16 + 16;
  return keys_.size() * (bytes_per_entry + replicas_.size() / 4);
}

}  // namespace ballast
