// Network topologies: named graphs, and routing along their shortest paths.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/distribution.h"
#include "sim/kernel/network.h"

namespace ballast {

struct FullMesh {
  static constexpr std::string_view name = "full";
  static constexpr std::string_view doc = "Every node is linked to every other.";
  static constexpr auto fields = Fields{};
};

struct RingGraph {
  static constexpr std::string_view name = "ring";
  static constexpr std::string_view doc = "Each node is linked to the next, and the last to n1.";
  static constexpr auto fields = Fields{};
};

struct StarGraph {
  NodeId center{1};
  static constexpr std::string_view name = "star";
  static constexpr std::string_view doc = "One node is linked to every other.";
  static constexpr auto fields = Fields{
      field("center", &StarGraph::center, "The number of the node in the middle.").at_least(1)};
};

struct RandomGraph {
  Ratio probability{1, 2};
  static constexpr std::string_view name = "random";
  static constexpr std::string_view doc =
      "Each pair is linked with this probability, independently, as the seed decides (Erdos and "
      "Renyi's G(n, p)). Some nodes may be unreachable.";
  static constexpr auto fields = Fields{
      field("probability", &RandomGraph::probability, "The probability that two nodes are linked.")
          .needed()};
};

struct Edge {
  NodeId a;
  NodeId b;
  std::optional<Distribution> latency;
  static constexpr std::string_view name = "edge";
  static constexpr auto fields =
      Fields{field("a", &Edge::a, "One end.").at_least(1).needed(),
             field("b", &Edge::b, "The other end.").at_least(1).needed(),
             field("latency", &Edge::latency, "The delay of this link; by default the network's.")};
};

struct EdgeList {
  std::vector<Edge> edges;
  static constexpr std::string_view name = "edges";
  static constexpr std::string_view doc = "The links, one by one; each works in both directions.";
  static constexpr auto fields = Fields{field("edges", &EdgeList::edges, "The links.").needed()};
};

struct RouterLink {
  std::vector<std::string> between;
  Distribution latency;
  Ratio loss = {};
  static constexpr std::string_view name = "router_link";
  static constexpr auto fields = Fields{
      field("between", &RouterLink::between, "The names of two routers.").needed(),
      field("latency", &RouterLink::latency, "The one-way delay.").needed(),
      field("loss", &RouterLink::loss, "The share of messages that the link loses.").at_most(1)};
};

struct RouterGraph {
  std::string graphml;  // acts when the scenario's file is read; see embed_recordings()
  std::vector<RouterLink> links;
  static constexpr std::string_view name = "routers";
  static constexpr std::string_view doc =
      "A graph of routers, which run no algorithm. Each zone is named after the router to which "
      "its nodes are attached, and every node and client needs a zone. A message takes the "
      "network's latency, plus that of the links on its route.";
  static constexpr auto fields = Fields{
      field("graphml", &RouterGraph::graphml, "The name of a GraphML file that gives the links."),
      field("links", &RouterGraph::links, "The links; each works in both directions.")};

  // In the order of their first links. REQUIRES two ends of each link.
  std::vector<std::string> routers() const;
};

using TopologySpec =
    std::variant<FullMesh, RingGraph, StarGraph, RandomGraph, EdgeList, RouterGraph>;

// Applies a topology other than a RouterGraph to the nodes 1 to `nodes`, which must exist. Any
// further nodes stay linked to all nodes.
//
// Pairs without a direct link use the route with the least sum of median latencies; ties go to the
// next hop with the smaller number. `convergence` after a link is cut in either direction, the
// routes avoid it, also that of its own pair. A pair without another way keeps a route with the
// fewest cut links, and so works again as soon as these heal.
void lay_out(const TopologySpec& spec, std::uint32_t nodes, std::uint64_t seed, Network& network,
             std::optional<Duration> convergence = {});

// The same for routers, which the network must have. Node k is attached to places[k - 1].
void lay_out(const RouterGraph& graph, const std::vector<std::string>& places, Network& network,
             std::optional<Duration> convergence);

}  // namespace ballast
