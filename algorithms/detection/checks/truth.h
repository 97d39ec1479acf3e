// Tracks what each detector believes, beside what really happens to the nodes and links.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "algorithms/common/beliefs.h"
#include "sim/protocol/checking/checker.h"

namespace ballast::detection {

class GroundTruth final : public FactListener {
 public:
  static constexpr Time never = Time::max();

  struct Node {
    Watching guarantees;
    Time down_since = never;
    // The start of its first period after its last fault or restart. Until then, a timer that was
    // set during the fault may still be late.
    Time healthy_since = never;
    Time paused_at = never;  // the latest pause, if no other fault has touched it
    Time resumed_at;
    int faults = 0;
  };
  // An observer's view of a member, and the link from the member to the observer.
  struct Pair {
    std::optional<Belief> belief;  // nothing if the observer does not watch the member
    EventId stated;
    Time not_failed_since;  // both restart with each new incarnation
    Time not_alive_since;
    int link_faults = 0;
    Time last_arrival;
    Time timely_since;  // no message has been lost or late since then
  };

  explicit GroundTruth(std::span<const Group> groups);

  // The nodes that run a detector, alone or as a sidecar. The accessors REQUIRE these.
  const std::vector<NodeId>& detectors() const { return detectors_; }
  bool covers(NodeId id) const { return id.value < nodes_.size(); }
  const Node& node(NodeId id) const { return nodes_[id.value]; }
  const Pair& pair(NodeId observer, NodeId member) const { return pairs_[index(observer, member)]; }
  // Since when messages have passed in both directions; `never` during a fault.
  Time connected_since(NodeId a, NodeId b) const;

  void subscribe(Subscriptions& to) override;
  void on(const Believes& fact, const StatedFact& heard);
  void on(const Watching& fact, const StatedFact& heard);
  void crashed(NodeId id, Time at) override;
  void on_fault(const FaultPeriod& fault, Time at) override;
  void sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) override;

 private:
  void on_link_fault(const FaultPeriod& fault, Time at);
  std::size_t index(NodeId observer, NodeId member) const {
    return observer.value * nodes_.size() + member.value;
  }

  std::vector<NodeId> detectors_;
  std::vector<Node> nodes_;  // by node number
  std::vector<Pair> pairs_;
  Time last_link_fault_;  // on any link: a cut may drop messages that are routed through it
};

// Whether a failure detector is the algorithm of the group.
bool only_detects(const Group& group);

}  // namespace ballast::detection
