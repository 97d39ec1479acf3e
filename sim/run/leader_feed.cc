#include "sim/run/leader_feed.h"

#include <algorithm>
#include <utility>

namespace ballast {

LeaderFeed::LeaderFeed(const Scenario& scenario, const std::vector<std::size_t>& group_of,
                       const std::vector<Voters>& voters, LeaderTimeline& timeline)
    : scenario_(scenario),
      group_of_(group_of),
      voters_(voters),
      timeline_(timeline),
      watched_groups_(scenario.groups.size()) {
  for (const NodeGroup& group : scenario.groups)
    term_fields_.emplace_back(group.traits().term_field);
}

void LeaderFeed::elected(NodeId node, const World& world) {
  const std::size_t group = group_of_[node.value];
  std::vector<NodeId> followers = voters_[group].members();
  std::erase_if(followers, [&](NodeId each) { return each == node || !world.is_up(each); });
  timeline_.announce(node, std::move(followers));
  stop_watching(group);
  reach_may_have_changed();
}

void LeaderFeed::booted(NodeId node) {
  if (watched_groups_ > 0) just_booted_.push_back(node);
}

void LeaderFeed::do_update(const World& world) {
  for (const NodeId node : just_booted_) look_at_role(node, world);
  just_booted_.clear();
  look_at_role(world.last_node(), world);
  has_work_ = watched_groups_ > 0;
  if (!std::exchange(is_reach_stale_, false)) return;
  for (const NodeId leader : timeline_.in_office()) {
    timeline_.set_unreachable(
        leader, world.is_paused(leader) || is_isolated(leader, world.network()), world.now());
  }
}

void LeaderFeed::stop_watching(std::size_t group) {
  if (group < term_fields_.size() && std::exchange(term_fields_[group], std::nullopt))
    --watched_groups_;
}

void LeaderFeed::look_at_role(NodeId node, const World& world) {
  if (!node || node.value >= group_of_.size()) return;
  const std::size_t group = group_of_[node.value];
  if (group >= term_fields_.size() || !term_fields_[group] || !world.is_up(node)) return;
  Standing shown;
  try {
    shown = world.process(node).standing(*term_fields_[group]);
    // The state of a C++ class always has the same members. One with an account states its facts.
    if (!scenario_.groups[group].program && (!shown.leads || world.process(node).account()))
      return stop_watching(group);
  } catch (...) {
    return;  // The checks report a state or an account that throws.
  }
  is_reach_stale_ |= timeline_.see(node, shown, world.now(), world.last_event());
}

// A leader is isolated if its links to a quorum of its group deliver nothing in some direction. If
// the group needs all its nodes or has no quorums, that must hold for its links to all servers.
bool LeaderFeed::is_isolated(NodeId leader, const Network& network) const {
  if (network.faults().empty()) return false;
  const auto is_cut_off = [&](NodeId other) {
    return other != leader &&
           (network.delivers_nothing(leader, other) || network.delivers_nothing(other, leader));
  };
  const Voters& voters = voters_[group_of_[leader.value]];
  std::vector<NodeId> reached = voters.members();
  if (std::erase_if(reached, is_cut_off) == 0) return false;
  if (voters.fewest() < voters.members().size())
    return !voters.is_quorum(Phase::two, reached, leader);
  for (NodeId other{1}, last{scenario_.server_count()}; other <= last; other = other.next()) {
    if (other != leader && !is_cut_off(other)) return false;
  }
  return true;
}

}  // namespace ballast
