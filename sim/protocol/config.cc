#include "sim/protocol/config.h"

#include <algorithm>

#include "sim/protocol/host/process.h"
#include "sim/protocol/host/registry.h"

namespace ballast {

std::uint64_t draw_threshold(Stream& random, std::uint64_t least, std::uint64_t most) {
  return random.below(3) == 0 ? least : log_uniform(random, least + 1, most + 1) - 1;
}

// Of several groups of members, the first stands for the rest of the path.
MessagePath request_path(const std::vector<NodeId>& callers, const std::vector<NodeId>& servers,
                         const Peers& peers) {
  const auto group = std::ranges::find_if(peers.groups, [&](const PeerGroup& each) {
    return std::ranges::binary_search(each.nodes, servers.front());
  });
  const Traits traits = group->traits();
  MessagePath path;
  std::vector<NodeId> members;
  for (const std::string& name : group->members) {
    const PeerGroup* member = peers.find(name);
    if (member != &*group)
      members.insert(members.end(), member->nodes.begin(), member->nodes.end());
  }
  if (traits.forwarding != Forwarding::none && !members.empty()) {
    path = request_path(servers, members, peers);
    if (traits.forwarding == Forwarding::direct) path.pop_back();
  } else {
    const std::size_t hops =
        group->algorithm->options(*group->config).request_hops(group->nodes.size());
    path.assign(hops + 1, hops > 0 ? group->nodes : servers);
  }
  path.insert(path.begin(), callers);
  path.push_back(callers);
  return path;
}

Traits AlgorithmConfig::traits() const { return {}; }
Support AlgorithmConfig::support(Operation) const { return {}; }
std::string AlgorithmConfig::problem() const { return {}; }
std::string AlgorithmConfig::validate(const Peers&) const { return {}; }
std::string AlgorithmConfig::group_problem(const Peers&) const { return {}; }
std::string AlgorithmConfig::connect(const Peers&) { return {}; }
void AlgorithmConfig::notes(const Peers&, Notes) const {}
std::vector<TimeoutOption> AlgorithmConfig::timeouts(const Peers&) const {
  const std::optional<DurationRange> election = traits().election_timeout;
  if (!election) return {};
  return {{"election_timeout", election->min}};
}
std::size_t AlgorithmConfig::request_hops(std::size_t) const {
  return traits().replicates_log ? 2 : 0;
}
std::string AlgorithmConfig::summary(const Peers&) const { return {}; }
KeyMap AlgorithmConfig::route(const Peers&, std::span<const std::string>,
                              std::span<const NodeId>) const {
  return {};
}
void AlgorithmConfig::vary(Stream&, Duration) {}
bool AlgorithmConfig::can_reach(std::size_t) const { return true; }
std::unique_ptr<Process> AlgorithmConfig::sidecar(NodeId) const { return nullptr; }

}  // namespace ballast
