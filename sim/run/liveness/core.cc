#include "sim/run/liveness/core.h"

#include <algorithm>
#include <set>

#include "sim/base/sort.h"
#include "sim/base/text.h"
#include "sim/scenario/tiers.h"

namespace ballast {

std::vector<Voters> initial_voters(const Scenario& scenario) {
  std::vector<Voters> all;
  for (const Group& group : scenario.node_groups()) all.emplace_back(group);
  return all;
}

namespace {

// Whether the nodes include a quorum of the voters. A node that has lost its state does not count,
// because it needs a quorum of others to recover.
bool has_quorum_with_state(std::vector<NodeId> nodes, const World& world, const Voters& voters) {
  std::erase_if(nodes, [&](NodeId node) { return !world.process(node).remembers(); });
  return voters.can_go_on(std::move(nodes));
}

// Explains why no healing lets the group make progress; empty if some healing does.
std::optional<Note> why_no_core(const NodeGroup& group, const std::vector<NodeId>& startable,
                                const World& world, const Voters& voters) {
  if (!voters.can_go_on(startable) && startable.size() == group.count) {
    return Note("change_unfinished",
                formatted("a change of the voters of \"{}\" is unfinished, and by the members that "
                          "its nodes know, there is no quorum",
                          group.name))
        .with("group", group.name);
  }
  if (!voters.can_go_on(startable)) {
    return Note("too_few_can_start", formatted("only {} of the {} nodes of \"{}\" can start; the "
                                               "others have damaged disks, so there is no quorum",
                                               startable.size(), group.count, group.name))
        .with("group", group.name)
        .with("nodes", startable.size());
  }
  if (has_quorum_with_state(startable, world, voters)) return {};
  const auto nodes_with_state = std::ranges::count_if(
      startable, [&](NodeId node) { return world.process(node).remembers(); });
  return Note("too_few_kept_state", formatted("only {} of the {} nodes of \"{}\" have kept their "
                                              "state: too few to recover the others",
                                              nodes_with_state, group.count, group.name))
      .with("group", group.name)
      .with("nodes", nodes_with_state);
}

// Whether requests are forwarded to the group by nodes that cannot tell which members work.
// A health check shows that a node runs, and not that it reaches the nodes on which it depends.
// A caller has no health checks at all, and nor has a client that spreads its jobs.
bool gets_requests_even_if_broken(const Scenario& scenario, const NodeGroup& group) {
  if (!group.callees().empty() || is_called(scenario, group)) return true;
  if (scenario.workload && scenario.workload->target == group.name && !scenario.workload->sticky &&
      has_interchangeable_servers(scenario) &&
      std::ranges::count(operations_of(*scenario.workload), Operation::work) > 0)
    return true;
  const bool hides_failures =
      scenario.detector.algorithm == nullptr && !group.traits().independent_nodes;
  return std::ranges::any_of(scenario.groups, [&](const NodeGroup& other) {
    return other.forwards() && other.has_member(group) && !other.traits().splits_keys &&
           (hides_failures || other.traits().ignores_health);
  });
}

// Moves into the core each reserve node that lies on a route between two core nodes. The routes to
// and from the added nodes count too. Detours around cut links do not, because heal_routes()
// restores the original routes.
void add_routers(Core& core, const Network& network) {
  if (!network.has_routes()) return;
  for (std::size_t known = 0; known < core.nodes.size();) {
    known = core.nodes.size();
    std::set<NodeId> on_routes;
    for (const auto& [a, b] : network.original_routes().hops_among(core.nodes))
      on_routes.insert({a, b});
    const auto is_on_route = [&](NodeId node) { return on_routes.contains(node); };
    for (std::vector<NodeId>& reserve : core.reserves) {
      std::ranges::copy_if(reserve, std::back_inserter(core.nodes), is_on_route);
      std::erase_if(reserve, is_on_route);
    }
  }
}

bool is_loss_tolerated(NodeId lost, std::vector<NodeId> core,
                       const std::vector<FaultTolerance*>& fault_tolerances) {
  std::erase(core, lost);
  const Healing rest{std::move(core)};
  return std::ranges::any_of(
      fault_tolerances, [&](const FaultTolerance* store) { return store->survives(lost, rest); });
}

// Heals the links between these nodes, and each hop of their original routes. A detour would not
// do, because it may be too slow for the timeouts.
void heal_routes(const std::vector<NodeId>& core, World& world) {
  world.heal_all({core, core});
  if (!world.network().has_routes()) return;
  // A route may lead through nodes that are not in `core`, so its hops are healed one by one.
  for (const auto& [a, b] : world.network().original_routes().hops_among(core))
    world.heal_all(LinkSet::between(a, b));
  world.converge();
}

// Returns the nodes that count towards a quorum: the healed ones, and those that are left broken
// because their system promises to work without them.
std::vector<NodeId> with_nodes_left_dead(const Core& core) {
  std::vector<NodeId> all = core.nodes;
  all.insert(all.end(), core.left_dead.begin(), core.left_dead.end());
  return all;
}

}  // namespace

Core choose_core(const Scenario& scenario, const World& world, const std::vector<Voters>& voters) {
  Core core;
  Stream random(scenario.seed, Purpose::core, 0);
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    const NodeGroup& group = scenario.groups[g];
    std::vector<NodeId> startable = voters[g].members();
    std::erase_if(startable, [&](NodeId node) { return world.refuses_to_start(node); });
    core.why_no_quorum = why_no_core(group, startable, world, voters[g]);
    if (core.why_no_quorum) return core;
    const std::size_t min_core_size =
        gets_requests_even_if_broken(scenario, group) ? group.count : voters[g].fewest();
    if (startable.size() < min_core_size) {
      core.why_no_quorum =
          Note("damaged_node_gets_requests",
               formatted("a node of {} has a damaged disk, and still gets requests; only a "
                         "balancer with a failure_detector would avoid it",
                         in_quotes(group.name)));
      return core;
    }
    const std::size_t size = min_core_size + random.below(startable.size() - min_core_size + 1);
    for (std::size_t i = 0; i < size; ++i) {
      std::swap(startable[i], startable[i + random.below(startable.size() - i)]);
    }
    const auto chosen = startable.begin() + static_cast<std::ptrdiff_t>(size);
    core.nodes.insert(core.nodes.end(), startable.begin(), chosen);
    core.reserves.emplace_back(chosen, startable.end());
  }
  core.nodes.append_range(clients_in(world, scenario.server_count()).nodes());
  sort_ascending(core.nodes);
  // With grids, weights or non-voters, size alone does not make a quorum.
  restore_quorums(core, world, voters);
  return core;
}

