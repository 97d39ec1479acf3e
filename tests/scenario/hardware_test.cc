// The presets of hardware know the set-ups to which they were fitted.
#include "sim/scenario/hardware.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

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
  CHECK(preset_scope(on_etcd({})) ==
        "the costs of the preset etcd were fitted to raft on 3 servers, with reads by read_index "
        "and writes of 256 bytes");
  CHECK(beyond_preset(on_etcd({})).empty());
  CHECK(beyond_preset(on_etcd({"workload.operations.read=1", "nodes.s.config.reads=read_index"}))
            .empty());
  CHECK(beyond_preset(
            on_etcd({"workload.operations.read=1", "nodes.s.config.max_batch=1", "cpu.cores=2"})) ==
        Phrases{"reads by log", "batches of 1", "another CPU"});
  CHECK(beyond_preset(on_etcd(
            {"nodes.s.algorithm=epaxos", "nodes.s.count=5", "workload.value_size=16000"})) ==
        Phrases{"epaxos", "5 servers", "values of 16,000 bytes"});
}

TEST_CASE("a balancer does not get the CPU costs of a preset" * needs({"balancing"})) {
  const Scenario s =
      on_etcd({R"(nodes.b={"algorithm": "balancer", "members": ["s"]})", "workload.target=b"});
  CHECK(s.cpu_of(s.groups[0]).has_costs());
  CHECK(!s.cpu_of(s.groups[1]).has_costs());
  CHECK(beyond_preset(s) == Phrases{"balancer"});
}
