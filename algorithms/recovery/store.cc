#include "algorithms/recovery/store.h"

#include <algorithm>

#include "algorithms/recovery/facts.h"

namespace ballast::recovery {

void Store::on_recover(const Record& record) {
  const Change& change = std::get<Change>(record);
  assigned_.erase({cluster_.task(change.task).node, change.task});
  cluster_.apply(change);
  if (const NodeId node = cluster_.task(change.task).node) assigned_.emplace(node, change.task);
  next_order_ += change.by_owner();
  renewals_.resize(cluster_.machines.size());
}

void Store::on_start(Step<Store>& step) {
  if (!config_.has_workers) step.reach(Goal::cluster_managed);
  await_order(step);
}

void Store::await_order(Step<Store>& step) const {
  if (next_order_ >= config_.orders.size()) return;
  const Duration at = config_.orders[next_order_].at;
  step.set_timer(Timer::order, std::clamp(Time{} + at - step.now(), Duration{}, at));
}

void Store::on_timer(Timer, Step<Store>& step) {
  const std::vector<Order>& orders = config_.orders;
  const Duration due = orders.at(next_order_).at;
  while (next_order_ < orders.size() && orders[next_order_].at == due) {
    commit(orders[next_order_].change, step);
  }
  announce(step);
  await_order(step);
}

void Store::on_message(NodeId from, const Message& message, Step<Store>& step) {
  const Revision before = cluster_.revision;
  if (const auto* read = std::get_if<Read>(&message)) {
    step.send(from, Snapshot{cluster_, read->round, renewals_});
  } else if (const auto* write = std::get_if<Write>(&message)) {
    on_write(*write, step);
  } else if (const auto* renew = std::get_if<Renew>(&message)) {
    on_renew(from, *renew, step);
  } else if (const auto* effect = std::get_if<Effect>(&message)) {
    const bool accepted = accepts(*effect, from, cluster_.task(effect->task));
    step.observe(EffectJudged{effect->task, effect->attempt, from, accepted});
    if (accepted && effect->result)
      commit({Action::complete, effect->task, from, effect->attempt}, step);
  }
  if (cluster_.revision != before) announce(step);
}

bool Store::accepts(const Effect& effect, NodeId, const Task& task) const {
  return task.node && effect.attempt == task.attempt && !task.complete;
}

void Store::on_write(const Write& write, Step<Store>& step) {
  const Change& change = write.change;
  const bool other_revision = write.decided_on != 0 && write.decided_on != cluster_.revision;
  const bool other_volume = change.action == Action::delete_volume && change.identity != 0 &&
                            change.identity != cluster_.task(change.task).volume.identity;
  if (other_revision || other_volume || change.by_owner())
    return step.reach(Goal::stale_write_refused);
  if (change.action == Action::assign) step.reach(Goal::cluster_managed);
  if (change.action == Action::evict) step.reach(Goal::machine_evicted);
  if (change.action == Action::mark_ready && cluster_.machine(change.node).evicted()) {
    step.reach(Goal::evicted_machine_returned);
  }
  commit(change, step);
  if (const NodeId worker = cluster_.task(change.task).node)
    step.send(worker, assignment_of(worker));
  if (change.action == Action::restart) step.send(change.node, assignment_of(change.node));
}

void Store::on_renew(NodeId from, const Renew& renew, Step<Store>& step) {
  const Machine machine = cluster_.machine(from);
  if (!machine.node) return;
  ensure(renewals_.size() == cluster_.machines.size(), "each machine has one renewal number");
  std::uint64_t& latest = renewals_[from.value - cluster_.machines.front().node.value];
  if (renew.number <= latest) return;
  latest = renew.number;
  if (renew.booted > machine.booted)
    commit({.action = Action::boot, .node = from, .booted = *renew.booted}, step);
  for (const AttemptStatus& reported : renew.attempts) {
    const Task task = cluster_.task(reported.task);
    if (task.node != from || task.attempt != reported.attempt) continue;
    if (task.status == reported.status || task.status == Status::stopped) continue;
    // The worker and the controller would otherwise overwrite each other.
    if (machine.unknown() && reported.status != Status::stopped) continue;
    commit({.action = Action::report,
            .task = task.id,
            .attempt = task.attempt,
            .status = reported.status},
           step);
  }
  step.send(from, assignment_of(from));
}

Assignment Store::assignment_of(NodeId node) const {
  Assignment assignment{cluster_.revision, cluster_.machine(node)};
  for (auto at = assigned_.lower_bound({node, {}}); at != assigned_.end() && at->first == node;
       ++at) {
    const Task task = cluster_.task(at->second);
    assignment.tasks.push_back({task});
    if (task.needs_copy()) assignment.tasks.back().sources = cluster_.sources(task);
  }
  return assignment;
}

void Store::commit(const Change& change, Step<Store>& step) {
  on_recover(change);
  step.persist(change);
  step.observe(change);
}

void Store::announce(Step<Store>& step) const {
  for (const NodeId controller : config_.controllers) step.send(controller, Snapshot{cluster_});
}

}  // namespace ballast::recovery
