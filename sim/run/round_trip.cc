#include "sim/run/round_trip.h"

#include <algorithm>
#include <variant>

#include "sim/run/run.h"

namespace ballast {
namespace {

// Returns the 99th percentile, capped at max_estimated_wait.
Duration capped_p99(const Distribution& distribution) {
  return std::min(distribution.at(~std::uint64_t{0} / 100 * 99), max_estimated_wait);
}

// Sets every latency to its 99th percentile and removes all loss.
NetworkSpec at_its_slowest(NetworkSpec network) {
  const auto slow = [](Distribution& distribution) {
    distribution = Distribution::constant(capped_p99(distribution));
  };
  slow(network.latency);
  for (ZoneLatency& each : network.zone_latency) slow(each.latency);
  for (LinkSpec& each : network.links) {
    if (each.latency) slow(*each.latency);
    each.loss.reset();
  }
  if (auto* graph = std::get_if<EdgeList>(&network.topology)) {
    for (Edge& each : graph->edges) {
      if (each.latency) slow(*each.latency);
    }
  }
  if (auto* graph = std::get_if<RouterGraph>(&network.topology)) {
    for (RouterLink& each : graph->links) {
      slow(each.latency);
      each.loss = {};
    }
  }
  network.loss = {};
  network.messages.clear();
  return network;
}

// Returns the latency of the slowest path between two servers.
Duration slowest_path(const Scenario& scenario) {
  const NetworkSpec& spec = scenario.network;
  const bool are_links_equal = std::holds_alternative<FullMesh>(spec.topology) &&
                               spec.zone_latency.empty() && spec.links.empty();
  if (are_links_equal) return capped_p99(spec.latency);
  Scenario slow = scenario;
  slow.network = at_its_slowest(spec);
  Network network = build_world(slow).network();
  const std::uint32_t servers = scenario.server_count();
  Time latest_arrival;
  for (std::uint32_t from = 1; from <= servers; ++from) {
    for (std::uint32_t to = 1; to <= servers; ++to) {
      const Delivery delivery = network.send({from}, {to}, Time{});
      if (delivery.arrivals > 0) latest_arrival = std::max(latest_arrival, delivery.at[0]);
    }
  }
  return std::min(latest_arrival - Time{}, max_estimated_wait);
}

}  // namespace

Duration round_trip(const Scenario& scenario) {
  Duration flush = capped_p99(scenario.disk.flush);
  Duration cpu_time;
  for (const NodeGroup& group : scenario.groups) {
    flush = std::max(flush, capped_p99(scenario.disk_of(group).flush));
    const CpuSpec& cpu = scenario.cpu_of(group);
    const Duration cpu_per_peer = capped_p99(cpu.receive) + capped_p99(cpu.send);
    cpu_time =
        std::max(cpu_time, std::min(cpu_per_peer, max_estimated_wait / group.count) * group.count);
  }
  return (slowest_path(scenario) + flush + cpu_time) * 2;
}

}  // namespace ballast
