// Chooses the server for each attempt of a client's requests. A "target" is a server that the
// client knows from the start, and is identified by its index in ClientSettings::targets.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/random.h"
#include "sim/load/workload.h"

namespace ballast {

// Records where the attempts of one request have gone.
struct RequestRoute {
  std::uint32_t first_target = 0;
  std::uint32_t current_target = 0;
  // The client itself chose this target last. A redirect changes only `current_target`.
  std::uint32_t chosen_target = 0;
  // A target that is a proxy may redirect the client to a node behind it. That node then takes the
  // place of `current_target` until the next retry.
  NodeId node_behind_proxy = {};
  // A script, spread_reads or a PlannedRead has forced the first target. Neither the timely
  // success nor the failure of such a request changes the preferred target.
  bool has_forced_target = false;
  // The first target of a job was drawn, which also counts as forced. Each further part of the job
  // goes to the next target.
  bool is_spread = false;
};

// New requests go to the preferred target, which is normally the server that answered last. A
// sticky client changes its preference only after a failure, or when that server redirects it.
//
// If the servers are interchangeable, each job goes to a random target, unless the client is
// sticky. Each target of a Poisson stream then gets a Poisson stream, however many clients there
// are.
class ServerChooser {
 public:
  // `client` counts from 0, and spreads the clients' first preferences over the targets. The nodes
  // 1 to `server_count` are servers. REQUIRES at least one target.
  ServerChooser(const Workload& workload, std::uint32_t client, std::vector<NodeId> targets,
                std::uint32_t server_count, bool has_interchangeable_servers);

  void reseed(std::uint64_t seed) {
    random_ = Stream(seed, Purpose::retry, client_index_);
    retry_random_ = Stream(seed, Purpose::retry, ~std::uint64_t{client_index_});
  }

  std::uint32_t target_count() const { return static_cast<std::uint32_t>(targets_.size()); }
  // Returns nothing for a node that is not a target.
  std::optional<std::uint32_t> index_of(NodeId node) const;

  // Routes a new request, to `forced_target` if there is one. With spread_reads, consecutive
  // values of `round_robin_index` send reads to consecutive targets.
  RequestRoute first_route(Operation operation, std::uint32_t round_robin_index,
                           std::optional<std::uint32_t> forced_target) {
    const bool is_spread = !forced_target && operation == Operation::work && spreads_jobs_;
    if (is_spread) forced_target = static_cast<std::uint32_t>(random_.below(target_count()));
    if (!forced_target && spreads_reads_ && operation == Operation::read) {
      forced_target = (round_robin_index + client_index_) % target_count();
    }
    const std::uint32_t target = forced_target.value_or(preferred_target_);
    return {.first_target = target,
            .current_target = target,
            .chosen_target = target,
            .has_forced_target = forced_target.has_value(),
            .is_spread = is_spread};
  }
  NodeId destination(const RequestRoute& route, std::uint32_t part = 0) const {
    if (route.node_behind_proxy) return route.node_behind_proxy;
    return targets_[route.is_spread ? (route.current_target + part) % target_count()
                                    : route.current_target];
  }
  // Returns the server that gets the second copy of a request that a fault submits twice.
  NodeId duplicate_destination(const RequestRoute& route, bool to_next_server) const {
    return targets_[to_next_server ? target_after(route.current_target) : route.current_target];
  }
  // Call this only for a retry that is really sent. Otherwise note_failure() would skip a server
  // that was never asked.
  void move_to_next_target(RequestRoute& route) {
    route.node_behind_proxy = {};
    route.current_target = route.chosen_target =
        route.is_spread ? any_other_target(route) : next_target(route);
  }
  // Points the route at the `leader` that the server `from` has named. Returns false, and changes
  // nothing, if `leader` is not a server.
  bool follow_redirect(RequestRoute& route, NodeId from, NodeId leader);

  // `from` differs from the current target if, for example, it answers an earlier attempt.
  void note_success(const RequestRoute& route, NodeId from) {
    if (route.has_forced_target || is_sticky_) return;
    preferred_target_ = route.current_target;
    prefer(from);
  }
  // A success counts even after the client has given up. Otherwise a server that answers just after
  // the timeout would always be tried last.
  void note_late_success(NodeId from) {
    if (!is_sticky_) prefer(from);
  }
  // The next request continues where this one has failed, unless another request has changed the
  // preference. If a request has tried n1 and n2, the next one begins with n3. Otherwise a client
  // that gives up before it has tried all servers would always try the same ones.
  void note_failure(const RequestRoute& route) {
    const bool has_moved_preference = is_sticky_ && route.current_target != route.chosen_target &&
                                      route.current_target == preferred_target_;
    if ((route.first_target == preferred_target_ || has_moved_preference) &&
        !route.has_forced_target) {
      preferred_target_ = next_target(route);
    }
  }

 private:
  std::uint32_t target_after(std::uint32_t target) const { return (target + 1) % target_count(); }
  // The client goes on from its own last choice, and skips the server that has just failed. If it
  // went on from a redirect, it would circle for ever between a leader in a minority and the next
  // node, which still follows that leader.
  std::uint32_t next_target(const RequestRoute& route) const {
    const std::uint32_t next = target_after(route.chosen_target);
    return next == route.current_target ? target_after(next) : next;
  }
  // If all retries went to the next target, that one would get the whole load of a dead neighbour.
  std::uint32_t any_other_target(const RequestRoute& route) {
    return target_after(route.current_target +
                        static_cast<std::uint32_t>(retry_random_.below(target_count() - 1)));
  }
  void prefer(NodeId node) {
    if (targets_[preferred_target_] != node)
      preferred_target_ = index_of(node).value_or(preferred_target_);
  }

  std::vector<NodeId> targets_;
  std::uint32_t client_index_;
  std::uint32_t server_count_;
  bool is_sticky_;
  bool spreads_reads_;
  bool spreads_jobs_;
  std::uint32_t preferred_target_ = 0;
  Stream random_;
  Stream retry_random_;  // With a stream of their own, retries move no other job.
};

}  // namespace ballast
