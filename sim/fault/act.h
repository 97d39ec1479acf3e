// Applies faults to the world and undoes them. To add a fault, write a described struct with its
// properties in the header of its family, list it in AnyFault, and add its overloads here.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/assert.h"
#include "sim/base/random.h"
#include "sim/fault/fault.h"
#include "sim/fault/role_tracker.h"
#include "sim/kernel/world.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {

// Records the changes that a fault has made, so that its end undoes exactly those.
struct AppliedFault {
  FaultAction action;  // resolved: every selector names nodes
  bool ends = false;   // the fault has a duration
  bool ended = false;
  LinkSet links;                         // flap
  std::vector<LinkFaultId> link_faults;  // a swizzle has one for each span
  std::vector<NodeId> nodes;
  std::vector<Incarnation>
      incarnations;          // pause: the incarnation of each node; 0 if the node was down
  std::vector<Time> clocks;  // pause: each node's clock when the pause began
  std::vector<NodeId> down;  // the nodes that the fault keeps down now
  std::vector<ConditionId> conditions;  // the node conditions that the fault imposed
  Time since;
  std::uint64_t turns = 0;  // how often a repeating fault has acted
};

// Context for applying a fault or undoing it.
struct FaultContext {
  World& world;
  const std::vector<Group>& groups;
  std::vector<AppliedFault>& faults;       // all faults that have fired, oldest first
  const std::vector<std::size_t>& active;  // the indices of those that had not ended
  std::size_t self;                        // the index of this fault
  Stream& random;                          // this fault's random stream

  AppliedFault& applied() { return faults[self]; }
};

// Context for resolving a selector to nodes.
struct SelectorContext {
  const World& world;
  const std::vector<Group>& groups;  // roles refer to the first group
  const RoleTracker& roles;
};

// Makes a fault explicit: replaces each selector by nodes, and makes all random choices. Returns
// false, and leaves the stream unchanged, if the fault has no target now. If a FireTimer fails only
// for lack of a timer, `without_timer` receives its nodes.
bool resolve(FaultAction& action, const SelectorContext& context, Stream& random,
             std::vector<NodeId>& without_timer);
// Makes the random choices that remain once the nodes are explicit; see random_choices.cc.
bool resolve_random_choices(FaultAction& action, const World& world, Stream& random);

// Steps of resolve(): turn a partition shape into links, and draw the clogs of a swizzle.
bool resolve_shape(FaultAction& action, const SelectorContext& context, Stream& random);
void draw_spans(Swizzle& swizzle, Stream& random);

// The nodes of a resolved selector, and the links of a resolved fault.
std::vector<NodeId> nodes_of(const Selector& selector);
LinkSet links_of(const OnLinks& on, const World& world);
// The group that a node belongs to.
const std::vector<NodeId>& group_of(NodeId node, const std::vector<Group>& groups);

// The armed timer of the node that has this name; without a name, the one that is due last.
std::optional<std::uint32_t> find_timer(const World& world, NodeId node, std::string_view name);

// Imposes a condition on each of the nodes, until the fault ends.
void impose(FaultContext& context, const Selector& nodes, const NodeCondition& condition);

// Imposes a condition on links; lifts all cuts and link conditions of the fault.
std::optional<Duration> impose(const LinkCondition& condition, const OnLinks& on,
                               FaultContext& context);
void lift_link_faults(FaultContext& context);

// begin() applies a fault and returns the delay until wake() should be called, if ever. wake()
// returns the next such delay. end() undoes the remaining changes.
using Wake = std::optional<Duration>;
Wake begin(const Partition& partition, FaultContext& context);
Wake begin(const Isolate& isolate, FaultContext& context);
Wake begin(const Cut& cut, FaultContext& context);
Wake begin(const Bridge& bridge, FaultContext& context);
Wake begin(const LinkDown& down, FaultContext& context);
Wake begin(const Flap& flap, FaultContext& context);
Wake begin(const LinksOnly& links_only, FaultContext& context);
Wake begin(const DropInbound& drop, FaultContext& context);
Wake begin(const DropOutbound& drop, FaultContext& context);
Wake begin(const Swizzle& swizzle, FaultContext& context);
Wake begin(const ResetConnection& reset, FaultContext& context);
Wake begin(const Crash& crash, FaultContext& context);
Wake begin(const Restart& restart, FaultContext& context);
Wake begin(const Pause& pause, FaultContext& context);
Wake begin(const SlowDisk& slow, FaultContext& context);
Wake begin(const ClockJump& jump, FaultContext& context);
Wake begin(const ClockDrift& drift, FaultContext& context);
Wake begin(const CrashAtWrite& crash, FaultContext& context);
Wake begin(const CrashLoop& loop, FaultContext& context);
Wake begin(const SlowNode& slow, FaultContext& context);
Wake begin(const Wipe& wipe, FaultContext& context);
Wake begin(const Rollback& rollback, FaultContext& context);
Wake begin(const FireTimer& fire, FaultContext& context);
Wake begin(const Administer& order, FaultContext& context);
Wake begin(const DiskStall& stall, FaultContext& context);
Wake begin(const WriteError& error, FaultContext& context);
Wake begin(const DiskFull& full, FaultContext& context);
Wake begin(const LyingDisk& lying, FaultContext& context);
Wake begin(const BitRot& rot, FaultContext& context);
Wake begin(const MisdirectedWrite& write, FaultContext& context);
Wake begin(const ClockStrobe& strobe, FaultContext& context);
Wake begin(const ClockFreeze& freeze, FaultContext& context);
Wake begin(const StallThread& stall, FaultContext& context);
Wake begin(const LateTimers& timers, FaultContext& context);
Wake begin(const RateChange& rate, FaultContext& context);
Wake begin(const DoubleSubmit& twice, FaultContext& context);

template <class Condition>
Wake begin(const Imposed<Condition>& imposed, FaultContext& context) {
  return impose(static_cast<const Condition&>(imposed), imposed, context);
}
template <class Action>
  requires(Action::properties.is_shape)
Wake begin(const Action&, FaultContext&) {
  SIM_ASSERT(false, "a partition shape is resolved before it is applied");
  return std::nullopt;
}

template <class Action>
Wake wake(const Action&, FaultContext&) {
  return std::nullopt;
}
Wake wake(const Flap& flap, FaultContext& context);
Wake wake(const Swizzle& swizzle, FaultContext& context);
Wake wake(const Crash& crash, FaultContext& context);
Wake wake(const CrashLoop& loop, FaultContext& context);
Wake wake(const FireTimer& fire, FaultContext& context);
Wake wake(const ClockStrobe& strobe, FaultContext& context);

// Heals links, lifts conditions, and restarts the nodes that no other fault keeps down.
void undo(FaultContext& context);
template <class Action>
void end(const Action&, FaultContext& context) {
  undo(context);
}
void end(const Pause& pause, FaultContext& context);
void end(const ClockStrobe& strobe, FaultContext& context);

}  // namespace ballast
