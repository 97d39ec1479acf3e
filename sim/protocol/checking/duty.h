// The duties of a service after the healing, and the losses that it promises to survive. The check
// `liveness` heals a core of the nodes, waits for answers to clients, and then for every duty.
//
//   class Rejoins final : public Duty {
//    public:
//     void subscribe(Subscriptions& to) override { to.subscribe<Joined, Left>(this); }
//     bool begin(const Healing& healing) override { return healing.has(node_); }
//     std::optional<Debt> debt(const Healing&) override {
//       if (joined_) return std::nullopt;
//       return Debt{node_, Sentence("{} has not rejoined", node_)};
//     }
//     ...
//   };
//   const RegisterCheck<Rejoins> rejoins_check(
//       {.name = "rejoins", .summary = "A healed node rejoins.", .counts_decisions = true});
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

// The nodes of the core run and reach each other without loss. All others are cut off from them.
struct Healing {
  std::vector<NodeId> core;  // ascending
  Time at = {};
  Duration round_trip = {};  // of the slowest two servers, disks included; a 99th percentile
  bool clients_paused = false;

  bool has(NodeId node) const { return std::binary_search(core.begin(), core.end(), node); }
  bool has_all(const Group& group) const {
    return std::includes(core.begin(), core.end(), group.nodes.begin(), group.nodes.end());
  }
};

// The part of a duty that is not done yet.
struct Debt {
  NodeId node;
  Sentence sentence;         // "n3 lacks entry 17"
  std::uint64_t amount = 1;  // the wait goes on for as long as this falls
  // The operator sends this to the node, several times before the clients pause.
  std::optional<Command> command = {};
};

// A check of something that must happen after the healing. It needs CheckInfo::counts_decisions.
class Duty : public Checker {
 public:
  // Returns whether the duty applies to this run.
  virtual bool begin(const Healing& healing) = 0;
  // Is called after each event, until it returns nothing once. Clients pause during a long wait,
  // and the duty must then be done without their requests.
  virtual std::optional<Debt> debt(const Healing& healing) = 0;

  using Checker::decided;
  using Checker::raise;
  using Checker::undecided;
};

// Knows which nodes a store needs at present, such as the last replica of a shard. The check
// `liveness` leaves others dead, so that a failover must happen. Like a meter, it hears all nodes
// and runs whichever checks the scenario names.
class FaultTolerance : public Meter {
 public:
  // Whether the store promises to serve without `lost`, if only `rest` is healed. False for a node
  // that is not the store's.
  virtual bool survives(NodeId lost, const Healing& rest) const = 0;

  void report(MetricValues& /*out*/, Time /*ended*/) final {}
};

// Define one at namespace scope. T runs only in scenarios that use the algorithm.
template <std::derived_from<FaultTolerance> T>
struct RegisterFaultTolerance {
  explicit RegisterFaultTolerance(std::string_view algorithm) {
    register_meter({algorithm}, {}, factory_of<T>);
  }
};

// The first group that runs the algorithm, or that has the name; null if there is none.
const Group* group_running(std::string_view algorithm, std::span<const Group> groups);
const Group* group_named(std::string_view name, std::span<const Group> groups);

}  // namespace ballast
