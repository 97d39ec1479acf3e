#include "sim/scenario/network.h"

#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "sim/load/dialect.h"

namespace ballast {
namespace {

void apply_zones(const NetworkSpec& spec, const std::vector<Group>& groups, Network& network) {
  const auto nodes_in_zone = [&](const std::string& name) {
    for (const ZoneSpec& each : spec.zones) {
      if (each.zone == name) return named_nodes(each.nodes, groups);
    }
    return std::vector<NodeId>{};
  };
  for (const ZoneLatency& each : spec.zone_latency) {
    const std::vector<NodeId> a = nodes_in_zone(each.zones.front());
    const std::vector<NodeId> b = nodes_in_zone(each.zones.back());
    const std::uint16_t profile =
        network.add_profile({each.latency, spec.loss, spec.duplicate, spec.fifo});
    for (const NodeId x : a) {
      for (const NodeId y : b) {
        network.use_profile(x, y, profile);
        network.use_profile(y, x, profile);
      }
    }
  }
}

void apply_links(const NetworkSpec& spec, const std::vector<Group>& groups, Network& network) {
  for (const LinkSpec& link : spec.links) {
    if (!link.changes_profile()) continue;
    // Links that shared a profile also share the changed profile.
    std::map<std::uint16_t, std::uint16_t> new_profile_by_old;
    const auto change = [&](NodeId from, NodeId to) {
      const auto [number, is_new] =
          new_profile_by_old.try_emplace(network.profile_number(from, to));
      if (is_new) {
        LinkProfile profile = network.profile(from, to);
        if (link.latency) profile.latency = *link.latency;
        if (link.loss) profile.loss = *link.loss;
        if (link.duplicate) profile.duplicate = *link.duplicate;
        if (link.fifo) profile.fifo = *link.fifo;
        number->second = network.add_profile(std::move(profile));
      }
      network.use_profile(from, to, number->second);
    };
    for (const NodeId from : named_nodes(link.from, groups)) {
      for (const NodeId to : named_nodes(link.to, groups)) {
        if (from == to) continue;
        change(from, to);
        if (link.both_ways) change(to, from);
      }
    }
  }
}

// A client protocol such as Maelstrom's may prescribe the latency between clients and servers. If
// so, this applies it to those links in place of network.latency.
void apply_client_latency(const Scenario& scenario, std::uint32_t nodes, LinkProfile profile,
                          Network& network) {
  const std::optional<Duration> latency =
      scenario.dialect() ? scenario.dialect()->client_latency() : std::nullopt;
  if (!latency) return;
  profile.latency = Distribution::constant(*latency);
  const std::uint16_t client_profile = network.add_profile(std::move(profile));
  for (NodeId server{1}; server.value <= scenario.server_count(); ++server.value) {
    for (NodeId client{scenario.server_count() + 1}; client.value <= nodes; ++client.value) {
      network.use_profile(server, client, client_profile);
      network.use_profile(client, server, client_profile);
    }
  }
}

// Sets every latency to this percentile and removes all loss.
NetworkSpec with_constant_latencies(NetworkSpec network, std::uint64_t percent) {
  const auto fix = [&](Distribution& distribution) {
    distribution = Distribution::constant(capped_percentile(distribution, percent));
  };
  fix(network.latency);
  for (ZoneLatency& each : network.zone_latency) fix(each.latency);
  for (LinkSpec& each : network.links) {
    if (each.latency) fix(*each.latency);
    each.loss.reset();
  }
  if (auto* graph = std::get_if<EdgeList>(&network.topology)) {
    for (Edge& each : graph->edges) {
      if (each.latency) fix(*each.latency);
    }
  }
  if (auto* graph = std::get_if<RouterGraph>(&network.topology)) {
    for (RouterLink& each : graph->links) {
      fix(each.latency);
      each.loss = {};
    }
  }
  network.loss = {};
  network.messages.clear();
  return network;
}

}  // namespace

Network network_of(const Scenario& scenario, const NetworkSpec& spec,
                   const std::vector<Group>& groups) {
  const std::uint32_t nodes = scenario.server_count() + scenario.client_count();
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
  apply_client_latency(scenario, nodes, default_profile, network);
  apply_zones(spec, groups, network);
  lay_out(spec.topology, scenario.server_count(), scenario.seed, network, spec.convergence);
  apply_links(spec, groups, network);
  return network;
}

Duration capped_percentile(const Distribution& distribution, std::uint64_t percent) {
  return std::min(distribution.at(~std::uint64_t{0} / 100 * percent), max_estimated_wait);
}

PathLatencies::PathLatencies(const Scenario& scenario, std::uint64_t percent) {
  const NetworkSpec& spec = scenario.network;
  if (std::holds_alternative<FullMesh>(spec.topology) && spec.zone_latency.empty() &&
      spec.links.empty()) {
    common_ = capped_percentile(spec.latency, percent);
  } else {
    network_ = network_of(scenario, with_constant_latencies(spec, percent), scenario.node_groups());
  }
}

std::optional<Duration> PathLatencies::between(NodeId from, NodeId to) {
  if (common_) return common_;
  const Delivery delivery = network_->send(from, to, Time{});
  if (delivery.arrivals == 0) return std::nullopt;
  return std::min(delivery.at[0] - Time{}, max_estimated_wait);
}

}  // namespace ballast
