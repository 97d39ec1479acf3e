// The presets of hardware know the set-ups to which they were fitted.
#include "sim/scenario/hardware.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/support/golden.h"
#include "tests/support/needs.h"
#include "tests/support/shipped.h"

using namespace ballast;

namespace {

using Phrases = std::vector<std::string>;

Scenario on_etcd(const std::vector<std::string>& settings) {
  return load(R"({"hardware": "etcd", "nodes": {"s": {"count": 3, "algorithm": "raft"}},
                  "workload": {"operations": {"write": 1}, "value_size": 256}})",
              "preset", settings);
}

}  // namespace

TEST_CASE("a preset says where a scenario leaves its measurements" * needs({"epaxos"})) {
  CHECK(preset_scope(Scenario{}).empty());
  std::string text = preset_scope(on_etcd({})) + "\n";
  CHECK(beyond_preset(on_etcd({})).empty());
  CHECK(beyond_preset(on_etcd({"workload.operations.read=1", "nodes.s.config.reads=read_index"}))
            .empty());
  // Each of these settings is one departure.
  for (const Phrases& settings :
       {Phrases{"workload.operations.read=1", "nodes.s.config.max_batch=1", "cpu.cores=2"},
        Phrases{"nodes.s.algorithm=epaxos", "nodes.s.count=5", "workload.value_size=16000"}}) {
    const Phrases beyond = beyond_preset(on_etcd(settings));
    REQUIRE(beyond.size() == settings.size());
    for (std::size_t i = 0; i < beyond.size(); ++i) text += settings[i] + ": " + beyond[i] + "\n";
  }
  check_golden("scenario/preset_scope", text);
}

TEST_CASE("a balancer does not get the CPU costs of a preset" * needs({"balancing"})) {
  const Scenario s =
      on_etcd({R"(nodes.b={"algorithm": "balancer", "members": ["s"]})", "workload.target=b"});
  CHECK(s.cpu_of(s.groups[0]).has_costs());
  CHECK(!s.cpu_of(s.groups[1]).has_costs());
  CHECK(beyond_preset(s) == Phrases{"balancer"});
}
