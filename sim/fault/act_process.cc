// Applies the faults of processes and of load.
#include <algorithm>

#include "sim/fault/act.h"
#include "sim/protocol/quorum.h"

namespace ballast {

void impose(FaultContext& context, const Selector& nodes, const NodeCondition& condition) {
  for (const NodeId node : nodes_of(nodes)) {
    context.applied().node_conditions.push_back(context.world.impose(node, condition));
  }
}

namespace {

// Whether a majority of the group would keep its state if this node lost its own.
bool can_lose_state(const FaultContext& context, NodeId node) {
  const std::vector<NodeId>& group = group_of(node, context.groups);
  const auto others_with_state = std::count_if(group.begin(), group.end(), [&](NodeId other) {
    return other != node && context.world.process(other).remembers() &&
           !context.world.refuses_to_start(other);
  });
  return static_cast<std::size_t>(others_with_state) >= majority(group.size());
}

// Crashes the node and keeps it down for this fault. With `keep_memory`, the node is spared if its
// crash would leave less than a majority of its group with their state.
void crash_and_hold_down(FaultContext& context, NodeId node, bool keep_memory,
                         CrashStyle style = {}) {
  if (keep_memory && context.world.process(node).remembers() && !can_lose_state(context, node))
    return;
  context.world.crash(node, style);
  context.applied().nodes_held_down.push_back(node);
}

// A node that several faults keep down restarts when the last of them ends.
void release_held_nodes(FaultContext& context) {
  std::vector<NodeId> nodes;
  nodes.swap(context.applied().nodes_held_down);
  for (const NodeId node : nodes) {
    const bool is_still_held = std::any_of(
        context.active_indices.begin(), context.active_indices.end(), [&](std::size_t other) {
          const std::vector<NodeId>& down = context.faults[other].nodes_held_down;
          return std::find(down.begin(), down.end(), node) != down.end();
        });
    if (!is_still_held) context.world.restart(node);
  }
}

}  // namespace

void undo(FaultContext& context) {
  lift_link_faults(context);
  std::vector<ConditionId> node_conditions;
  node_conditions.swap(context.applied().node_conditions);
  for (const ConditionId condition : node_conditions) context.world.lift(condition);
  release_held_nodes(context);
}

WakeDelay begin(const Crash& crash, FaultContext& context) { return wake(crash, context); }

// Crashes the nodes whose offset is due. Returns the delay until the next offset.
WakeDelay wake(const Crash& crash, FaultContext& context) {
  const Duration elapsed = context.world.now() - context.applied().began_at;
  const bool is_first_step = context.applied().steps_taken++ == 0;
  const std::vector<NodeId> nodes = nodes_of(crash.nodes);
  std::optional<Duration> next;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const Duration offset = crash.offsets.empty() ? Duration{} : crash.offsets[i];
    if (offset > elapsed) {
      next = next ? std::min(*next, offset) : offset;
    } else if (offset == elapsed && (is_first_step || offset > Duration{})) {
      // The machine of a killed process completes the flush.
      crash_and_hold_down(context, nodes[i], crash.keep_memory,
                          {.unflushed = crash.refuse ? Unflushed::all : crash.unflushed,
                           .torn = crash.torn,
                           .refuses = crash.refuse});
    }
    if (!crash.power_loss_after) continue;
    const Duration power_loss = saturating_add(Time{} + offset, *crash.power_loss_after) - Time{};
    if (power_loss > elapsed) next = std::min(next.value_or(power_loss), power_loss);
    if (power_loss == elapsed && !context.world.is_up(nodes[i])) context.world.crash(nodes[i]);
  }
  if (next) return *next - elapsed;
  return std::nullopt;
}

WakeDelay begin(const CrashAtWrite& crash, FaultContext& context) {
  impose(context, crash.nodes,
         condition::CrashOnWrite{crash.nth, crash.keep, crash.down, crash.of});
  return std::nullopt;
}

WakeDelay begin(const CrashLoop& loop, FaultContext& context) { return wake(loop, context); }

WakeDelay wake(const CrashLoop& loop, FaultContext& context) {
  AppliedFault& applied = context.applied();
  if (applied.nodes_held_down.empty() && applied.steps_taken < loop.times) {
    ++applied.steps_taken;
    for (const NodeId node : nodes_of(loop.nodes))
      crash_and_hold_down(context, node, loop.keep_memory);
    return loop.down;
  }
  release_held_nodes(context);
  if (applied.steps_taken < loop.times) return loop.up;
  context.applied().ended = true;
  return std::nullopt;
}

WakeDelay begin(const GracefulStop& stop, FaultContext& context) {
  for (const NodeId node : nodes_of(stop.nodes)) {
    if (!stop.version.empty()) context.world.choose_version(node, stop.version);
    context.world.stop(node, stop.grace);
    context.applied().nodes_held_down.push_back(node);
  }
  return std::nullopt;
}

WakeDelay begin(const RollingRestart&, FaultContext&) {
  SIM_ASSERT(false, "the injector turns a rolling restart into stops");
  return std::nullopt;
}

