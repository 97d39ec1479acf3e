#include "sim/fault/role_tracker.h"

#include <algorithm>

namespace ballast {

FactSet RoleTracker::all_role_facts() {
  FactSet all = facts<Elected, SteppedDown, Campaigned, Appended, Truncated, Committed,
                      SnapshotInstalled, PolicySet, LockGranted, LockReleased>();
  for (const FactKind* kind : fact_kinds()) {
    if (kind->changes_account) all.insert(*kind);
  }
  return all;
}

RoleTracker::NodeState& RoleTracker::mutable_state(NodeId node) {
  if (node.value >= states_.size()) states_.resize(node.value + 1);
  return states_[node.value];
}

// Updates the log length and commit index from a node's report. Returns false for other reports.
bool RoleTracker::update_log_position(const Fact& fact, NodeState& state) {
  if (const auto* appended = fact.get_if<Appended>()) {
    state.log_length = appended->index.value;
  } else if (const auto* truncated = fact.get_if<Truncated>()) {
    state.log_length = truncated->last_kept.value;
  } else if (const auto* committed = fact.get_if<Committed>()) {
    state.commit_index = committed->index.value;
  } else if (const auto* installed = fact.get_if<SnapshotInstalled>()) {
    state.log_length = state.commit_index = installed->index.value;
  } else if (fact.kind().changes_account) {
    StatedAccount account;
    account.stated.last_index = {state.log_length};
    account.stated.commit_index = {state.commit_index};
    fact.kind().update(account, fact);
    state.log_length = account.stated.last_index.value;
    state.commit_index = account.stated.commit_index.value;
  } else {
    return false;
  }
  return true;
}

void RoleTracker::hear(const StatedFact& heard) {
  NodeState& state = mutable_state(heard.node);
  if (update_log_position(*heard.fact, state)) return;
  ++change_count_;
  leaders_.hear(heard);
  if (heard.fact->is<Elected>() || heard.fact->is<SteppedDown>()) {
    state.candidate_term = {};
  } else if (const auto* campaigned = heard.fact->get_if<Campaigned>()) {
    state.candidate_term = campaigned->term;
  } else if (heard.fact->is<PolicySet>()) {
    state.is_balancer = true;
    // A group of balancers has no leader to infer.
    has_balancers_ = has_balancers_ || is_member(heard.node);
  } else if (const auto* granted = heard.fact->get_if<LockGranted>()) {
    ++mutable_state(granted->holder).locks_held;
  } else if (const auto* released = heard.fact->get_if<LockReleased>()) {
    NodeState& holder = mutable_state(released->holder);
    if (holder.locks_held > 0) --holder.locks_held;
  }
}

void RoleTracker::count_sent_message(const Occurrence& seen, const World& world, bool to_client) {
  // Followers send messages too, but usually only the leader answers clients with success. So such
  // an answer counts as several messages.
  constexpr std::uint64_t answer_weight = 4;
  // All scores are halved after this many messages for each member, so that a deposed leader's
  // score fades. A shorter period would notice a new leader sooner, but be misled by bursts.
  constexpr std::uint64_t decay_messages_per_member = 16;
  if (!is_member(seen.node)) return;
  const bool is_answer = seen.payload.type == Pools::answer_type;
  // In Maelstrom's protocol, an answer is a message like any other.
  const bool serves_client =
      is_answer ? world.pools().answers()[seen.payload.slot].response.outcome == Outcome::ok
                : to_client;
  mutable_state(seen.node).traffic_score += serves_client ? answer_weight : is_answer ? 0 : 1;
  const bool is_first_answer = serves_client && !std::exchange(has_answered_client_, true);
  if (++messages_since_decay_ < decay_messages_per_member * members_.size() && !is_first_answer)
    return;
  messages_since_decay_ = 0;
  infer_leader(world);
  for (const NodeId member : members_) mutable_state(member).traffic_score /= 2;
}

void RoleTracker::infer_leader(const World& world) {
  if (reports_roles() || !has_answered_client_) return;
  NodeId best;
  for (const NodeId member : members_) {
    if (world.is_up(member) && state(member).traffic_score > state(best).traffic_score)
      best = member;
  }
  change_count_ += std::exchange(inferred_leader_, best) != best;
}

// A crash keeps the log's length: the log is durable, and a restarted node reports only changes.
void RoleTracker::crashed(NodeId node, Time at) {
  leaders_.crashed(node, at);
  NodeState& state = mutable_state(node);
  state.candidate_term = {};
  state.locks_held = 0;
  state.traffic_score = 0;
  if (inferred_leader_ == node) inferred_leader_ = {};
  ++change_count_;
}

void RoleTracker::booted(NodeId node, Time at) {
  mutable_state(node).booted_at = at;
  ++change_count_;
}

bool RoleTracker::has_role(Role role, NodeId node, const std::vector<NodeId>& among) const {
  const auto is_unbeaten = [&](auto&& better) {
    return std::none_of(among.begin(), among.end(),
                        [&](NodeId other) { return better(other, node); });
  };
  switch (role) {
    case Role::leader:
      return leader(among) == node;
    case Role::follower:
      return leader(among) && leader(among) != node;
    case Role::candidate:
      return is_candidate(node);
    case Role::shortest_log:
      return is_unbeaten([&](NodeId a, NodeId b) { return log_length(a) < log_length(b); });
    case Role::last_booted:
      return is_unbeaten([&](NodeId a, NodeId b) { return booted_at(a) > booted_at(b); });
    case Role::balancer:
      return is_balancer(node);
    case Role::lock_holder:
      return holds_lock(node);
    case Role::any:
    case Role::all:
    case Role::minority:
    case Role::majority:
    case Role::random:
    case Role::unflushed:
      break;
    case Role::trigger:  // The injector replaces this role by a node.
      return false;
  }
  return true;
}

const std::vector<NodeId>& RoleTracker::scope_of(const Selector::Part& part,
                                                 const std::vector<Group>& groups) const {
  if (part.within.empty()) return groups[part.asks_for_leader() ? leader_group() : 0].nodes;
  const auto named = std::ranges::find(groups, part.within, &Group::name);
  SIM_ASSERT(named != groups.end(), "validation has found the group of a role");
  return named->nodes;
}

NodeId RoleTracker::leader(const std::vector<NodeId>& among) const {
  const Tenure* best = nullptr;
  for (const NodeId node : leaders_.in_office()) {  // They are in the order of their elections.
    const Tenure* tenure = leaders_.tenure_of(node);
    if ((best == nullptr || tenure->term >= best->term) && std::ranges::binary_search(among, node))
      best = tenure;
  }
  if (best != nullptr) return best->node;
  return !reports_roles() && std::ranges::binary_search(among, inferred_leader_) ? inferred_leader_
                                                                                 : NodeId{};
}

}  // namespace ballast
