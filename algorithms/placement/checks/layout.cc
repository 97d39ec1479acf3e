#include "algorithms/placement/checks/layout.h"

namespace ballast::placement {

void Layout::subscribe(Subscriptions& to) {
  to.subscribe<ServerLocated, ServerMarked, ShardPlaced, ShardCopied, EditCommitted, MapPublished,
               PlacementSettled>(this);
}

void Layout::on(const ServerLocated& located, const StatedFact& heard) {
  boots_.push_back({heard.node, located.incarnation, located.location});
}

Notable Layout::on(const EditCommitted& edit, const StatedFact& heard) {
  if (edit.number > edits_) {
    edits_ = edit.number;
    editor_ = heard.node;
  } else if (editor_ == heard.node) {
    editor_ = {};
  }
  return is_current(heard.node);
}

Notable Layout::on(const ServerMarked& marked, const StatedFact& heard) {
  if (is_current(heard.node) == Notable::no) return Notable::no;
  Member entry{marked.server, marked.incarnation, {}, marked.up, marked.in};
  for (const Member& boot : boots_) {
    if (boot.server == marked.server && boot.incarnation == marked.incarnation)
      entry.location = boot.location;
  }
  if (servers_.size() <= marked.server.value) servers_.resize(marked.server.value + 1);
  servers_[marked.server.value] = {entry, heard.event};
  return Notable::yes;
}

Notable Layout::on(const ShardPlaced& placed, const StatedFact& heard) {
  if (is_current(heard.node) == Notable::no) return Notable::no;
  const Shard shard{placed.shard,    placed.last,    placed.epoch,
                    placed.replicas, placed.learner, placed.weight};
  // The right half of a split follows the left half, and has the same predecessor.
  if (!map_.empty() && shards().front().first <= shard.first) {
    const Shard& before = map_.at(shard.first);
    if (shard.first <= before.last) predecessor_ = before.epoch;
  }
  map_.put(shard);
  if (versions_.size() == 0 || versions_.back().first < shard.epoch) {
    versions_[shard.epoch] = {shard, heard.event};
  }
  return Notable::yes;
}

void Layout::on(const ShardCopied& copied, const StatedFact& heard) {
  if (copied.complete && version(copied.epoch).shard.learner == heard.node) {
    versions_[copied.epoch].copied = true;
  }
}

Layout::Version Layout::version(Epoch epoch) const {
  const Version* found = versions_.find(epoch);
  return found != nullptr ? *found : Version{};
}

Member Layout::member(NodeId server) const {
  return server.value < servers_.size() ? servers_[server.value].member : Member{};
}

EventId Layout::marked_in(NodeId server) const {
  return server.value < servers_.size() ? servers_[server.value].marked : EventId{};
}

std::vector<NodeId> Layout::eligible() const {
  std::vector<NodeId> servers;
  for (const Known& known : servers_) {
    if (known.member.is_eligible()) servers.push_back(known.member.server);
  }
  return servers;
}

Layout::Domains Layout::domains(std::span<const NodeId> servers) const {
  Domains count;
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const Location here = member(servers[i]).location;
    bool zone_seen = false;
    bool machine_seen = false;
    for (const NodeId earlier : servers.first(i)) {
      zone_seen |= member(earlier).location.zone == here.zone;
      machine_seen |= member(earlier).location == here;
    }
    count.zones += zone_seen ? 0 : 1;
    count.machines += machine_seen ? 0 : 1;
  }
  return count;
}

}  // namespace ballast::placement
