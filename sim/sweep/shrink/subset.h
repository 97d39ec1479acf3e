// Removes nodes from a scenario.
#pragma once

#include <optional>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// Keeps the nodes whose flag in `kept` (servers, then clients) is true, and renumbers them without
// gaps. Updates every reference to a node, and drops items that refer only to removed nodes. Random
// draws depend on node numbers, so renumbering changes the run.
//
// Returns nothing if a group or the workload would lose all its nodes, or if a server would be
// removed from a topology other than the full mesh, or from a group whose programs need it.
std::optional<Scenario> with_only_nodes(const Scenario& scenario, const std::vector<bool>& kept);

}  // namespace ballast
