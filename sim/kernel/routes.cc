#include "sim/kernel/routes.h"

#include <algorithm>
#include <boost/graph/adjacency_list.hpp>
#include <boost/graph/dijkstra_shortest_paths.hpp>

#include "sim/base/sort.h"

namespace ballast {
namespace {

using Weight = std::int64_t;
using Graph =
    boost::adjacency_list<boost::vecS, boost::vecS, boost::undirectedS, boost::no_property,
                          boost::property<boost::edge_weight_t, Weight>>;

// A path would need 8,192 cut edges of the greatest weight to be this long.
constexpr Weight unreachable = Weight{1} << 62;

}  // namespace

Routes::Routes(std::uint32_t vertices, std::uint32_t nodes, std::span<const Edge> edges)
    : nodes_(nodes), vertices_(vertices + 1) {
  find_leaves(edges);
  fill_tables(edges);
}

void Routes::find_leaves(std::span<const Edge> edges) {
  for (const Edge& edge : edges) {
    vertices_[edge.a.value].direct.push_back(edge.b);
    vertices_[edge.b.value].direct.push_back(edge.a);
  }
  for (NodeId id{1}; id.value < vertices_.size(); id = id.next()) {
    Vertex& vertex = vertices_[id.value];
    sort_ascending(vertex.direct);
    // Two vertices that have only each other are both hubs.
    const bool is_leaf =
        vertex.direct.size() == 1 && vertices_[vertex.direct.front().value].direct.size() > 1;
    vertex.hub = is_leaf ? vertex.direct.front() : id;
    if (!is_leaf) hubs_.push_back(id);
    if (is_leaf && id.value <= nodes_) vertices_[vertex.hub.value].leaves.push_back(id);
  }
}

// The graph of this function has only the hubs, which it numbers by their places in hubs_.
void Routes::fill_tables(std::span<const Edge> edges) {
  const auto place_of = [&](NodeId hub) {
    return static_cast<std::size_t>(std::ranges::lower_bound(hubs_, hub) - hubs_.begin());
  };
  Graph graph(hubs_.size());
  for (const Edge& edge : edges) {
    if (hub_of(edge.a) != edge.a || hub_of(edge.b) != edge.b) continue;
    const Weight weight = edge.weight + (edge.is_cut ? max_weight : 0);
    boost::add_edge(place_of(edge.a), place_of(edge.b), weight, graph);
  }
  const auto weights = boost::get(boost::edge_weight, graph);
  std::vector<Weight> distance(hubs_.size());
  for (std::size_t to = 0; to < hubs_.size(); ++to) {
    boost::dijkstra_shortest_paths(graph, to,
                                   boost::distance_map(distance.data()).distance_inf(unreachable));
    for (std::size_t from = 0; from < hubs_.size(); ++from) {
      if (from == to) continue;
      Vertex& vertex = vertices_[hubs_[from].value];
      // The library's own predecessors depend on its version where paths tie.
      NodeId via;
      for (auto [edge, end] = boost::out_edges(from, graph); edge != end; ++edge) {
        const std::size_t neighbour = boost::target(*edge, graph);
        const bool is_shortest = distance[neighbour] + weights[*edge] == distance[from];
        if (is_shortest && (!via || hubs_[neighbour] < via)) via = hubs_[neighbour];
        const bool has_detour =
            neighbour == to && weights[*edge] > max_weight && distance[from] < max_weight;
        if (has_detour) std::erase(vertex.direct, hubs_[to]);
      }
      if (vertex.table.empty() || vertex.table.back().via != via)
        vertex.table.push_back({hubs_[to], via});
    }
  }
}

bool Routes::is_routed(NodeId from, NodeId to) const {
  return from != to && from.value < vertices_.size() && to.value <= nodes_ &&
         !std::ranges::binary_search(vertices_[from.value].direct, to);
}

NodeId Routes::next_hop(NodeId from, NodeId to) const {
  const NodeId first_hub = hub_of(from);
  const NodeId last_hub = hub_of(to);
  if (first_hub == last_hub) return from == first_hub ? to : first_hub;
  const std::vector<TableEntry>& table = vertices_[first_hub.value].table;
  const NodeId via =
      std::prev(std::ranges::upper_bound(table, last_hub, {}, &TableEntry::first))->via;
  return via && from != first_hub ? first_hub : via;
}

// The routes to a hub and to its leaves differ only in the last hop, so three blocks cover them.
LinkSet Routes::pairs_over(const LinkSet& hops) const {
  std::vector<LinkBlock> blocks;
  const auto add = [&](NodeSet from, NodeSet to) {
    if (to.empty()) return;
    if (!blocks.empty() && blocks.back().from == from) {
      blocks.back().to = blocks.back().to | to;
    } else {
      blocks.push_back({std::move(from), std::move(to)});
    }
  };
  for (const NodeId hub : hubs_) {
    const Vertex& vertex = vertices_[hub.value];
    if (hub.value > nodes_ && vertex.leaves.empty()) continue;
    const auto has_hop = accumulate_towards<bool>(hub, [&](bool rest, NodeId here, NodeId next) {
      return rest || hops.contains(here, next);
    });
    std::vector<NodeId> all_senders;
    std::vector<NodeId> senders_over_hops;
    for (NodeId from{1}; from.value <= nodes_; from = from.next()) {
      if (from == hub || !has_hop[from.value].has_value()) continue;
      all_senders.push_back(from);
      if (*has_hop[from.value]) senders_over_hops.push_back(from);
    }
    std::vector<NodeId> leaves_behind_hops;
    std::vector<NodeId> other_leaves;
    for (const NodeId leaf : vertex.leaves)
      (hops.contains(hub, leaf) ? leaves_behind_hops : other_leaves).push_back(leaf);
    if (hub.value <= nodes_) add(NodeSet(senders_over_hops) - vertex.direct, hub);
    add(senders_over_hops, other_leaves);
    add(all_senders, leaves_behind_hops);
  }
  return LinkSet(std::move(blocks));
}

std::set<std::pair<NodeId, NodeId>> Routes::hops_among(std::span<const NodeId> nodes) const {
  std::set<std::pair<NodeId, NodeId>> hops;
  std::set<NodeId> hubs_of_visited_leaves;
  for (const NodeId to : nodes) {
    if (to.value > nodes_) continue;
    // A further leaf of a hub would add only its own edge, which it has already added as a sender.
    if (hub_of(to) != to && !hubs_of_visited_leaves.insert(hub_of(to)).second) continue;
    std::vector<bool> is_visited(vertices_.size());
    for (NodeId here : nodes) {
      if (!is_routed(here, to) || !next_hop(here, to)) continue;
      while (here != to && !is_visited[here.value]) {
        is_visited[here.value] = true;
        const NodeId next = next_hop(here, to);
        hops.insert(std::minmax(here, next));
        here = next;
      }
    }
  }
  return hops;
}

}  // namespace ballast
