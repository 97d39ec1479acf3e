#include "sim/kernel/topology.h"

#include <algorithm>
#include <boost/graph/adjacency_list.hpp>
#include <boost/graph/dijkstra_shortest_paths.hpp>
#include <set>
#include <utility>

#include "sim/base/random.h"

namespace ballast {
namespace {

using Weight = std::int64_t;
using Graph =
    boost::adjacency_list<boost::vecS, boost::vecS, boost::undirectedS, boost::no_property,
                          boost::property<boost::edge_weight_t, Weight>>;

constexpr std::uint64_t median = std::uint64_t{1} << 63;

// Far more than any path: 2^62 ns. Sums of a path stay below 2^63.
constexpr Weight unreachable = Weight{1} << 62;
// The greatest weight of a link, three days, and what a cut adds to it. No path has 8,192 links.
constexpr Weight heaviest = Weight{1} << 48;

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
  } else if (const auto* tree = std::get_if<TreeGraph>(&spec)) {
    for (std::uint32_t k = 2; k <= n; ++k) link((k - 2) / tree->arity + 1, k);
  } else if (const auto* grid = std::get_if<GridGraph>(&spec)) {
    for (std::uint32_t k = 1; k <= n; ++k) {
      if (k % grid->columns != 0 && k + 1 <= n) link(k, k + 1);
      if (k + grid->columns <= n) link(k, k + grid->columns);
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

// Gives both directions of a link a latency of its own.
void set_latency(NodeId from, NodeId to, const Distribution& latency, Network& network) {
  LinkProfile profile = network.profile(from, to);
  profile.latency = latency;
  const std::uint16_t number = network.add_profile(std::move(profile));
  network.use_profile(from, to, number);
  network.use_profile(to, from, number);
}

}  // namespace

void Network::add_edge(NodeId a, NodeId b) {
  // At least 1, so that every hop reduces the distance.
  edges_.push_back({a, b, std::clamp<Weight>(profile(a, b).latency.at(median).ns, 1, heaviest)});
  link(a, b).is_edge = link(b, a).is_edge = true;
}

void Network::start_routing(std::uint32_t ends, std::optional<Duration> convergence) {
  ends_ = ends;
  convergence_ = convergence;
  find_routes();
}

void Network::find_routes() {
  ++version_;
  const std::size_t vertices = has_routers() ? nodes_ : ends_;
  const auto is_down = [&](NodeId a, NodeId b) {
    return link(a, b).known_cut || link(b, a).known_cut;
  };
  Graph graph(vertices);
  for (const WeightedEdge& edge : edges_) {
    const Weight weight = edge.weight + (is_down(edge.a, edge.b) ? heaviest : 0);
    boost::add_edge(edge.a.value - 1, edge.b.value - 1, weight, graph);
  }
  const auto weights = boost::get(boost::edge_weight, graph);
  std::vector<Weight> distance(vertices);
  for (std::size_t to = 0; to < ends_; ++to) {
    boost::dijkstra_shortest_paths(graph, to,
                                   boost::distance_map(distance.data()).distance_inf(unreachable));
    for (std::size_t from = 0; from < vertices; ++from) {
      if (from == to) continue;
      // The library's own predecessors depend on its version where paths tie.
      std::size_t via = vertices;
      for (auto [edge, end] = boost::out_edges(from, graph); edge != end; ++edge) {
        const std::size_t neighbour = boost::target(*edge, graph);
        if (distance[neighbour] + weights[*edge] == distance[from]) via = std::min(via, neighbour);
      }
      const NodeId here{static_cast<std::uint32_t>(from + 1)};
      const NodeId there{static_cast<std::uint32_t>(to + 1)};
      Link& pair = link(here, there);
      pair.via = via < vertices ? NodeId{static_cast<std::uint32_t>(via + 1)} : NodeId{};
      pair.routed = !pair.is_edge || (is_down(here, there) && distance[from] < heaviest);
    }
  }
}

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
    if (edge.latency) set_latency(edge.a, edge.b, *edge.latency, network);
    network.add_edge(edge.a, edge.b);
  }
  network.start_routing(nodes, convergence);
}

// A message meets the network's own latency, loss and duplication once, on its way to the first
// router.
void lay_out(const RouterGraph& graph, const std::vector<std::string>& places, Network& network,
             std::optional<Duration> convergence) {
  const auto plain = [&](const Distribution& latency, Ratio loss = {}) {
    return network.add_profile({latency, loss, {}, /*fifo=*/true});
  };
  for (const RouterLink& link : graph.links) {
    const NodeId a = network.router(link.between.front());
    const NodeId b = network.router(link.between.back());
    const std::uint16_t profile = plain(link.latency, link.loss);
    network.use_profile(a, b, profile);
    network.use_profile(b, a, profile);
    network.add_edge(a, b);
  }
  const std::uint16_t last_hop = plain({});
  NodeId node;
  for (const std::string& place : places) {
    node = node.next();
    network.use_profile(network.router(place), node, last_hop);
    network.add_edge(node, network.router(place));
  }
  network.start_routing(node.value, convergence);
}

}  // namespace ballast
