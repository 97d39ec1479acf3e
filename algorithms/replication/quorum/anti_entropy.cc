// Repairs what hints and reads have missed (Dynamo, 4.7). Like Cassandra, a node sends the leaves
// of its Merkle tree all at once, and a range that differs is copied whole.
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "algorithms/replication/facts.h"
#include "algorithms/replication/quorum/store.h"

namespace ballast::replication {
namespace {

constexpr std::size_t range_count = 32;

std::size_t range_of(std::uint64_t key) { return mix(key) % range_count; }

}  // namespace

std::vector<std::uint64_t> QuorumStore::hashes_for(NodeId peer,
                                                   const Step<QuorumStore>& step) const {
  std::vector<std::uint64_t> hashes(range_count);
  for (const auto& [key, object] : objects_) {
    if (arc_of(key, step).has(peer)) hashes[range_of(key)] += digest(object);
  }
  return hashes;
}

// Two nodes share keys if they are fewer than n places apart on the ring.
void QuorumStore::compare_with_peers(Step<QuorumStore>& step) const {
  step.set_timer(Timer::anti_entropy, *config_.anti_entropy);
  const std::span<const NodeId> ring = step.members();
  const auto own =
      static_cast<std::size_t>(std::find(ring.begin(), ring.end(), step.self()) - ring.begin());
  for (std::size_t distance = 1; distance < ring.size(); ++distance) {
    if (std::min(distance, ring.size() - distance) >= config_.n) continue;
    const NodeId peer = ring[(own + distance) % ring.size()];
    const Tag tag = new_tag(step);
    step.observe(AntiEntropy{peer, tag, false});
    step.send(peer, Compare{tag, hashes_for(peer, step)});
  }
}

void QuorumStore::receive(NodeId from, const Compare& compare, Step<QuorumStore>& step) const {
  const std::vector<std::uint64_t> own = hashes_for(from, step);
  Repair repair{compare.tag, {}};
  for (const auto& [key, object] : objects_) {
    const bool differs = own[range_of(key)] != compare.hashes.at(range_of(key));
    if (differs && arc_of(key, step).has(from) && is_repaired(object))
      repair.objects.push_back(object);
  }
  step.send(from, std::move(repair));
}

void QuorumStore::receive(NodeId from, const Repair& repair, Step<QuorumStore>& step) {
  for (const Object& object : repair.objects) {
    if (store(object, step)) step.reach(StoreGoal::range_repaired);
  }
  step.observe(AntiEntropy{from, repair.tag, true});
}

}  // namespace ballast::replication
