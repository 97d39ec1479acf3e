// Tells a checker, tracker or meter what only the simulator knows: which faults are in force, and
// what becomes of each message. Derive from WorldWatcher, and call Subscriptions::watch().
// Crashes are reported to every listener, through FactListener::crashed().
#pragma once

#include <optional>

#include "sim/base/ids.h"
#include "sim/base/time.h"

namespace ballast {

// A watcher sees all nodes, whatever its scope. Times are true times. Faults may overlap: each
// begins once and ends at most once.
class WorldWatcher {
 public:
  // The node has started or restarted.
  virtual void booted(NodeId /*node*/, Time /*at*/) {}
  // A crash ends all pauses of the node without a call.
  virtual void paused(NodeId /*node*/, bool /*begins*/, Time /*at*/) {}
  // A fault of the node's processor, disk or clock. A clock jump begins and ends at once.
  virtual void node_fault(NodeId /*node*/, bool /*begins*/, Time /*at*/) {}
  // A cut or any other fault of a directed link; repeated for each pair that is routed over it.
  virtual void link_fault(NodeId /*from*/, NodeId /*to*/, bool /*begins*/, Time /*at*/) {}
  // `arrives` is when the last copy of the message is due, or nothing if the network has lost it.
  // A link fault may still drop the message or hold it back on arrival.
  virtual void sent(NodeId /*from*/, NodeId /*to*/, Time /*at*/, std::optional<Time> /*arrives*/) {}

 protected:
  ~WorldWatcher() = default;
};

}  // namespace ballast
