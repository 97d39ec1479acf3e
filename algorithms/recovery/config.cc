#include "algorithms/recovery/config.h"

#include <algorithm>

#include "sim/base/read.h"

namespace ballast::recovery {
namespace {

constexpr const char* needs_store = "the scenario needs exactly one node that runs cluster_store";

// Null unless exactly one group has options of this type.
template <class Config>
const PeerGroup* only_group(const Peers& peers) {
  const PeerGroup* found = nullptr;
  for (const PeerGroup& group : peers.groups) {
    if (group.options<Config>() == nullptr) continue;
    if (found != nullptr) return nullptr;
    found = &group;
  }
  return found;
}

// The largest number and size that the service ever has.
Service at_peak(Service service) {
  for (const Update& update : service.updates) {
    service.tasks = std::max(service.tasks, update.tasks.value_or(0));
    service.megabytes = std::max(service.megabytes, update.megabytes.value_or(0));
  }
  return service;
}

// Adds the orders for the nth task of a service, and keeps all orders sorted by time.
void add_orders(const Service& service, std::uint32_t nth, Change want,
                std::vector<Order>& orders) {
  Identity latest = 0;
  const auto add = [&](const Update& update) {
    if (update.tasks && nth >= *update.tasks) want.identity = 0;
    if (update.tasks && nth < *update.tasks && want.identity == 0) want.identity = ++latest;
    want.megabytes = update.megabytes.value_or(want.megabytes);
    auto place = orders.end();
    while (place != orders.begin() && (place - 1)->at > update.at) --place;
    orders.insert(place, {update.at, want});
  };
  add({{}, service.tasks, service.megabytes});
  for (const Update& update : service.updates) add(update);
}

}  // namespace

std::string StoreConfig::connect(const Peers& peers) {
  if (only_group<StoreConfig>(peers) == nullptr || peers.own().nodes.size() != 1)
    return needs_store;
  const PeerGroup* control = only_group<ControllerConfig>(peers);
  if (control == nullptr) return "cluster_store needs exactly one group that runs controller";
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
  orders.clear();
  for (const NodeId node : group->nodes) {
    const std::uint32_t zone = zones.empty() ? 1 : zones[orders.size() % zones.size()];
    orders.push_back({{}, {.action = Action::join, .node = node, .zone = zone}});
  }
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

std::string WorkerConfig::connect(const Peers& peers) {
  const PeerGroup* group = only_group<StoreConfig>(peers);
  if (group == nullptr) return needs_store;
  store = group->nodes.front();
  services = group->options<StoreConfig>()->services;
  return backoff <= max_backoff ? "" : "backoff must not exceed max_backoff";
}

std::string ControllerConfig::connect(const Peers& peers) {
  const PeerGroup* group = only_group<StoreConfig>(peers);
  if (group == nullptr) return needs_store;
  store = group->nodes.front();
  if (!directory.empty()) {
    const PeerGroup* administered = peers.find(directory);
    if (administered == nullptr || !administered->serves(Operation::administer)) {
      return "directory must name a group that serves administer, such as a shard_directory";
    }
    directory_nodes = administered->nodes;
  }
  const StoreConfig& cluster = *group->options<StoreConfig>();
  const PeerGroup* machines = peers.find(cluster.machines);
  const WorkerConfig* worker = machines != nullptr ? machines->options<WorkerConfig>() : nullptr;
  has_leases = worker != nullptr;
  if (has_leases && std::min(grace, startup_grace) < worker->renewal() + monitor_period) {
    return "grace and startup_grace must be at least a quarter of the workers' lease plus "
           "monitor_period: " +
           to_text(worker->renewal() + monitor_period);
  }

  // At worst the tasks are repaired one by one, and all copy from a single worker.
  DurationRange tolerated{toleration, toleration};
  Duration repairs = has_leases ? worker->lease : Duration{};
  Duration longest_run;
  tolerations.clear();
  for (const Service& service : cluster.services) {
    const Duration own = tolerations.emplace_back(service.toleration.value_or(toleration));
    tolerated = {std::min(tolerated.min, own), std::max(tolerated.max, own)};
    if (!has_leases || repairs.ns > longest_ns * 10'000) continue;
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
  for (std::size_t i = 0; i < services.size(); ++i) {
    for (std::size_t j = 0; j < services[i].updates.size(); ++j) {
      notes.unless_before("services." + std::to_string(i) + ".updates." + std::to_string(j),
                          services[i].updates[j].at, peers.duration);
    }
  }
}

void WorkerConfig::notes(const Peers&, Notes notes) const {
  bool crashes = false;
  for (const Service& service : services) crashes = crashes || !service.crashes_after.empty();
  if (!crashes)
    notes.unused({"backoff", "max_backoff", "backoff_reset"},
                 "no service has crashes_after, so no task restarts");
}

void ControllerConfig::notes(const Peers&, Notes notes) const {
  if (!has_leases)
    notes.unused({"grace", "startup_grace"},
                 "the machines do not run worker, so they have no leases");
}

}  // namespace ballast::recovery
