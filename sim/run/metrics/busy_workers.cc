#include "sim/run/metrics/busy_workers.h"

namespace ballast {
namespace {

std::uint64_t busy_millionths(NodeId node, const World& world) {
  if (!world.is_up(node)) return 0;
  const Ratio share = world.process(node).busy_share().value_or(Ratio{0, 1});
  return static_cast<std::uint64_t>(Wide{share.numerator} * 1'000'000 / share.denominator);
}

}  // namespace

void BusyWorkers::Server::set_share(std::uint64_t next, Time at) {
  busy += Wide{share} * static_cast<Wide>((at - since).ns);
  share = next;
  since = at;
}

BusyWorkers::BusyWorkers(std::uint32_t servers, const World& world) : begun_(world.now()) {
  for (NodeId node{1}; node.value <= servers; node = node.next())
    servers_.push_back({begun_, busy_millionths(node, world)});
}

void BusyWorkers::see(const Occurrence& seen, const World& world) {
  if (last_node_ && last_node_.value <= servers_.size())
    servers_[last_node_.value - 1].set_share(busy_millionths(last_node_, world), last_at_);
  last_node_ = seen.node;
  last_at_ = seen.at;
}

void BusyWorkers::replace_estimates(std::vector<BusyResources>& servers, const World& world) const {
  for (NodeId node{1}; node.value <= servers.size(); node = node.next()) {
    if (!world.process(node).busy_share()) continue;
    Server server = servers_[node.value - 1];
    if (node == last_node_) server.set_share(busy_millionths(node, world), last_at_);
    server.set_share(0, world.now());
    const auto share =
        static_cast<std::uint64_t>(server.busy / static_cast<Wide>((world.now() - begun_).ns));
    servers[node.value - 1][static_cast<std::size_t>(Resource::workers)] = {node, share};
  }
}

}  // namespace ballast
