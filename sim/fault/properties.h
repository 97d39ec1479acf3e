// The properties that each kind of fault states in its struct. Code that treats several kinds alike
// asks these through properties_of() in fault.h, and keeps no list of kinds.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/base/describe.h"
#include "sim/fault/ability.h"

namespace ballast {

// What must exist for a fault to find its target, beside the nodes that it names.
enum class FaultNeeds : std::uint8_t {
  nothing,
  down_nodes,      // A role such as "any" selects among the nodes that are down.
  leader,          // The fault waits for a leader, even if no selector names it.
  durable_record,  // The fault waits until the node has a record on its disk.
  routers,         // The fault names routers, so shrinking must keep network.topology.
  clients,         // The fault acts on clients, so a diagnosis does not blame a server for it.
};

// What a fault does to a system. A sweep tells failures apart by the families that they need. Under
// `silence`, messages and nodes are only late or missing.
BALLAST_ENUM(FaultFamily, silence, restart, disk, clock, load, command, copies);

// Three more properties depend on a fault's options, so a kind that has them defines a function:
//   - is_outside_fault_model() says whether it breaks the algorithms' assumptions about disks.
//   - own_duration() returns the time after which it ends by itself.
//   - why_idle() says why it does nothing, even to nodes that have its ability.
struct FaultProperties {
  FaultFamily family = FaultFamily::silence;
  // The fault acts on the process, the disk or the clock of its `nodes`, and not on their links.
  bool hits_machine = false;
  FaultNeeds needs = FaultNeeds::nothing;
  // The fault has no effect on nodes that lack this ability, and validation says so.
  std::optional<Ability> ability = {};
  bool instant = false;             // The fault has no end that "for" could set.
  bool is_partition_shape = false;  // resolve() replaces the fault by a Partition or LinksOnly.
  bool limits_throughput = false;   // The fault caps the request rate that the system can serve.
  // Says what happened, with {} for the nodes. The default is: the fault "wipe" hit {}.
  std::string_view phrase = {};
};

// The context of the conditions of a fault's options; see sim/protocol/notes.h.
struct FaultFacts {
  // A recorded fault keeps the options from which it has drawn, beside what it drew.
  bool is_recorded = false;
  bool has_for = false;
};

}  // namespace ballast
