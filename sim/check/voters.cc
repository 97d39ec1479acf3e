#include "sim/check/voters.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

namespace ballast {

bool has_majority(std::uint64_t voters, const std::vector<NodeId>& nodes) {
  const std::uint64_t present = voters & Memberships::set_of(nodes);
  return static_cast<std::size_t>(std::popcount(present)) >=
         majority(static_cast<std::size_t>(std::popcount(voters)));
}

Voters::Voters(Group group) : group_(std::move(group)) {
  for (const NodeId node : group_.nodes) known_[node] = {};
  if (!group_.black_box || group_.black_box->first_voters == 0) return;
  std::vector<NodeId> first = group_.nodes;
  first.resize(std::min<std::size_t>(first.size(), group_.black_box->first_voters));
  set_for_all(Memberships::set_of(first));
}

bool Voters::set_for_all(std::uint64_t voters) {
  const std::uint64_t before = std::exchange(voters_of_black_box_, voters);
  if (voters == before) return false;
  are_stated_ = true;
  have_changed_ |= before != 0;
  const bool do_all_vote = static_cast<std::size_t>(std::popcount(voters)) == group_.nodes.size();
  present_.clear();
  if (!do_all_vote) present_ = {{0, voters, 0}};
  for (const NodeId node : group_.nodes) known_[node] = {present_};
  return true;
}

bool Voters::hear(const CommandAnswered& answer) {
  if (!group_.black_box || group_.black_box->first_voters == 0 || answer.outcome != Outcome::ok)
    return false;
  const std::uint64_t node =
      Memberships::set_of({NodeId{static_cast<std::uint32_t>(answer.value)}});
  switch (answer.command) {
    case Administration::add_voter:
      return set_for_all(voters_of_black_box_ | node);
    case Administration::remove:
      return set_for_all(voters_of_black_box_ & ~node);
    case Administration::set_voters:
      return set_for_all(static_cast<std::uint64_t>(answer.value));
    default:
      return false;
  }
}

bool Voters::hear(const StatedFact& heard) {
  if (group_.black_box) {
    const auto* logged = heard.fact->get_if<Reconfigured>();
    return logged != nullptr && logged->voters != 0 && set_for_all(logged->voters);
  }
  if (!take(heard)) return false;
  if (!leader_ || leader_ == heard.node) present_ = known_[heard.node].sets;
  return true;
}

bool Voters::note_election(NodeId leader) {
  if (group_.black_box) return false;
  leader_ = leader;
  return std::exchange(present_, known_[leader].sets) != known_[leader].sets;
}

bool Voters::take(const StatedFact& heard) {
  Known& known = known_[heard.node];
  are_stated_ = are_stated_ || heard.fact->is<Reconfigured>() || heard.fact->is<VotersChanged>();
  if (const auto* reconfigured = heard.fact->get_if<Reconfigured>())
    return take(*reconfigured, heard.node);
  if (heard.fact->is<SnapshotInstalled>()) return forget(heard.node);
  if (const auto* changed = heard.fact->get_if<VotersChanged>()) return take(*changed, known);
  if (const auto* executed = heard.fact->get_if<Executed>()) {
    return pass(executed->slot.value, known);
  }
  const auto* checkpointed = heard.fact->get_if<Checkpointed>();
  return checkpointed != nullptr && pass(checkpointed->slot.value, known);
}

bool Voters::forget(NodeId node) {
  if (group_.black_box) return false;
  if (leader_ == node) leader_ = NodeId{};
  const bool knew = !counts_all(node);
  known_[node] = {};
  return knew;
}

bool Voters::take(const Reconfigured& reconfigured, NodeId node) {
  std::vector<VoterSet>& known = known_[node].sets;
  if (group_.removed_nodes_leave) {
    if (reconfigured.index > newest_.index) newest_ = {reconfigured};
    const bool was_voter = known.empty() || Memberships::has(known.back().voters, node);
    if (Memberships::Stated{reconfigured}.is_member(node)) {
      std::erase(removed_, node);
    } else if (was_voter && reconfigured.index) {
      removed_.push_back(node);
    }
  }
  std::vector<VoterSet> sets;
  if (reconfigured.voters != 0) sets = {{0, reconfigured.voters, reconfigured.outgoing}};
  return std::exchange(known, sets) != sets;
}

bool Voters::take(const VotersChanged& changed, Known& known) {
  // Before the first change all members are voters. A node that has executed nothing since it
  // booted states again what holds from now on.
  if (known.sets.empty() && changed.from && known.executed > 0) known.sets.push_back({});
  const VoterSet voters{changed.from.value, changed.voters, 0};
  const auto later = std::find_if(known.sets.begin(), known.sets.end(),
                                  [&](const VoterSet& each) { return each.from >= voters.from; });
  const bool is_new = later == known.sets.end() || later->from != voters.from;
  const bool differs = is_new || *later != voters;
  if (is_new) {
    known.sets.insert(later, voters);
  } else {
    *later = voters;
  }
  pass(known.executed, known);
  return differs;
}

// Drops the sets of voters whose slots have all been executed.
bool Voters::pass(std::uint64_t executed, Known& known) {
  known.executed = std::max(known.executed, executed);
  if (known.sets.size() < 2) return false;
  const auto first_left =
      std::find_if(known.sets.begin() + 1, known.sets.end(),
                   [&](const VoterSet& each) { return each.from > known.executed + 1; }) -
      1;
  const bool any = first_left != known.sets.begin();
  known.sets.erase(known.sets.begin(), first_left);
  return any;
}

bool Voters::is_quorum(Phase phase, const std::vector<NodeId>& some, NodeId node) const {
  const std::vector<VoterSet>& sets = known_.find(node)->sets;
  if (sets.empty()) return group_.is_quorum(phase, some);
  return std::all_of(sets.begin(), sets.end(), [&](const VoterSet& each) {
    if (each.voters == 0) return group_.is_quorum(phase, some);
    return has_majority(each.voters, some) &&
           (each.outgoing == 0 || has_majority(each.outgoing, some));
  });
}

std::vector<NodeId> Voters::present() const {
  std::vector<NodeId> voters = group_.nodes;
  if (present_.empty()) return voters;
  std::erase_if(voters, [&](NodeId node) {
    return std::ranges::none_of(present_, [&](const VoterSet& each) {
      return each.voters == 0 || Memberships::has(each.voters | each.outgoing, node);
    });
  });
  return voters;
}

bool Voters::can_go_on(std::vector<NodeId> nodes) const {
  std::erase_if(nodes, [&](NodeId node) {
    return !std::binary_search(group_.nodes.begin(), group_.nodes.end(), node) ||
           std::ranges::count(removed_, node) > 0 || !newest_.is_member(node);
  });
  std::vector<NodeId> left;
  while (!nodes.empty()) {
    std::optional<bool> of_all;  // the answer for every node that counts the whole group
    for (const NodeId node : nodes) {
      const bool goes_on = of_all && counts_all(node) ? *of_all
                                                      : is_quorum(Phase::one, nodes, node) &&
                                                            is_quorum(Phase::two, nodes, node);
      if (counts_all(node)) of_all = goes_on;
      if (goes_on) left.push_back(node);
    }
    if (left.size() == nodes.size()) return true;
    std::swap(nodes, left);
    left.clear();
  }
  return false;
}

std::size_t Voters::fewest() const {
  const bool all = std::all_of(group_.nodes.begin(), group_.nodes.end(),
                               [&](NodeId node) { return counts_all(node); });
  return all ? ballast::fewest(group_.quorums, group_.nodes.size()) : 1;
}

}  // namespace ballast
