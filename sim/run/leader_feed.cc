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
      watched_group_count_(scenario.groups.size()) {
  for (const NodeGroup& group : scenario.groups)
    term_fields_.emplace_back(group.traits().term_field);
}

void LeaderFeed::elected(NodeId node, const World& world) {
  const std::size_t group = group_of_[node.value];
  std::vector<NodeId> followers = voters_[group].present();
  std::erase_if(followers, [&](NodeId each) { return each == node || !world.is_up(each); });
  timeline_.await_followers(node, std::move(followers));
  stop_watching(group);
  invalidate_reachability();
}

void LeaderFeed::booted(NodeId node) {
  if (watched_group_count_ > 0) just_booted_.push_back(node);
}

bool LeaderFeed::do_update(const World& world) {
  const std::uint64_t changes_before = timeline_.change_count();
  for (const NodeId node : just_booted_) read_role_from_state(node, world);
  just_booted_.clear();
  read_role_from_state(world.last_node(), world);
  needs_update_ = watched_group_count_ > 0;
  if (std::exchange(is_reachability_stale_, false)) {
    for (const NodeId leader : timeline_.in_office()) {
      timeline_.set_unreachable(leader, world.is_paused(leader) || is_isolated(leader, world),
                                world.now());
    }
  }
  return timeline_.change_count() != changes_before;
}

void LeaderFeed::stop_watching(std::size_t group) {
  if (group < term_fields_.size() && std::exchange(term_fields_[group], std::nullopt))
    --watched_group_count_;
}

void LeaderFeed::read_role_from_state(NodeId node, const World& world) {
  if (!node || node.value >= group_of_.size()) return;
  const std::size_t group = group_of_[node.value];
  if (group >= term_fields_.size() || !term_fields_[group] || !world.is_up(node)) return;
  Standing shown;
  try {
    shown = world.process(node).standing(*term_fields_[group]);
    // A built-in algorithm's state has fixed fields, so if it has no role now, it never will. An
    // algorithm that implements account() reports its elections itself. Neither needs polling.
    if (scenario_.groups[group].abilities.has(Ability::declared_types) &&
        (!shown.leads || world.process(node).account()))
      return stop_watching(group);
  } catch (...) {
    return;  // The checks make the same calls, and report the exception.
  }
  is_reachability_stale_ |= timeline_.see(node, shown, world.now(), world.last_event());
}

// A leader is isolated if the running nodes that it can talk to are no quorum of its group. But one
// that others appoint, such as a primary, may need no quorum. It is isolated only if it is cut off
// from all servers.
bool LeaderFeed::is_isolated(NodeId leader, const World& world) const {
  const Network& network = world.network();
  const auto is_cut_off = [&](NodeId other) {
    return other != leader && !network.faults().empty() &&
           (network.delivers_nothing(leader, other) || network.delivers_nothing(other, leader));
  };
  const std::size_t group = group_of_[leader.value];
  const Voters& voters = voters_[group];
  const bool needs_quorum =
      timeline_.has_campaigned(leader) ||
      (timeline_.reports_elections(group) && voters.fewest() < voters.members().size());
  if (needs_quorum) {
    std::vector<NodeId> reached = voters.members();
    const std::size_t missing = std::erase_if(reached, [&](NodeId other) {
      return !world.is_up(other) || world.is_paused(other) || is_cut_off(other);
    });
    return missing > 0 && !voters.is_quorum(Phase::two, reached, leader);
  }
  if (std::ranges::none_of(voters.members(), is_cut_off)) return false;
  for (NodeId other{1}, last{scenario_.server_count()}; other <= last; other = other.next()) {
    if (other != leader && !is_cut_off(other)) return false;
  }
  return true;
}

}  // namespace ballast
