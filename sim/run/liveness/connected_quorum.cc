#include "sim/run/liveness/connected_quorum.h"

#include <algorithm>
#include <span>
#include <vector>

#include "sim/run/liveness/excuses.h"

namespace ballast {
namespace {

bool are_connected(NodeId a, NodeId b, const Network& network) {
  return !network.is_cut(a, b) && !network.is_cut(b, a);
}

// Searches by backtracking for fully connected quorums among the nodes. The first `fixed_count` of
// them are fixed, and connected to all others.
bool contains_connected_quorums(std::vector<NodeId> nodes, std::size_t fixed_count,
                                std::span<const Voters> voters, const Network& network) {
  if (!std::ranges::all_of(voters, [&](const Voters& group) { return group.can_go_on(nodes); }))
    return false;
  for (; fixed_count < nodes.size(); ++fixed_count) {
    const NodeId next = nodes[fixed_count];
    const auto is_disconnected = [&](NodeId other) {
      return other != next && !are_connected(next, other, network);
    };
    if (std::none_of(nodes.begin(), nodes.end(), is_disconnected)) continue;
    std::vector<NodeId> with_next = nodes;
    std::erase_if(with_next, is_disconnected);
    std::erase(nodes, next);
    return contains_connected_quorums(std::move(with_next), fixed_count + 1, voters, network) ||
           contains_connected_quorums(std::move(nodes), fixed_count, voters, network);
  }
  return true;
}

bool has_connected_quorum(const Scenario& scenario, const World& world,
                          std::span<const Voters> voters) {
  const auto can_participate = [&](NodeId node) {
    return world.is_up(node) && !world.is_paused(node) && world.process(node).remembers();
  };
  const std::uint32_t servers = scenario.server_count();
  for (std::uint32_t client = servers + 1; client <= world.node_count(); ++client) {
    if (!can_participate({client})) continue;
    std::vector<NodeId> reached;
    for (std::uint32_t server = 1; server <= servers; ++server) {
      if (can_participate({server}) && are_connected({client}, {server}, world.network()))
        reached.push_back({server});
    }
    if (contains_connected_quorums(std::move(reached), 0, voters, world.network())) return true;
  }
  return false;
}

// Returns the voters of the groups of servers. Real servers need all their nodes unless their
// voters are known and have never changed. Returns nothing if even that may be too few.
std::optional<std::vector<Voters>> certain_voters(const RunView& run) {
  std::vector<Voters> all;
  for (std::size_t g = 0; g < run.scenario.groups.size(); ++g) {
    const Voters& voters = run.observer.voters()[g];
    if (!why_voters_may_be_gone(run, g).empty()) return std::nullopt;
    const bool is_guess = run.scenario.groups[g].traits().black_box &&
                          (!voters.are_stated() || voters.have_changed());
    all.push_back(is_guess
                      ? Voters({.name = {}, .nodes = voters.members(), .quorums = quorum::Grid{1}})
                      : voters);
  }
  return all;
}

}  // namespace

bool ConnectedQuorum::update(const RunView& run) {
  const std::uint64_t invoked = run.observer.history().invoked_count();
  if (run.observer.connectivity_changes() != seen_changes_) {
    seen_changes_ = run.observer.connectivity_changes();
    const std::optional<std::vector<Voters>> voters = certain_voters(run);
    exists_ = voters && has_connected_quorum(run.scenario, run.world, *voters);
    last_change_at_ = run.world.now();
    invoked_before_change_ = invoked;
  }
  has_requests_ = invoked != invoked_before_change_;
  return exists_;
}

}  // namespace ballast
