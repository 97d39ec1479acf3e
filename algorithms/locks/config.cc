#include "algorithms/locks/config.h"

#include <algorithm>

#include "algorithms/locks/redis_lock.h"
#include "algorithms/locks/redlock.h"
#include "algorithms/locks/resource.h"
#include "sim/protocol/register.h"

namespace ballast::locks {

using namespace literals;

namespace {

// Why the clocks of the own group and of its servers can break a lease without any fault.
std::string drift_problem(const Peers& peers, const PeerGroup& servers, Ratio max_drift) {
  const std::int64_t slow = peers.own().drift_ppm;
  const std::int64_t fast = servers.drift_ppm;
  if (!falls_behind(true_rate - slow * 1000, true_rate + fast * 1000, max_drift)) return {};
  return Sentence(
             "{} needs clocks within max_drift, but clock.drift_ppm lets its own run slow by {} "
             "ppm and those of \"{}\" fast by {} ppm. Lower the drift, raise max_drift to their "
             "sum, or set excuse_clock_faults to false to see leases break",
             std::string(peers.own().algorithm->name), slow, std::string(servers.name), fast)
      .text();
}

// The groups in which a group of this folder keeps data, each with the service whose locks order
// the writes.
std::vector<std::pair<std::string_view, std::string>> data_of(const PeerGroup& group) {
  const std::string own = "the locks of " + std::string(group.name);
  if (const auto* cell = group.options<ServiceConfig>()) return {{cell->store, own}};
  if (const auto* client = group.options<ClientConfig>())
    return {{client->job.resource, client->cell}};
  if (const auto* client = group.options<RedlockConfig>())
    return {{client->job.resource, client->servers}};
  if (const auto* client = group.options<RedisLockConfig>())
    return {{client->store, own}, {client->job.resource, std::string(group.name)}};
  return {};
}

// Whether requests to one group can reach the other.
bool leads_to(const Peers& peers, std::string_view from, std::string_view to) {
  const PeerGroup* group = peers.find(from);
  if (group == nullptr || from == to) return group != nullptr;
  return group->traits().forwarding != Forwarding::none &&
         std::ranges::any_of(group->members, [&](const std::string& member) {
           return member != from && leads_to(peers, member, to);
         });
}

// Another user of the same registers, if any.
const PeerGroup* rival_for(const Peers& peers, const std::string& store,
                           const std::string& service) {
  for (const PeerGroup& other : peers.groups) {
    for (const auto& [used, by] : data_of(other)) {
      const auto is_shared = [&, &used = used](const PeerGroup& each) {
        return leads_to(peers, store, each.name) && leads_to(peers, used, each.name);
      };
      if (by != service && std::ranges::any_of(peers.groups, is_shared)) return &other;
    }
  }
  return nullptr;
}

// Why a group cannot keep registers for the option, apart from rivals.
std::string store_problem(const Peers& peers, const std::string& option, const std::string& store,
                          bool must_be_linearizable) {
  const PeerGroup* group = peers.find(store);
  if (group == nullptr || !group->serves(Operation::cas) || !group->serves(Operation::read))
    return option +
           " must name a group that serves read and cas, such as one of raft or multi_paxos";
  for (const Operation operation : {Operation::read, Operation::cas}) {
    if (!must_be_linearizable || group->support(operation).linearizable) continue;
    return option +
           " must name a group that promises linearizability, such as one of raft or "
           "multi_paxos";
  }
  for (const PeerGroup& each : peers.groups) {
    if (!each.gets_workload || !leads_to(peers, store, each.name)) continue;
    return option + " must name a group that nobody else writes to, but the workload reaches \"" +
           std::string(each.name) + "\". Set workload.target to the clients of the locks";
  }
  return {};
}

}  // namespace

bool falls_behind(std::int64_t rate, std::int64_t other_rate, Ratio max_drift) {
  return rate < less_drift({other_rate}, max_drift).ns;
}

Duration less_drift(Duration time, Ratio drift) {
  if (time <= Duration{}) return {};
  return time - Duration{static_cast<std::int64_t>(drift.of(static_cast<std::uint64_t>(time.ns)))};
}

Duration ServiceConfig::delay() const {
  constexpr std::array by_style{60_s, 0_s, 15_s};
  return lock_delay.value_or(by_style[static_cast<std::size_t>(style)]);
}

// The leader of ZooKeeper pings its followers in a rhythm of its own, here a quarter tick off.
Time ServiceConfig::end_of_session(Time renewed) const {
  if (style != Style::zookeeper) return renewed + lifetime();
  const auto next = [](Time after, Duration period) {
    return after + period - Duration{(after.ns % period.ns + period.ns) % period.ns};
  };
  const Duration length = std::min(tick.value_or(2_s), lease / 2);
  return next(next(renewed - length / 4, length / 2) + length / 4 + lease, length);
}

Caching ServiceConfig::caching() const {
  constexpr std::array by_style{Caching::invalidate, Caching::watch, Caching::none};
  return cache.value_or(by_style[static_cast<std::size_t>(style)]);
}

// Random faults should last about a lease, but the wait for progress must outlast the lock-delay.
Traits ServiceConfig::traits() const {
  return {.inactivity_timeout = std::max({lifetime(), master_timeout, delay() / 20})};
}

// Draws each time between a quarter of its value and its value. A reply takes up to three round
// trips to the store and within it, so leases and timeouts stay well above that.
void ServiceConfig::vary(Stream& random, Duration round_trip) {
  const auto shorter = [&](Duration time, Duration least) {
    const auto ns = static_cast<std::uint64_t>(time.ns);
    const Duration drawn{static_cast<std::int64_t>(ns - random.below(ns - ns / 4 + 1))};
    return std::min(std::max(drawn, least), Duration{one_day});
  };
  const Duration least = std::max(round_trip * 12, 12_ms);
  lease = shorter(lease, least);
  master_timeout = shorter(master_timeout, least);
  grace = shorter(grace, {});
  lock_delay = random.below(4) == 0 ? Duration{} : shorter(delay(), {});
}

std::string ServiceConfig::connect(const Peers& peers) {
  if (std::string problem = store_problem(peers, "store", store, true); !problem.empty())
    return problem;
  if (const PeerGroup* other = rival_for(peers, store, data_of(peers.own()).front().second)) {
    return "store must name a group that only this cell uses, but \"" + std::string(other->name) +
           "\" keeps its data there too. Give each a store of its own";
  }
  if (sequential_nodes && (style != Style::zookeeper || delay() > Duration{}))
    return "sequential_nodes needs the style zookeeper, without a lock_delay";
  if (Ratio{1, 2} < max_drift)
    return "max_drift must be at most 50%, or too little of a lease is left";
  if (lease_checkpoint && style == Style::chubby)
    return "lease_checkpoint needs the style zookeeper or consul, whose clients renew early";
  first_node = peers.own().nodes.front();
  store_nodes = peers.find(store)->nodes;
  return {};
}

std::string JobConfig::connect(const Peers& peers, const std::string& service) {
  if (resource.empty()) return {};
  const PeerGroup* group = peers.find(resource);
  uses_store = group == nullptr || group->options<Resource::Config>() == nullptr;
  if (uses_store) {
    const std::string problem = store_problem(peers, "job.resource", resource, true);
    if (!problem.empty())
      return problem +
             (group && group->serves(Operation::cas) ? "" : ", or one that runs fenced_resource");
  }
  if (const PeerGroup* other = rival_for(peers, resource, service)) {
    return "job.resource must name a group that one service guards, but \"" +
           std::string(other->name) +
           "\" uses it without these locks. Give each service a resource of its own";
  }
  resource_nodes = group->nodes;
  return {};
}

NodeId JobConfig::resource_of(std::uint64_t key) const {
  return resource_nodes.empty() ? NodeId{} : resource_nodes[key % resource_nodes.size()];
}

// Without a resource, the workload may consist of files only.
bool ClientConfig::can_reach(std::size_t goal) const {
  return static_cast<ClientGoal>(goal) < ClientGoal::lock_lost || !job.resource.empty();
}

std::string ClientConfig::connect(const Peers& peers) {
  const PeerGroup* group = peers.find(cell);
  if (group == nullptr || group->options<ServiceConfig>() == nullptr) {
    return "cell must name a group that runs lock_service";
  }
  cell_nodes = group->nodes;
  service = *group->options<ServiceConfig>();
  if (service.sequential_nodes && !readers.is_zero())
    return "readers needs the built-in locks; the cell has sequential_nodes";
  const std::string problem = job.connect(peers, cell);
  if (!problem.empty() || !excuse_clock_faults) return problem;
  return drift_problem(peers, *group, service.max_drift);
}

std::string RedlockConfig::connect(const Peers& peers) {
  const PeerGroup* group = peers.find(servers);
  if (group == nullptr || group->options<RedisServer::Config>() == nullptr) {
    return "servers must name a group that runs redlock_server";
  }
  if (job.step_time >= less_drift(ttl, max_drift)) return "job.step_time must be less than the ttl";
  server_nodes = group->nodes;
  const std::string problem = job.connect(peers, servers);
  if (!problem.empty() || !excuse_clock_faults) return problem;
  return drift_problem(peers, *group, max_drift);
}

std::string RedisLockConfig::connect(const Peers& peers) {
  if (std::string problem = store_problem(peers, "store", store, false); !problem.empty())
    return problem;
  if (const PeerGroup* other = rival_for(peers, store, data_of(peers.own()).front().second)) {
    return "store must name a group that holds only these locks, but \"" +
           std::string(other->name) + "\" keeps its data there too. Give each a store of its own";
  }
  if (job.step_time >= less_drift(ttl, max_drift)) return "job.step_time must be less than the ttl";
  store_nodes = peers.find(store)->nodes;
  client_nodes = peers.own().nodes;
  const std::string problem = job.connect(peers, std::string(peers.own().name));
  if (!problem.empty() || !excuse_clock_faults) return problem;
  return drift_problem(peers, peers.own(), max_drift);
}

void ServiceConfig::notes(const Peers&, Notes notes) const {
  if (style == Style::zookeeper && tick > lease / 2)
    notes.add("tick_shortened", "tick",
              "is cut to half of the lease: a session of ZooKeeper lasts two ticks or more");
}

std::vector<TimeoutOption> ServiceConfig::timeouts(const Peers& peers) const {
  const MessagePath call = request_path(peers.own().nodes, store_nodes, peers);
  std::vector<TimeoutOption> all{
      {.option = "master_timeout", .shortest_wait = master_timeout, .path = call}};
  for (const PeerGroup& group : peers.groups) {
    const auto* client = group.options<ClientConfig>();
    if (client == nullptr || client->cell != peers.own().name) continue;
    // The master confirms with the store that it still leads before it answers a renewal.
    MessagePath renewal = call;
    renewal.insert(renewal.begin(), group.nodes);
    renewal.push_back(group.nodes);
    all.push_back({.option = "lease",
                   .shortest_wait = less_drift(lease, max_drift),
                   .path = renewal,
                   .sent_after = style == Style::chubby ? lease - margin() : renewal_interval()});
    // Once the client repeats its renewals, each waits for the store to confirm the one before it.
    renewal.insert(renewal.end() - 1, call.begin() + 1, call.end());
    all.push_back({.option = "lease",
                   .shortest_wait = less_drift(lease, max_drift),
                   .path = renewal,
                   .sent_after = retry()});
  }
  return all;
}

std::vector<TimeoutOption> JobConfig::timeouts(const Peers& peers) const {
  if (!uses_store) return {};
  return {{.option = "job.retry_after",
           .shortest_wait = retry_after,
           .path = request_path(peers.own().nodes, resource_nodes, peers)}};
}

std::vector<TimeoutOption> ClientConfig::timeouts(const Peers& peers) const {
  return job.timeouts(peers);
}

std::vector<TimeoutOption> RedlockConfig::timeouts(const Peers& peers) const {
  const std::vector<NodeId>& own = peers.own().nodes;
  std::vector<TimeoutOption> all = job.timeouts(peers);
  all.push_back({.option = "ttl", .shortest_wait = ttl / 4, .path = {own, server_nodes, own}});
  return all;
}

std::vector<TimeoutOption> RedisLockConfig::timeouts(const Peers& peers) const {
  const MessagePath call = request_path(peers.own().nodes, store_nodes, peers);
  std::vector<TimeoutOption> all = job.timeouts(peers);
  all.push_back({.option = "retry_after", .shortest_wait = retry_after, .path = call});
  all.push_back({.option = "ttl", .shortest_wait = less_drift(ttl, max_drift), .path = call});
  return all;
}

}  // namespace ballast::locks
