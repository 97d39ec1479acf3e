// Graphs by name, and the shortest paths through them.
#include "sim/kernel/topology.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "tests/support/print.h"

namespace topology_test {

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr std::uint64_t seed = 7;
constexpr int apart = -1;

// Every link takes 1 ms, so that the time between two nodes is the number of hops.
Network laid_out(const TopologySpec& spec, std::uint32_t nodes, std::uint32_t further = 0,
                 std::uint64_t of = seed) {
  Network network(of, nodes + further, {Distribution::constant(1_ms), {}, {}, false});
  lay_out(spec, nodes, of, network);
  return network;
}

int hops(Network& network, std::uint32_t from, std::uint32_t to) {
  const Delivery delivery = network.send({from}, {to}, {});
  if (delivery.arrivals == 0) {
    CHECK(delivery.reason == DropReason::unreachable);
    return apart;
  }
  return static_cast<int>((delivery.at[0] - Time{}) / 1_ms);
}

// Whether the pair has a link of its own: exactly those that are one hop apart.
std::vector<std::vector<int>> all_hops(const TopologySpec& spec, std::uint32_t nodes,
                                       std::uint64_t of = seed) {
  Network network = laid_out(spec, nodes, 0, of);
  std::vector<std::vector<int>> table(nodes + 1, std::vector<int>(nodes + 1));
  for (std::uint32_t a = 1; a <= nodes; ++a) {
    for (std::uint32_t b = 1; b <= nodes; ++b) table[a][b] = a == b ? 0 : hops(network, a, b);
  }
  return table;
}

int distance(int a, int b) { return std::abs(a - b); }

EdgeList edges(std::vector<Edge> list) { return {std::move(list)}; }
Edge edge(std::uint32_t a, std::uint32_t b, Duration latency) {
  return {{a}, {b}, Distribution::constant(latency)};
}
Time arrival(Network& network, std::uint32_t from, std::uint32_t to) {
  return network.send({from}, {to}, {}).at[0];
}

}  // namespace

TEST_CASE("in a full mesh every pair has a link") {
  for (const auto& row : all_hops(FullMesh{}, 5)) {
    for (const int hops : row) CHECK(hops <= 1);
  }
}

TEST_CASE("in a ring messages go round the shorter way") {
  const int n = 7;
  const auto table = all_hops(RingGraph{}, n);
  for (int a = 1; a <= n; ++a) {
    for (int b = 1; b <= n; ++b) {
      const int way = distance(a, b);
      CHECK(table[static_cast<std::size_t>(a)][static_cast<std::size_t>(b)] ==
            std::min(way, n - way));
    }
  }
}

TEST_CASE("rings of one and two nodes are no trouble") {
  all_hops(RingGraph{}, 1);
  CHECK(all_hops(RingGraph{}, 2)[1][2] == 1);
}

TEST_CASE("in a star all pass through the center") {
  const auto table = all_hops(StarGraph{{3}}, 6);
  for (std::size_t a = 1; a <= 6; ++a) {
    for (std::size_t b = 1; b <= 6; ++b) {
      CHECK(table[a][b] == (a == b ? 0 : a == 3 || b == 3 ? 1 : 2));
    }
  }
}

TEST_CASE("a random graph has the expected number of links, and depends on the seed") {
  const std::uint32_t n = 60;
  const auto links = [&](std::uint64_t of, Ratio probability) {
    int count = 0;
    const auto table = all_hops(RandomGraph{probability}, n, of);
    for (std::uint32_t a = 1; a <= n; ++a) {
      for (std::uint32_t b = a + 1; b <= n; ++b) count += table[a][b] == 1;
    }
    return count;
  };
  // 1770 pairs; a standard deviation is 18.2 at 1/4.
  const int some = links(seed, {1, 4});
  CHECK(some > 442 - 91);
  CHECK(some < 442 + 91);
  CHECK(all_hops(RandomGraph{{1, 4}}, n, seed) == all_hops(RandomGraph{{1, 4}}, n, seed));
  CHECK(all_hops(RandomGraph{{1, 4}}, n, seed) != all_hops(RandomGraph{{1, 4}}, n, seed + 1));
  CHECK(links(seed, {0, 1}) == 0);
  CHECK(links(seed, {1, 1}) == 1770);
}

TEST_CASE("in a random graph paths are as short as a breadth-first search finds them") {
  for (std::uint64_t of = 1; of <= 20; ++of) {
    const std::uint32_t n = 12;
    const auto table = all_hops(RandomGraph{{1, 5}}, n, of);
    for (std::uint32_t from = 1; from <= n; ++from) {
      std::vector<int> level(n + 1, apart);
      level[from] = 0;
      for (int now = 0; now < static_cast<int>(n); ++now) {
        for (std::uint32_t a = 1; a <= n; ++a) {
          for (std::uint32_t b = 1; b <= n; ++b) {
            if (level[a] == now && table[a][b] == 1 && level[b] == apart) level[b] = now + 1;
          }
        }
      }
      for (std::uint32_t to = 1; to <= n; ++to) CHECK(table[from][to] == level[to]);
    }
  }
}