void leave_tolerated_nodes_dead(Core& core, const Scenario& scenario, const World& world,
                                const std::vector<FaultTolerance*>& fault_tolerances) {
  // Healing a route would reconnect the nodes on it.
  if (fault_tolerances.empty() || !std::holds_alternative<FullMesh>(scenario.network.topology))
    return;
  Stream random(scenario.seed, Purpose::core, 1);
  std::vector<NodeId> candidates;
  NodeId node;
  for (const NodeGroup& group : scenario.groups) {
    for (std::uint32_t i = 0; i < group.count; ++i) {
      node = node.next();
      if (gets_requests_even_if_broken(scenario, group)) continue;
      candidates.push_back(node);
      std::swap(candidates.back(), candidates[random.below(candidates.size())]);
    }
  }
  // Half of the runs leave as many nodes dead as possible. The others leave one or none, to test
  // that restarted nodes rejoin.
  const std::uint64_t max_dead = random.below(2) == 0 ? candidates.size() : random.below(2);
  for (const bool up : {false, true}) {
    for (const NodeId each : candidates) {
      if (world.is_up(each) != up || core.left_dead.size() == max_dead) continue;
      if (is_loss_tolerated(each, core.nodes, fault_tolerances) && std::erase(core.nodes, each) > 0)
        core.left_dead.push_back(each);
    }
  }
}

bool readmit_needed_nodes(Core& core, const std::vector<FaultTolerance*>& fault_tolerances) {
  return std::erase_if(core.left_dead, [&](NodeId node) {
           if (is_loss_tolerated(node, core.nodes, fault_tolerances)) return false;
           core.nodes.insert(std::upper_bound(core.nodes.begin(), core.nodes.end(), node), node);
           return true;
         }) > 0;
}

bool restore_quorums(Core& core, const World& world, const std::vector<Voters>& voters) {
  const std::size_t before = core.nodes.size();
  for (std::size_t g = 0; g < core.reserves.size(); ++g) {
    std::vector<NodeId>& reserve = core.reserves[g];
    while (!reserve.empty() &&
           !has_quorum_with_state(with_nodes_left_dead(core), world, voters[g])) {
      core.nodes.push_back(reserve.front());
      reserve.erase(reserve.begin());
    }
  }
  add_routers(core, world.network());
  sort_ascending(core.nodes);
  return core.nodes.size() > before;
}

std::vector<NodeId> with_reserves(const Core& core) {
  std::vector<NodeId> all = core.nodes;
  for (const auto& reserve : core.reserves) all.insert(all.end(), reserve.begin(), reserve.end());
  sort_ascending(all);
  return all;
}

bool has_quorums(const Core& core, const World& world, const std::vector<Voters>& voters) {
  for (std::size_t g = 0; g < core.reserves.size(); ++g) {
    if (!has_quorum_with_state(with_nodes_left_dead(core), world, voters[g])) return false;
  }
  return true;
}

NodeSet clients_in(const World& world, std::uint32_t servers) {
  return NodeSet::first(world.node_count()) - NodeSet::first(servers);
}

void connect_clients(std::uint32_t servers, World& world) {
  world.heal_all(LinkSet::between(NodeSet::first(servers), clients_in(world, servers)));
}

void slow_clients_down(std::uint64_t divisor, std::uint32_t servers, World& world) {
  for (const NodeId client : clients_in(world, servers).nodes())
    world.impose(client, condition::RateMultiplier{{1, divisor}});
}

void heal(const std::vector<NodeId>& core, std::uint32_t servers, bool may_unhealed_disrupt,
          World& world) {
  if (!may_unhealed_disrupt)
    world.cut(LinkSet::between(NodeSet::first(world.node_count()) - core, core));
  heal_routes(core, world);
  // A server outside the core may be the legitimate leader, so clients must reach it.
  if (may_unhealed_disrupt) connect_clients(servers, world);
  for (const NodeId node : core) {
    world.heal_all(node);
    while (world.is_paused(node)) world.resume(node);
    world.restart(node);
  }
}

std::vector<NodeId> heal_without_killing(World& world) {
  const std::vector<NodeId> all = NodeSet::first(world.node_count()).nodes();
  heal_routes(all, world);
  std::vector<NodeId> stopping;
  for (const NodeId node : all) {
    world.heal_all(node);
    while (world.is_paused(node)) world.resume(node);
    if (world.machine(node).is_stopping()) {
      stopping.push_back(node);
    } else {
      world.restart(node);
    }
  }
  return stopping;
}

Time backlog_delivered_at(const std::vector<NodeId>& core, const World& world) {
  return std::max({world.now(), world.network().last_arrival(core), world.tcp().resumes_at(core)});
}

}  // namespace ballast
