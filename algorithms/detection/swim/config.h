// The options of SWIM. Names and defaults are those of memberlist's LAN configuration.
#pragma once

#include "algorithms/common/detector.h"
#include "sim/base/random.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::detection::swim {

using Bug = MutantOption<struct BugTag>;  // names a class of mutants.cc

struct Config : AlgorithmConfig {
  Duration probe_interval = {1'000'000'000};
  Duration probe_timeout = {500'000'000};
  std::uint32_t indirect_checks = 3;
  bool round_robin = true;
  bool stagger = true;
  std::uint32_t suspicion_mult = 4;
  bool lifeguard = true;
  std::uint32_t suspicion_max_timeout_mult = 6;
  std::uint32_t awareness_max_multiplier = 8;
  Duration gossip_interval = {200'000'000};
  std::uint32_t gossip_nodes = 3;
  Duration gossip_to_the_dead = {30'000'000'000};
  std::uint32_t retransmit_mult = 4;
  std::uint32_t updates_per_packet = 32;
  Duration push_pull_interval = {30'000'000'000};
  Duration reconnect_interval = {30'000'000'000};
  Bug bug = {};
  std::uint32_t spares = 0;

  // These scale with the number of members, as in memberlist.
  Duration suspicion_timeout(std::size_t members, std::size_t confirmations) const;
  std::size_t expected_confirmations(std::size_t members) const;
  std::uint32_t transmissions(std::size_t members) const;
  Duration push_pull_period(std::size_t members) const;
  // A helper sends its nack early enough for it to arrive within the period (Lifeguard, IV-A).
  Duration nack_timeout() const { return probe_timeout * 4 / 5; }
  // The largest factor by which local health stretches the probe interval.
  std::int64_t max_slowdown() const { return lifeguard ? awareness_max_multiplier : 1; }

  std::string problem() const override;
  std::string validate(const Peers& peers) const override;
  Traits traits() const override;
  void vary(Stream& random, Duration round_trip) override;
  bool can_reach(std::size_t goal) const override;
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"probe_timeout", probe_timeout}};
  }

  static constexpr std::string_view name = "swim";
  static constexpr auto fields = Fields{
      field("probe_interval", &Config::probe_interval,
            "The protocol period: a node probes one member in each.")
          .at_least(1'000)
          .at_most(one_hour),
      field("probe_timeout", &Config::probe_timeout,
            "How long a node waits for a direct ack before it asks helpers.")
          .at_least(1'000)
          .at_most(one_hour),
      field("indirect_checks", &Config::indirect_checks,
            "The number of helpers that are asked to ping a silent member.")
          .at_most(100),
      field("round_robin", &Config::round_robin,
            "Probes the members in shuffled passes; false draws each target at random."),
      field(
          "stagger", &Config::stagger,
          "Starts the periods at a random phase; false aligns them, as the paper's analysis does."),
      field("suspicion_mult", &Config::suspicion_mult,
            "The shortest suspicion lasts this many probe intervals, times log10 of the group size "
            "if that is above 1.")
          .at_least(1)
          .at_most(100),
      field("lifeguard", &Config::lifeguard,
            "Enables Lifeguard: local health, suspicions that shorten with each confirmation, and "
            "telling a suspect in the ping."),
      field("suspicion_max_timeout_mult", &Config::suspicion_max_timeout_mult,
            "Lifeguard: an unconfirmed suspicion lasts this many times the shortest.")
          .at_least(1)
          .at_most(100)
          .only_if(&Config::lifeguard, "lifeguard is false"),
      field("awareness_max_multiplier", &Config::awareness_max_multiplier,
            "Lifeguard: a node that doubts its own health stretches its probe interval by up to "
            "this factor.")
          .at_least(1)
          .at_most(16)
          .only_if(&Config::lifeguard, "lifeguard is false"),
      field("gossip_interval", &Config::gossip_interval,
            "The time between rounds of gossip while there are updates to spread.")
          .at_least(1'000)
          .at_most(one_hour),
      field("gossip_nodes", &Config::gossip_nodes,
            "The receivers of each round of gossip; with 0, updates ride only on pings and acks.")
          .at_most(100),
      field("gossip_to_the_dead", &Config::gossip_to_the_dead,
            "How long a failed member still receives gossip, so that it can refute.")
          .at_most(one_hour)
          .only_if(&Config::gossip_nodes, "gossip_nodes is 0"),
      field("retransmit_mult", &Config::retransmit_mult,
            "A node sends each update this many times for each decimal digit of the group size.")
          .at_least(1)
          .at_most(100),
      field("updates_per_packet", &Config::updates_per_packet,
            "The most updates that ride on one packet.")
          .at_least(1),
      field("push_pull_interval", &Config::push_pull_interval,
            "The time between exchanges of the full state with a random member; longer above 32 "
            "members.")
          .at_least(1'000)
          .at_most(one_hour),
      field(
          "reconnect_interval", &Config::reconnect_interval,
          "The time between attempts to reach a failed member, which heal a partition, as in Serf.")
          .at_least(1'000)
          .at_most(one_hour),
      field("bug", &Config::bug, "Runs a mutant with this bug."),
      field("spares", &Config::spares,
            "The last so many nodes start outside the group. A node joins when it gets the command "
            "add_voter about itself, and leaves when it gets remove.")
          .group_wide()};
};

}  // namespace ballast::detection::swim
