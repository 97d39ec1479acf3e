#include "algorithms/replication/log/config.h"

#include <algorithm>
#include <cstdint>
#include <string>

namespace ballast::replication {

// Any replica may be the last one in sync, so only all of them can always serve. checks/duties.cc
// says which of them the liveness check may leave dead.
Traits ReplicaConfig::traits() const {
  const Duration detection = detector.usual_timeout() + detector.interval * 2;
  return {.inactivity_timeout = std::max({max_lag, detection, lock_hold_limit}),
          .longest_round_trip = lock_clients.empty() ? Duration::max() : lock_hold_limit / 4,
          .quorums = quorum::Grid{1},
          .removes_duplicates = true,
          .replicates_log = true,
          // The only command is to move the primary, and the members never change.
          .takes_commands = false};
}

void ReplicaConfig::vary(Stream& random, Duration round_trip) {
  max_batch = log_uniform(random, 4, 127);
  max_lag =
      std::max(detector.interval, round_trip) * static_cast<std::int64_t>(2 + random.below(9));
  if (random.below(2) == 0) max_in_flight = log_uniform(random, 1, 4);
  vary_admission(random);
}

bool ReplicaConfig::can_reach(std::size_t goal) const {
  switch (static_cast<ReplicaGoal>(goal)) {
    case ReplicaGoal::rejoined:
      return waits_for_all() && fewest_members() < replicas.size();
    case ReplicaGoal::fell_back:
      return scheme == Scheme::semi_synchronous && semi_sync_timeout;
    case ReplicaGoal::dirty_read:
      return scheme == Scheme::craq;
    case ReplicaGoal::ineligible:
      return flush_interval.has_value();
    default:
      return true;
  }
}

namespace {

// Joins the rules that a scenario breaks, so that the user sees them all at once.
struct Mistakes {
  bool require(bool holds, const std::string& mistake) {
    if (!holds) text += (text.empty() ? "" : "; ") + mistake;
    return holds;
  }
  std::string text;
};

bool is_monitor_of(const PeerGroup& group, const PeerGroup& replicas) {
  const auto* monitor = group.options<MonitorConfig>();
  return monitor != nullptr && monitor->watches(replicas.name);
}

}  // namespace

std::string ReplicaConfig::group_problem(const Peers& peers) const {
  const auto watchers = std::ranges::count_if(
      peers.groups, [&](const PeerGroup& group) { return is_monitor_of(group, peers.own()); });
  const std::vector<NodeId>& nodes = peers.own().nodes;
  Mistakes mistakes;
  mistakes.require(watchers == 1,
                   "replica needs exactly one group that runs replica_monitor for it");
  mistakes.require(nodes.size() >= 2, "replica needs a count of 2 or more");
  mistakes.require(nodes.back().value <= 64, "replica nodes must be among the first 64 nodes");
  return mistakes.text;
}

std::string ReplicaConfig::connect(const Peers& peers) {
  Mistakes mistakes;
  lock_key = 0;
  for (const PeerGroup& group : peers.groups) {
    // Each store has a lock of its own. A shard_directory takes lock 1.
    if (group.options<ReplicaConfig>() != nullptr && &group < &peers.own()) lock_key += 2;
    if (is_monitor_of(group, peers.own())) monitors = group.nodes;
  }
  replicas = peers.own().nodes;
  mistakes.require(
      min_insync_replicas <= replicas.size(),
      "min_insync_replicas must be at most the count, " + std::to_string(replicas.size()));
  mistakes.require(!flush_interval || (waits_for_all() && !is_chain()),
                   "flush_interval needs the scheme synchronous or in_sync_replicas");
  mistakes.require(
      min_replicas_to_write < replicas.size(),
      "min_replicas_to_write must be less than the count, " + std::to_string(replicas.size()));
  mistakes.require(acks == Acks::all || scheme == Scheme::in_sync_replicas,
                   "acks needs the scheme in_sync_replicas");
  mistakes.require(
      scheme == Scheme::asynchronous || (min_replicas_to_write == 0 && !max_lag_on_failover),
      "min_replicas_to_write and max_lag_on_failover need the scheme asynchronous");
  if (lock.empty()) return mistakes.text;

  const PeerGroup* clients = peers.find(lock);
  const std::optional<Duration> hold_limit = clients ? clients->traits().hold_limit : std::nullopt;
  if (mistakes.require(hold_limit.has_value(),
                       "lock must name a group that runs lock_client with a hold_limit")) {
    lock_clients = clients->nodes;
    lock_hold_limit = *hold_limit;
    mistakes.require(
        lock_hold_limit > detector.interval * 2,
        "lock needs a hold_limit above twice the detector's interval, at which it is renewed");
  }
  return mistakes.text;
}

std::string MonitorConfig::connect(const Peers& peers) {
  const PeerGroup* group = replicas.empty() ? peers.only<ReplicaConfig>() : peers.find(replicas);
  if (group == nullptr || group->options<ReplicaConfig>() == nullptr) {
    return replicas.empty() ? "replicas must name the group that replica_monitor watches, unless "
                              "exactly one group runs replica"
                            : "replicas must name a group that runs replica";
  }
  cluster = *group->options<ReplicaConfig>();
  cluster.replicas = group->nodes;
  return {};
}

void ReplicaConfig::notes(const Peers& peers, Notes notes) const {
  note_slow_catch_up(commands_per_batch(peers.value_size), "detector.interval", detector.interval,
                     peers, notes);
}

std::vector<TimeoutOption> ReplicaConfig::timeouts(const Peers& peers) const {
  std::vector<TimeoutOption> all;
  if (waits_for_all() || min_replicas_to_write > 0) all.push_back({"max_lag", max_lag});
  if (scheme == Scheme::semi_synchronous && semi_sync_timeout)
    all.push_back({"semi_sync_timeout", *semi_sync_timeout});
  if (!peers.has_detector) all.push_back(detector.first_timeout({replicas, monitors}));
  // The hold limit counts from one call, and must last until the next call has been answered.
  if (!lock_clients.empty()) {
    all.push_back({.option = "lock",
                   .shortest_wait = lock_hold_limit,
                   .path = {replicas, lock_clients, replicas, lock_clients, replicas},
                   .sent_after = detector.interval});
  }
  return all;
}

// A client calls the node that answered last: the primary, or the tail, which forwards to the head.
std::size_t ReplicaConfig::request_hops(std::size_t nodes) const {
  return is_chain() ? nodes : scheme == Scheme::asynchronous ? 0 : 2;
}

}  // namespace ballast::replication
