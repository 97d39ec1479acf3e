// Tracks what each detector believes, beside what really happens to the nodes and links.
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "algorithms/common/beliefs.h"
#include "sim/base/flat_map.h"
#include "sim/base/hash_map.h"
#include "sim/protocol/checking/checker.h"

namespace ballast::detection {

// The Lists that an observer has stated.
struct WatchList {
  std::vector<Lists> ranges;
  bool covers(NodeId member) const {
    return std::ranges::any_of(ranges, [&](const Lists& each) { return each.covers(member); });
  }
};

// Keeps a view only once the observer has stated a Believes, and a link only once it is used.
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
  // An observer's view of a member.
  struct View {
    std::optional<Belief> belief;  // nothing if the observer does not watch the member
    EventId stated;
    Time not_failed_since;  // both restart with each new incarnation
    Time not_alive_since;
  };
  // The link from a sender to a receiver.
  struct Link {
    Time last_arrival;
    Time timely_since;  // no message has been lost or late since then
  };

  explicit GroundTruth(std::span<const Group> groups);

  // The nodes that run a detector, alone or as a sidecar. The accessors REQUIRE these.
  const std::vector<NodeId>& detectors() const { return detectors_; }
  bool covers(NodeId id) const { return id.value < nodes_.size(); }
  const Node& node(NodeId id) const { return nodes_[id.value]; }
  View view(NodeId observer, NodeId member) const;
  // No message that has been sent so far arrives later, unless a fault holds it back now.
  Time last_arrival(NodeId from, NodeId to) const;
  // Returns the members about which the observer is wrong, ascending. A few further members stand
  // for all the rest, so that a check can tell that it has seen a right belief.
  std::vector<NodeId> members_of_interest(NodeId observer) const;
  // Since when messages have passed in both directions; `never` during a fault.
  Time connected_since(NodeId a, NodeId b) const;

  void subscribe(Subscriptions& to) override;
  void on(const Believes& fact, const StatedFact& heard);
  void on(const Lists& fact, const StatedFact& heard);
  void on(const Watching& fact, const StatedFact& heard);
  void crashed(NodeId id, Time at) override;
  void on_fault(const FaultPeriod& fault, Time at) override;
  void sent(NodeId from, NodeId to, Time at, std::optional<Time> arrives) override;
  void held_up(NodeId from, NodeId to, Time until) override;
  std::uint64_t bytes_held() const override;

 private:
  struct Observer {
    FlatMap<NodeId, View> views;
    WatchList list;
    View listed;  // of the members on the list that have no other
    // These members are down but not believed failed, or up but not believed alive.
    std::set<NodeId> misjudged;
    NodeId last_corrected;
  };

  Link link(NodeId from, NodeId to) const;
  void on_link_fault(const FaultPeriod& fault, Time at);
  void compare_with_truth(NodeId observer, NodeId member);
  void set_down_since(NodeId id, Time at);
  static std::uint64_t key_of(NodeId from, NodeId to) {
    return std::uint64_t{from.value} << 32 | to.value;
  }

  std::vector<NodeId> detectors_;
  std::vector<Node> nodes_;          // by node number
  std::vector<Observer> observers_;  // likewise
  std::set<NodeId> down_;
  HashMap<std::uint64_t, Link> links_;
  std::vector<FaultPeriod> ended_;  // of links, in the order of their ends
  std::vector<LinkSet> faulty_;     // the links of each fault that holds
  Time last_link_fault_;  // on any link: a cut may drop messages that are routed through it
};

// Whether a failure detector is the algorithm of the group.
bool only_detects(const Group& group);

}  // namespace ballast::detection
