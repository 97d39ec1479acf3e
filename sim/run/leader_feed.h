// Tells the timeline of leaders what nodes do not report themselves: the role that their state
// shows, and whether a leader is paused or isolated.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "sim/check/voters.h"
#include "sim/fault/leader_timeline.h"
#include "sim/kernel/world.h"
#include "sim/scenario/scenario.h"

namespace ballast {

class LeaderFeed {
 public:
  // `group_of` is indexed by node, and `voters` by group. All arguments must outlive this object.
  LeaderFeed(const Scenario& scenario, const std::vector<std::size_t>& group_of,
             const std::vector<Voters>& voters, LeaderTimeline& timeline);

  // Call this when the node has reported its election, after the timeline has recorded that.
  void elected(NodeId node, const World& world);
  void booted(NodeId node);
  // Call this when a fault has begun or ended, or the voters have changed.
  void invalidate_reachability() { is_reachability_stale_ = needs_update_ = true; }

  // Call this after each event, and after faults have acted. Returns whether the state of a node
  // has shown that it took or left office.
  bool update(const World& world) { return needs_update_ && do_update(world); }

 private:
  bool do_update(const World& world);
  void read_role_from_state(NodeId node, const World& world);
  void stop_watching(std::size_t group);
  bool is_isolated(NodeId leader, const World& world) const;

  const Scenario& scenario_;
  const std::vector<std::size_t>& group_of_;
  const std::vector<Voters>& voters_;
  LeaderTimeline& timeline_;
  // Names, for each group of servers, the member of the state that holds the term. The entry is
  // empty once the group's roles are no longer watched.
  std::vector<std::optional<std::string_view>> term_fields_;
  std::size_t watched_group_count_;
  std::vector<NodeId> just_booted_;
  bool is_reachability_stale_ = false;
  bool needs_update_ = true;
};

}  // namespace ballast