// A restart undoes every crash of the node. A crash without a duration ends when its last node
// restarts.
WakeDelay begin(const Restart& restart, FaultContext& context) {
  for (const NodeId node : nodes_of(restart.nodes)) {
    context.world.restart(node);
    for (const std::size_t index : context.active_indices) {
      AppliedFault& applied = context.faults[index];
      if (std::erase(applied.nodes_held_down, node) == 0) continue;
      if (!applied.nodes_held_down.empty()) continue;
      applied.is_undone = !applied.action.is<CrashLoop>();
      if (!applied.has_scheduled_end) applied.ended = true;
    }
  }
  return std::nullopt;
}

WakeDelay begin(const Pause& pause, FaultContext& context) {
  for (const NodeId node : nodes_of(pause.nodes)) {
    const Incarnation incarnation =
        context.world.is_up(node) ? context.world.incarnation(node) : Incarnation{};
    context.applied().paused.push_back({node, incarnation, context.world.local_time(node)});
    context.world.pause(node);
  }
  return std::nullopt;
}

// Skips nodes that have rebooted: their crash ended this pause, and another may have begun since.
void end(const Pause& pause, FaultContext& context) {
  for (const auto& [node, incarnation, local_time] : context.applied().paused) {
    if (context.world.incarnation(node) != incarnation) continue;
    context.world.resume(node);
    if (pause.clock_jump || !context.world.is_up(node)) continue;
    context.world.jump_clock(node, local_time - context.world.local_time(node));
  }
}

WakeDelay begin(const SlowNode& slow, FaultContext& context) {
  const Distribution default_delay = Distribution::constant(slow.factor ? Duration{} : 10_ms);
  impose(context, slow.nodes,
         condition::SlowSteps{slow.service.value_or(default_delay),
                              slow.factor.value_or(Ratio{1, 1})});
  return std::nullopt;
}

WakeDelay begin(const FailRequests& failure, FaultContext& context) {
  impose(context, failure.nodes,
         condition::FailingRequests{{failure.share, failure.after_work, failure.probes}});
  return std::nullopt;
}

WakeDelay begin(const Wipe& wipe, FaultContext& context) {
  for (const NodeId node : nodes_of(wipe.nodes)) {
    crash_and_hold_down(context, node, /*keep_memory=*/false);
    context.world.roll_back(node, 0);
  }
  return std::nullopt;
}

WakeDelay begin(const Rollback& rollback, FaultContext& context) {
  for (const NodeId node : nodes_of(rollback.nodes)) {
    crash_and_hold_down(context, node, /*keep_memory=*/false);
    const std::uint64_t durable = context.world.machine(node).disk.durable();
    const std::uint64_t stored_records = durable - context.world.process(node).first_record();
    const std::uint64_t lost = rollback.records.value_or(rollback.share.of(stored_records));
    context.world.roll_back(node, durable - std::min(lost, durable));
  }
  return std::nullopt;
}

std::optional<std::uint32_t> find_timer(const World& world, NodeId node, std::string_view name) {
  std::optional<std::uint32_t> due_last;
  const Process& process = world.process(node);
  for (std::uint32_t timer = 0; timer < process.timer_count(); ++timer) {
    if (!name.empty() && process.timer_name(timer) != name) continue;
    const std::optional<Time> due = world.timer_due(node, timer);
    if (due && (!due_last || *due > *world.timer_due(node, *due_last))) due_last = timer;
  }
  return due_last;
}

WakeDelay begin(const FireTimer& fire, FaultContext& context) { return wake(fire, context); }

WakeDelay wake(const FireTimer& fire, FaultContext& context) {
  for (const NodeId node : nodes_of(fire.nodes)) {
    if (const auto timer = find_timer(context.world, node, fire.timer)) {
      context.world.fire_now(node, *timer);
    }
  }
  if (++context.applied().steps_taken < fire.times) return Fault::min_firing_gap;
  context.applied().ended = true;
  return std::nullopt;
}

// set_voters takes a bit mask in which bit 0 stands for n1. The other commands take the number of
// one node.
std::int64_t Administer::value() const {
  std::int64_t result = 0;
  for (const NodeId each : node ? nodes_of(*node) : std::vector<NodeId>{}) {
    result = command == Administration::set_voters ? result | std::int64_t{1} << (each.value - 1)
                                                   : each.value;
  }
  return result;
}

WakeDelay begin(const Administer& administer, FaultContext& context) {
  const Command command{Operation::administer, static_cast<std::uint64_t>(administer.command),
                        administer.value()};
  for (const NodeId node : nodes_of(administer.nodes)) {
    const auto group = std::ranges::find_if(context.groups, [&](const Group& each) {
      return std::ranges::binary_search(each.nodes, node);
    });
    context.world.administer(node, command, group->operators_client);
  }
  return std::nullopt;
}

WakeDelay begin(const StallThread& stall, FaultContext& context) {
  impose(context, stall.nodes, condition::StalledThread{stall.call});
  return std::nullopt;
}

WakeDelay begin(const RateChange& rate, FaultContext& context) {
  impose(context, rate.clients, condition::RateMultiplier{rate.factor});
  return std::nullopt;
}

WakeDelay begin(const DoubleSubmit& double_submit, FaultContext& context) {
  impose(context, double_submit.clients,
         condition::DoubleSubmit{double_submit.share, double_submit.to == SecondServer::next});
  return std::nullopt;
}

}  // namespace ballast
