// The options of Fast Paxos.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/base/random.h"
#include "sim/base/time.h"
#include "sim/protocol/config.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/mutant.h"

namespace ballast::fast_paxos {

BALLAST_ENUM(Recovery, coordinated, uncoordinated, new_round);

// The smallest size of fast quorums that meets the Quorum Requirement with these classic quorums.
std::size_t least_fast_quorum(const QuorumSystem& classic, std::size_t members);

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig {
  static constexpr std::uint32_t max_back_off_doublings = 5;

  Recovery recovery = Recovery::coordinated;
  std::uint64_t fast_turns = 1;
  QuorumSystem quorums;
  std::uint32_t fast_quorum = 0;
  bool unsafe_quorums = false;
  DurationRange retransmit = {{150'000'000}, {200'000'000}};
  DurationRange back_off = {{10'000'000}, {100'000'000}};
  DurationRange takeover_timeout = {{300'000'000}, {600'000'000}};
  DurationRange inquiry_interval = {{300'000'000}, {500'000'000}};
  Bug bug = {};

  Traits traits() const override;
  std::string validate(const Peers& peers) const override;
  bool can_reach(std::size_t goal) const override;
  void vary(Stream& random, Duration round_trip) override;

  // The number of rounds in a turn. Uncoordinated recovery needs a second fast round.
  std::uint64_t turn() const { return recovery == Recovery::uncoordinated ? 3 : 2; }
  bool is_fast(const Ballot& ballot) const { return ballot.round % turn() != 0; }
  std::uint32_t fast_quorum_of(std::size_t members) const;
  std::size_t request_hops(std::size_t) const override { return 2; }
  // A decision takes a second round trip after a collision.
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"retransmit", retransmit.min}, {"takeover_timeout", takeover_timeout.min, 2}};
  }

  static constexpr std::string_view name = "fast_paxos";
  static constexpr auto fields = Fields{
      field("recovery", &Config::recovery,
            "How to recover from a collision: the coordinator picks a value for the next round, "
            "each acceptor picks one, or a new round starts with phase 1.")
          .group_wide(),
      field("fast_turns", &Config::fast_turns,
            "How many turns (consecutive rounds of one coordinator) may begin with a fast round; "
            "all later rounds are classic. A coordinator never begins two fast rounds in a row. "
            "With 0, all rounds are classic.")
          .at_most(1'000'000),
      field("quorums", &Config::quorums, "The quorums of classic rounds, for phase 1 and phase 2.")
          .group_wide(),
      field("fast_quorum", &Config::fast_quorum,
            "The size of a fast quorum. 0 selects the smallest size that the Quorum Requirement "
            "allows: three quarters, rounded up, if classic quorums are majorities.")
          .group_wide()
          .at_least(0)
          .only_if(&Config::fast_turns, "fast_turns is 0, so no round is fast"),
      field("unsafe_quorums", &Config::unsafe_quorums,
            "Allows quorums that do not intersect, to show what goes wrong.")
          .group_wide()
          .only_if([](auto& c) { return c.quorums != QuorumSystem{} || c.fast_quorum > 0; },
                   "the default quorums always intersect"),
      field("retransmit", &Config::retransmit,
            "How long a coordinator waits for a quorum before it repeats its request. It abandons "
            "a fast round after two such waits.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("back_off", &Config::back_off,
            "How long a refused coordinator waits before it begins a higher round; twice as long "
            "after each further refusal, up to 32 times as long.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("takeover_timeout", &Config::takeover_timeout,
            "How long a proposer waits for a decision before it coordinates a round itself.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("inquiry_interval", &Config::inquiry_interval,
            "How often a learner that does not know the decision asks for it.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("bug", &Config::bug,
            "Runs a mutant with this bug; none runs the algorithm as published.")};
};

}  // namespace ballast::fast_paxos
