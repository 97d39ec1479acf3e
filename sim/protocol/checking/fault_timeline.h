// Says which fault held where, from when to when. The simulator keeps one timeline for a run, and
// checks, meters, stories and exports read it. Times are true times.
#pragma once

#include <map>
#include <span>
#include <string_view>
#include <tuple>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/link_set.h"

namespace ballast {

// The part of the world that a fault hits.
//   crash, pause            the whole node
//   link                    directed links: a cut, or any condition
//   cpu, disk, clock        that part of a node
//   load                    the requests of a client
//   command                 an operator's command, or a timer that is fired early
//   answers                 the answers of a server, which are errors
BALLAST_ENUM(FaultTarget, crash, pause, link, cpu, disk, clock, load, command, answers);

// Overlapping faults of one name at one place are one period. A fault without a duration, such as a
// jump of the clock, has a period that ends when it begins.
struct FaultPeriod {
  FaultTarget target = FaultTarget::crash;
  std::string_view name;  // as in the trace: "cut", "slow_flush"; has static storage
  NodeId node;            // none for links
  LinkSet links = {};
  bool routed = false;  // the fault is on other links, over which these pairs' messages travel
  Time from = {};
  Time until = Time::max();     // Time::max() while the fault holds
  Time recurred = Time::max();  // when the next period of this name began at this place

  bool touches(NodeId other) const { return node == other || links.touches(other); }
  bool is_open() const { return until == Time::max(); }
};

// Invariant: the periods of one name and place do not overlap, and all are ordered by `from`.
class FaultTimeline {
 public:
  std::span<const FaultPeriod> periods() const { return periods_; }
  std::vector<FaultPeriod> open_periods() const;
  // Whether a fault has held at any time since `since`: at a node, or with a peer on its link.
  // Faults named `only_ends_of` count just when they begin and when they end.
  bool held_since(NodeId node, NodeId peer, Time since, std::string_view only_ends_of = {}) const;

  // These take the target, name and place from `fault`. They return the period that has begun or
  // ended, valid until the next call; null if an overlapping fault leaves the period as it was.
  const FaultPeriod* begin(const FaultPeriod& fault, Time at);
  const FaultPeriod* end(const FaultPeriod& fault, Time at, bool all_overlapping = false);

 private:
  using Key = std::tuple<NodeId, std::uint64_t, std::string_view, bool>;
  struct Latest {
    std::size_t period = 0;
    std::uint32_t overlapping = 0;  // the faults that still hold
  };

  std::vector<FaultPeriod> periods_;
  std::map<Key, Latest> latest_;
};

}  // namespace ballast
