// The options of the quorum store.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/common/flow_control.h"
#include "sim/base/describe.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/request.h"

namespace ballast::replication {

BALLAST_ENUM(Conflicts, vector_clocks, last_write_wins);

enum class StoreGoal : std::uint8_t {
  siblings_read,
  read_repaired,
  hint_delivered,
  range_repaired,
  key_handed_over
};
inline constexpr std::array<GoalInfo, 5> store_goals{{
    {"siblings_read", "A read found concurrent versions.", {}, Operation::read},
    {"read_repaired", "A read updated a replica that was behind.", {}, Operation::read},
    {"hint_delivered", "A replica received a write that it had missed from a hint."},
    {"range_repaired", "A replica received a write that it had missed through anti-entropy."},
    {"key_handed_over", "A node gave a key to a new replica after a change of the ring."},
}};

using StoreBug = MutantOption<struct StoreBugTag>;  // names a class of mutants.cc

struct StoreConfig : AlgorithmConfig, AdmissionControl {
  std::uint32_t n = 3;
  std::uint32_t r = 2;
  std::uint32_t w = 2;
  Conflicts conflicts = Conflicts::vector_clocks;
  bool ask_all = true;
  bool read_repair = true;
  bool hinted_handoff = true;
  std::optional<Duration> anti_entropy = Duration{1'000'000'000};
  Duration timeout = {200'000'000};
  StoreBug bug = {};
  std::vector<std::uint32_t> zones;  // connect() fills in those of the network
  bool zone_aware = true;
  std::uint32_t virtual_nodes = 16;
  std::uint32_t spares = 0;

  // Even with r + w > n, a read may see a write under way that a later read misses.
  Support support(Operation) const override { return {.linearizable = false}; }
  // checks/duties.cc says which nodes the liveness check may leave dead.
  Traits traits() const override {
    const bool reads_find_writes = r + w > n || (ask_all && read_repair);
    const Duration spreading = anti_entropy ? *anti_entropy * 2 : Duration::max();
    return {.inactivity_timeout = timeout * 2,
            .quorums = quorum::Grid{1},
            .replica_hidden_for = reads_find_writes ? Duration{} : spreading,
            .states_voters = true};
  }
  // A write has two rounds with two other replicas, and a node answers as many as it begins.
  void adapt_defaults(const CpuCosts& cpu) override {
    limit_pending(cpu.request + cpu.exchange * 8);
  }
  std::string validate(const Peers& peers) const override;
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  bool can_reach(std::size_t goal) const override;
  // A write has two rounds.
  std::size_t request_hops(std::size_t) const override { return 4; }
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"timeout", timeout, 2}};
  }

  static constexpr std::string_view name = "quorum_store";
  static constexpr auto fields =
      Fields{
          field("n", &StoreConfig::n, "The number of replicas of each key.")
              .group_wide()
              .at_least(1),
          field("r", &StoreConfig::r, "The number of replicas that must answer a read.")
              .group_wide()
              .at_least(1),
          field("w", &StoreConfig::w, "The number of replicas that must store a write.")
              .group_wide()
              .at_least(1),
          field("conflicts", &StoreConfig::conflicts,
                "With vector_clocks, a write reads first and replaces only what it saw. With "
                "last_write_wins, the highest timestamp replaces all others.")
              .group_wide(),
          field("ask_all", &StoreConfig::ask_all,
                "Sends each request to all n replicas; otherwise to r or w random ones.")
              .only_if([](auto& c) { return c.r != c.n || c.w != c.n; },
                       "r and w equal n, so every request goes to all replicas"),
          field("read_repair", &StoreConfig::read_repair,
                "A read updates the replicas that returned old versions."),
          field("hinted_handoff", &StoreConfig::hinted_handoff,
                "The coordinator keeps a write for a silent replica, and delivers it later. As in "
                "Cassandra, hints do not count towards w."),
          field("anti_entropy", &StoreConfig::anti_entropy,
                "The interval at which a node compares hashes with the other replicas of its keys, "
                "and copies the ranges that differ; null for never.")
              .at_least(1'000)
              .at_most(3'600'000'000'000),
          field(
              "timeout", &StoreConfig::timeout,
              "A coordinator waits for replicas for one to two times this long. Also the interval "
              "between deliveries of hints.")
              .at_least(1'000)
              .at_most(3'600'000'000'000),
          field("bug", &StoreConfig::bug,
                "Runs a mutant with this bug; none runs the correct store."),
          field(
              "zones", &StoreConfig::zones,
              "The zone of each node, in order. A short list repeats: [1, 2, 3] deals the nodes to "
              "three zones. Empty for the zones of the network.")
              .group_wide(),
          field("zone_aware", &StoreConfig::zone_aware,
                "Whether the replicas of a key spread over zones.")
              .group_wide()
              .only_if([](auto& c) { return !c.zones.empty(); },
                       "neither the store nor the network has zones"),
          field("virtual_nodes", &StoreConfig::virtual_nodes,
                "The number of points that each member has on the ring.")
              .group_wide()
              .at_least(1)
              .at_most(1'000),
          field(
              "spares", &StoreConfig::spares,
              "The last so many nodes start outside the ring. The command add_voter lets a node "
              "join, and remove lets it leave; any node takes these commands. Until the keys have "
              "moved, reads may be stale even if r + w > n.")
              .group_wide()} +
      admission_fields;
};

}  // namespace ballast::replication
