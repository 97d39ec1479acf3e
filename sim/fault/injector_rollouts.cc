// Executes rolling restarts. Each becomes a series of ordinary stops with explicit times, so replay
// and shrinking need to know nothing of orders and waits.
#include <algorithm>

#include "sim/fault/injector.h"

namespace ballast {
namespace {

bool passes_gate(const Rollout& rollout, const World& world, const std::vector<NodeId>& behind) {
  const RestartGate gate = rollout.options().wait_until;
  if (!world.is_up(rollout.node)) return false;
  if (gate == RestartGate::started) return true;
  if (world.is_paused(rollout.node) || !world.process(rollout.node).is_ready()) return false;
  return gate == RestartGate::ready || std::ranges::count(behind, rollout.node) == 0;
}

}  // namespace

// The rollout is an active fault, so that the run does not count as healed between two stops.
void FaultInjector::begin_rollout(const Fault& fault, const Firing& firing) {
  active_rollouts_.push_back(rollouts_.size());
  rollouts_.push_back({fault, applied_.size(), nodes_of(fault.action.get<RollingRestart>().nodes)});
  active_.push_back(applied_.size());
  applied_.emplace_back().action = fault.action;
  origins_.push_back(firing);
  schedule_dependents(firing, FaultBoundary::start, fault.at);
}

std::vector<NodeId> FaultInjector::nodes_to_catch_up() const {
  std::vector<NodeId> nodes;
  for (const std::size_t index : active_rollouts_) {
    const Rollout& each = rollouts_[index];
    if (each.stage == Rollout::Stage::starting &&
        each.options().wait_until == RestartGate::caught_up)
      nodes.push_back(each.node);
  }
  return nodes;
}

void FaultInjector::continue_rollouts(World& world, const std::vector<NodeId>& behind) {
  using Stage = Rollout::Stage;
  awaits_started_node_ = false;
  if (is_suspended_) return;
  for (const std::size_t index : active_rollouts_) {
    Rollout& rollout = rollouts_[index];
    if (rollout.stage == Stage::starting && applied_[rollout.stop_applied_index].ended) {
      if (!passes_gate(rollout, world, behind)) {
        awaits_started_node_ = true;
        continue;
      }
      rollout.stage = Stage::waiting;
      rollout.wait_ends_at = saturating_add(world.now(), rollout.options().wait);
      if (rollout.wait_ends_at > world.now())
        schedule_step(rollout.wait_ends_at, Step::wake, rollout.applied_index);
    }
    if (rollout.stage != Stage::waiting || world.now() < rollout.wait_ends_at) continue;
    if (rollout.remaining.empty()) {
      rollout.stage = Stage::ended;
      end(rollout.applied_index, world);
    } else {
      stop_next_node(rollout, world);
    }
  }
  std::erase_if(active_rollouts_,
                [&](std::size_t index) { return rollouts_[index].stage == Stage::ended; });
}

// The leader is looked up before each stop, because an earlier stop may have moved it.
NodeId FaultInjector::take_next_node(Rollout& rollout, const World& world) {
  const RestartOrder order = rollout.options().order;
  std::vector<NodeId>& remaining = rollout.remaining;
  NodeId next = order == RestartOrder::descending ? remaining.back() : remaining.front();
  if (rollout.options().asks_for_leader()) {
    roles_.infer_leader(world);
    const auto leads = [&](NodeId node) {
      const NodeId leader = roles_.leader(group_of(node, groups_));
      return leader ? leader == node : leaders().tenure_of(node) != nullptr;
    };
    rollout.has_seen_leader |= std::ranges::any_of(group_of(next, groups_), leads);
    const auto preferred = std::ranges::find(remaining, order == RestartOrder::leader_first, leads);
    if (preferred != remaining.end()) next = *preferred;
  }
  std::erase(remaining, next);
  return next;
}

void FaultInjector::stop_next_node(Rollout& rollout, World& world) {
  rollout.node = take_next_node(rollout, world);
  rollout.stop_applied_index = applied_.size();
  rollout.stop_history_index = history_.size();
  Fault stop = rollout.fault;
  stop.id.clear();
  stop.at = world.now();
  stop.after_event = world.last_event().value;
  stop.action = GracefulStop{Selector::of({rollout.node}), rollout.options().grace,
                             rollout.options().version};
  Firing firing = origins_[rollout.applied_index];
  firing.is_part_of_rollout = true;
  apply(stop, firing, world);
  applied_[rollout.stop_applied_index].has_scheduled_end = true;
  rollout.stage = Rollout::Stage::stopping;
  if (!world.is_up(rollout.node)) schedule_start(rollout, world.now());
}

void FaultInjector::crashed(NodeId node, Time at) {
  roles_.crashed(node, at);
  for (const std::size_t index : active_rollouts_) {
    Rollout& rollout = rollouts_[index];
    if (rollout.stage == Rollout::Stage::stopping && rollout.node == node)
      schedule_start(rollout, at);
  }
}

// The duration of a stop is known only when its process has ended.
void FaultInjector::schedule_start(Rollout& rollout, Time stopped_at) {
  const Time start = saturating_add(stopped_at, rollout.options().down);
  Fault& recorded = history_[rollout.stop_history_index].fault;
  recorded.lasts = start - recorded.at;
  schedule_step(start, Step::end, rollout.stop_applied_index);
  rollout.stage = Rollout::Stage::starting;
}

}  // namespace ballast
