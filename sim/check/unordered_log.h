// Gives an order to entries that replicas may learn in any order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/base/hash_map.h"

namespace ballast {

// Numbers the entries in the order in which some replica first learns them. The oldest entry that a
// replica lacks then follows its complete prefix, as in an ordinary log.
//
// The key of an entry is its slot, or the digest of its command. Replicas are numbered from 0.
class UnorderedLog {
 public:
  explicit UnorderedLog(std::size_t replicas = 0) : replicas_(replicas) {}

  void learn(std::size_t replica, std::uint64_t key);
  // Gives the replica all slots up to this one, as a snapshot does.
  void learn_up_to(std::size_t replica, std::uint64_t slot);
  void forget(std::size_t replica) { replicas_[replica] = {}; }

  std::uint64_t size() const { return keys_.size(); }
  // Returns the number of entries before the first one that the replica lacks.
  std::uint64_t prefix(std::size_t replica) const { return replicas_[replica].prefix; }
  // Whether the replica has a later slot than the first one that it lacks, or has none at all.
  // REQUIRES that it lacks an entry.
  bool may_have_skipped(std::size_t replica) const;
  std::uint64_t bytes_held() const;

 private:
  struct Replica {
    std::vector<bool> has;  // The index is that of keys_.
    std::uint64_t prefix = 0;
    std::uint64_t highest_key = 0;
    std::uint64_t snapshot_slot = 0;  // This is 0 without a snapshot.
  };

  void extend_prefix(Replica& replica) const;

  std::vector<Replica> replicas_;
  std::vector<std::uint64_t> keys_;
  HashMap<std::uint64_t, std::uint64_t> numbers_;  // Maps a key to its number, from 1.
};

}  // namespace ballast
