// The options of the replicas and their monitors.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/common/detector.h"
#include "algorithms/common/flow_control.h"
#include "sim/base/random.h"
#include "sim/protocol/config.h"
#include "sim/protocol/goal.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/request.h"

namespace ballast::replication {

// scenarios/guide/explanation/platform.md compares the schemes.
BALLAST_ENUM(Scheme, asynchronous, semi_synchronous, synchronous, chain, craq, in_sync_replicas);

// Kafka's acks=all and acks=1.
BALLAST_ENUM(Acks, all, leader);

enum class ReplicaGoal : std::uint8_t {
  promoted,
  fenced,
  diverged,
  rejoined,
  fell_back,
  dirty_read,
  ineligible
};
inline constexpr std::array<GoalInfo, 7> replica_goals{{
    {"promoted", "A backup became the primary."},
    {"fenced", "A replica ignored a message of an epoch that had ended."},
    {"diverged", "A follower removed entries that its source lacked."},
    {"rejoined", "A replica returned to the in-sync set."},
    {"fell_back", "A semi-synchronous primary stopped waiting for its backups."},
    {"dirty_read", "A CRAQ node asked the tail before it answered a read.", {}, Operation::read},
    {"ineligible", "A member of the in-sync set restarted, and may have lost unflushed entries."},
}};

using ReplicaBug = MutantOption<struct ReplicaBugTag>;  // names a class of mutants.cc

struct ReplicaConfig : AlgorithmConfig, FlowControl {
  Scheme scheme = Scheme::synchronous;
  bool local_reads = false;
  std::optional<Duration> semi_sync_timeout = Duration{10'000'000'000};
  std::uint32_t min_insync_replicas = 1;
  Duration max_lag = {500'000'000};
  bool unclean_election = false;
  std::optional<Duration> flush_interval;
  detection::DetectorOptions detector = detection::DetectorOptions::every({50'000'000});
  std::string lock;
  ReplicaBug bug = {};
  Acks acks = Acks::all;
  std::uint32_t min_replicas_to_write = 0;
  std::optional<std::uint64_t> max_lag_on_failover;
  // Set by connect().
  std::vector<NodeId> replicas;
  std::vector<NodeId> monitors;
  std::vector<NodeId> lock_clients;
  Duration lock_hold_limit;
  std::uint64_t lock_key = 0;

  bool is_chain() const { return scheme == Scheme::chain || scheme == Scheme::craq; }
  // Whether the members of a view are an in-sync set: a commit waits for all of them.
  bool waits_for_all() const {
    return scheme != Scheme::asynchronous && scheme != Scheme::semi_synchronous;
  }
  // Whether these options promise that no acknowledged write is lost.
  bool is_lossless() const {
    if (waits_for_all()) return !unclean_election && !flush_interval && acks == Acks::all;
    return scheme == Scheme::semi_synchronous && !semi_sync_timeout;
  }
  // A replica in an old epoch can answer a local read with a stale value.
  Support support(Operation operation) const override {
    if (operation == Operation::administer && !can_move_primary())
      return {false, false, "only an in-sync set without a lock moves its primary"};
    return {.linearizable = is_lossless() && !local_reads && scheme != Scheme::craq};
  }
  bool can_move_primary() const { return waits_for_all() && !is_chain() && lock.empty(); }
  std::size_t fewest_members() const { return is_chain() ? 1 : min_insync_replicas; }

  Traits traits() const override;
  void adapt_defaults(const CpuCosts& cpu) override { adapt_flow(cpu); }
  void vary(Stream& random, Duration round_trip) override;
  bool can_reach(std::size_t goal) const override;
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  void notes(const Peers& peers, Notes notes) const override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;
  std::size_t request_hops(std::size_t nodes) const override;

  static constexpr std::string_view name = "replica";
  static constexpr Applies with_pushes{
      [](auto& c) { return c.scheme != Scheme::in_sync_replicas; },
      "the scheme is {scheme}; its followers pull, one batch at a time"};
  static constexpr auto fields =
      Fields{
          field(
              "scheme", &ReplicaConfig::scheme,
              "How writes reach the replicas, and when they are acknowledged. The first three are "
              "forms of primary-backup.")
              .group_wide(),
          field("local_reads", &ReplicaConfig::local_reads,
                "The primary, or the tail of a chain, answers reads without the log. A deposed "
                "replica "
                "may then return stale values. With craq, all members always do so.")
              .group_wide()
              .only_if([](auto& c) { return c.scheme != Scheme::craq; },
                       "the scheme is {scheme}; all members answer reads anyway"),
          field("semi_sync_timeout", &ReplicaConfig::semi_sync_timeout,
                "semi_synchronous: the wait for a backup after which the primary continues "
                "asynchronously; null for never.")
              .group_wide()
              .at_most(detection::one_hour)
              .only_if([](auto& c) { return c.scheme == Scheme::semi_synchronous; },
                       "the scheme is {scheme}; only semi_synchronous falls back"),
          field("min_insync_replicas", &ReplicaConfig::min_insync_replicas,
                "synchronous, in_sync_replicas: writes wait while fewer replicas are in sync, the "
                "primary included.")
              .group_wide()
              .at_least(1)
              .only_if([](auto& c) { return c.waits_for_all() && !c.is_chain(); },
                       "the scheme is {scheme}; only synchronous and in_sync_replicas let writes "
                       "wait for so many replicas"),
          field("max_lag", &ReplicaConfig::max_lag,
                "A follower that is behind for this long leaves the in-sync set (Kafka's "
                "replica.lag.time.max.ms), or no longer counts for min_replicas_to_write (Redis' "
                "min-replicas-max-lag).")
              .at_least(1'000)
              .at_most(detection::one_hour)
              .only_if([](auto& c) { return c.waits_for_all() || c.min_replicas_to_write > 0; },
                       "the scheme is {scheme}; it has no in-sync set"),
          field("unclean_election", &ReplicaConfig::unclean_election,
                "Promotes a replica that is not in sync if all others are suspected. This loses "
                "acknowledged writes.")
              .group_wide()
              .only_if(&ReplicaConfig::waits_for_all,
                       "the scheme is {scheme}; it has no in-sync set"),
          field("flush_interval", &ReplicaConfig::flush_interval,
                "synchronous, in_sync_replicas: replicas acknowledge entries from memory and flush "
                "them this often, as Kafka's do. Writes may be lost if the whole in-sync set "
                "crashes. "
                "With null, replicas flush first.")
              .group_wide()
              .at_most(detection::one_hour),
          field("detector", &ReplicaConfig::detector,
                "How the monitors detect failed replicas. Its interval also paces retransmissions.")
              .group_wide(),
          field("lock", &ReplicaConfig::lock,
                "A group of lock_client nodes. If set, the primary renews a lock, and a failover "
                "begins when a backup gets it. A primary serves no client once its lock may have "
                "lapsed.")
              .group_wide(),
          field("bug", &ReplicaConfig::bug,
                "Runs a mutant with this bug; none runs the correct replica."),
          field("acks", &ReplicaConfig::acks,
                "in_sync_replicas: with leader, the primary acknowledges a write as soon as it has "
                "it (Kafka's acks=1). Any failover may then lose writes.")
              .group_wide(),
          field("min_replicas_to_write", &ReplicaConfig::min_replicas_to_write,
                "asynchronous: the primary takes no writes while fewer backups are within max_lag, "
                "as in Redis.")
              .group_wide(),
          field("max_lag_on_failover", &ReplicaConfig::max_lag_on_failover,
                "asynchronous: no backup is promoted that lacks more entries than this of those "
                "that the primary last reported, as with Patroni's maximum_lag_on_failover. Unlike "
                "there, a monitor that restarts forgets the report. null: no limit.")
              .group_wide()} +
      flow_fields(with_pushes);
};

// The monitors take their options from the replicas.
struct MonitorConfig : AlgorithmConfig {
  MutantOption<struct MonitorBugTag> bug = {};
  std::string replicas;
  ReplicaConfig cluster;  // set by connect()

  bool watches(std::string_view group) const { return replicas.empty() || replicas == group; }
  Traits traits() const override {
    return {.inactivity_timeout = cluster.traits().inactivity_timeout};
  }
  std::string connect(const Peers& peers) override;

  static constexpr std::string_view name = "replica_monitor";
  static constexpr auto fields = Fields{
      field("bug", &MonitorConfig::bug,
            "Runs a mutant with this bug; none runs the correct monitor."),
      field("replicas", &MonitorConfig::replicas,
            "The group of replica nodes that these monitors watch. Empty if the scenario has only "
            "one.")
          .group_wide()};
};

}  // namespace ballast::replication
