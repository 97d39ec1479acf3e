// The slowest path is found among a few representative servers.
#include <doctest/doctest.h>

#include <algorithm>

#include "sim/scenario/network.h"
#include "tests/support/recorded.h"

namespace ballast::paths_test {
namespace {

TEST_CASE("the slowest path is that of the slowest pair, under random latencies") {
  constexpr std::uint32_t servers = 12;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    const auto number = [&](std::uint64_t which, std::uint64_t least, std::uint64_t count) {
      return std::to_string(least + draw(mix(seed), which) % count);
    };
    constexpr const char* topologies[] = {"full", "star", R"({"random": "90%"})", "ring"};
    const std::string topology = topologies[seed % 4];
    const Scenario scenario = scenario_of(
        R"({"nodes": {"server": {"algorithm": "raft", "count": 12}}, "network": {
            "zones": [{"name": "a", "nodes": [1, 4, 7, 10]}, {"name": "b", "nodes": [2, 5, 8, 9]}],
            "zone_latency": [{"between": ["a", "b"]}, {"between": ["b", "b"]}],
            "links": [{"from": 1, "both_ways": false}]}})",
        {"network.topology=" + topology, "network.latency=" + number(0, 1, 20) + "ms",
         "network.zone_latency.0.latency=" + number(1, 1, 20) + "ms",
         "network.zone_latency.1.latency=" + number(2, 1, 20) + "ms",
         "network.links.0.latency=" + number(3, 1, 20) + "ms",
         "network.links.0.to=" + number(4, 2, seed % 4 < 2 ? servers - 1 : 1)});
    Network network = network_of(scenario, scenario.network, scenario.node_groups());
    Time slowest;
    for (std::uint32_t pair = 0; pair < servers * servers; ++pair)
      slowest =
          std::max(slowest, network.send({pair / servers + 1}, {pair % servers + 1}, {}).at[0]);
    REQUIRE(PathLatencies(scenario, 99).slowest().ns == slowest.ns);
  }
}

}  // namespace
}  // namespace ballast::paths_test
