// Nodes join and leave the ring, and keys move to their new replicas (Dynamo, 4.8.1 and 4.9).
//
// A key moves as hints, which are durable and repeated until they are acknowledged. A node keeps
// its copy of a key that has moved away, as in Cassandra until `nodetool cleanup`.
#include <algorithm>
#include <utility>

#include "algorithms/replication/facts.h"
#include "algorithms/replication/quorum/store.h"

namespace ballast::replication {

void QuorumStore::administer(const Request& request, Step<QuorumStore>& step) {
  const auto what = static_cast<Administration>(request.command.key);
  const NodeId node{static_cast<std::uint32_t>(request.command.value)};
  const bool joins = what == Administration::add_voter;
  const bool is_member = std::ranges::binary_search(ring_.members(), node);
  const bool may_leave = !is_member || ring_.members().size() > config_.n;
  if (!std::ranges::binary_search(step.members(), node) ||
      (!joins && what != Administration::remove))
    return step.refuse(request.id, "it takes only add_voter and remove, for a node of its group");
  if (!joins && !may_leave)
    return step.refuse(request.id, "the ring would have fewer than n nodes");
  if (joins != is_member) {
    Membership next = membership_;
    ++next.changes[node];
    adopt(next, step);
    step.broadcast(membership_);
  }
  step.reply(request.id, {});
}

// The hints precede the membership in the journal, so no crash leaves a change without them.
void QuorumStore::adopt(const Membership& news, Step<QuorumStore>& step) {
  const Membership before = membership_;
  if (!membership_.merge(news)) return;
  ring_ = MemberRing(config_, step.members(), membership_);
  for (auto& [key, replicas] : homes_) {
    const std::vector<NodeId> former = std::exchange(replicas, ring_.replicas_of(key));
    if (former != replicas) hand_over(local(key), former, step);
  }
  rebuild_hashes();
  step.persist(membership_);
  for (const auto& [node, count] : membership_.changes) {
    if (count == before.of(node)) continue;
    step.observe(MemberChanged{node, count, std::ranges::binary_search(ring_.members(), node)});
  }
}

// A replica gives its copy to the new replicas. Any other node gives it to all, because a write may
// have reached only that node and others that have left too.
void QuorumStore::hand_over(const Object& object, const std::vector<NodeId>& former,
                            Step<QuorumStore>& step) {
  const std::vector<NodeId> replicas = replicas_of(object.key);
  const bool stays = std::ranges::count(replicas, step.self()) > 0;
  for (const NodeId replica : replicas) {
    if (replica == step.self() || (stays && std::ranges::count(former, replica) > 0)) continue;
    add_hint(replica, object, step);
    step.reach(StoreGoal::key_handed_over);
  }
}

// The partners come in turn, so every pair that can talk does.
void QuorumStore::gossip(Step<QuorumStore>& step) {
  if (membership_.changes.size() == 0) return;
  const std::span<const NodeId> nodes = step.members();
  const NodeId partner = nodes[(step.self().value + ++gossip_rounds_) % nodes.size()];
  if (partner != step.self()) step.send(partner, membership_);
}

}  // namespace ballast::replication
