#include "sim/fault/role_tracker.h"

#include <algorithm>

namespace ballast {

FactSet RoleTracker::everything() {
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

// Returns whether the fact is about the log.
bool RoleTracker::follow_log(const Fact& fact, State& state) {
  if (const auto* appended = fact.get_if<Appended>()) {
    state.log = appended->index.value;
  } else if (const auto* truncated = fact.get_if<Truncated>()) {
    state.log = truncated->last_kept.value;
  } else if (const auto* committed = fact.get_if<Committed>()) {
    state.committed = committed->index.value;
  } else if (const auto* installed = fact.get_if<SnapshotInstalled>()) {
    state.log = state.committed = installed->index.value;
  } else if (fact.kind().changes_account) {
    StatedAccount account;
    account.stated.last_index = {state.log};
    account.stated.commit_index = {state.committed};
    fact.kind().update(account, fact);
    state.log = account.stated.last_index.value;
    state.committed = account.stated.commit_index.value;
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
    if (states_roles_) inferred_ = {};
    state.campaigning = {};
  } else if (heard.fact->is<SteppedDown>()) {
    state.campaigning = {};
  } else if (const auto* campaigned = heard.fact->get_if<Campaigned>()) {
    state.campaigning = campaigned->term;
  } else if (heard.fact->is<PolicySet>()) {
    state.balances = true;
    states_roles_ = states_roles_ || is_member(heard.node);  // balancers have none
  } else if (const auto* granted = heard.fact->get_if<LockGranted>()) {
    ++state_of(granted->holder).locks;
  } else if (const auto* released = heard.fact->get_if<LockReleased>()) {
    State& holder = state_of(released->holder);
    if (holder.locks > 0) --holder.locks;
  }
}

void RoleTracker::sent(const Occurrence& seen, const World& world, bool to_client) {
  // An answer says more about a node's role than a message does.
  constexpr std::uint64_t answer_weight = 4;
  constexpr std::uint64_t messages_per_member = 16;
  if (!is_member(seen.node)) return;
  const bool is_answer = seen.payload.type == Pools::answer_type;
  // In Maelstrom's protocol, an answer is a message like any other.
  const bool answers =
      is_answer ? world.pools().answers()[seen.payload.slot].response.outcome == Outcome::ok
                : to_client;
  state_of(seen.node).traffic += answers ? answer_weight : is_answer ? 0 : 1;
  const bool is_first = answers && !std::exchange(has_answered_, true);
  if (++messages_ < messages_per_member * members_.size() && !is_first) return;
  messages_ = 0;
  infer_leader(world);
  for (const NodeId member : members_) state_of(member).traffic /= 2;
}

void RoleTracker::infer_leader(const World& world) {
  if (states_roles_ || !has_answered_) return;
  NodeId best;
  std::pair<bool, std::uint64_t> highest;
  for (const NodeId member : members_) {
    if (!world.is_up(member)) continue;
    const std::pair rank{leaders_.tenure_of(member) != nullptr, state(member).traffic};
    if (rank <= highest) continue;
    highest = rank;
    best = member;
  }
  // Nodes that show their roles have no leader during a failover.
  shows_leader_ = shows_leader_ || highest.first;
  if (shows_leader_ && !highest.first) best = {};
  changes_ += std::exchange(inferred_, best) != best;
}

// Keep the log's length: the log is durable, and a restarted node states only changes to it.
void RoleTracker::crashed(NodeId node, Time at) {
  leaders_.crashed(node, at);
  State& state = state_of(node);
  state.campaigning = {};
  state.locks = 0;
  state.traffic = 0;
  if (inferred_ == node) inferred_ = {};
  ++changes_;
}

void RoleTracker::booted(NodeId node, Time at) {
  state_of(node).booted = at;
  ++changes_;
}

bool RoleTracker::has_role(Role role, NodeId node, const std::vector<NodeId>& among) const {
  const auto extreme = [&](auto&& better) {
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
      return extreme([&](NodeId a, NodeId b) { return log_length(a) < log_length(b); });
    case Role::last_booted:
      return extreme([&](NodeId a, NodeId b) { return booted_at(a) > booted_at(b); });
    case Role::balancer:
      return balances(node);
    case Role::lock_holder:
      return holds_lock(node);
    case Role::any:
    case Role::all:
    case Role::minority:
    case Role::majority:
    case Role::random:
    case Role::unflushed:
      break;
    case Role::trigger:  // the injector resolves this role
      return false;
  }
  return true;
}

Ballot RoleTracker::stated_term(NodeId node) const {
  const Tenure* tenure = leaders_.tenure_of(node);
  return tenure != nullptr && tenure->is_stated ? tenure->term : Ballot{};
}

NodeId RoleTracker::leader(const std::vector<NodeId>& among) const {
  if (inferred_ && std::find(among.begin(), among.end(), inferred_) != among.end())
    return inferred_;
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
