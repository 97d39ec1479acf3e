// Limits disk damage to a minority of each group, because replication cannot survive more. The
// nodes that are damaged first form that minority for the rest of the run (the "fault atlas" of
// TigerBeetle's simulator).
#pragma once

#include <vector>

#include "sim/fault/fault.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {

// Remembers whose disks a run has damaged, and keeps those nodes a minority of their group.
class DiskDamageLimit {
 public:
  // Removes from a resolved, `bounded` fault the nodes that would exceed the minority. Returns
  // false if no node is left. Faults that damage no disk pass unchanged.
  bool restrict_to_minority(FaultAction& action, const std::vector<Group>& groups);

 private:
  bool try_add_damaged(NodeId node, const std::vector<Group>& groups);

  std::vector<NodeId> damaged_nodes_;
};

}  // namespace ballast
