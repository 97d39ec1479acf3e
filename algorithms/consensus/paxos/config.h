// The options of Paxos.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/base/random.h"
#include "sim/base/time.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::paxos {

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig {
  static constexpr std::uint32_t max_back_off_doublings = 5;

  DurationRange retransmit = {{150'000'000}, {200'000'000}};
  DurationRange back_off = {{10'000'000}, {100'000'000}};
  DurationRange inquiry_interval = {{300'000'000}, {500'000'000}};
  QuorumSystem quorums;
  bool unsafe_quorums = false;
  Bug bug = {};

  Traits traits() const override {
    return {
        .inactivity_timeout = inquiry_interval.max, .quorums = quorums, .removes_duplicates = true};
  }
  std::string validate(const Peers& peers) const override {
    return quorum_problem(quorums, peers.members().size(), unsafe_quorums);
  }
  void vary(Stream& random, Duration round_trip) override;
  // Each of the two phases takes a round trip.
  std::size_t request_hops(std::size_t) const override { return 4; }

  static constexpr std::string_view name = "paxos";
  static constexpr auto fields = Fields{
      field("retransmit", &Config::retransmit,
            "How long a proposer waits for a majority before it repeats its request.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("back_off", &Config::back_off,
            "How long a refused proposer waits before it tries a higher ballot; twice as long "
            "after each further refusal, up to 32 times as long.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("inquiry_interval", &Config::inquiry_interval,
            "How often a learner that does not know the decision asks for it.")
          .at_least(1'000)
          .at_most(3'600'000'000'000),
      field("quorums", &Config::quorums,
            "The quorums for prepare requests (phase 1) and accept requests (phase 2). Every "
            "phase-1 quorum must intersect every phase-2 quorum.")
          .group_wide(),
      field("unsafe_quorums", &Config::unsafe_quorums,
            "Allows quorums that do not intersect, to show what goes wrong.")
          .group_wide()
          .only_if([](auto& c) { return c.quorums != QuorumSystem{}; },
                   "majorities always intersect"),
      field("bug", &Config::bug,
            "Runs a mutant with this bug; none runs the algorithm as published.")};
};

// Draws a new range for a timer. Its minimum lies between `least` and `most` ns, but is at least a
// round trip; its maximum is up to four times the minimum.
void vary_wait(DurationRange& range, std::uint64_t least, std::uint64_t most, Stream& random,
               Duration round_trip);

}  // namespace ballast::paxos
