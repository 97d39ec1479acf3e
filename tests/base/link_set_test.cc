// Sets of nodes and links behave as the bit masks that they stand for.
#include "sim/base/link_set.h"

#include <doctest/doctest.h>

#include "sim/base/random.h"

namespace ballast::link_set_test {
namespace {

constexpr std::uint32_t nodes = 6;
constexpr std::uint64_t subsets = 1 << nodes;

NodeSet nodes_in(std::uint64_t mask) {
  std::vector<NodeId> list;
  for (std::uint32_t i = 2 * nodes; i-- > 0;) {
    if ((mask >> (i % nodes) & 1) != 0) list.push_back({i % nodes + 1});
  }
  return list;
}

std::uint64_t mask_of(const LinkSet& links) {
  std::uint64_t mask = 0;
  for (std::uint32_t i = 0; i < nodes * nodes; ++i)
    mask |= std::uint64_t{links.contains({i / nodes + 1}, {i % nodes + 1})} << i;
  return mask;
}

TEST_CASE("node sets: union, intersection and difference of all small sets") {
  for (std::uint64_t a = 0; a < subsets; ++a) {
    REQUIRE(nodes_in(a).nodes().size() == static_cast<std::size_t>(std::popcount(a)));
    for (std::uint64_t b = 0; b < subsets; ++b) {
      REQUIRE(((nodes_in(a) | nodes_in(b)) == nodes_in(a | b)));
      REQUIRE(((nodes_in(a) & nodes_in(b)) == nodes_in(a & b)));
      REQUIRE((nodes_in(a) - nodes_in(b) == nodes_in(a & ~b)));
    }
  }
}

TEST_CASE("link sets: a set of many blocks is their union") {
  for (std::uint64_t i = 0; i < 500; ++i) {
    std::vector<LinkBlock> blocks;
    std::uint64_t expected = 0;
    for (std::uint64_t block = 0; block < i % 40; ++block) {
      const std::uint64_t word = draw(mix(i), block);
      blocks.push_back({nodes_in(word & word >> 8), nodes_in(word >> 16 & word >> 24)});
      expected |= mask_of({blocks.back().from, blocks.back().to});
    }
    REQUIRE(mask_of(LinkSet(blocks)) == expected);
  }
}

TEST_CASE("link sets: difference and intersection of random sets") {
  for (std::uint64_t i = 0; i < 5000; ++i) {
    const auto side = [&](std::uint64_t which) { return nodes_in(draw(mix(i), which)); };
    const LinkSet a = LinkSet::between(side(0), side(1));
    const LinkSet b = i % 2 == 0 ? LinkSet(side(2), side(3)) : LinkSet::between(side(2), side(3));
    REQUIRE(mask_of(a - b) == (mask_of(a) & ~mask_of(b)));
    REQUIRE((a - b).empty() == (mask_of(a - b) == 0));
    REQUIRE(a.intersects(b) == ((mask_of(a) & mask_of(b)) != 0));
    REQUIRE(a.touches({1}) == a.intersects(LinkSet::between(NodeId{1}, NodeSet::first(nodes))));
  }
}

}  // namespace
}  // namespace ballast::link_set_test
