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

RoleTracker::State& RoleTracker::state_of(NodeId node) {
  if (node.value >= states_.size()) states_.resize(node.value + 1);
  return states_[node.value];
}

// Updates the log length and commit index from a node's report. Returns false for other reports.
bool RoleTracker::follow_log(const Fact& fact, State& state) {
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
  State& state = state_of(heard.node);
  if (follow_log(*heard.fact, state)) return;
  ++changes_;
  leaders_.hear(heard);
  if (heard.fact->is<Elected>()) {
    states_roles_ = states_roles_ || is_member(heard.node);
    if (states_roles_) inferred_leader_ = {};
    state.candidate_term = {};
  } else if (heard.fact->is<SteppedDown>()) {
    state.candidate_term = {};
  } else if (const auto* campaigned = heard.fact->get_if<Campaigned>()) {
    state.candidate_term = campaigned->term;
  } else if (heard.fact->is<PolicySet>()) {
    state.is_balancer = true;
    // A group of balancers has no leader to infer.
    states_roles_ = states_roles_ || is_member(heard.node);
  } else if (const auto* granted = heard.fact->get_if<LockGranted>()) {
    ++state_of(granted->holder).locks_held;
  } else if (const auto* released = heard.fact->get_if<LockReleased>()) {
    State& holder = state_of(released->holder);
    if (holder.locks_held > 0) --holder.locks_held;
  }
}

void RoleTracker::sent(const Occurrence& seen, const World& world, bool to_client) {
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
  state_of(seen.node).traffic += serves_client ? answer_weight : is_answer ? 0 : 1;
  const bool is_first_answer = serves_client && !std::exchange(has_answered_, true);
  if (++messages_since_decay_ < decay_messages_per_member * members_.size() && !is_first_answer)
    return;
  messages_since_decay_ = 0;
  infer_leader(world);
  for (const NodeId member : members_) state_of(member).traffic /= 2;
}

void RoleTracker::infer_leader(const World& world) {
  if (states_roles_ || !has_answered_) return;
  NodeId best;
  // A node whose state shows that it leads outranks all others. Traffic breaks ties.
  std::pair<bool, std::uint64_t> highest;
  for (const NodeId member : members_) {
    if (!world.is_up(member)) continue;
    const std::pair rank{leaders_.tenure_of(member) != nullptr, state(member).traffic};
    if (rank <= highest) continue;
    highest = rank;
    best = member;
  }
  // Once any node's state has shown it as leader, traffic alone no longer makes a leader. If no
  // state shows one now, a failover is under way.
  has_shown_leader_ = has_shown_leader_ || highest.first;
  if (has_shown_leader_ && !highest.first) best = {};
  changes_ += std::exchange(inferred_leader_, best) != best;
}

// A crash keeps the log's length: the log is durable, and a restarted node reports only changes.
void RoleTracker::crashed(NodeId node, Time at) {
  leaders_.crashed(node, at);
  State& state = state_of(node);
  state.candidate_term = {};
  state.locks_held = 0;
  state.traffic = 0;
  if (inferred_leader_ == node) inferred_leader_ = {};
  ++changes_;
}

void RoleTracker::booted(NodeId node, Time at) {
  state_of(node).booted = at;
  ++changes_;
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

Ballot RoleTracker::stated_term(NodeId node) const {
  const Tenure* tenure = leaders_.tenure_of(node);
  return tenure != nullptr && tenure->is_stated ? tenure->term : Ballot{};
}

NodeId RoleTracker::leader(const std::vector<NodeId>& among) const {
  if (inferred_leader_ && std::find(among.begin(), among.end(), inferred_leader_) != among.end())
    return inferred_leader_;
  NodeId best;
  Ballot term;
  for (const NodeId node : among) {
    const Ballot leading = stated_term(node);
    if (leading > term) {
      term = leading;
      best = node;
    }
  }
  return best;
}

}  // namespace ballast
