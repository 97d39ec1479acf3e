#include "algorithms/recovery/config.h"

#include <algorithm>

#include "algorithms/common/zone_ring.h"
#include "sim/base/read.h"
#include "sim/protocol/register.h"

namespace ballast::recovery {
namespace {

std::string needs_store(std::string_view algorithm) {
  return std::string(algorithm) + " needs exactly one node that runs cluster_store";
}

// The largest number and size that the service ever has.
Service at_peak(Service service) {
  for (const Update& update : service.updates) {
    service.tasks = std::max(service.tasks, update.tasks.value_or(0));
    service.megabytes = std::max(service.megabytes, update.megabytes.value_or(0));
  }
  return service;
}

// Keeps the orders sorted by time.
void add_order(const Order& order, std::vector<Order>& orders) {
  auto place = orders.end();
  while (place != orders.begin() && (place - 1)->at > order.at) --place;
  orders.insert(place, order);
}

// Adds the orders for the nth task of a service.
void add_orders(const Service& service, std::uint32_t nth, Change want,
                std::vector<Order>& orders) {
  Identity latest = 0;
  const auto add = [&](const Update& update) {
    if (update.tasks && nth >= *update.tasks) want.identity = 0;
    if (update.tasks && nth < *update.tasks && want.identity == 0) want.identity = ++latest;
    want.megabytes = update.megabytes.value_or(want.megabytes);
    add_order({update.at, want}, orders);
  };
  add({{}, service.tasks, service.megabytes});
  for (const Update& update : service.updates) add(update);
}

// Finds the groups that the controller tells about the machines.
std::string connect_listeners(ControllerConfig& config, const Peers& peers,
                              const PeerGroup& machines) {
  if (!config.directory.empty()) {
    const PeerGroup* group = peers.find(config.directory);
    // A directory of other nodes belongs to their area, and so has their messages.
    const auto lists_machines = [&] {
      return group == &machines || (group->algorithm != machines.algorithm &&
                                    group->algorithm->has_messages_of(*machines.algorithm));
    };
    if (group == nullptr || !group->serves(Operation::administer) ||
        !group->algorithm->takes_commands(*group->config) || !lists_machines()) {
      return "directory must name a group that adds and removes the machines on command: their own "
             "group, if it runs raft, multi_paxos or quorum_store, or their shard_directory";
    }
    config.directory_nodes = group->nodes;
  }
  if (config.balancer.empty()) return {};
  const PeerGroup* group = peers.find(config.balancer);
  if (group == nullptr || group->traits().forwarding == Forwarding::none ||
      group->traits().splits_keys || std::ranges::count(group->members, machines.name) == 0) {
    return "balancer must name a group of balancers that has " + in_quotes(machines.name) +
           " in its members";
  }
  if (const Traits traits = machines.traits();
      !traits.independent_nodes && traits.forwarding == Forwarding::none) {
    return "balancer needs machines that serve each on its own; the controller could disable the "
           "node of " +
           in_quotes(machines.name) +
           " that leads. Without this option, the balancer's probes find the nodes that are down";
  }
  config.balancer_nodes = group->nodes;
  return {};
}

}  // namespace

std::string StoreConfig::group_problem(const Peers& peers) const {
  if (peers.only<StoreConfig>() == nullptr || peers.own().nodes.size() != 1)
    return "cluster_store must run on exactly one node of the scenario";
  if (peers.only<ControllerConfig>() == nullptr)
    return "cluster_store needs exactly one group that runs controller";
  return {};
}

std::string StoreConfig::connect(const Peers& peers) {
  const PeerGroup* control = peers.only<ControllerConfig>();
  if (control == nullptr) return {};  // group_problem() reports this.
  controllers = control->nodes;
  const PeerGroup* group = peers.find(machines);
  if (group == nullptr) {
    std::vector<std::string_view> names;
    for (const PeerGroup& each : peers.groups) names.push_back(each.name);
    return "machines names " + in_quotes(machines) + "; expected " + one_of(names);
  }
  for (const PeerGroup& other : peers.groups) {
    if (&other != group && other.options<WorkerConfig>() != nullptr)
      return "machines must name the only group of workers, but " + in_quotes(other.name) +
             " would get no tasks";
  }
  has_workers = group->options<WorkerConfig>() != nullptr;
  if (!services.empty() && !has_workers) {
    return "machines must name a group that runs worker, or services must be empty";
  }
  if (has_workers && (spares > 0 || !rolling_restarts.empty()))
    return "spares and rolling_restarts are not for workers, whose tasks follow the services";
  if (group == &peers.own() || group == control)
    return "machines must name neither the store nor the controller";
  if (spares >= group->nodes.size()) return "spares must be less than the count of the machines";
  own_node = peers.own().nodes.front();
  if (!has_workers && (!peers.has_detector || !rolling_restarts.empty())) agents = group->nodes;
  orders.clear();
  for (std::uint32_t i = 0; i < group->nodes.size(); ++i) {
    orders.push_back(
        {{},
         {.action = Action::join,
          .node = group->nodes[i],
          .zone = placement::location_in(zones.empty() ? group->zones : zones, {}, i).zone,
          .spare = i + spares >= group->nodes.size()}});
  }
  for (const Duration at : rolling_restarts) add_order({at, {Action::roll_out}}, orders);
  Change want{Action::want};
  for (const Service& service : services) {
    for (std::size_t i = 1; i < service.updates.size(); ++i) {
      if (service.updates[i].at < service.updates[i - 1].at)
        return "services must list their updates in order of time";
    }
    want.exclusive = service.exclusive;
    for (std::uint32_t nth = 0, count = at_peak(service).tasks; nth < count; ++nth) {
      want.task = want.task.next();
      if (want.task.value > max_tasks)
        return "services must have at most " + std::to_string(max_tasks) + " tasks in all";
      add_orders(service, nth, want, orders);
    }
    ++want.service;
  }
  return {};
}

std::string WorkerConfig::group_problem(const Peers& peers) const {
  return peers.only<StoreConfig>() == nullptr ? needs_store(name) : "";
}

std::string WorkerConfig::connect(const Peers& peers) {
  const PeerGroup* group = peers.only<StoreConfig>();
  if (group == nullptr) return {};  // group_problem() reports this.
  store = group->nodes.front();
  services = group->options<StoreConfig>()->services;
  return backoff <= max_backoff ? "" : "backoff must not exceed max_backoff";
}

std::string ControllerConfig::group_problem(const Peers& peers) const {
  return peers.only<StoreConfig>() == nullptr ? needs_store(name) : "";
}

std::string ControllerConfig::connect(const Peers& peers) {
  const PeerGroup* group = peers.only<StoreConfig>();
  if (group == nullptr) return {};  // group_problem() reports this.
  store = group->nodes.front();
  const StoreConfig& cluster = *group->options<StoreConfig>();
  const PeerGroup* machines = peers.find(cluster.machines);
  if (machines == nullptr) return {};  // the store reports this
  const WorkerConfig* worker = machines->options<WorkerConfig>();
  has_workers = worker != nullptr;
  has_leases = has_workers || !peers.has_detector;
  has_rollouts = !cluster.rolling_restarts.empty();
  if (std::string problem = connect_listeners(*this, peers, *machines); !problem.empty())
    return problem;
  const Duration lease = has_workers ? worker->lease : cluster.lease;
  if (has_leases && std::min(grace, startup_grace) < lease / 4 + monitor_period) {
    return "grace and startup_grace must be at least a quarter of the machines' lease plus "
           "monitor_period: " +
           to_text(lease / 4 + monitor_period);
  }

  // At worst the tasks are repaired one by one, and all copy from a single worker.
  DurationRange tolerated{toleration, toleration};
  Duration repairs = has_leases || has_rollouts ? lease : Duration{};
  if (has_rollouts) repairs += drain_time + min_ready + monitor_period * 3;
  Duration longest_run;
  tolerations.clear();
  for (const Service& service : cluster.services) {
    const Duration own = tolerations.emplace_back(service.toleration.value_or(toleration));
    tolerated = {std::min(tolerated.min, own), std::max(tolerated.max, own)};
    if (!has_workers || repairs.ns > longest_ns * 10'000) continue;
    const Service peak = at_peak(service);
    repairs +=
        (monitor_period * 2 + worker->upload_time(peak.megabytes * 1'000'000ULL)) * peak.tasks;
    Duration run = service.runs_for.value_or(Duration{});
    if (!service.crashes_after.empty()) run += worker->max_backoff;
    longest_run = std::max(longest_run, run);
  }
  const Duration detection =
      (has_leases ? std::max(grace, startup_grace) : Duration{}) + monitor_period * 3;
  // The factor leaves room for timers that a fault has delayed beyond its own end.
  const Duration settles_within = (detection + tolerated.max + repairs + longest_run) * 2;
  policy = {monitor_period, tolerated.min,     eviction_interval, slow_eviction_interval,
            settles_within, unhealthy_percent, large_zone};
  return {};
}

void StoreConfig::notes(const Peers& peers, Notes notes) const {
  for (std::size_t i = 0; i < rolling_restarts.size(); ++i)
    notes.no_effect("rolling_restarts." + std::to_string(i),
                    peers.why_too_late(rolling_restarts[i]));
}

bool WorkerConfig::has_crashing_tasks() const {
  return std::ranges::any_of(services,
                             [](const Service& each) { return !each.crashes_after.empty(); });
}

void ControllerConfig::notes(const Peers& peers, Notes notes) const {
  const PeerGroup* cluster = peers.only<StoreConfig>();
  if (cluster != nullptr && cluster->options<StoreConfig>()->spares > 0 && balancer.empty() &&
      directory.empty())
    notes.add("spares_not_announced", "directory",
              "and balancer are empty, so nobody hears that a spare is in service");
}

// The controller ignores a read of the leases that takes longer than its period.
std::vector<TimeoutOption> ControllerConfig::timeouts(const Peers& peers) const {
  const std::vector<NodeId>& own = peers.own().nodes;
  std::vector<TimeoutOption> all{
      {.option = "monitor_period", .shortest_wait = monitor_period, .path = {own, {store}, own}}};
  if (!has_leases) return all;
  const StoreConfig& cluster = *peers.only<StoreConfig>()->options<StoreConfig>();
  const PeerGroup& machines = *peers.find(cluster.machines);
  const Duration renewal =
      has_workers ? machines.options<WorkerConfig>()->renewal() : cluster.lease / 4;
  const MessagePath path{machines.nodes, {store}};
  // An agent renews its lease as soon as it starts, and a worker at a random time.
  all.push_back({.option = "startup_grace",
                 .shortest_wait = startup_grace,
                 .path = path,
                 .sent_after = has_workers ? renewal : Duration{}});
  all.push_back({.option = "grace",
                 .shortest_wait = grace,
                 .awaits_stragglers = true,
                 .path = path,
                 .sent_after = renewal});
  return all;
}

}  // namespace ballast::recovery
