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

// The state of a node at the moment when a Pause froze it.
struct PausedNode {
  NodeId node;
  Incarnation incarnation;  // This is zero if the node was down.
  Time local_time;
};

// Records the changes that a fault has made, so that its end undoes exactly those.
struct AppliedFault {
  FaultAction action;  // The action is resolved: each of its selectors lists explicit nodes.
  // Whether the fault has a duration or an `until`.
  bool has_scheduled_end = false;
  bool ended = false;
  LinkSet flapping_links;
  // The cuts and link conditions that the fault has imposed. A Swizzle has one entry for each
  // period in which it blocks links, and the entry is empty outside that period.
  std::vector<LinkFaultId> link_faults;
  std::vector<PausedNode> paused;
  std::vector<NodeId> nodes_held_down;
  std::vector<ConditionId> node_conditions;
  Time began_at;
  std::uint64_t steps_taken = 0;  // Counts the steps of a fault that acts repeatedly.
};

// Context for applying a fault or undoing it.
struct FaultContext {
  World& world;
  const std::vector<Group>& groups;
  // Holds every fault that has fired, oldest first. `active` and `self` are indices into it.
  std::vector<AppliedFault>& faults;
  const std::vector<std::size_t>& active;  // These faults had not ended before this call.
  std::size_t self;                        // This fault is being applied or undone.
  Stream& random;                          // Each entry of the schedule has its own stream.

  AppliedFault& applied() { return faults[self]; }
};

// Context for resolving a selector to nodes.
struct SelectorContext {
  const World& world;
  const std::vector<Group>& groups;  // Roles refer to the first group.
  const RoleTracker& roles;
};

// Makes a fault explicit: replaces each selector by nodes, and makes all random choices. Returns
// false, and leaves the stream unchanged, if the fault has no target now. If a FireTimer fails only
// for lack of a timer, `without_timer` receives its nodes.
bool resolve(FaultAction& action, const SelectorContext& context, Stream& random,
             std::vector<NodeId>& without_timer);
// Makes a fault's random choices other than its nodes, such as which record to corrupt. Returns
// false if the fault cannot fire now.
bool resolve_random_choices(FaultAction& action, const World& world, Stream& random);

// resolve_shape() turns a partition such as a ring or a star into explicit links, and returns false
// if the nodes cannot form it now. draw_spans() draws which links a swizzle blocks, and when.
bool resolve_shape(FaultAction& action, const SelectorContext& context, Stream& random);
void draw_spans(Swizzle& swizzle, Stream& random);

// The nodes of a resolved selector, and the links of a resolved fault.
std::vector<NodeId> nodes_of(const Selector& selector);
LinkSet links_of(const OnLinks& on, const World& world);
// Returns the nodes of the first group that contains `node`, or else those of the first group.
const std::vector<NodeId>& group_of(NodeId node, const std::vector<Group>& groups);

// The armed timer of the node that has this name; without a name, the one that is due last.
std::optional<std::uint32_t> find_timer(const World& world, NodeId node, std::string_view name);

// Imposes a condition on each of the nodes, until the fault ends.
void impose(FaultContext& context, const Selector& nodes, const NodeCondition& condition);

// Imposes a condition on links, until the fault ends. Always returns nothing, so that begin() can
// return the result.
std::optional<Duration> impose(const LinkCondition& condition, const OnLinks& on,
                               FaultContext& context);
// Lifts all cuts and link conditions that this fault has imposed.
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
