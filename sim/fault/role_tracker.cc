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
  if (heard.fact->is<Elected>()) {
    reports_roles_ = reports_roles_ || is_member(heard.node);
    if (reports_roles_) inferred_leader_ = {};
    state.candidate_term = {};
  } else if (heard.fact->is<SteppedDown>()) {
    state.candidate_term = {};
  } else if (const auto* campaigned = heard.fact->get_if<Campaigned>()) {
    state.candidate_term = campaigned->term;
  } else if (heard.fact->is<PolicySet>()) {
    state.is_balancer = true;
    // A group of balancers has no leader to infer.
    reports_roles_ = reports_roles_ || is_member(heard.node);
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
  if (reports_roles_ || !has_answered_client_) return;
  NodeId best;
  // A node whose state shows that it leads outranks all others. Traffic breaks ties.
  std::pair<bool, std::uint64_t> best_rank;
  for (const NodeId member : members_) {
    if (!world.is_up(member)) continue;
    const std::pair rank{leaders_.tenure_of(member) != nullptr, state(member).traffic_score};
    if (rank <= best_rank) continue;
    best_rank = rank;
    best = member;
  }
  // Once any node's state has shown it as leader, traffic alone no longer makes a leader. If no
  // state shows one now, a failover is under way.
  has_shown_leader_ = has_shown_leader_ || best_rank.first;
  if (has_shown_leader_ && !best_rank.first) best = {};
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

Ballot RoleTracker::reported_term(NodeId node) const {
  const Tenure* tenure = leaders_.tenure_of(node);
  return tenure != nullptr && tenure->is_reported ? tenure->term : Ballot{};
}

NodeId RoleTracker::leader(const std::vector<NodeId>& among) const {
  // The members have consecutive numbers.
  const bool asks_for_members = !among.empty() && among.size() == members_.size() &&
                                among.front() == members_.front() &&
                                among.back() == members_.back();
  if (!asks_for_members) return find_leader(among);
  if (std::exchange(leader_known_at_, change_count_) != change_count_)
    leader_of_members_ = find_leader(among);
  return leader_of_members_;
}

NodeId RoleTracker::find_leader(const std::vector<NodeId>& among) const {
  if (inferred_leader_ && std::find(among.begin(), among.end(), inferred_leader_) != among.end())
    return inferred_leader_;
  NodeId best;
  Ballot term;
  for (const NodeId node : among) {
    const Ballot leading = reported_term(node);
    if (leading > term) {
      term = leading;
      best = node;
    }
  }
  return best;
}

}  // namespace ballast
