// Options of detectors, fault profiles and networks, read from JSON. Each test gives one
// option several values.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "algorithms/common/detector.h"
#include "algorithms/detection/swim/swim.h"
#include "sim/nemesis/families.h"
#include "sim/run/run.h"
#include "tests/support/bench.h"
#include "tests/support/read_text.h"
#include "tests/support/scenario_text.h"

namespace ballast::options_test {
namespace {

using namespace literals;

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};

// `members` holds JSON members.
template <class Options>
Options options_of(const std::string& members) {
  const auto reading = read_text<Options>("{" + members + "}");
  REQUIRE(reading.problems == "");
  return reading.value;
}

// --- Failure detection ---------------------------------------------------------------------------

TEST_CASE("a detector that is more than `max_local_pause` late abstains for that time") {
  // The detector should run after 1 s, and runs after 10 s.
  const auto second_of_suspicion = [](const std::string& option) {
    detection::Detector detector(options_of<detection::DetectorOptions>(option));
    detector.watch(n2, {});
    int second = 9;
    while (second < 100 && !detector.suspects(n2)) detector.advance(Time{} + 1_s * ++second);
    return second;
  };
  CHECK(second_of_suspicion(R"("max_local_pause": "2s")") == 12);
  CHECK(second_of_suspicion(R"("max_local_pause": "8s")") == 18);
  CHECK(second_of_suspicion(R"("max_local_pause": "9s")") == 10);
}

TEST_CASE("a packet of SWIM carries at most `updates_per_packet` updates") {
  namespace swim = detection::swim;
  const auto updates_on_ack = [](const std::string& option) {
    Bench<swim::Swim> member(n1, {n1, n2, n3, n4, n5}, options_of<swim::Config>(option));
    member.start();
    swim::Packet ping{swim::Kind::ping, 1};
    for (const NodeId node : {n2, n3, n4}) {
      ping.updates.push_back({node, {1, detection::Status::suspected}, n5});
    }
    return member.receive(n5, ping).message<swim::Packet>().updates.size();
  };
  CHECK(updates_on_ack(R"("updates_per_packet": 1)") == 1);
  CHECK(updates_on_ack(R"("updates_per_packet": 3)") == 3);
}

// --- Random faults -------------------------------------------------------------------------------

TEST_CASE("`triggered_share` of the seeds enable triggered faults") {
  const auto of_1000_seeds = [](const std::string& option) {
    const auto profile =
        options_of<Profile>(R"("name": "test", "families": ["crash", "triggered"], )" + option);
    double count = 0;
    for (std::uint64_t seed = 1; seed <= 1'000; ++seed) {
      count += static_cast<double>(
          std::ranges::count(enabled_families(profile, seed), Family::triggered));
    }
    return count;
  };
  CHECK(of_1000_seeds(R"("triggered_share": 0)") == 0);
  CHECK(of_1000_seeds(R"("triggered_share": 0.8)") == doctest::Approx(800).epsilon(0.05));
  CHECK(of_1000_seeds(R"("triggered_share": 1)") == 1'000);
}

// --- Networks ------------------------------------------------------------------------------------

// Eight nodes, whose links take 1 ms. `network` holds further JSON members.
World world_with(const std::string& network) {
  return build_world(scenario_from(R"({"name": "test", "duration": "1s",
    "nodes": {"server": {"count": 8, "algorithm": "raft"}},
    "network": {"latency": "1ms", )" +
                                   network + "}}"));
}

int milliseconds_between(World& world, NodeId from, NodeId to) {
  const Delivery delivery = world.network().send(from, to, {});
  REQUIRE(delivery.arrivals == 1);
  return static_cast<int>((delivery.at[0] - Time{}) / 1_ms);
}

TEST_CASE("a link changes the opposite direction only with `both_ways`") {
  const auto there_and_back = [](const std::string& option) {
    World world =
        world_with(R"("links": [{"from": 1, "to": 2, "latency": "9ms", )" + option + "}]");
    return std::vector{milliseconds_between(world, n1, n2), milliseconds_between(world, n2, n1)};
  };
  CHECK(there_and_back(R"("both_ways": true)") == std::vector{9, 9});
  CHECK(there_and_back(R"("both_ways": false)") == std::vector{9, 1});
}

}  // namespace
}  // namespace ballast::options_test
