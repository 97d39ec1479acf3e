#include "sim/scenario/network.h"

#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "sim/base/sort.h"
#include "sim/load/dialect.h"

namespace ballast {
namespace {

void apply_zones(const NetworkSpec& spec, const std::vector<Group>& groups, Network& network) {
  if (spec.zone_latency.empty()) return;
  std::map<std::string_view, NodeSet> zones;
  for (const ZoneSpec& each : spec.zones) zones.emplace(each.zone, named_nodes(each.nodes, groups));
  for (const ZoneLatency& each : spec.zone_latency) {
    network.change_profiles(LinkSet::between(zones[each.zones.front()], zones[each.zones.back()]),
                            {each.latency});
  }
}

void apply_links(const NetworkSpec& spec, const std::vector<Group>& groups, Network& network) {
  for (const LinkSpec& link : spec.links) {
    if (!link.changes_profile()) continue;
    const NodeSet from = named_nodes(link.from, groups);
    const NodeSet to = named_nodes(link.to, groups);
    network.change_profiles(link.both_ways ? LinkSet::between(from, to) : LinkSet(from, to),
                            {link.latency, link.loss, link.duplicate, link.fifo});
  }
}

// A client protocol such as Maelstrom's may prescribe the latency between clients and servers. If
// so, this applies it to those links in place of network.latency.
void apply_client_latency(const Scenario& scenario, std::uint32_t nodes, Network& network) {
  const std::optional<Duration> latency =
      scenario.dialect() ? scenario.dialect()->client_latency() : std::nullopt;
  if (!latency) return;
  const NodeSet servers = NodeSet::first(scenario.server_count());
  network.change_profiles(LinkSet::between(servers, NodeSet::first(nodes) - servers),
                          {Distribution::constant(*latency)});
}

// Sets every latency to this percentile.
NetworkSpec with_constant_latencies(NetworkSpec network, std::uint64_t percent) {
  const auto fix = [&](Distribution& distribution) {
    distribution = Distribution::constant(capped_percentile(distribution, percent));
  };
  fix(network.latency);
  for (ZoneLatency& each : network.zone_latency) fix(each.latency);
  for (LinkSpec& each : network.links) {
    if (each.latency) fix(*each.latency);
  }
  if (auto* graph = std::get_if<EdgeList>(&network.topology)) {
    for (Edge& each : graph->edges) {
      if (each.latency) fix(*each.latency);
    }
  }
  if (auto* graph = std::get_if<RouterGraph>(&network.topology)) {
    for (RouterLink& each : graph->links) fix(each.latency);
  }
  return network;
}

// Servers are interchangeable if the same rules name them, and if they hang on the same hub of the
// graph. Returns two of each kind, so that the paths within a kind are represented too.
std::vector<NodeId> representative_servers(const Network& network, std::uint32_t servers) {
  std::map<std::pair<NodeId, LinkProfiles::RulesOfNode>, int> counts;
  std::vector<NodeId> chosen;
  for (NodeId node{1}; node.value <= servers; node = node.next()) {
    const NodeId hub = network.has_routes() ? network.original_routes().hub_of(node) : NodeId{};
    if (hub == node || ++counts[{hub, network.profiles().rules_of(node)}] <= 2)
      chosen.push_back(node);
  }
  return chosen;
}

}  // namespace

Network network_of(const Scenario& scenario, const NetworkSpec& spec,
                   const std::vector<Group>& groups) {
  const std::uint32_t nodes = scenario.node_count();
  const LinkProfile default_profile{spec.latency, spec.loss, spec.duplicate, spec.fifo};
  if (const auto* graph = std::get_if<RouterGraph>(&spec.topology)) {
    std::vector<std::string> zone_by_node(nodes);
    for (const ZoneSpec& zone : spec.zones) {
      for (const NodeId node : named_nodes(zone.nodes, groups))
        zone_by_node[node.value - 1] = zone.zone;
    }
    Network network(scenario.seed, nodes, default_profile, graph->routers());
    lay_out(*graph, zone_by_node, network, spec.convergence);
    return network;
  }
  Network network(scenario.seed, nodes, default_profile);
  apply_client_latency(scenario, nodes, network);
  apply_zones(spec, groups, network);
  lay_out(spec.topology, scenario.server_count(), scenario.seed, network, spec.convergence);
  apply_links(spec, groups, network);
  return network;
}

Duration capped_percentile(const Distribution& distribution, std::uint64_t percent) {
  return std::min(distribution.at(~std::uint64_t{0} / 100 * percent), max_estimated_wait);
}

PathLatencies::PathLatencies(const Scenario& scenario, std::uint64_t percent)
    : servers_(scenario.server_count()) {
  const NetworkSpec& spec = scenario.network;
  if (std::holds_alternative<FullMesh>(spec.topology) && spec.zone_latency.empty() &&
      spec.links.empty()) {
    common_ = capped_percentile(spec.latency, percent);
  } else {
    network_ = network_of(scenario, with_constant_latencies(spec, percent), scenario.node_groups());
  }
}

std::optional<Duration> PathLatencies::between(NodeId from, NodeId to) const {
  if (common_) return common_;
  if (!network_->has_path(from, to)) return std::nullopt;
  return std::min(network_->copy_delay(from, to, /*word=*/0), max_estimated_wait);
}

Duration PathLatencies::slowest() const {
  if (common_) return *common_;
  const auto add_link = [&](Duration rest, NodeId from, NodeId to) {
    return std::min(rest + network_->profiles().latency(from, to).min(), max_estimated_wait);
  };
  std::vector<NodeId> servers = representative_servers(*network_, servers_);
  // If each server has a rule of its own, all are representatives. In a mesh, the one with the
  // slowest rule then usually settles the matter.
  const auto bound = [&](NodeId to) { return network_->profiles().latency_bound(to); };
  sort_by(servers, [&](NodeId to) { return -bound(to).ns; });
  Duration slowest;
  for (const NodeId to : servers) {
    if (!network_->has_routes() && bound(to) <= slowest) break;
    std::vector<std::optional<Duration>> routes;
    if (network_->has_routes())
      routes = network_->original_routes().accumulate_towards<Duration>(to, add_link);
    for (const NodeId from : servers) {
      if (from == to) continue;
      const Duration delay = network_->is_routed(from, to) ? routes[from.value].value_or(Duration{})
                                                           : add_link({}, from, to);
      slowest = std::max(slowest, delay);
    }
  }
  return slowest;
}

}  // namespace ballast
