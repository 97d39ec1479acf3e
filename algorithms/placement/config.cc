#include "algorithms/placement/config.h"

#include <algorithm>

#include "algorithms/placement/goals.h"
#include "sim/base/read.h"
#include "sim/protocol/register.h"

namespace ballast::placement {
namespace {

Duration draw_interval(Stream& random, Duration round_trip) {
  const auto ns = static_cast<std::int64_t>(log_uniform(random, 20'000'000, 159'999'999));
  return std::max(Duration{ns}, round_trip);
}

}  // namespace

void DirectoryConfig::vary(Stream& random, Duration round_trip) {
  const detection::Method method = detector.method;
  detector = detection::DetectorOptions::every(draw_interval(random, round_trip));
  detector.method = method;
  max_moves = static_cast<std::uint32_t>(log_uniform(random, 1, 15));
}

bool DirectoryConfig::can_reach(std::size_t goal) const {
  switch (static_cast<DirectoryGoal>(goal)) {
    case DirectoryGoal::shard_split:
      return splits();
    case DirectoryGoal::primary_failed_over:
      return replicas > 1;
    case DirectoryGoal::old_directory_fenced:
      return !lock.empty();
    default:
      return true;
  }
}

std::string DirectoryConfig::group_problem(const Peers& peers) const {
  if (peers.only<ServerConfig>() != nullptr) return {};
  return "shard_directory needs exactly one group that runs shard_server";
}

std::string DirectoryConfig::connect(const Peers& peers) {
  const PeerGroup* group = peers.only<ServerConfig>();
  if (group == nullptr) return {};  // group_problem() reports this.
  servers = group->nodes;
  nodes = peers.own().nodes;
  if (std::uint64_t{replicas} + spares > servers.size()) {
    return "replicas (" + std::to_string(replicas) + ") and spares (" + std::to_string(spares) +
           ") need more than the " + std::to_string(servers.size()) + " servers";
  }
  if (splits() && sharding != Sharding::range) {
    return "sharding must be \"range\" for split_keys and split_load";
  }
  if (scatter_width && *scatter_width + 1 < replicas) {
    return "scatter_width must be at least replicas - 1";
  }
  if (lock.empty() && nodes.size() == 1) return {};
  const PeerGroup* clients = peers.find(lock);
  if (clients == nullptr || !clients->traits().hold_limit) {
    return "lock must name a group that runs lock_client with a hold_limit, which picks the active "
           "node; see scenarios/placement/directory_failover.json";
  }
  lock_clients = clients->nodes;
  if (lock_clients.size() != 1 && lock_clients.size() != nodes.size()) {
    return "lock must name a group of one node, or of one for each node of the directory";
  }
  return {};
}

Location ServerConfig::location_of(NodeId server, Incarnation incarnation) const {
  const std::uint32_t index = server.value - first_server.value;
  const bool moved = incarnation.value > 1 && !zones_after_restart.empty();
  return location_in(moved ? zones_after_restart : zones, machines, index);
}

void ServerConfig::vary(Stream& random, Duration round_trip) {
  retransmit = draw_interval(random, round_trip);
  copy_batch = static_cast<std::uint32_t>(log_uniform(random, 1, 15));
}

std::string ServerConfig::group_problem(const Peers& peers) const {
  if (peers.only<DirectoryConfig>() != nullptr) return {};
  return "shard_server needs exactly one group that runs shard_directory";
}

std::string ServerConfig::connect(const Peers& peers) {
  const PeerGroup* group = peers.only<DirectoryConfig>();
  if (group == nullptr) return {};  // group_problem() reports this.
  directories = group->nodes;
  first_server = peers.own().nodes.front();
  if (zones.empty()) zones = peers.own().zones;
  cluster = *group->options<DirectoryConfig>();
  return {};
}

namespace {

std::size_t shard_among(std::size_t shards, Sharding sharding, std::uint32_t range_width,
                        std::uint64_t key) {
  const Token token = token_of(key, sharding, static_cast<std::uint32_t>(shards));
  if (sharding == Sharding::hash) return token.value;
  return std::min<std::size_t>(token.value / range_width, shards - 1);
}

}  // namespace

std::optional<std::size_t> ServerConfig::shard_of(std::uint64_t key) const {
  return shard_among(cluster.shards, cluster.sharding, cluster.range_width, key);
}

std::optional<std::size_t> RouterConfig::shard_of(std::uint64_t key) const {
  return shard_among(shards.size(), sharding, range_width, key);
}

std::string RouterConfig::group_problem(const Peers& peers) const {
  for (const std::string& member : peers.own().members) {
    const PeerGroup& group = *peers.find(member);
    const Traits traits = group.traits();
    if (traits.forwarding != Forwarding::none || traits.independent_nodes ||
        !traits.job_model.empty()) {
      return "shard_router needs members that each store a shard, such as groups of raft, but " +
             in_quotes(member) + " runs " + std::string(group.algorithm->name);
    }
    if (std::ranges::count(peers.own().members, member) > 1)
      return "shard_router has the member " + in_quotes(member) + " twice";
  }
  return {};
}

std::string RouterConfig::connect(const Peers& peers) {
  shards.clear();
  for (const std::string& member : peers.own().members) shards.push_back(peers.find(member)->nodes);
  return {};
}

// A server sends its first heartbeat at once, so only the later ones follow an interval.
std::vector<TimeoutOption> DirectoryConfig::timeouts(const Peers& peers) const {
  if (peers.has_detector) return {};
  TimeoutOption first = detector.first_timeout({servers, nodes});
  TimeoutOption later = first;
  first.sent_after = {};
  later.awaits_stragglers = true;
  return {first, later};
}

}  // namespace ballast::placement
