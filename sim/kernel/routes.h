// The shortest paths through a graph of nodes and routers. topology.h states the rules of routing.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "sim/base/link_set.h"

namespace ballast {

// Holds the routes for one state of the graph, and never changes.
//
// No state is kept for each pair. A *leaf* is a vertex with a single edge, such as a node at its
// router or an outer node of a star. All its routes lead through its neighbour, so only the other
// vertices, the *hubs*, have routing tables. A table has one entry for each range of consecutive
// destinations with the same next hop, so a node of a ring needs at most three.
class Routes {
 public:
  // The greatest weight of an edge is three days, in nanoseconds. A cut adds as much to an edge.
  static constexpr std::int64_t max_weight = std::int64_t{1} << 48;

  struct Edge {
    NodeId a;
    NodeId b;
    std::int64_t weight = 1;  // It is at least 1, so that every hop reduces the distance.
    bool is_cut = false;
  };

  // The vertices are numbered from 1. The first `nodes` of them are nodes, and the rest routers.
  Routes(std::uint32_t vertices, std::uint32_t nodes, std::span<const Edge> edges);

  // Whether messages to the node `to` need a route, because the pair has no link that they use.
  bool is_routed(NodeId from, NodeId to) const;
  // Returns the first hop of the shortest path between two different vertices, or no node if there
  // is no path.
  NodeId next_hop(NodeId from, NodeId to) const;
  // Returns the neighbour of a leaf, and any other vertex itself.
  NodeId hub_of(NodeId vertex) const { return vertices_[vertex.value].hub; }

  // Returns the routed pairs of nodes that have one of these links as a hop.
  LinkSet pairs_over(const LinkSet& hops) const;
  // Returns the hops of the routed pairs among these nodes, each with its lower end first.
  std::set<std::pair<NodeId, NodeId>> hops_among(std::span<const NodeId> nodes) const;

  // Sums up a value along the shortest path from each vertex to `to`. The paths form a tree, so
  // this calls `add(rest, here, next)` only once for each vertex. The index of the result is the
  // vertex, and a vertex without a path has no value.
  template <class T, class Add>
  std::vector<std::optional<T>> accumulate_towards(NodeId to, Add add) const {
    std::vector<std::optional<T>> sums(vertices_.size());
    sums[to.value] = T{};
    std::vector<NodeId> unknown;
    for (NodeId from{1}; from.value < vertices_.size(); from = from.next()) {
      if (from == to || !next_hop(from, to)) continue;
      NodeId next = from;
      for (; !sums[next.value].has_value(); next = next_hop(next, to)) unknown.push_back(next);
      for (; !unknown.empty(); unknown.pop_back()) {
        const NodeId here = unknown.back();
        sums[here.value] = add(*sums[next.value], here, next);
        next = here;
      }
    }
    return sums;
  }

 private:
  // The hubs from `first` up to that of the next entry are reached through `via`.
  struct TableEntry {
    NodeId first;
    NodeId via;
  };
  struct Vertex {
    NodeId hub;
    std::vector<NodeId> leaves;  // Routers are not listed, because no message is addressed to one.
    // Messages to these neighbours use their own edge, even if some route is shorter. The list is
    // sorted, and lacks a neighbour whose edge is cut and has a detour.
    std::vector<NodeId> direct;
    std::vector<TableEntry> table;
  };

  void find_leaves(std::span<const Edge> edges);
  void fill_tables(std::span<const Edge> edges);

  std::uint32_t nodes_;
  std::vector<Vertex> vertices_;  // The index is the number of the vertex.
  std::vector<NodeId> hubs_;
};

}  // namespace ballast
