// The options of the lock service and of its clients. The defaults are those of the Chubby paper.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/random.h"
#include "sim/base/ratio.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"
#include "sim/protocol/request.h"

namespace ballast::locks {

inline constexpr std::int64_t one_millisecond = 1'000'000;
inline constexpr std::int64_t one_day = 86'400'000'000'000;
// A client drops requests beyond this many for one lock.
inline constexpr std::size_t max_queued = 16;

// The part of a time that is certain to remain if a clock's rate is off by `drift`.
Duration less_drift(Duration time, Ratio drift);

// Whether a clock falls behind another by more than `max_drift`. Rates are in parts per billion of
// the true rate.
inline constexpr std::int64_t true_rate = 1'000'000'000;
bool falls_behind(std::int64_t rate, std::int64_t other_rate, Ratio max_drift);

BALLAST_ENUM(Style, chubby, zookeeper, consul);

BALLAST_ENUM(Caching, none, invalidate, watch);

using ServiceBug = MutantOption<struct ServiceBugTag>;  // names a class of mutants.cc

struct ServiceConfig : AlgorithmConfig {
  std::string store = "store";
  Style style = Style::chubby;
  Duration lease{12'000'000'000};
  Duration grace{45'000'000'000};
  std::optional<Duration> lock_delay;
  std::optional<Caching> cache;
  bool health_check = true;
  Ratio max_drift{1, 100};
  Duration master_timeout{4'000'000'000};
  ServiceBug bug = {};
  std::optional<Duration> tick;
  std::optional<Duration> lease_checkpoint;
  bool sequential_nodes = false;
  std::optional<Duration> renewal_timeout;
  // Set by connect().
  std::vector<NodeId> store_nodes;
  NodeId first_node;  // identifies the cell

  // The options, or the defaults of the style.
  Duration delay() const;
  Caching caching() const;
  // How long the master keeps a session after a renewal.
  Duration lifetime() const { return style == Style::consul ? lease * 2 : lease; }
  // How often a client of the styles zookeeper and consul renews its session.
  Duration renewal_interval() const { return lease / (style == Style::zookeeper ? 3 : 2); }
  Duration checkpoint_interval() const {
    return std::max(lease_checkpoint.value_or(lease), lease / 20);
  }
  // When a session ends that was last renewed at this time.
  Time end_of_session(Time renewed) const;
  // Chubby's master answers a KeepAlive this long before the lease ends.
  Duration margin() const { return lease / 6; }
  // The time after which a client repeats an unanswered message.
  Duration retry() const { return lease / 12; }

  Traits traits() const override;
  void vary(Stream& random, Duration round_trip) override;
  std::string connect(const Peers& peers) override;
  void notes(const Peers& peers, Notes notes) const override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "lock_service";
  static constexpr auto fields = Fields{
      field("store", &ServiceConfig::store,
            "The consensus group that keeps the cell's log. The group must serve linearizable read "
            "and cas, and nobody else may write to it.")
          .group_wide(),
      field("style", &ServiceConfig::style,
            "How sessions are renewed. chubby: the master holds a KeepAlive back until a sixth of "
            "the lease is left. zookeeper: clients ping three times per lease. consul: clients "
            "renew twice per lease, and a session ends after twice the lease.")
          .group_wide(),
      field("lease", &ServiceConfig::lease,
            "The session lease: ZooKeeper's session timeout, Consul's TTL.")
          .group_wide()
          .at_least(12 * one_millisecond)
          .at_most(one_day),
      field("grace", &ServiceConfig::grace,
            "How long a client in jeopardy looks for a master before it gives up its session.")
          .group_wide()
          .at_most(one_day),
      field("lock_delay", &ServiceConfig::lock_delay,
            "How long a lock stays blocked after its holder's session has expired. By default 60s "
            "for chubby, 0s for zookeeper and 15s for consul.")
          .group_wide()
          .at_most(one_day),
      field("cache", &ServiceConfig::cache,
            "How clients cache files. invalidate (default for chubby): a write waits until all "
            "copies are dropped. watch (zookeeper): a write fires one-shot watches and does not "
            "wait, so reads may be stale. none (consul): every read asks the master.")
          .group_wide(),
      field("health_check", &ServiceConfig::health_check,
            "consul: a session also ends when the scenario's failure_detector, if there is one, "
            "declares its client failed. This is Consul's check serfHealth.")
          .only_if(
              [](auto& c, const Peers& peers) {
                return c.style == Style::consul && peers.has_detector;
              },
              "health checks need the style consul and a failure_detector"),
      field("max_drift", &ServiceConfig::max_drift,
            "How much slower a client's clock may run than the master's. Clients shorten their "
            "leases by this share.")
          .group_wide(),
      field("master_timeout", &ServiceConfig::master_timeout,
            "A standby takes over after one to one and a half times this long without a heartbeat. "
            "The master sends four heartbeats in this time.")
          .at_least(8 * one_millisecond)
          .at_most(one_day),
      field("bug", &ServiceConfig::bug, "Runs a mutant with this bug."),
      field("tick", &ServiceConfig::tick,
            "zookeeper: pings reach the master every half tick, and sessions end only at a tick "
            "(tickTime). By default 2s, or half of the lease if that is less.")
          .group_wide()
          .at_least(one_millisecond)
          .at_most(one_day)
          .only_if([](auto& c) { return c.style == Style::zookeeper; },
                   "only the style zookeeper has ticks"),
      field("lease_checkpoint", &ServiceConfig::lease_checkpoint,
            "How often the master logs the remaining time of a session whose renewal is overdue; "
            "at most 20 times per lease. A new master grants only that time, as with etcd's lease "
            "checkpoints. With null, it grants a whole lease.")
          .group_wide()
          .at_least(one_millisecond)
          .at_most(one_day)
          .only_if([](auto& c) { return c.lease_checkpoint < c.lifetime(); },
                   "a silent session ends before that"),
      field(
          "sequential_nodes", &ServiceConfig::sequential_nodes,
          "zookeeper: the master grants no locks, and clients follow ZooKeeper's recipe for locks "
          "and elections. Each creates an ephemeral sequential child, lists the children, and "
          "watches the one before its own. The lowest number holds the lock, and is its token.")
          .group_wide(),
      field(
          "renewal_timeout", &ServiceConfig::renewal_timeout,
          "If this is set, a holder's repeated acquire writes to the store, and any acquire fails "
          "if it takes longer, as with Patroni's retry_timeout. A holder learns that only with "
          "the late answer, and keeps the lock, unless its session is in jeopardy. With null, the "
          "client alone answers a repeated acquire.")
          .group_wide()
          .at_least(one_millisecond)
          .at_most(one_day)
          .only_if([](auto& c) { return !c.sequential_nodes; }, "the master grants no locks")};
};

// The critical section of a job (the operation `work`), for both kinds of lock.
struct JobConfig {
  std::string resource;
  std::uint32_t steps = 2;
  Duration step_time{100'000'000};
  Duration retry_after{250'000'000};
  // Set by connect().
  std::vector<NodeId> resource_nodes;
  bool uses_store = false;  // the resource is no fenced_resource

  // `service` names the group that grants the locks.
  std::string connect(const Peers& peers, const std::string& service);
  // The node that guards a key; none if there is no resource.
  NodeId resource_of(std::uint64_t key) const;
  // Returns the timeouts of the job, for the group that runs it.
  std::vector<TimeoutOption> timeouts(const Peers& peers) const;

  static constexpr std::string_view name = "job";
  static constexpr auto fields = Fields{
      field("resource", &JobConfig::resource,
            "The group that jobs write to; empty for none. A group of fenced_resource checks the "
            "tokens itself, and each key belongs to one of its nodes. Any other group must serve "
            "linearizable read and cas, with which a job compares its token."),
      field("steps", &JobConfig::steps,
            "The steps of a job. In each step the client checks its lock, computes, and writes.")
          .at_least(1),
      field("step_time", &JobConfig::step_time, "The time from the check to the write.")
          .at_least(one_millisecond)
          .at_most(one_day),
      field("retry_after", &JobConfig::retry_after,
            "How long a job waits for a node of a store before it asks the next.")
          .at_least(one_millisecond)
          .at_most(one_day)
          .only_if(&JobConfig::uses_store, "the resource is no store")};
};

inline constexpr std::string_view job_help = "The work that a job does while it holds its lock.";
inline constexpr std::string_view excuse_help =
    "Whether a lease is exempt from the checks once a clock of its client or its servers has "
    "broken the bound max_drift. Turn this off to see what a wrong clock does. Fencing is always "
    "checked.";

using ClientBug = MutantOption<struct ClientBugTag>;  // names a class of mutants.cc

struct ClientConfig : AlgorithmConfig {
  std::string cell = "cell";
  JobConfig job;
  Ratio readers;
  bool ephemeral = false;
  std::optional<Duration> hold_limit;
  bool excuse_clock_faults = true;
  ClientBug bug = {};
  // Set by connect().
  std::vector<NodeId> cell_nodes;
  ServiceConfig service;

  Traits traits() const override { return {.removes_duplicates = true, .hold_limit = hold_limit}; }
  // A cache relies on clocks, ephemeral files vanish, and locks expire with their session.
  Support support(Operation operation) const override {
    const bool on_file = operation == Operation::read || operation == Operation::write;
    return {.linearizable = on_file && !ephemeral && service.caching() == Caching::none};
  }
  bool can_reach(std::size_t goal) const override;
  std::string connect(const Peers& peers) override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "lock_client";
  template <Operation operation>
  static std::string why_unasked(const Peers& peers) {
    if (peers.may_be_asked(operation)) return {};
    return "the workload does not ask for the operation " + std::string(name_of(operation));
  }
  static constexpr auto fields = Fields{
      field("cell", &ClientConfig::cell, "The group of lock_service nodes."),
      field("job", &ClientConfig::job, job_help).applies(why_unasked<Operation::work>),
      field("readers", &ClientConfig::readers,
            "The share of jobs that take their lock in shared mode and only read the resource.")
          .applies(why_unasked<Operation::work>),
      field("ephemeral", &ClientConfig::ephemeral,
            "Whether the files that this client writes are deleted when its session ends, "
            "like ZooKeeper's ephemeral nodes and Consul's behavior \"delete\".")
          .group_wide()
          .applies(why_unasked<Operation::write>),
      field("hold_limit", &ClientConfig::hold_limit,
            "Releases a lock that was taken with acquire if its owner has not repeated the "
            "acquire for this long; null for never.")
          .group_wide()
          .at_least(one_millisecond)
          .at_most(one_day)
          .applies(why_unasked<Operation::acquire>),
      field("excuse_clock_faults", &ClientConfig::excuse_clock_faults, excuse_help),
      field("bug", &ClientConfig::bug, "Runs a mutant with this bug.")};
};

}  // namespace ballast::locks
