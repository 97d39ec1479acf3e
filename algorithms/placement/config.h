// The options of the directory and of the servers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/common/detector.h"
#include "algorithms/placement/shard_map.h"
#include "sim/base/random.h"
#include "sim/base/rate.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::placement {

inline constexpr std::uint32_t max_shards = 10'000;

// planner.cc defines each.
BALLAST_ENUM(Scheme, consistent_hashing, rendezvous, modulo, random, copysets, least_loaded);

using DirectoryBug = MutantOption<struct DirectoryBugTag>;  // names a class of mutants.cc

struct DirectoryConfig : AlgorithmConfig {
  Sharding sharding = Sharding::hash;
  std::uint32_t shards = 16;
  std::uint32_t range_width = 100;
  std::optional<std::uint32_t> split_keys;
  std::optional<Rate> split_load;
  Duration load_window = {1'000'000'000};
  Scheme placement = Scheme::consistent_hashing;
  std::uint32_t replicas = 3;
  bool zone_aware = true;
  std::uint32_t virtual_nodes = 64;
  std::optional<std::uint32_t> scatter_width;
  std::uint32_t requests_per_weight = 10;
  std::uint32_t spares = 0;
  std::uint32_t max_moves = 4;
  detection::DetectorOptions detector = detection::DetectorOptions::every({100'000'000});
  std::string lock;
  DirectoryBug bug = {};

  // Set by connect().
  std::vector<NodeId> nodes;
  std::vector<NodeId> servers;
  std::vector<NodeId> lock_clients;

  bool splits() const { return split_keys || split_load; }
  bool balances() const { return placement == Scheme::least_loaded; }

  Traits traits() const override {
    return {.inactivity_timeout = detector.usual_timeout(), .states_voters = true};
  }
  void vary(Stream& random, Duration round_trip) override;
  bool can_reach(std::size_t goal) const override;
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "shard_directory";
  static constexpr auto fields = Fields{
      field("sharding", &DirectoryConfig::sharding,
            "How keys map to shards: by their hash, or in ordered ranges that can split.")
          .group_wide(),
      field("shards", &DirectoryConfig::shards, "The initial number of shards.")
          .group_wide()
          .at_least(1)
          .at_most(max_shards),
      field("range_width", &DirectoryConfig::range_width,
            "range: the number of keys in each initial shard. The last shard takes all the rest.")
          .group_wide()
          .at_least(1)
          .at_most(400'000)
          .only_if([](auto& c) { return c.sharding == Sharding::range; }, "sharding is not range"),
      field("split_keys", &DirectoryConfig::split_keys,
            "range: a shard that stores more keys than this splits in the middle; null for never.")
          .group_wide()
          .at_least(1),
      field("split_load", &DirectoryConfig::split_load,
            "range: a shard with a higher request rate splits into halves of equal load; null for "
            "never.")
          .group_wide(),
      field("load_window", &DirectoryConfig::load_window,
            "How often a primary reports the size and the load of its shards.")
          .group_wide()
          .at_least(1'000'000)
          .at_most(detection::one_hour)
          .only_if([](auto& c) { return c.splits() || c.balances(); },
                   "no shard splits, and the placement is not least_loaded"),
      field("placement", &DirectoryConfig::placement,
            "How shards map to servers. consistent_hashing: the next servers on a ring. "
            "rendezvous: the highest hashes of shard and server. modulo: the shard's hash modulo "
            "the number of servers. random: any servers, never rebalanced. copysets: one of a few "
            "fixed sets. least_loaded: replicas move until the load is even.")
          .group_wide(),
      field("replicas", &DirectoryConfig::replicas, "The number of copies of each shard.")
          .group_wide()
          .at_least(1)
          .at_most(Replicas::capacity),
      field("zone_aware", &DirectoryConfig::zone_aware,
            "Whether the replicas of a shard spread over zones. They always spread over machines.")
          .group_wide(),
      field("virtual_nodes", &DirectoryConfig::virtual_nodes,
            "consistent_hashing: the number of points that each server has on the ring.")
          .group_wide()
          .at_least(1)
          .at_most(1'000)
          .only_if([](auto& c) { return c.placement == Scheme::consistent_hashing; },
                   "the placement is {placement}; this option is for consistent_hashing"),
      field("scatter_width", &DirectoryConfig::scatter_width,
            "random, copysets: the number of servers that may hold the other copies of a primary's "
            "shards. null means all servers for random, and replicas - 1 for copysets.")
          .group_wide()
          .at_least(1)
          .at_most(1'000)
          .only_if(
              [](auto& c) {
                return c.placement == Scheme::random || c.placement == Scheme::copysets;
              },
              "the placement is {placement}; this option is for random and copysets"),
      field(
          "requests_per_weight", &DirectoryConfig::requests_per_weight,
          "least_loaded: a shard weighs 1, and 1 more for each so many requests in a load window.")
          .at_least(1)
          .only_if(&DirectoryConfig::balances,
                   "the placement is {placement}; this option is for least_loaded"),
      field("spares", &DirectoryConfig::spares,
            "The last so many servers start without data. The fault administer, sent to the "
            "directory, adds a server (add_voter) or drains it (remove).")
          .group_wide(),
      field("max_moves", &DirectoryConfig::max_moves,
            "The number of shards that may be copied at the same time.")
          .at_least(1),
      field("detector", &DirectoryConfig::detector,
            "The heartbeats of the servers, and the rule for marking a server down. A "
            "failure_detector in the scenario replaces that rule.")
          .group_wide(),
      field("lock", &DirectoryConfig::lock,
            "A group of lock_client, through which the directory's nodes compete for a lock. The "
            "holder is active, and the others are standbys. Empty for a directory of one node.")
          .group_wide(),
      field("bug", &DirectoryConfig::bug,
            "Runs a mutant with this bug; none runs the correct directory.")};
};

using ServerBug = MutantOption<struct ServerBugTag>;  // names a class of mutants.cc

struct ServerConfig : AlgorithmConfig {
  std::vector<std::uint32_t> zones;
  std::vector<std::uint32_t> machines;
  std::vector<std::uint32_t> zones_after_restart;
  std::uint32_t copy_batch = 16;
  Duration retransmit = {50'000'000};
  ServerBug bug = {};

  // Set by connect().
  std::vector<NodeId> directories;
  NodeId first_server;
  DirectoryConfig cluster;

  Location location_of(NodeId server, Incarnation incarnation) const;
  // In the first map.
  std::optional<std::size_t> shard_of(std::uint64_t key) const override;

  // Any server may hold the last replica of a shard, so only all of them can always serve.
  // checks/repair.cc says which of them the liveness check may leave dead.
  Traits traits() const override {
    return {.inactivity_timeout = retransmit * 4,
            .quorums = quorum::Grid{1},
            .removes_duplicates = true};
  }
  void vary(Stream& random, Duration round_trip) override;
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  // A server passes the request on to the primary, which waits for the other replicas.
  std::size_t request_hops(std::size_t) const override { return 3; }

  static constexpr std::string_view name = "shard_server";
  static constexpr auto fields = Fields{
      field("zones", &ServerConfig::zones,
            "The zone of each server, in order. A short list repeats: [1, 2, 3] deals the servers "
            "to three zones. Empty for the zones of the network."),
      field("machines", &ServerConfig::machines,
            "The machine of each server within its zone, in the same form. Empty for one server "
            "per machine."),
      field("zones_after_restart", &ServerConfig::zones_after_restart,
            "Replaces zones for a server that has restarted, as when an operator has moved it."),
      field("copy_batch", &ServerConfig::copy_batch,
            "The number of keys that a move copies per round trip.")
          .at_least(1),
      field("retransmit", &ServerConfig::retransmit,
            "How often a primary looks for unacknowledged messages to repeat.")
          .at_least(1'000)
          .at_most(detection::one_hour),
      field("bug", &ServerConfig::bug,
            "Runs a mutant with this bug; none runs the correct server.")};
};

struct RouterConfig : AlgorithmConfig {
  Sharding sharding = Sharding::hash;
  std::uint32_t range_width = 100;
  Duration suspect_after = {200'000'000};
  Duration timeout = {5'000'000'000};
  MutantOption<struct RouterBugTag> bug = {};

  std::vector<std::vector<NodeId>> shards;  // set by connect()

  // The index in `shards`.
  std::optional<std::size_t> shard_of(std::uint64_t key) const override;

  Traits traits() const override {
    return {.inactivity_timeout = suspect_after,
            .longest_round_trip = timeout,
            .forwarding = Forwarding::proxy,
            .splits_keys = true};
  }
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  // An answer takes a round trip to the shard, and one within it.
  std::vector<TimeoutOption> timeouts(const Peers&) const override {
    return {{"suspect_after", suspect_after, 2}, {"timeout", timeout, 2}};
  }

  static constexpr std::string_view name = "shard_router";
  static constexpr auto fields = Fields{
      field("sharding", &RouterConfig::sharding,
            "How keys map to the groups in `members`: by their hash, or in ordered ranges.")
          .group_wide(),
      field("range_width", &RouterConfig::range_width,
            "range: the number of keys of each group, in the order of `members`. The last group "
            "takes all the rest.")
          .group_wide()
          .at_least(1)
          .only_if([](auto& c) { return c.sharding == Sharding::range; }, "sharding is not range"),
      field("suspect_after", &RouterConfig::suspect_after,
            "If a request has no answer after this time, later requests and retries go to the next "
            "node of its shard.")
          .at_least(1'000)
          .at_most(detection::one_hour)
          .only_if([](auto& c) { return c.suspect_after < c.timeout; }, "the timeout comes first"),
      field("timeout", &RouterConfig::timeout,
            "How long the router waits for an answer. The outcome is then unknown.")
          .at_least(1'000)
          .at_most(detection::one_hour),
      field("bug", &RouterConfig::bug,
            "Runs a mutant with this bug; none runs the correct router.")};
};

}  // namespace ballast::placement