TEST_CASE("the path of the least latency is taken, however many hops it has") {
  // From 1 to 4: 10 ms through 2, or 6 ms through 3 and 5.
  Network network = laid_out(edges({edge(1, 2, 5_ms), edge(2, 4, 5_ms), edge(1, 3, 2_ms),
                                    edge(3, 5, 2_ms), edge(5, 4, 2_ms)}),
                             5);
  CHECK(arrival(network, 1, 4) == Time{} + 6_ms);
  CHECK(arrival(network, 4, 1) == Time{} + 6_ms);
}

TEST_CASE("a pair with a link of its own uses it, even where a way round is faster") {
  // 2 is linked to 4 by a slow link; what 1 sends to 4 by way of 2 goes round through 3.
  Network network =
      laid_out(edges({edge(1, 2, 1_ms), edge(2, 4, 50_ms), edge(2, 3, 1_ms), edge(3, 4, 1_ms)}), 4);
  CHECK(arrival(network, 2, 4) == Time{} + 50_ms);
  CHECK(arrival(network, 1, 4) == Time{} + 3_ms);
}

TEST_CASE("among equal paths the one through smaller numbers is taken") {
  Network network =
      laid_out(edges({edge(1, 3, 1_ms), edge(3, 4, 1_ms), edge(1, 2, 1_ms), edge(2, 4, 1_ms)}), 4);
  network.cut({NodeId{3}, NodeId{4}});
  CHECK(!network.is_cut({1}, {4}));
  network.cut({NodeId{2}, NodeId{4}});
  CHECK(network.is_cut({1}, {4}));
}

TEST_CASE("nodes without a path between them cannot reach each other") {
  const auto table = all_hops(edges({edge(1, 2, 1_ms), edge(3, 4, 1_ms)}), 4);
  CHECK(table[1][2] == 1);
  CHECK(table[1][3] == apart);
  CHECK(table[4][2] == apart);
}

TEST_CASE("nodes outside the graph keep their links to everybody") {
  Network network = laid_out(RingGraph{}, 5, 2);
  for (std::uint32_t node = 1; node <= 5; ++node) {
    CHECK(hops(network, 6, node) == 1);
    CHECK(hops(network, node, 7) == 1);
  }
  CHECK(hops(network, 6, 7) == 1);
  CHECK(hops(network, 1, 3) == 2);
}

TEST_CASE("routes are correct with zero and with huge latencies") {
  Network none = laid_out(edges({edge(1, 2, {}), edge(2, 3, {}), edge(3, 4, {})}), 4);
  CHECK(arrival(none, 1, 4) == Time{});
  Network forever = laid_out(edges({edge(1, 2, Duration::max()), edge(2, 3, 1_ms)}), 3);
  CHECK(arrival(forever, 1, 3) == Time::max());
}

TEST_CASE("routes avoid a cut link after the convergence, and return as late") {
  Network ring(seed, 5, {Distribution::constant(1_ms), {}, {}, false});
  lay_out(RingGraph{}, 5, seed, ring, 1_s);
  ring.cut({NodeId{1}, NodeId{2}});
  CHECK(ring.announce({NodeId{1}, NodeId{2}}, Time{}) == Time{} + 1_s);
  CHECK_FALSE(ring.converge(Time{} + 999_ms));
  CHECK(ring.is_cut({5}, {2}));
  CHECK(ring.converge(Time{} + 1_s));
  CHECK(hops(ring, 5, 2) == 3);
  CHECK(hops(ring, 1, 2) == 4);
  CHECK(hops(ring, 2, 1) == 4);
  CHECK_FALSE(ring.is_cut({1}, {2}));
  ring.lift(ring.faults().back().id);
  ring.announce({NodeId{1}, NodeId{2}}, Time{} + 5_s);
  CHECK(hops(ring, 1, 2) == 4);
  CHECK(ring.converge(Time{} + 6_s));
  CHECK(hops(ring, 1, 2) == 1);
}

TEST_CASE("a pair without another way works again as soon as its link heals") {
  Network star(seed, 3, {Distribution::constant(1_ms), {}, {}, false});
  lay_out(StarGraph{}, 3, seed, star, 1_s);
  star.cut({NodeId{1}, NodeId{2}});
  star.announce({NodeId{1}, NodeId{2}}, Time{});
  CHECK(star.converge(Time::max()));
  CHECK(star.send({3}, {2}, {}).reason == DropReason::cut);
  star.lift(star.faults().back().id);
  CHECK(hops(star, 3, 2) == 2);
}

TEST_CASE("a large ring routes every pair") {
  const std::uint32_t n = 300;  // more than 65,535 pairs without a link
  Network network = laid_out(RingGraph{}, n);
  for (std::uint32_t to = 2; to <= n; to += 7) {
    CHECK(hops(network, 1, to) == static_cast<int>(std::min(to - 1, n + 1 - to)));
  }
}

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4};
using Pairs = std::vector<std::pair<NodeId, NodeId>>;

