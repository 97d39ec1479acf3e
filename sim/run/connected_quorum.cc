#include "sim/run/connected_quorum.h"

#include <algorithm>
#include <vector>

namespace ballast {
namespace {

// Searches by backtracking for a fully connected quorum of at least `least` nodes that contains
// `chosen`. Groups are small.
bool extends(const std::vector<NodeId>& candidates, std::size_t from, std::vector<NodeId>& chosen,
             std::size_t least, const Electorate& voters, const Network& network) {
  if (chosen.size() >= least && voters.can_go_on(chosen)) return true;
  const std::size_t missing = least > chosen.size() ? least - chosen.size() : 1;
  for (std::size_t i = from; i + missing <= candidates.size(); ++i) {
    const NodeId node = candidates[i];
    const bool fits = std::all_of(chosen.begin(), chosen.end(), [&](NodeId other) {
      return !network.is_cut(node, other) && !network.is_cut(other, node);
    });
    if (!fits) continue;
    chosen.push_back(node);
    if (extends(candidates, i + 1, chosen, least, voters, network)) return true;
    chosen.pop_back();
  }
  return false;
}

bool has_connected_quorum(const Scenario& scenario, const World& world, const Electorate& voters) {
  const NodeGroup& group = scenario.groups.front();
  const auto works = [&](NodeId node) {
    return world.is_up(node) && !world.is_paused(node) && world.process(node).remembers();
  };
  const Network& network = world.network();
  for (std::uint32_t c = scenario.server_count() + 1; c <= world.node_count(); ++c) {
    const NodeId client{c};
    if (!works(client)) continue;
    std::vector<NodeId> candidates;
    for (std::uint32_t n = 1; n <= group.count; ++n) {
      const bool reached = !network.is_cut(client, {n}) && !network.is_cut({n}, client);
      if (works({n}) && reached) candidates.push_back({n});
    }
    std::vector<NodeId> chosen;
    if (!voters.can_go_on(candidates)) continue;
    if (extends(candidates, 0, chosen, voters.fewest(), voters, network)) return true;
  }
  return false;
}

}  // namespace

bool ConnectedQuorum::update(const RunContext& run) {
  const std::uint64_t invoked = run.observer.history().invoked();
  if (run.observer.changes() != seen_changes_) {
    seen_changes_ = run.observer.changes();
    exists_ = has_connected_quorum(run.scenario, run.world, run.observer.voters().front());
    since_ = run.world.now();
    invoked_before_ = invoked;
  }
  has_requests_ = invoked != invoked_before_;
  return exists_;
}

}  // namespace ballast
