// The ring that the directory and the quorum store share.
#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <vector>

#include "algorithms/common/zone_ring.h"

namespace ring_test {

using namespace ballast;
using namespace ballast::placement;
using Labels = std::vector<std::uint32_t>;

ZoneRing ring_of(std::uint32_t count, const Labels& zones, const Labels& machines = {}) {
  std::vector<ZoneRing::Server> servers;
  for (std::uint32_t i = 0; i < count; ++i)
    servers.push_back({{i + 1}, location_in(zones, machines, i)});
  return {servers, 16, 0, /*zone_aware=*/true};
}

TEST_CASE("zone ring: replicas cover all zones, then all machines, and never repeat a server") {
  const Labels zones{1, 1, 1, 1, 2, 2};
  const Labels machines{1, 1, 2, 2, 1, 1};
  const ZoneRing ring = ring_of(6, zones, machines);
  for (std::uint64_t key = 0; key < 200; ++key) {
    for (std::size_t count = 1; count <= 7; ++count) {
      const std::vector<NodeId> replicas = ring.replicas(hash_pair(key, 0), count);
      std::set<std::uint32_t> covered;
      std::set<Location> places;
      for (const NodeId node : replicas) {
        covered.insert(zones[node.value - 1]);
        places.insert(location_in(zones, machines, node.value - 1));
      }
      REQUIRE(std::set(replicas.begin(), replicas.end()).size() == std::min<std::size_t>(count, 6));
      REQUIRE(covered.size() == std::min<std::size_t>(count, 2));
      REQUIRE(places.size() == std::min<std::size_t>(count, 3));
    }
  }
}

TEST_CASE("zone ring: a server that joins takes keys only for itself") {
  const ZoneRing before = ring_of(9, {1, 2, 3});
  const ZoneRing after = ring_of(10, {1, 2, 3});
  int moved = 0;
  for (std::uint64_t key = 0; key < 3000; ++key) {
    const std::vector<NodeId> former = before.replicas(hash_pair(key, 0), 3);
    for (const NodeId node : after.replicas(hash_pair(key, 0), 3)) {
      if (std::ranges::count(former, node) > 0) continue;
      REQUIRE(node.value == 10);
      ++moved;
    }
  }
  // The fourth server of a zone gets about a quarter of its copies.
  CHECK(moved > 450);
  CHECK(moved < 1050);
}

}  // namespace ring_test