EdgeList line_of_four() {
  EdgeList line;
  for (std::uint32_t node = 1; node < 4; ++node) line.edges.push_back({{node}, {node + 1}, {}});
  return line;
}

// n1 - n2 - n3 - n4, with a condition on the link in the middle.
Network line_with(LinkCondition condition) {
  Network network = laid_out(line_of_four(), 4);
  network.impose({n2, n3}, {}, std::move(condition));
  return network;
}

Delivery across(LinkCondition condition) {
  return line_with(std::move(condition)).send(n1, n4, {});
}

}  // namespace

TEST_CASE("each condition of a link acts on the messages that are routed over it") {
  constexpr Ratio all{1, 1};
  CHECK(across(condition::Loss{all, {}}).arrivals == 0);
  CHECK(line_with(condition::Loss{all, {}}).send(n4, n1, {}).arrivals == 1);
  CHECK(across(condition::Delay{Distribution::constant(7_ms), {5, 1}}).at[0] == Time{} + 14_ms);
  const Delivery twice = across(condition::Duplicate{all});
  CHECK(twice.arrivals == 2);
  CHECK(twice.at[1] == Time{} + 3_ms);
  CHECK(across(condition::Replay{all, Distribution::constant(1_s)}).at[1] == Time{} + 1002_ms);
  CHECK(across(condition::Reorder{all, 1_s}).at[0] > Time{} + 3_ms);
  CHECK(across(condition::Corrupt{all, true}).reason == DropReason::corrupted);
  CHECK(across(condition::Corrupt{all, false}).damage != 0);
}

TEST_CASE("all traffic over a link shares its bandwidth") {
  const condition::Bandwidth slow{{1000, 1_s}, 3};
  Network network = line_with(slow);
  CHECK(network.send(n1, n4, {}, 100).at[0] == Time{} + 103_ms);
  CHECK(network.send(n2, n3, {}, 100).at[0] == Time{} + 201_ms);
  CHECK(network.send(n2, n4, {}, 100).at[0] == Time{} + 302_ms);
  CHECK(network.send(n1, n3, {}, 100).reason == DropReason::overflow);

  Network both = line_with(slow);
  both.impose({n3, n4}, {}, slow);
  CHECK(both.send(n1, n4, {}, 100).at[0] == Time{} + 203_ms);
  CHECK(both.send(n1, n4, {}, 100).at[0] == Time{} + 303_ms);
}

TEST_CASE("routed messages wait, in order, until no hop is clogged") {
  Network network = laid_out(line_of_four(), 4);
  const LinkFaultId last = network.impose({n3, n4}, {}, condition::Clog{});
  CHECK(network.is_clogged(n1, n4));
  CHECK(!network.is_clogged(n1, n3));
  network.hold_back(n1, n4, 7);
  const LinkFaultId first = network.impose({n1, n2}, {}, condition::Clog{});
  network.hold_back(n1, n4, 8);
  network.hold_back(n2, n4, 9);
  network.lift(last);
  CHECK(network.released({n3, n4}) == std::vector<std::uint32_t>{9});
  network.lift(first);
  CHECK(network.released({n1, n2}) == std::vector<std::uint32_t>{7, 8});
}

TEST_CASE("the draws on a hop depend neither on other conditions nor on other traffic") {
  const condition::Loss half{{1, 2}, {}};
  Network alone = line_with(half);
  Network crowded = line_with(half);
  crowded.impose({n1, n2}, {}, condition::Corrupt{{1, 2}, true});
  int lost = 0, differently = 0;
  for (int i = 0; i < 400; ++i) {
    const Delivery expected = alone.send(n1, n4, {});
    differently += crowded.send(n2, n4, {}).arrivals != expected.arrivals;
    const Delivery delivery = crowded.send(n1, n4, {});
    if (delivery.reason != DropReason::corrupted) CHECK(delivery.arrivals == expected.arrivals);
    lost += expected.arrivals == 0;
  }
  CHECK((lost > 150 && lost < 250));
  CHECK((differently > 150 && differently < 250));
}

Pairs routed_over(const Network& network, NodeId here, NodeId next) {
  const LinkSet links = network.routed_over({here, next});
  Pairs pairs;
  for (const NodeId to : links.ends().nodes()) {
    for (const NodeId from : links.ends().nodes()) {
      if (links.contains(from, to)) pairs.emplace_back(from, to);
    }
  }
  return pairs;
}

TEST_CASE("a link knows the pairs that are routed over it") {
  const Network line = laid_out(line_of_four(), 4, 1);
  CHECK(routed_over(line, n2, n3) == Pairs{{n1, n3}, {n1, n4}, {n2, n4}});
  CHECK(routed_over(line, n2, n1) == Pairs{{n3, n1}, {n4, n1}});
  CHECK(routed_over(line, n1, n3).empty());
  CHECK(routed_over(line, n1, {5}).empty());
  CHECK(routed_over(laid_out(FullMesh{}, 4), n2, n3).empty());
}

}  // namespace topology_test
