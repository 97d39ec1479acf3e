// Applies the faults of processes and of load.
#include <algorithm>

#include "sim/fault/act.h"
#include "sim/protocol/quorum.h"

namespace ballast {

void impose(FaultContext& context, const Selector& nodes, const NodeCondition& condition) {
  for (const NodeId node : nodes_of(nodes)) {
    context.applied().conditions.push_back(context.world.impose(node, condition));
  }
}

namespace {

// Whether a majority of the group would keep its state if this node lost its own.
bool may_forget(const FaultContext& context, NodeId node) {
  const std::vector<NodeId>& group = group_of(node, context.groups);
  const auto remembering = std::count_if(group.begin(), group.end(), [&](NodeId other) {
    return other != node && context.world.process(other).remembers() &&
           !context.world.refuses_to_start(other);
  });
  return static_cast<std::size_t>(remembering) >= majority(group.size());
}

void hold_down(FaultContext& context, NodeId node, bool keep_memory, CrashStyle style = {}) {
  if (keep_memory && context.world.process(node).remembers() && !may_forget(context, node)) return;
  context.world.crash(node, style);
  context.applied().down.push_back(node);
}

// A node that several faults keep down restarts when the last of them ends.
void restart(FaultContext& context) {
  std::vector<NodeId> nodes;
  nodes.swap(context.applied().down);
  for (const NodeId node : nodes) {
    const bool held =
        std::any_of(context.active.begin(), context.active.end(), [&](std::size_t other) {
          const std::vector<NodeId>& down = context.faults[other].down;
          return std::find(down.begin(), down.end(), node) != down.end();
        });
    if (!held) context.world.restart(node);
  }
}

}  // namespace

void undo(FaultContext& context) {
  lift_link_faults(context);
  std::vector<ConditionId> conditions;
  conditions.swap(context.applied().conditions);
  for (const ConditionId condition : conditions) context.world.lift(condition);
  restart(context);
}

Wake begin(const Crash& crash, FaultContext& context) { return wake(crash, context); }

// Crashes the nodes whose offset is due. Returns the delay until the next offset.
Wake wake(const Crash& crash, FaultContext& context) {
  const Duration passed = context.world.now() - context.applied().since;
  const std::uint64_t woken = context.applied().turns++;
  const std::vector<NodeId> nodes = nodes_of(crash.nodes);
  std::optional<Duration> next;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const Duration offset = crash.offsets.empty() ? Duration{} : crash.offsets[i];
    if (offset > passed) {
      next = next ? std::min(*next, offset) : offset;
    } else if (offset == passed && (woken == 0 || offset > Duration{})) {
      // The machine of a killed process completes the flush.
      hold_down(context, nodes[i], crash.keep_memory,
                {crash.refuse ? Unflushed::all : crash.unflushed, crash.torn, crash.refuse});
    }
    if (!crash.power_loss_after) continue;
    const Duration loss = saturating_add(Time{} + offset, *crash.power_loss_after) - Time{};
    if (loss > passed) next = std::min(next.value_or(loss), loss);
    if (loss == passed && !context.world.is_up(nodes[i])) context.world.crash(nodes[i]);
  }
  if (next) return *next - passed;
  return std::nullopt;
}

Wake begin(const CrashAtWrite& crash, FaultContext& context) {
  impose(context, crash.nodes, condition::CrashOnWrite{crash.nth, crash.keep, crash.down});
  return std::nullopt;
}

Wake begin(const CrashLoop& loop, FaultContext& context) { return wake(loop, context); }

Wake wake(const CrashLoop& loop, FaultContext& context) {
  AppliedFault& applied = context.applied();
  if (applied.down.empty() && applied.turns < loop.times) {
    ++applied.turns;
    for (const NodeId node : nodes_of(loop.nodes)) hold_down(context, node, loop.keep_memory);
    return loop.down;
  }
  restart(context);
  if (applied.turns < loop.times) return loop.up;
  context.applied().ended = true;
  return std::nullopt;
}

// A restart undoes every crash of the node. A crash without a duration ends when its last node
// restarts.
Wake begin(const Restart& restart, FaultContext& context) {
  for (const NodeId node : nodes_of(restart.nodes)) {
    context.world.restart(node);
    for (const std::size_t index : context.active) {
      AppliedFault& applied = context.faults[index];
      if (std::erase(applied.down, node) == 0) continue;
      if (applied.down.empty() && !applied.ends) applied.ended = true;
    }
  }
  return std::nullopt;
}

