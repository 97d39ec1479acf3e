#include "sim/fault/leader_timeline.h"

#include <algorithm>
#include <utility>

namespace ballast {

LeaderTimeline::LeaderTimeline(std::span<const Group> groups)
    : groups_(std::max<std::size_t>(groups.size(), 1)) {
  for (std::size_t g = groups.size(); g-- > 0;) {
    for (const NodeId node : groups[g].nodes) nodes_[node].group = g;
    if (groups[g].states_leader) mark_as_stating(g);
  }
}

void LeaderTimeline::mark_as_stating(std::size_t group) {
  groups_[group].states_leader = true;
  first_stating_group_ = std::min(first_stating_group_.value_or(group), group);
}

// --- Taking and leaving office -------------------------------------------------------------------

void LeaderTimeline::hear(const StatedFact& heard) {
  if (const auto* campaigned = heard.fact->get_if<Campaigned>()) {
    nodes_[heard.node].last_campaign_term = campaigned->term;
    nodes_[heard.node].candidate_since = heard.at;
    mark_as_stating(nodes_[heard.node].group);
  } else if (const auto* elected = heard.fact->get_if<Elected>()) {
    record_reported_election(heard, elected->term);
  } else if (const auto* down = heard.fact->get_if<SteppedDown>()) {
    const Tenure* tenure = tenure_of(heard.node);
    if (tenure != nullptr && down->term.value >= tenure->term.round)
      step_down(heard.node, heard.at);
  }
}

// Records an election that a node has reported. The report may have waited for a disk flush while
// the node's state already showed it as leader. That tenure is then updated, and not counted twice.
void LeaderTimeline::record_reported_election(const StatedFact& heard, Term term) {
  const Node& node = nodes_[heard.node];
  GroupState& group = groups_[node.group];
  if (std::exchange(group.reports_elections, true) || !node.tenure)
    return take_office(heard.node, Standing::term_of(term), heard.at, heard.event);
  Tenure& shown = tenures_[*node.tenure];
  if (highest_term_ == shown.term) highest_term_ = {};
  shown.term = group.term = Standing::term_of(term);
  shown.election = heard.event;
  shown.is_reported = true;
  highest_term_ = std::max(highest_term_, shown.term);
}

bool LeaderTimeline::see(NodeId node, const Standing& shown, Time at, EventId event) {
  if (!shown.leads || reports_elections(nodes_[node].group)) return false;
  const Tenure* tenure = tenure_of(node);
  const Ballot term = shown.term.value_or(Ballot{});
  const bool is_elected = *shown.leads && (tenure == nullptr || tenure->term < term);
  if (is_elected) take_office(node, term, at, event);
  if (!*shown.leads) step_down(node, at);
  return is_elected;
}

void LeaderTimeline::crashed(NodeId node, Time at) {
  leave_office(node, at);
  stop_awaiting_follower(node, at);
}

void LeaderTimeline::set_unreachable(NodeId node, bool is_unreachable, Time at) {
  if (std::exchange(nodes_[node].is_unreachable, is_unreachable) != is_unreachable)
    update_failover(nodes_[node].group, at);
}

void LeaderTimeline::take_office(NodeId id, Ballot term, Time at, EventId event) {
  Node& node = nodes_[id];
  GroupState& group = groups_[node.group];
  const bool campaigned_in_term = term.round > 0 && node.last_campaign_term.value == term.round;
  const bool is_renewal = node.tenure && group.leader == id && !campaigned_in_term;
  election_count_ += !is_renewal;
  mark_as_stating(node.group);
  end_tenure(id, at);
  // Without terms, a second leader replaces the first only if clients wait for one.
  const bool replaces_leader =
      term > group.term || (term == group.term && client_outage_start_ < at);
  if (replaces_leader && group.leader && group.leader != id && !group.failover_start)
    backdate_failover(group, campaigned_in_term ? node.candidate_since : at);
  node.tenure = tenures_.size();
  node.is_unreachable = false;
  tenures_.push_back(
      {{at, Time::max()}, id, node.group, term, event, group.reports_elections, is_renewal});
  in_office_.push_back(id);
  highest_term_ = std::max(highest_term_, term);
  group.term = term;
  for (const NodeId each : in_office_) {
    if (nodes_[each].group == node.group) group.term = std::max(group.term, tenure_of(each)->term);
  }
  update_failover(node.group, at);
}

void LeaderTimeline::end_tenure(NodeId node, Time at) {
  if (const auto tenure = std::exchange(nodes_[node].tenure, {})) tenures_[*tenure].to = at;
  std::erase(in_office_, node);
}

void LeaderTimeline::step_down(NodeId node, Time at) {
  GroupState& group = groups_[nodes_[node].group];
  const bool had_leader = !group.failover_start;
  leave_office(node, at);
  if (had_leader && group.failover_start) backdate_failover(group, at);
}

// Begins a failover in the past, for a leader whose failure shows only now. For example, a leader's
// disk hangs, clients go unserved from 3 s on, and a successor campaigns at 5 s (`latest`). The
// failover then began at 3 s. It never begins before the old leader had started to work.
void LeaderTimeline::backdate_failover(GroupState& group, Time latest) const {
  group.failover_start = std::max(std::min(latest, client_outage_start_), group.working_since);
}

void LeaderTimeline::leave_office(NodeId node, Time at) {
  const Tenure* tenure = tenure_of(node);
  if (tenure == nullptr) return;
  end_tenure(node, at);
  update_failover(tenure->group, at);
  GroupState& group = groups_[tenure->group];
  if (tenure->term < group.term) return;
  set_unaware_followers(group, {});
  if (!group.vacant_since) group.vacant_since = at;
}

// Begins or ends a failover, if the group has lost or gained a working leader.
void LeaderTimeline::update_failover(std::size_t index, Time at) {
  GroupState& group = groups_[index];
  const auto working = std::ranges::find_if(in_office_, [&](NodeId node) {
    return nodes_[node].group == index && !nodes_[node].is_unreachable &&
           tenure_of(node)->term >= group.term;
  });
  if (working == in_office_.end()) {
    if (group.leader && !group.failover_start) group.failover_start = at;
    return;
  }
  if (group.failover_start)
    complete_failovers_.push_back({{*group.failover_start, at}, index, group.leader});
  if (group.failover_start || group.leader != *working) group.working_since = at;
  group.failover_start.reset();
  group.leader = *working;
}

// --- Results -------------------------------------------------------------------------------------

const Tenure* LeaderTimeline::tenure_of(NodeId id) const {
  const Node* node = nodes_.find(id);
  return node != nullptr && node->tenure ? &tenures_[*node->tenure] : nullptr;
}

const Tenure* LeaderTimeline::latest_election(NodeId member, EventId last) const {
  const Node* node = nodes_.find(member);
  const Tenure* latest = nullptr;
  for (const Tenure& each : tenures_) {
    if (node == nullptr || each.group != node->group || each.election > last) continue;
    if (latest == nullptr || each.term >= latest->term) latest = &each;
  }
  return latest;
}

Time LeaderTimeline::in_office_since() const {
  for (const NodeId node : in_office_) {
    if (tenure_of(node)->term == highest_term_) return tenure_of(node)->from;
  }
  return Time::max();
}

std::vector<Failover> LeaderTimeline::failovers(Time now) const {
  std::vector<Failover> all;
  // A backdated failover may begin where the previous one ended. The leader between them has then
  // never worked, so the two are merged.
  const auto add = [&](const Failover& next) {
    const auto last = std::ranges::find(all.rbegin(), all.rend(), next.group, &Failover::group);
    if (last == all.rend() || last->to < next.from) return all.push_back(next);
    last->to = next.to;
    last->is_complete = next.is_complete;
  };
  for (const Failover& each : complete_failovers_) add(each);
  for (std::size_t g = 0; g < groups_.size(); ++g) {
    if (const std::optional<Time> failover_start = groups_[g].failover_start)
      add({{*failover_start, now}, g, groups_[g].leader, /*is_complete=*/false});
  }
  return all;
}

// --- Followers -----------------------------------------------------------------------------------

void LeaderTimeline::await_followers(NodeId leader, std::vector<NodeId> followers) {
  const Tenure& tenure = *tenure_of(leader);
  GroupState& group = groups_[tenure.group];
  if (!group.vacant_since || tenure.term < group.term) return;
  group.new_leader_tenure = tenure;
  set_unaware_followers(group, std::move(followers));
  if (group.unaware_followers.empty()) record_leader_change(group, tenure.from);
}

void LeaderTimeline::received(NodeId node, NodeId from, EventId sent_in, Time at) {
  const Tenure& new_leader_tenure = groups_[nodes_[node].group].new_leader_tenure;
  if (from == new_leader_tenure.node && sent_in >= new_leader_tenure.election)
    stop_awaiting_follower(node, at);
}

void LeaderTimeline::set_unaware_followers(GroupState& group, std::vector<NodeId> followers) {
  unaware_follower_count_ -= group.unaware_followers.size();
  unaware_follower_count_ += followers.size();
  group.unaware_followers = std::move(followers);
}

void LeaderTimeline::stop_awaiting_follower(NodeId follower, Time at) {
  GroupState& group = groups_[nodes_[follower].group];
  if (std::erase(group.unaware_followers, follower) == 0) return;
  --unaware_follower_count_;
  if (group.unaware_followers.empty()) record_leader_change(group, at);
}

void LeaderTimeline::record_leader_change(GroupState& group, Time at) {
  const Time start = *std::exchange(group.vacant_since, {});
  const LeaderChange change{
      group.new_leader_tenure.from - start, at - start, {group.new_leader_tenure.term.round}};
  if (!longest_change_ || change.followed > longest_change_->followed) longest_change_ = change;
}

}  // namespace ballast
