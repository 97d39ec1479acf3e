// Applies faults to the world and undoes them. To add a fault, write a described struct with its
// properties in the header of its family, list it in AnyFault, and add its overloads here.
#pragma once

#include <cstdint>
#include <deque>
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
  // Restarts have brought up all its nodes. The faults `after` it need not wait for its `for`.
  bool is_undone = false;
  bool is_end_announced = false;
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
  // Holds every fault that has fired, oldest first. `active_indices` and `current_index` are
  // indices into it.
  std::vector<AppliedFault>& faults;
  const std::deque<std::size_t>& active_indices;  // These faults had not ended before this call.
  std::size_t current_index;                      // This fault is being applied or undone.
  Stream& random;                                 // Each entry of the schedule has its own stream.

  AppliedFault& applied() { return faults[current_index]; }
};

// Context for resolving a selector to nodes.
struct SelectorContext {
  const World& world;
  const std::vector<Group>& groups;  // Roles refer to the first group.
  const RoleTracker& roles;
};

// Says what a fault lacks if its nodes exist, so that it tries again only when that has appeared.
struct MissingTargets {
  std::vector<NodeId> nodes_without_timer;  // A FireTimer sets this.
  LinkSet links_without_connection;         // A ResetConnection sets this.
  bool unflushed_records = false;           // The role `unflushed` has found no node that writes.
};

// Makes a fault explicit: replaces each selector by nodes, and makes all random choices. If the
// fault has no target now, this fills in `missing`, leaves the stream unchanged, and returns false.
bool resolve(FaultAction& action, const SelectorContext& context, Stream& random,
             MissingTargets& missing);
// Makes a fault's random choices other than its nodes, such as which record to corrupt. Returns
// false if the fault cannot fire now.
bool resolve_random_choices(FaultAction& action, const World& world, Stream& random);

// resolve_partition_shape() turns a partition such as a ring or a star into explicit links, and
// returns false if the nodes cannot form it now. draw_clog_spans() draws which links a swizzle
// blocks, and when.
bool resolve_partition_shape(FaultAction& action, const SelectorContext& context, Stream& random);
void draw_clog_spans(Swizzle& swizzle, Stream& random);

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
using WakeDelay = std::optional<Duration>;
WakeDelay begin(const Partition& partition, FaultContext& context);
WakeDelay begin(const Isolate& isolate, FaultContext& context);
WakeDelay begin(const Cut& cut, FaultContext& context);
WakeDelay begin(const Bridge& bridge, FaultContext& context);
WakeDelay begin(const LinkDown& down, FaultContext& context);
WakeDelay begin(const Flap& flap, FaultContext& context);
WakeDelay begin(const LinksOnly& links_only, FaultContext& context);
WakeDelay begin(const DropInbound& drop, FaultContext& context);
WakeDelay begin(const DropOutbound& drop, FaultContext& context);
WakeDelay begin(const Swizzle& swizzle, FaultContext& context);
WakeDelay begin(const ResetConnection& reset, FaultContext& context);
WakeDelay begin(const Crash& crash, FaultContext& context);
WakeDelay begin(const GracefulStop& stop, FaultContext& context);
WakeDelay begin(const RollingRestart& rolling, FaultContext& context);
WakeDelay begin(const Restart& restart, FaultContext& context);
WakeDelay begin(const Pause& pause, FaultContext& context);
WakeDelay begin(const SlowDisk& slow, FaultContext& context);
WakeDelay begin(const ClockJump& jump, FaultContext& context);
WakeDelay begin(const ClockDrift& drift, FaultContext& context);
WakeDelay begin(const CrashAtWrite& crash, FaultContext& context);
WakeDelay begin(const CrashLoop& loop, FaultContext& context);
WakeDelay begin(const SlowNode& slow, FaultContext& context);
WakeDelay begin(const FailRequests& failure, FaultContext& context);
WakeDelay begin(const Wipe& wipe, FaultContext& context);
WakeDelay begin(const Rollback& rollback, FaultContext& context);
WakeDelay begin(const FireTimer& fire, FaultContext& context);
WakeDelay begin(const Administer& administer, FaultContext& context);
WakeDelay begin(const DiskStall& stall, FaultContext& context);
WakeDelay begin(const WriteError& error, FaultContext& context);
WakeDelay begin(const DiskFull& full, FaultContext& context);
WakeDelay begin(const LyingDisk& lying, FaultContext& context);
WakeDelay begin(const BitRot& rot, FaultContext& context);
WakeDelay begin(const ClockStrobe& strobe, FaultContext& context);
WakeDelay begin(const ClockFreeze& freeze, FaultContext& context);
WakeDelay begin(const StallThread& stall, FaultContext& context);
WakeDelay begin(const LateTimers& timers, FaultContext& context);
WakeDelay begin(const RateChange& rate, FaultContext& context);
WakeDelay begin(const DoubleSubmit& double_submit, FaultContext& context);

template <class Condition>
WakeDelay begin(const LinkConditionFault<Condition>& imposed, FaultContext& context) {
  return impose(static_cast<const Condition&>(imposed), imposed, context);
}
template <class Action>
  requires(Action::properties.is_partition_shape)
WakeDelay begin(const Action&, FaultContext&) {
  SIM_ASSERT(false, "a partition shape is resolved before it is applied");
  return std::nullopt;
}

template <class Action>
WakeDelay wake(const Action&, FaultContext&) {
  return std::nullopt;
}
WakeDelay wake(const Flap& flap, FaultContext& context);
WakeDelay wake(const Swizzle& swizzle, FaultContext& context);
WakeDelay wake(const Crash& crash, FaultContext& context);
WakeDelay wake(const CrashLoop& loop, FaultContext& context);
WakeDelay wake(const FireTimer& fire, FaultContext& context);
WakeDelay wake(const ClockStrobe& strobe, FaultContext& context);

// Heals links, lifts conditions, and restarts the nodes that no other fault keeps down.
void undo(FaultContext& context);
template <class Action>
void end(const Action&, FaultContext& context) {
  undo(context);
}
void end(const Pause& pause, FaultContext& context);
void end(const ClockStrobe& strobe, FaultContext& context);

}  // namespace ballast
