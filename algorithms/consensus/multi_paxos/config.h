// The options of Multi-Paxos.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "algorithms/common/flow_control.h"
#include "algorithms/consensus/download.h"
#include "algorithms/consensus/multi_paxos/types.h"
#include "algorithms/consensus/replica.h"
#include "sim/base/random.h"
#include "sim/base/time.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::multi_paxos {

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig, FlowControl, SnapshotData {
  DurationRange election_timeout{{150'000'000}, {300'000'000}};
  Duration heartbeat{50'000'000};
  std::uint64_t window = 1024;
  bool thrifty = false;
  std::uint64_t checkpoint_every = 1000;
  std::optional<Duration> lease;
  std::uint64_t drift_ppm = 1000;
  std::uint32_t voters = 0;
  QuorumSystem quorums;
  bool unsafe_quorums = false;
  MachineKind machine = MachineKind::register_;
  Bug bug = {};

  std::string problem() const override;
  bool can_reach(std::size_t goal) const override;
  Support support(Operation operation) const override;
  Traits traits() const override {
    return {.inactivity_timeout = election_timeout.max,
            .election_timeout = election_timeout,
            .quorums = quorums,
            .removes_duplicates = true,
            .replicates_log = true,
            .takes_commands = quorums == QuorumSystem{},
            .states_voters = true};
  }
  std::string validate(const Peers& peers) const override {
    return quorum_problem(quorums, peers.members().size(), unsafe_quorums);
  }
  void adapt_defaults(const CpuCosts& cpu) override { adapt_flow(cpu); }
  void vary(Stream& random, Duration round_trip) override;
  void notes(const Peers& peers, Notes notes) const override {
    note_slow_catch_up(max_repeated(*this, peers.value_size), "election_timeout",
                       election_timeout.min, peers, notes);
  }

  static constexpr std::string_view name = "multi_paxos";
  static constexpr auto fields =
      Fields{
          field("election_timeout", &Config::election_timeout,
                "How long a replica waits to hear from a leader before it prepares its own ballot. "
                "Each wait is drawn from this range.")
              .at_least(1'000'000),
          field("heartbeat", &Config::heartbeat,
                "How often a leader sends heartbeats and probes for lost proposals.")
              .at_least(1'000'000),
          field("window", &Config::window,
                "How many slots a leader may propose beyond its last executed slot (PMMC, WINDOW).")
              .under("Throughput")
              .limits_capacity()
              .group_wide()
              .at_least(1)
              .at_most(1'000'000),
          field(
              "thrifty", &Config::thrifty,
              "Whether a leader asks only the quorum that has answered last, and the others only "
              "when it retransmits. These catch up in bulk after each heartbeat (Lamport and Massa "
              "2004; Moraru, Andersen and Kaminsky 2013, 6.2).")
              .under("Throughput"),
          field("checkpoint_every", &Config::checkpoint_every,
                "The number of slots between checkpoints. A checkpoint replaces the votes and "
                "decisions that it covers.")
              .under("Snapshots")
              .at_least(1),
          field("lease", &Config::lease,
                "How long acceptors ignore other candidates after a heartbeat, so that the leader "
                "can "
                "answer reads locally (PML 5.3); null disables leases. Clocks must not jump, and "
                "their "
                "rates must differ by at most drift_ppm.")
              .group_wide()
              .at_least(1'000'000),
          field("drift_ppm", &Config::drift_ppm,
                "The assumed maximum difference between clock rates, in parts per million.")
              .at_most(900'000)
              .only_if(&Config::lease, "lease is null, and only a lease relies on clocks"),
          field("voters", &Config::voters,
                "How many members start as voters, counted from the first; 0 for all. The others "
                "learn "
                "decisions and can become voters later.")
              .under("Membership")
              .group_wide()
              .at_most(Configuration::most),
          field(
              "quorums", &Config::quorums,
              "The quorums that elect a leader (phase 1) and that decide (phase 2). Every phase-1 "
              "quorum must intersect every phase-2 quorum. Membership changes need majorities.")
              .under("Membership")
              .group_wide(),
          field("unsafe_quorums", &Config::unsafe_quorums,
                "Allows quorums that do not intersect, to show what goes wrong.")
              .under("Membership")
              .group_wide()
              .only_if([](auto& c) { return c.quorums != QuorumSystem{}; },
                       "majorities always intersect"),
          field("machine", &Config::machine, "The state machine that the log drives.").group_wide(),
          field("bug", &Config::bug,
                "Runs a mutant with this bug; none runs the algorithm as published.")} +
      flow_fields() + snapshot_fields();
};

}  // namespace ballast::multi_paxos
