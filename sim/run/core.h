// Chooses and heals the core: the nodes that must make progress at the end of a run.
//
// Healing every node would hide the harm that a half-connected node can do, such as forcing
// elections. The core is therefore a random quorum of the voters, and the other nodes stay broken.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/check/voters.h"
#include "sim/kernel/world.h"
#include "sim/protocol/checking/duty.h"
#include "sim/scenario/scenario.h"

namespace ballast {

struct Core {
  // The healed nodes in ascending order. All clients are among them.
  std::vector<NodeId> nodes;
  // For each group, the other nodes that could start. They join the core if it loses its quorum.
  std::vector<std::vector<NodeId>> reserves;
  // A store without quorums, such as a primary with backups, counts as needing all its nodes. These
  // nodes stay outside the core all the same, because the store promises to survive their loss.
  std::vector<NodeId> left_dead;
  // If no healing can give a group a quorum, this says why, and the other members mean nothing.
  std::string why_none;
};

// Returns the initial voters of each group.
std::vector<Voters> initial_voters(const Scenario& scenario);

// Picks a random quorum of each group from the nodes that can start. A group behind a balancer
// is taken whole, unless its nodes are independent or a failure detector finds the broken ones.
Core choose_core(const Scenario& scenario, const World& world, const std::vector<Voters>& voters);

// Takes nodes out of the core whose loss a store promises to survive. In half of the runs these are
// as many as possible, beginning with those that are down.
void leave_tolerated_nodes_dead(Core& core, const Scenario& scenario, const World& world,
                                const std::vector<FaultTolerance*>& stores);

// Returns to the core the nodes whose loss no store survives any longer, as when the in-sync set
// has shrunk since. Returns whether there were any.
bool readmit_needed_nodes(Core& core, const std::vector<FaultTolerance*>& stores);

// Adds spare nodes to the core, the set of nodes to heal, until it has a quorum of each group's
// current voters. Also adds the nodes that route between its members. Returns whether it grew.
bool restore_quorums(Core& core, const World& world, const std::vector<Voters>& voters);

// Whether the core holds a quorum of the current voters of every group.
bool has_quorums(const Core& core, const World& world, const std::vector<Voters>& voters);

// Returns all nodes that can start.
std::vector<NodeId> with_reserves(const Core& core);

// Restarts, resumes and reconnects the core, and lifts every condition within it. Servers outside
// the core are reconnected to the clients if `may_disrupt`, else cut off from the core. Nodes 1 to
// `servers` are servers.
void heal(const std::vector<NodeId>& core, std::uint32_t servers, bool may_disrupt, World& world);
// Heals the links between all servers and all clients.
void connect_clients(std::uint32_t servers, World& world);

// Returns the time by which the FIFO links and TCP connections among these nodes will have
// delivered their backlog. A slow link may hold minutes of it.
Time backlog_delivered_at(const std::vector<NodeId>& core, const World& world);

}  // namespace ballast
