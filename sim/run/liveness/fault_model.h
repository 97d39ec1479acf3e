// No system owes progress after it has lost more than its fault model allows, as when a disk has
// lied about a sync. That concerns only the nodes that depend on the damaged one.
#pragma once

#include <optional>

#include "sim/run/run_view.h"

namespace ballast {

// Names a fault outside the fault model that has hit the group of this node, or a group that it may
// rely on. Clients rely on the workload's target.
std::optional<Note> fault_outside_model_of(NodeId node, const RunView& run);

}  // namespace ballast
