// Compares the routes and the profiles of links with plain tables of all pairs, on random inputs.
#include "sim/kernel/routes.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "sim/base/random.h"
#include "sim/kernel/link_profiles.h"

namespace ballast::routes_test {
namespace {

using Pair = std::pair<NodeId, NodeId>;

constexpr std::uint32_t vertex_count = 9;
const std::vector<NodeId> all_vertices = NodeSet::first(vertex_count).nodes();

std::vector<NodeId> random_subset(Stream& random, std::uint32_t count = vertex_count) {
  std::vector<NodeId> chosen;
  for (const NodeId each : NodeSet::first(count).nodes()) {
    if (random.below(2) == 0) chosen.push_back(each);
  }
  return chosen;
}

LinkSet random_links(Stream& random) {
  const NodeSet from = random_subset(random);
  return {from, random_subset(random)};
}

// The graphs are sparse and their weights small, so that they have leaves, islands and ties.
std::vector<Routes::Edge> random_edges(Stream& random) {
  std::vector<Routes::Edge> edges;
  for (const NodeId a : all_vertices) {
    for (const NodeId b : all_vertices) {
      if (a >= b || random.below(4) != 0) continue;
      const auto weight = static_cast<std::int64_t>(1 + random.below(4));
      edges.push_back({a, b, weight, random.below(6) == 0});
    }
  }
  return edges;
}

// Follows the rules of topology.h, with the algorithm of Floyd and Warshall.
struct AllPairs {
  explicit AllPairs(const std::vector<Routes::Edge>& edges) {
    for (const auto& [a, b, weight, is_cut] : edges)
      weights[{a, b}] = weights[{b, a}] = weight + (is_cut ? Routes::max_weight : 0);
    distances = weights;
    for (const NodeId each : all_vertices) distances[{each, each}] = 0;
    for (const NodeId via : all_vertices) {
      for (const NodeId a : all_vertices) {
        for (const NodeId b : all_vertices) {
          if (!distances.contains({a, via}) || !distances.contains({via, b})) continue;
          const std::int64_t sum = distances[{a, via}] + distances[{via, b}];
          if (!distances.contains({a, b}) || sum < distances[{a, b}]) distances[{a, b}] = sum;
        }
      }
    }
  }

  bool is_routed(Pair pair) {
    return !weights.contains(pair) ||
           (weights[pair] > Routes::max_weight && distances[pair] < Routes::max_weight);
  }
  NodeId next_hop(NodeId from, NodeId to) {
    if (!distances.contains({from, to})) return {};
    return *std::ranges::find_if(all_vertices, [&](NodeId via) {
      return weights.contains({from, via}) &&
             weights[{from, via}] + distances[{via, to}] == distances[{from, to}];
    });
  }
  std::vector<Pair> hops(NodeId from, NodeId to) {
    std::vector<Pair> path;
    if (!is_routed({from, to}) || !next_hop(from, to)) return path;
    for (; from != to; from = path.back().second) path.emplace_back(from, next_hop(from, to));
    return path;
  }

  std::map<Pair, std::int64_t> weights;
  std::map<Pair, std::int64_t> distances;
};

TEST_CASE("the routes of random graphs agree with a table of all pairs") {
  for (std::uint32_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    Stream random(seed, Purpose::topology, 0);
    const std::uint32_t nodes = vertex_count - seed % 4;
    const std::vector<Routes::Edge> edges = random_edges(random);
    const Routes routes(vertex_count, nodes, edges);
    AllPairs expected(edges);
    const LinkSet faulty = random_links(random);
    const LinkSet affected = routes.pairs_over(faulty);
    const NodeSet core = random_subset(random, nodes);
    std::set<Pair> hops_of_core;
    for (const NodeId from : NodeSet::first(nodes).nodes()) {
      for (const NodeId to : (NodeSet::first(nodes) - from).nodes()) {
        REQUIRE(routes.is_routed(from, to) == expected.is_routed({from, to}));
        REQUIRE(routes.next_hop(from, to).value == expected.next_hop(from, to).value);
        bool has_faulty_hop = false;
        for (const auto& [a, b] : expected.hops(from, to)) {
          has_faulty_hop |= faulty.contains(a, b);
          if (core.contains(from) && core.contains(to)) hops_of_core.insert(std::minmax(a, b));
        }
        REQUIRE(affected.contains(from, to) == has_faulty_hop);
      }
    }
    REQUIRE((routes.hops_among(core.nodes()) == hops_of_core));
  }
}

TEST_CASE("each property of a link comes from the last rule that sets it") {
  for (std::uint32_t seed = 0; seed < 50; ++seed) {
    Stream random(seed, Purpose::topology, 0);
    LinkProfiles profiles{LinkProfile{}};
    std::map<Pair, LinkProfile> expected;
    for (std::uint32_t rule = 1; rule <= 8; ++rule) {
      const LinkSet links = random_links(random);
      ProfileChange change;
      if (random.below(2) == 0) change.latency = Distribution::constant(Duration{rule});
      if (random.below(2) == 0) change.loss = Ratio{rule, 11};
      profiles.add(links, change);
      for (const NodeId from : all_vertices) {
        for (const NodeId to : (NodeSet(all_vertices) - from).nodes()) {
          LinkProfile& wanted = expected[{from, to}];
          if (links.contains(from, to) && change.latency) wanted.latency = *change.latency;
          if (links.contains(from, to) && change.loss) wanted.loss = *change.loss;
          const LinkProfile& found = profiles[profiles.number_of(from, to)];
          REQUIRE((found.latency.min() == wanted.latency.min() && found.loss == wanted.loss));
          REQUIRE((profiles.latency(from, to).min() == wanted.latency.min()));
        }
      }
    }
  }
}

}  // namespace
}  // namespace ballast::routes_test
