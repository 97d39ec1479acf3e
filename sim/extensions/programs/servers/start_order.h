// Lets the servers of a group start after those of others; see ServerSpec::after.
#pragma once

#include <string>
#include <vector>

#include "sim/protocol/host/payload.h"
#include "sim/scenario/scenario.h"

namespace ballast::external {

// The nodes of a world that have been ready at some time. All its nodes share the set, and a copy
// of the world has its own, so it is the only payload of one of the world's pools.
class ReadyNodes {
 public:
  explicit ReadyNodes(Pools& pools);
  bool contains(NodeId node) const;
  void add(NodeId node);

 private:
  struct Set {
    std::vector<NodeId> nodes;
    BALLAST_DESCRIBE(Set, nodes);
  };
  Pool<Set>& pool_;
};

// Returns all servers, each after those that it waits for.
std::vector<NodeId> in_order_of_starts(const Scenario& scenario);
// Continues a sentence about a group of servers. It is empty if the group's `after` can be met.
std::string problem_of_order(const Scenario& scenario, const NodeGroup& group);

}  // namespace ballast::external
