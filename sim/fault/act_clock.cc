// Applies the faults of clocks and timers.
#include "sim/fault/act.h"

namespace ballast {
WakeDelay begin(const ClockJump& jump, FaultContext& context) {
  for (const NodeId node : nodes_of(jump.nodes)) context.world.jump_clock(node, jump.by);
  return std::nullopt;
}

WakeDelay begin(const ClockDrift& drift, FaultContext& context) {
  const std::int64_t parts_per_billion = drift.ppm * 1000;
  impose(context, drift.nodes, condition::Drift{parts_per_billion});
  return std::nullopt;
}

WakeDelay begin(const ClockStrobe& strobe, FaultContext& context) { return wake(strobe, context); }

// The clocks jump forward at even steps, and back at odd ones.
WakeDelay wake(const ClockStrobe& strobe, FaultContext& context) {
  const bool back = context.applied().steps_taken++ % 2 == 1;
  const Duration step = back ? Duration{} - strobe.by : strobe.by;
  for (const NodeId node : nodes_of(strobe.nodes)) context.world.jump_clock(node, step);
  return strobe.period;
}

void end(const ClockStrobe& strobe, FaultContext& context) {
  if (context.applied().steps_taken % 2 == 1) wake(strobe, context);
}

WakeDelay begin(const ClockFreeze& freeze, FaultContext& context) {
  impose(context, freeze.nodes, condition::FrozenClock{freeze.catch_up});
  return std::nullopt;
}

WakeDelay begin(const LateTimers& timers, FaultContext& context) {
  impose(context, timers.nodes, condition::LateTimers{timers.delay});
  return std::nullopt;
}

}  // namespace ballast
