#include "algorithms/recovery/controller.h"

#include <algorithm>

namespace ballast::recovery {

void Controller::on_start(Step<Controller>& step) {
  last_step_ = step.monotonic();
  step.observe(config_.policy);
  step.set_timer(Timer::monitor, {}, config_.monitor_period);
}

void Controller::on_timer(Timer timer, Step<Controller>& step) {
  advance_uptime(step.monotonic());
  if (timer == Timer::deadline) return reconcile(step);
  step.set_timer(Timer::monitor, config_.monitor_period);
  step.send(config_.store, Read{++round_});
  written_on_ = 0;  // the last write may be lost
}

void Controller::on_message(NodeId, const Message& message, Step<Controller>& step) {
  const auto* snapshot = std::get_if<Snapshot>(&message);
  if (snapshot == nullptr) return;
  advance_uptime(step.monotonic());
  bool must_tell = snapshot->cluster.revision >= view_.revision && adopt(snapshot->cluster);
  // Only timely answers count, so that the controller never blames its own outage on the workers.
  if (snapshot->round == round_ && judged_round_ < round_) {
    judged_round_ = round_;
    judge_leases(snapshot->renewals, step);
    must_tell = true;
  }
  if (must_tell) {
    tell_directory(step);
    tell_balancers(step);
  }
  reconcile(step);
}

// A pause counts for one period at most.
void Controller::advance_uptime(Time now) {
  uptime_ += std::min(now - last_step_, config_.monitor_period);
  last_step_ = now;
}

bool Controller::has_reached(Duration uptime) {
  if (uptime > uptime_) next_deadline_ = std::min(next_deadline_, uptime);
  return uptime <= uptime_;
}

bool Controller::adopt(const Cluster& cluster) {
  bool has_news = false;
  watches_.resize(cluster.machines.size());
  for (std::size_t i = 0; i < watches_.size(); ++i) {
    const Machine& machine = cluster.machines[i];
    const Machine before = view_.machine(machine.node);
    // The toleration starts anew after a suspension, because machines return one by one.
    const bool suspended = machine.unknown() && !machine.evicted() && !budget(machine.zone);
    if (suspended || machine.unknown_since != before.unknown_since)
      watches_[i].unknown_at = uptime_;
    if (machine.last_eviction != before.last_eviction) watches_[i].evicted_at = uptime_;
    has_news |= !config_.balancer_nodes.empty() && machine.unknown() != before.unknown();
    if (machine.phase_since == before.phase_since) continue;
    watches_[i].phase_at = uptime_;
    has_news = true;
  }
  view_ = cluster;
  return has_news;
}

void Controller::judge_leases(const std::vector<std::uint64_t>& renewals,
                              const Step<Controller>& step) {
  ensure(watches_.size() == view_.machines.size(), "each machine of the view has one watch");
  for (std::size_t i = 0; i < std::min(renewals.size(), watches_.size()); ++i) {
    Watch& seen = watches_[i];
    const bool renewed = !config_.has_leases || (seen.renewal && renewals[i] > *seen.renewal);
    seen.silence = renewed || !seen.renewal ? Duration{} : seen.silence + config_.monitor_period;
    seen.renewal = std::max(renewals[i], seen.renewal.value_or(0));
    const Duration grace = *seen.renewal == 0 ? config_.startup_grace : config_.grace;
    if (renewed) seen.gone = false;
    if (seen.silence > grace || step.suspects(view_.machines[i].node)) seen.gone = true;
  }
}

void Controller::reconcile(Step<Controller>& step) {
  if (written_on_ == view_.revision) return;
  next_deadline_ = Duration::max();
  if (const std::optional<Change> change = first_change()) {
    written_on_ = view_.revision;
    step.send(config_.store, guard(*change));
  } else if (const Duration wait = next_deadline_ - uptime_; wait < config_.monitor_period) {
    step.set_timer(Timer::deadline, wait);
  }
}

// An identity is never wanted again, so its deletion is right in every later revision.
Write Controller::guard(const Change& change) {
  return {change, change.action == Action::delete_volume ? 0 : view_.revision};
}

std::optional<Change> Controller::first_change() {
  for (const Machine& machine : view_.machines) {
    std::optional<bool>& gone = watch(machine.node).gone;
    if (gone == machine.unknown()) gone.reset();
    if (gone) return Change{*gone ? Action::mark_unknown : Action::mark_ready, {}, machine.node};
  }
  for (const Task& task : view_.tasks) {
    if (const std::optional<Change> change = next_change(task)) return change;
  }
  if (!config_.has_workers) {
    if (const std::optional<Change> change = fill_vacancy()) return change;
    for (const Machine& machine : view_.machines) {
      if (const std::optional<Change> change = next_change_of(machine)) return change;
    }
  }
  return next_eviction();
}

std::optional<Duration> Controller::budget(std::uint32_t zone) const {
  return config_.policy.budget(view_, zone);
}

std::optional<Change> Controller::next_eviction() {
  FlatMap<std::uint32_t, Duration> last_evictions;  // by zone, as uptimes
  for (const Machine& machine : view_.machines) {
    if (machine.last_eviction == 0) continue;
    Duration& last = last_evictions[machine.zone];
    last = std::max(last, watch(machine.node).evicted_at);
  }
  std::vector<Duration> tolerations(view_.machines.size(), config_.toleration);
  for (const Task& task : view_.tasks) {
    if (!task.node) continue;
    Duration& least = tolerations.at(index_of(task.node));
    least = std::min(least, config_.tolerations.at(task.service));
  }
  for (const Machine& machine : view_.machines) {
    if (!machine.unknown() || machine.evicted()) continue;
    const std::optional<Duration> interval = budget(machine.zone);
    if (!interval) continue;
    Duration due = watch(machine.node).unknown_at + tolerations.at(index_of(machine.node));
    if (const Duration* last = last_evictions.find(machine.zone))
      due = std::max(due, *last + *interval);
    if (has_reached(due)) return Change{Action::evict, {}, machine.node};
  }
  return std::nullopt;
}

std::optional<Change> Controller::next_change(const Task& task) {
  const Volume& wanted = task.wanted;
  const bool orphaned = task.volume.identity != 0 && task.volume.identity != wanted.identity;
  if (!orphaned && wanted.identity != 0 && task.volume != wanted) {
    const Action action = task.volume.identity == 0 ? Action::create_volume : Action::resize_volume;
    return Change{.action = action,
                  .task = task.id,
                  .identity = wanted.identity,
                  .megabytes = wanted.megabytes};
  }
  if (!task.node) {
    if (orphaned)
      return Change{
          .action = Action::delete_volume, .task = task.id, .identity = task.volume.identity};
    const NodeId node = wanted.identity == 0 || task.complete ? NodeId{} : place(task);
    if (!node) return std::nullopt;
    return Change{Action::assign, task.id, node, task.attempt + 1};
  }
  if (task.status == Status::stopped) return Change{Action::release, task.id};
  const Machine machine = view_.machine(task.node);
  if (machine.unknown() && task.status != Status::unknown)
    return Change{Action::mark_unready, task.id};
  const bool evicted = machine.evicted() && has_reached(watch(task.node).unknown_at +
                                                        config_.tolerations.at(task.service));
  if (evicted && !task.exclusive) return Change{Action::release, task.id};
  const bool must_stop = evicted || task.complete || task.mounted != wanted;
  if (must_stop && !task.stopping) return Change{Action::stop, task.id};
  return std::nullopt;
}

// Prefers the machine with the task's data. Otherwise spreads the service over machines, then over
// zones, and then takes the machine with the fewest tasks.
NodeId Controller::place(const Task& task) const {
  if (task.holder && !view_.machine(task.holder).unknown()) return task.holder;
  std::vector<std::array<std::uint32_t, 3>> costs(view_.machines.size());
  FlatMap<std::uint32_t, std::uint32_t> siblings;  // by zone
  for (const Task& other : view_.tasks) {
    if (!other.node) continue;
    const std::size_t index = index_of(other.node);
    ++costs.at(index)[2];
    if (other.service != task.service) continue;
    ++costs[index][0];
    ++siblings[view_.machines[index].zone];
  }
  NodeId best;
  std::array<std::uint32_t, 3> least{};
  for (const Machine& machine : view_.machines) {
    if (machine.unknown()) continue;
    std::array<std::uint32_t, 3>& cost = costs.at(index_of(machine.node));
    cost[1] = siblings[machine.zone];
    if (best && cost >= least) continue;
    best = machine.node;
    least = cost;
  }
  return best;
}

}  // namespace ballast::recovery
