// Tracks what each node reports about itself: whether it leads or campaigns, and how long its log
// is. Faults use this to find the node that has a role now. If the nodes do not say who leads, the
// leader is inferred from their traffic.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "sim/fault/leader_timeline.h"
#include "sim/fault/selector.h"
#include "sim/kernel/world.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {

class RoleTracker {
 public:
  // Only the leader of the first group is ever inferred. REQUIRES a group.
  explicit RoleTracker(std::span<const Group> groups)
      : leaders_(groups), members_(groups.front().nodes) {}

  LeaderTimeline& leaders() { return leaders_; }
  const LeaderTimeline& leaders() const { return leaders_; }

  // Returns the facts that are needed to track every role. Elections are always tracked. The other
  // facts are frequent, so the injector listens to them only if a selector or trigger needs them.
  static FactSet all_role_facts();

  void hear(const StatedFact& heard);
  void crashed(NodeId node, Time at);
  void booted(NodeId node, Time at);

  // Whether the leader need not be inferred: the members state it, or one has shown that
  // it is a balancer, which has no leader. From then on, count_sent_message() need not be called.
  bool reports_roles() const { return has_balancers_ || leaders_.states_leader(0); }
  // Counts a message towards its sender's traffic, from which the leader is inferred.
  void count_sent_message(const Occurrence& seen, const World& world, bool to_client);
  // Guesses the leader from the nodes' traffic. Does nothing until a member has answered
  // a request, because a group that reports its elections has reported one by then.
  void infer_leader(const World& world);

  // Counts the changes of all roles but "shortest_log", which changes with every entry of a log.
  std::uint64_t change_count() const { return change_count_ + leaders_.change_count(); }

  // Returns the index of the group that a plain "leader" or "follower" means: the first whose nodes
  // say who leads. If none does, it is the scenario's first group, whose leader is then inferred.
  std::size_t leader_group() const { return leaders_.first_stating_group().value_or(0); }
  // Returns the nodes among which the role of this part selects.
  const std::vector<NodeId>& scope_of(const Selector::Part& part,
                                      const std::vector<Group>& groups) const;

  // Whether the node has the role or, for a randomly chosen role, is eligible for it.
  bool has_role(Role role, NodeId node, const std::vector<NodeId>& among) const;

  // The node in office with the highest term among these nodes, and of several the latest. It may
  // be frozen or isolated, so that a schedule can first isolate the leader and then crash it.
  // REQUIRES that `among` is ascending.
  NodeId leader(const std::vector<NodeId>& among) const;
  bool leads(NodeId node) const { return leaders_.tenure_of(node) != nullptr; }
  // Whether the node has started an election and has neither won nor stepped down.
  bool is_candidate(NodeId node) const { return state(node).candidate_term != Term{}; }
  std::uint64_t log_length(NodeId node) const { return state(node).log_length; }
  std::uint64_t commit_index(NodeId node) const { return state(node).commit_index; }
  bool is_balancer(NodeId node) const { return state(node).is_balancer; }
  bool holds_lock(NodeId node) const { return state(node).locks_held > 0; }
  Time booted_at(NodeId node) const { return state(node).booted_at; }

 private:
  struct NodeState {
    Term candidate_term;  // This is zero unless the node is a candidate.
    std::uint64_t log_length = 0;
    std::uint64_t commit_index = 0;
    bool is_balancer = false;
    std::uint32_t locks_held = 0;
    Time booted_at;
    // Scores the node's recent messages and answers; see count_sent_message().
    std::uint64_t traffic_score = 0;
  };
  static bool update_log_position(const Fact& fact, NodeState& state);
  NodeState& mutable_state(NodeId node);
  NodeState state(NodeId node) const {
    return node.value < states_.size() ? states_[node.value] : NodeState{};
  }

  bool is_member(NodeId node) const {
    return std::binary_search(members_.begin(), members_.end(), node);
  }

  LeaderTimeline leaders_;
  std::vector<NodeState> states_;  // The index is the node's number.
  std::vector<NodeId> members_;
  bool has_balancers_ = false;
  bool has_answered_client_ = false;
  std::uint64_t messages_since_decay_ = 0;
  NodeId inferred_leader_;
  std::uint64_t change_count_ = 0;
};

}  // namespace ballast