Wake begin(const Pause& pause, FaultContext& context) {
  AppliedFault& applied = context.applied();
  applied.nodes = nodes_of(pause.nodes);
  for (const NodeId node : applied.nodes) {
    applied.incarnations.push_back(context.world.is_up(node) ? context.world.incarnation(node)
                                                             : Incarnation{});
    applied.clocks.push_back(context.world.local_time(node));
    context.world.pause(node);
  }
  return std::nullopt;
}

// Skips nodes that have rebooted: their crash ended this pause, and another may have begun since.
void end(const Pause& pause, FaultContext& context) {
  const AppliedFault& applied = context.applied();
  for (std::size_t i = 0; i < applied.nodes.size(); ++i) {
    const NodeId node = applied.nodes[i];
    if (context.world.incarnation(node) != applied.incarnations[i]) continue;
    context.world.resume(node);
    if (pause.clock_jump || !context.world.is_up(node)) continue;
    context.world.jump_clock(node, applied.clocks[i] - context.world.local_time(node));
  }
}

Wake begin(const SlowNode& slow, FaultContext& context) {
  const Distribution usual = Distribution::constant({slow.factor ? 0 : 10'000'000});
  impose(context, slow.nodes,
         condition::SlowSteps{slow.service.value_or(usual), slow.factor.value_or(Ratio{1, 1})});
  return std::nullopt;
}

Wake begin(const Wipe& wipe, FaultContext& context) {
  for (const NodeId node : nodes_of(wipe.nodes)) {
    hold_down(context, node, false);
    context.world.roll_back(node, 0);
  }
  return std::nullopt;
}

Wake begin(const Rollback& rollback, FaultContext& context) {
  for (const NodeId node : nodes_of(rollback.nodes)) {
    hold_down(context, node, false);
    const std::uint64_t durable = context.world.durable(node);
    const std::uint64_t present = durable - context.world.first_record(node);
    const std::uint64_t lost = rollback.records.value_or(rollback.share.of(present));
    context.world.roll_back(node, durable - std::min(lost, durable));
  }
  return std::nullopt;
}

std::optional<std::uint32_t> find_timer(const World& world, NodeId node, std::string_view name) {
  std::optional<std::uint32_t> best;
  const Process& process = world.process(node);
  for (std::uint32_t timer = 0; timer < process.timer_count(); ++timer) {
    if (!name.empty() && process.timer_name(timer) != name) continue;
    const std::optional<Time> due = world.timer_due(node, timer);
    if (due && (!best || *due > *world.timer_due(node, *best))) best = timer;
  }
  return best;
}

Wake begin(const FireTimer& fire, FaultContext& context) { return wake(fire, context); }

Wake wake(const FireTimer& fire, FaultContext& context) {
  for (const NodeId node : nodes_of(fire.nodes)) {
    if (const auto timer = find_timer(context.world, node, fire.timer)) {
      context.world.fire_now(node, *timer);
    }
  }
  if (++context.applied().turns < fire.times) return Fault::least_gap;
  context.applied().ended = true;
  return std::nullopt;
}

Wake begin(const Administer& order, FaultContext& context) {
  Command command;
  command.operation = Operation::administer;
  command.key = static_cast<std::uint64_t>(order.command);
  if (order.node) {
    const std::vector<NodeId> who = nodes_of(*order.node);
    const bool a_set = order.command == Administration::set_voters;
    for (const NodeId node : who) {
      command.value = a_set ? command.value | std::int64_t{1} << (node.value - 1) : node.value;
    }
  }
  for (const NodeId node : nodes_of(order.nodes)) context.world.administer(node, command);
  return std::nullopt;
}

Wake begin(const StallThread& stall, FaultContext& context) {
  impose(context, stall.nodes, condition::StalledThread{stall.call});
  return std::nullopt;
}

Wake begin(const RateChange& rate, FaultContext& context) {
  impose(context, rate.clients, condition::RateMultiplier{rate.factor});
  return std::nullopt;
}

Wake begin(const DoubleSubmit& twice, FaultContext& context) {
  impose(context, twice.clients,
         condition::DoubleSubmit{twice.share, twice.to == SecondServer::next});
  return std::nullopt;
}

}  // namespace ballast
