// The options of the store, the workers and the controller. The defaults are those of Kubernetes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "algorithms/recovery/cluster.h"
#include "sim/protocol/config.h"
#include "sim/protocol/mutant.h"

namespace ballast::recovery {

inline constexpr Duration second{1'000'000'000};
inline constexpr std::int64_t shortest_ns = 1'000'000;
inline constexpr std::int64_t longest_ns = (second * 86'400).ns;
inline constexpr std::uint32_t max_megabytes = 1'000'000;

struct Update {
  Duration at;
  std::optional<std::uint32_t> tasks;
  std::optional<std::uint32_t> megabytes;
  std::string why_idle(const Peers& peers) const { return peers.why_too_late(at); }
  static constexpr std::string_view name = "update";
  static constexpr auto fields = Fields{
      field("at", &Update::at, "The time of the update, on the store's clock.")
          .at_least(0)
          .needed(),
      field("tasks", &Update::tasks, "The new number of tasks. Removed tasks lose their volumes.")
          .at_most(max_tasks),
      field("megabytes", &Update::megabytes, "The new size of the volumes. The tasks restart.")
          .at_most(max_megabytes)};
};

struct Service {
  std::uint32_t tasks = 3;
  std::uint32_t megabytes = 0;
  bool exclusive = false;
  std::optional<Duration> toleration;
  std::optional<Duration> runs_for;
  std::vector<Duration> crashes_after;
  std::vector<Update> updates;
  static constexpr std::string_view name = "service";
  static constexpr auto fields = Fields{
      field("tasks", &Service::tasks, "The number of tasks that the owner wants.")
          .at_most(max_tasks),
      field("megabytes", &Service::megabytes,
            "The size of each task's volume. The volumes of a service are replicas: a task that "
            "moves copies the data from the others.")
          .at_most(max_megabytes),
      field("exclusive", &Service::exclusive,
            "Whether a task is replaced only after its worker has confirmed the stop, as in a "
            "StatefulSet."),
      field("toleration", &Service::toleration, "Replaces the controller's toleration.")
          .at_least(0)
          .at_most(longest_ns),
      field("runs_for", &Service::runs_for,
            "Makes the tasks jobs, which deliver a result after this time; null for never.")
          .at_least(shortest_ns)
          .at_most(longest_ns),
      field(
          "crashes_after", &Service::crashes_after,
          "How long the first runs of each attempt last until they crash, as in [\"0s\", \"1m\"]."),
      field("updates", &Service::updates, "The owner's later changes, in order of time.")};
};

// A change that the owner makes.
struct Order {
  Duration at;
  Change change;
};

struct StoreConfig : AlgorithmConfig {
  std::string machines = "worker";
  std::vector<std::uint32_t> zones;
  std::vector<Service> services;
  MutantOption<struct StoreBugTag> bug = {};
  std::uint32_t spares = 0;
  Duration lease = second * 40;
  std::vector<Duration> rolling_restarts;
  Duration restart_time = second * 5;
  Duration termination_grace = default_grace_period;

  // Set by connect().
  std::vector<NodeId> controllers;
  std::vector<Order> orders;
  bool has_workers = false;
  NodeId own_node;
  std::vector<NodeId> agents;  // the machines that run one

  Traits traits() const override {
    const auto has_updates = [](const Service& each) { return !each.updates.empty(); };
    return {
        .inactivity_timeout = rolling_restarts.empty() ? second : std::max(second, restart_time),
        .schedules_incident =
            !rolling_restarts.empty() || std::ranges::any_of(services, has_updates)};
  }
  std::unique_ptr<Process> sidecar(NodeId server) const override;
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  void notes(const Peers& peers, Notes notes) const override;

  static constexpr std::string_view name = "cluster_store";
  static constexpr Applies with_restarts{[](auto& c) { return !c.rolling_restarts.empty(); },
                                         "rolling_restarts is empty"};
  static constexpr auto fields = Fields{
      field("machines", &StoreConfig::machines,
            "The group that the controller watches. A group that runs another algorithm than "
            "worker takes no tasks; the controller replaces and restarts its nodes.")
          .group_wide(),
      field("zones", &StoreConfig::zones,
            "The zone of each machine, in order. A short list repeats. Empty for the zones of the "
            "network.")
          .group_wide(),
      field("services", &StoreConfig::services,
            "The desired state. Tasks are numbered from 1, service after service.")
          .group_wide(),
      field("bug", &StoreConfig::bug, "Runs a mutant with this bug."),
      field("spares", &StoreConfig::spares,
            "The last so many machines start out of service. A spare replaces an evicted machine, "
            "which becomes a spare when it returns. Not for workers.")
          .group_wide(),
      field("lease", &StoreConfig::lease,
            "The node lease of machines that are no workers. An agent on each renews it after a "
            "quarter of this time. A failure_detector in the scenario replaces these leases.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide()
          .only_if([](auto& c) { return !c.has_workers; }, "workers have this option themselves")
          .only_if([](auto& c) { return !c.agents.empty(); },
                   "the failure_detector watches the machines"),
      field("rolling_restarts", &StoreConfig::rolling_restarts,
            "The times, on the store's clock, at which the owner asks for a restart of every "
            "machine in service, as in [\"30s\"]. Not for workers.")
          .group_wide(),
      field("termination_grace", &StoreConfig::termination_grace,
            "In a restart, the time from SIGTERM to the kill; 0s kills at once.")
          .at_least(0)
          .at_most(longest_ns)
          .group_wide()
          .applies(with_restarts),
      field("restart_time", &StoreConfig::restart_time,
            "How long a machine stays down after its graceful stop. Meanwhile it refuses "
            "connections.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide()
          .applies(with_restarts)};
};

struct WorkerConfig : AlgorithmConfig {
  Duration lease = second * 40;
  Duration backoff = second * 10;
  Duration max_backoff = second * 300;
  Duration backoff_reset = second * 600;
  std::uint32_t megabytes_per_second = 100;
  MutantOption<struct WorkerBugTag> bug = {};

  // Set by connect().
  NodeId store;
  std::vector<Service> services;

  bool has_crashing_tasks() const;
  Duration renewal() const { return lease / 4; }
  Duration upload_time(std::uint64_t bytes) const {
    return {static_cast<std::int64_t>(bytes * 1'000 / megabytes_per_second)};
  }
  Traits traits() const override { return {.inactivity_timeout = renewal()}; }
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;

  static constexpr std::string_view name = "worker";
  static constexpr Applies with_crashes{&WorkerConfig::has_crashing_tasks,
                                        "no service has crashes_after, so no task restarts"};
  static constexpr auto fields = Fields{
      field("lease", &WorkerConfig::lease,
            "The node lease, which is renewed after a quarter of this time. The controller's grace "
            "decides when a worker counts as gone.")
          .at_least(shortest_ns)
          .at_most(longest_ns),
      field("backoff", &WorkerConfig::backoff,
            "The delay of a task's first restart. Each further crash doubles it.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .applies(with_crashes),
      field("max_backoff", &WorkerConfig::max_backoff, "The longest delay of a restart.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .applies(with_crashes),
      field("backoff_reset", &WorkerConfig::backoff_reset, "A run of this length resets the delay.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .applies(with_crashes),
      field("megabytes_per_second", &WorkerConfig::megabytes_per_second,
            "The bandwidth with which a worker uploads volumes. Copies queue for it.")
          .at_least(1),
      field("bug", &WorkerConfig::bug, "Runs a mutant with this bug.")};
};

struct ControllerConfig : AlgorithmConfig {
  Duration monitor_period = second * 5;
  Duration grace = second * 50;
  Duration startup_grace = second * 60;
  Duration toleration = second * 300;
  Duration eviction_interval = second * 10;
  Duration slow_eviction_interval = second * 100;
  std::uint32_t unhealthy_percent = 55;
  std::uint32_t large_zone = 50;
  std::string directory;
  MutantOption<struct ControllerBugTag> bug = {};
  std::string balancer;
  std::uint32_t max_unavailable = 1;
  Duration drain_time;
  Duration min_ready;

  // Set by connect().
  NodeId store;
  bool has_leases = false;
  bool has_workers = false;
  bool has_rollouts = false;
  std::vector<NodeId> directory_nodes;
  std::vector<NodeId> balancer_nodes;
  std::vector<Duration> tolerations;  // by service
  Policy policy;

  Traits traits() const override {
    return {.inactivity_timeout = grace + toleration + drain_time + min_ready};
  }
  std::string group_problem(const Peers& peers) const override;
  std::string connect(const Peers& peers) override;
  void notes(const Peers& peers, Notes notes) const override;
  std::vector<TimeoutOption> timeouts(const Peers& peers) const override;

  static constexpr std::string_view name = "controller";
  static constexpr Applies with_leases{
      &ControllerConfig::has_leases,
      "the failure_detector watches the machines, in place of leases"};
  static constexpr Applies with_rollouts{&ControllerConfig::has_rollouts,
                                         "the cluster_store has no rolling_restarts"};
  static constexpr auto fields = Fields{
      field("monitor_period", &ControllerConfig::monitor_period,
            "How often the controller reads the leases and asks the failure_detector, if any. Must "
            "exceed a round trip to the store.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide(),
      field("grace", &ControllerConfig::grace,
            "A machine is unknown if no renewal was seen for longer than this.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide()
          .applies(with_leases),
      field("startup_grace", &ControllerConfig::startup_grace,
            "The same for a machine that has not yet renewed its lease.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide()
          .applies(with_leases),
      field("toleration", &ControllerConfig::toleration,
            "How long a machine is unknown before it is evicted.")
          .at_least(0)
          .at_most(longest_ns)
          .group_wide(),
      field("eviction_interval", &ControllerConfig::eviction_interval,
            "The least time between the evictions of two machines of one zone.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide(),
      field("slow_eviction_interval", &ControllerConfig::slow_eviction_interval,
            "The same in a large, unhealthy zone. A small, unhealthy zone has no evictions.")
          .at_least(shortest_ns)
          .at_most(longest_ns)
          .group_wide(),
      field("unhealthy_percent", &ControllerConfig::unhealthy_percent,
            "A zone is unhealthy if this share of its machines is unknown: at least three, but not "
            "all.")
          .at_most(100)
          .group_wide(),
      field("large_zone", &ControllerConfig::large_zone,
            "A zone with more machines than this is large.")
          .group_wide(),
      field("directory", &ControllerConfig::directory,
            "The group that keeps the list of the machines in service: the machines themselves if "
            "they run "
            "raft, multi_paxos or quorum_store, or their shard_directory. The controller removes "
            "evicted machines from it, and adds their replacements. Empty for none."),
      field("bug", &ControllerConfig::bug, "Runs a mutant with this bug."),
      field("balancer", &ControllerConfig::balancer,
            "A group of balancers whose members are the machines. The controller disables those "
            "that are silent beyond the grace, are out of service, or restart. Empty for none."),
      field("max_unavailable", &ControllerConfig::max_unavailable,
            "The disruption budget: a rolling restart drains a machine only if no more than this "
            "many are then unavailable, for any reason.")
          .at_least(1)
          .group_wide()
          .applies(with_rollouts),
      field("drain_time", &ControllerConfig::drain_time,
            "How long a machine is disabled before its restart, like a preStop hook that sleeps.")
          .at_least(0)
          .at_most(longest_ns)
          .group_wide()
          .applies(with_rollouts),
      field("min_ready", &ControllerConfig::min_ready,
            "How long a restarted machine must run before it is ready: it then gets requests, and "
            "the next machine may restart.")
          .at_least(0)
          .at_most(longest_ns)
          .group_wide()
          .applies(with_rollouts)};
};

}  // namespace ballast::recovery
