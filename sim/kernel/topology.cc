#include "sim/kernel/topology.h"

#include <set>
#include <utility>

#include "sim/base/random.h"

namespace ballast {
namespace {

std::vector<Edge> edges_of(const TopologySpec& spec, std::uint32_t n, std::uint64_t seed) {
  std::vector<Edge> edges;
  const auto link = [&](std::uint32_t a, std::uint32_t b) { edges.push_back({{a}, {b}, {}}); };
  if (std::holds_alternative<RingGraph>(spec)) {
    for (std::uint32_t k = 1; k < n; ++k) link(k, k + 1);
    if (n > 2) link(n, 1);
  } else if (const auto* star = std::get_if<StarGraph>(&spec)) {
    for (std::uint32_t k = 1; k <= n; ++k) {
      if (k != star->center.value) link(star->center.value, k);
    }
  } else if (const auto* random = std::get_if<RandomGraph>(&spec)) {
    for (std::uint32_t a = 1; a <= n; ++a) {
      for (std::uint32_t b = a + 1; b <= n; ++b) {
        const std::uint64_t pair = (std::uint64_t{a} << 32) | b;
        if (random->probability.happens(draw(stream_key(seed, Purpose::topology, pair), 0))) {
          link(a, b);
        }
      }
    }
  } else if (const auto* list = std::get_if<EdgeList>(&spec)) {
    edges = list->edges;
  }
  return edges;
}

}  // namespace

std::vector<std::string> RouterGraph::routers() const {
  std::vector<std::string> names;
  std::set<std::string_view> known;
  for (const RouterLink& link : links) {
    for (const std::string& end : link.between) {
      if (known.insert(end).second) names.push_back(end);
    }
  }
  return names;
}

void lay_out(const TopologySpec& spec, std::uint32_t nodes, std::uint64_t seed, Network& network,
             std::optional<Duration> convergence) {
  if (std::holds_alternative<FullMesh>(spec)) return;
  for (const Edge& edge : edges_of(spec, nodes, seed)) {
    if (edge.latency) network.change_profiles(LinkSet::between(edge.a, edge.b), {edge.latency});
    network.add_edge(edge.a, edge.b);
  }
  network.start_routing(nodes, convergence);
}

// A message meets the network's own latency, loss and duplication once, on its way to the first
// router.
void lay_out(const RouterGraph& graph, const std::vector<std::string>& places, Network& network,
             std::optional<Duration> convergence) {
  const auto plain = [&](const Distribution& latency, Ratio loss = {}) {
    return ProfileChange{latency, loss, /*duplicate=*/Ratio{}, /*fifo=*/true};
  };
  for (const RouterLink& link : graph.links) {
    const NodeId a = network.router(link.between.front());
    const NodeId b = network.router(link.between.back());
    network.change_profiles(LinkSet::between(a, b), plain(link.latency, link.loss));
    network.add_edge(a, b);
  }
  std::vector<NodeId> routers;
  NodeId node;
  for (const std::string& place : places) {
    node = node.next();
    routers.push_back(network.router(place));
    network.add_edge(node, routers.back());
  }
  network.change_profiles({routers, NodeSet::first(node.value)}, plain({}));
  network.start_routing(node.value, convergence);
}

}  // namespace ballast
