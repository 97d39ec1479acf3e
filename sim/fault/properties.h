// The properties that each kind of fault states in its struct. Code that treats several kinds alike
// asks these through properties_of() in fault.h, and keeps no list of kinds.
#pragma once

#include <cstdint>
#include <string_view>

namespace ballast {

// A fault has an effect only if this exists, beside the nodes that it names.
enum class FaultNeeds : std::uint8_t {
  nothing,
  down_nodes,      // a role such as "any" then selects among the nodes that are down
  leader,          // the fault waits for one, even if no selector names it
  disk,            // validation notes a fault at nodes that keep nothing on disk
  durable_record,  // as for `disk`, and the fault waits until there is such a record
  routers,         // shrinking keeps network.topology
  clients,         // a diagnosis places the fault at the clients
};

// Two more properties depend on a fault's options, so a kind that has them defines a function:
//   bool leaves_model() const       whether it breaks the algorithms' assumptions about disks
//   Duration own_duration() const   the time after which it ends by itself
struct FaultProperties {
  FaultNeeds needs;
  bool instant = false;            // it has no end that "for" could set
  bool is_shape = false;           // resolve() replaces it by a Partition or LinksOnly
  bool limits_throughput = false;  // it gives the system a capacity, which a curve can find
  // Says what happened, with {} for the nodes. The default is: the fault "wipe" hit {}.
  std::string_view phrase = {};
};

}  // namespace ballast
