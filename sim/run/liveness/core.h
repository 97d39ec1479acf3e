// Chooses and heals the core: the nodes that must make progress at the end of a run.
//
// Healing every node would hide the harm that a half-connected node can do, such as forcing
// elections. The core is therefore a random quorum of the voters, and the other nodes stay broken.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/note.h"
#include "sim/check/voters.h"
#include "sim/kernel/world.h"
#include "sim/protocol/checking/duty.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Some checks look at every server while they wait. They do so only once in this many events, so
// that an event costs no more in a large world than in one of sixteen servers.
constexpr std::uint64_t events_per_scan(std::uint64_t servers) { return 1 + servers / 17; }

// The nodes that the liveness check heals, and from which it then demands progress.
struct Core {
  // The healed nodes in ascending order. All clients are among them.
  std::vector<NodeId> nodes;
  // For each group, the other nodes that could start. They join the core if it loses its quorum.
  std::vector<std::vector<NodeId>> reserves;
  // These nodes are not healed, because their system promises to survive their loss, as a primary
  // survives that of a backup. They still count as present in tests for a quorum, because a system
  // without quorums would otherwise seem to need all its nodes.
  std::vector<NodeId> left_dead;
  // If no healing can give a group a quorum, this says why, and the other members mean nothing.
  std::optional<Note> why_no_quorum;
};

// Returns the initial voters of each group.
std::vector<Voters> initial_voters(const Scenario& scenario);

// Chooses the nodes to heal: all clients, and a random quorum of each group from the nodes that can
// start. A group is taken whole if a balancer in front of it cannot tell which nodes are broken.
Core choose_core(const Scenario& scenario, const World& world, const std::vector<Voters>& voters);

// Moves nodes from those to heal into `core.left_dead`, to force a failover. Each of
// `fault_tolerances` says which losses one replicated system promises to survive. Half of the runs
// move as many nodes as possible, and the others at most one. Nodes that are down go first.
void leave_tolerated_nodes_dead(Core& core, const Scenario& scenario, const World& world,
                                const std::vector<FaultTolerance*>& fault_tolerances);

// Moves the nodes of `core.left_dead` back among those to heal if their system can no longer do
// without them, as when its in-sync set has shrunk. Returns whether it moved any.
bool readmit_needed_nodes(Core& core, const std::vector<FaultTolerance*>& fault_tolerances);

// Adds spare nodes to the core, the set of nodes to heal, until it has a quorum of each group's
// current voters. Also adds the nodes that route between its members. Returns whether it grew.
bool restore_quorums(Core& core, const World& world, const std::vector<Voters>& voters);

// Whether the healed nodes and `core.left_dead` include a quorum of each group's current voters.
bool has_quorums(const Core& core, const World& world, const std::vector<Voters>& voters);

// Returns the nodes to heal and the spare ones in ascending order, without `core.left_dead`.
std::vector<NodeId> with_reserves(const Core& core);

// Restarts, resumes and reconnects the nodes in `core`, and ends all other faults on and between
// them. The other servers are reconnected to the clients if `may_unhealed_disrupt`, and otherwise
// cut off from `core`. Nodes 1 to `servers` are servers.
void heal(const std::vector<NodeId>& core, std::uint32_t servers, bool may_unhealed_disrupt,
          World& world);
// Heals all links and nodes, but lets each process that is stopping gracefully finish: restarting
// it would be a kill, which the scenario may never ask for. Returns the nodes of those processes.
// The caller must restart each when it is down.
std::vector<NodeId> heal_without_killing(World& world);
NodeSet clients_in(const World& world, std::uint32_t servers);
// Divides the request rate of each client.
void slow_clients_down(std::uint64_t divisor, std::uint32_t servers, World& world);
// Heals the links between all servers and all clients.
void connect_clients(std::uint32_t servers, World& world);

// Returns the time by which the FIFO links and TCP connections among these nodes will have
// delivered their backlog. A slow link may hold minutes of it.
Time backlog_delivered_at(const std::vector<NodeId>& core, const World& world);

}  // namespace ballast
