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

// REQUIRES that this node holds the key.
bool QuorumStore::is_replica(NodeId node, std::uint64_t key) const {
  return std::ranges::count(*homes_.find(key), node) > 0;
}

std::vector<std::uint64_t> QuorumStore::hashes_for(NodeId peer) const {
  const std::vector<std::uint64_t>* known = range_hashes_.find(peer);
  return known != nullptr ? *known : std::vector<std::uint64_t>(range_count);
}

// The hash of a range is the sum of its objects' digests, so a write updates it without a scan.
void QuorumStore::add_to_hashes(std::uint64_t key, std::uint64_t difference) {
  const std::vector<NodeId>& replicas = *homes_.find(key);
  if (std::ranges::count(replicas, self_) == 0) return;
  for (const NodeId peer : replicas) {
    std::vector<std::uint64_t>& hashes = range_hashes_[peer];
    hashes.resize(range_count);
    hashes[range_of(key)] += difference;
  }
}

void QuorumStore::rebuild_hashes() {
  range_hashes_ = {};
  for (const auto& [key, object] : objects_) add_to_hashes(key, digest(object));
}

void QuorumStore::set_object(Object object) {
  const std::uint64_t key = object.key;
  const Object* old = objects_.find(key);
  add_to_hashes(key, digest(object) - (old != nullptr ? digest(*old) : 0));
  objects_[key] = std::move(object);
}

// With virtual nodes, almost any two members share keys.
void QuorumStore::compare_with_peers(Step<QuorumStore>& step) const {
  step.set_timer(Timer::anti_entropy, *config_.anti_entropy);
  if (!std::ranges::binary_search(ring_.members(), self_)) return;
  for (const NodeId peer : ring_.members()) {
    if (peer == self_) continue;
    const Tag tag = new_tag(step);
    step.observe(AntiEntropy{peer, tag, false});
    step.send(peer, Compare{tag, hashes_for(peer)});
  }
}

void QuorumStore::receive(NodeId from, const Compare& compare, Step<QuorumStore>& step) const {
  const std::vector<std::uint64_t> own = hashes_for(from);
  Repair repair{compare.tag, {}};
  if (own == compare.hashes) return step.send(from, std::move(repair));
  for (const auto& [key, object] : objects_) {
    const bool differs = own[range_of(key)] != compare.hashes.at(range_of(key));
    if (differs && is_replica(from, key) && is_repaired(object)) repair.objects.push_back(object);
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
