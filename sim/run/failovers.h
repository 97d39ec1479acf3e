// Measures how long each group is without a working leader after it has had one.
#pragma once

#include <vector>

#include "sim/measure/outages.h"
#include "sim/protocol/checking/fault_timeline.h"
#include "sim/protocol/fact.h"

namespace ballast {

// From the loss of a leader to the next election in its group.
struct Failover : Period {
  NodeId lost;
  bool is_complete = true;  // false if the run ended first
};

// A leader is lost when it crashes or steps down, or else when its successor stands for election.
// If it was paused or cut off by then, it was lost at that fault, or at its last decision after it.
// Under another fault, such as loss, it may have been idle, so it counts as lost only since clients
// wait.
class Failovers {
 public:
  Failovers(std::size_t groups, const FaultTimeline& faults, const OutageFinder& clients)
      : leaders_(groups), faults_(faults), clients_(clients) {}

  // `stood` is the start of the node's candidacy.
  void elected(std::size_t group, NodeId node, Term term, Time stood, Time at);
  void left_office(std::size_t group, NodeId node, Time at);
  void decided(std::size_t group, NodeId node, Time at) {
    if (leaders_[group].node == node) leaders_[group].worked = at;
  }

  std::vector<Failover> until(Time now) const;

 private:
  struct Leader {
    NodeId node;
    Term term;
    Time worked;  // its election, or its last decision
    std::optional<Time> lost = {};
  };

  std::vector<Leader> leaders_;  // by group
  const FaultTimeline& faults_;
  const OutageFinder& clients_;
  std::vector<Failover> complete_;
};

}  // namespace ballast
