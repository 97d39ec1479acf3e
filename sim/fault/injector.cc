#include "sim/fault/injector.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

// Identifies a node by its group and its place there, which the sizes of other groups do not
// change.
std::uint64_t stable_key_of(NodeId node, const std::vector<Group>& groups) {
  for (std::size_t g = 0; g < groups.size(); ++g) {
    const auto& nodes = groups[g].nodes;
    if (const auto place = std::ranges::find(nodes, node); place != nodes.end())
      return mix(g) + static_cast<std::uint64_t>(place - nodes.begin());
  }
  return node.value;
}

// Replaces the role "trigger" by the node. With `per_node`, the node becomes the only target.
void bind_trigger_node(Fault& fault, NodeId node) {
  if (std::exchange(fault.per_node, false)) *nodes_option(fault.action) = Selector::of({node});
  const auto bind = [&](Selector& selector) {
    for (Selector::Part& part : selector.parts) {
      if (part.is(Role::trigger)) part.node = node;
    }
  };
  for_each_selector(fault.action, bind);
  if (fault.until && fault.until->node) bind(*fault.until->node);
}

}  // namespace

FaultInjector::FaultInjector(std::vector<Fault> schedule, std::vector<Group> groups,
                             std::uint64_t seed)
    : schedule_(std::move(schedule)),
      groups_(std::move(groups)),
      roles_(groups_),
      target_needs_(schedule_.size()),
      fire_count_(schedule_.size()),
      future_fault_count_(schedule_.size()),
      active_or_future_count_(schedule_.size()) {
  reseed(seed);
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if (fault.when) {
      armed_triggers_.push_back({i, Trigger(*fault.when, fault.at)});
      listen_for(armed_triggers_.back().trigger);
    } else if (fault.every) {
      for (const NodeId node : repeating_nodes(i)) schedule_repetition({i, node}, fault.at);
    } else if (!fault.after) {
      schedule_step(fault.at, Step::begin, i);
    }
    if (fault.until) listen_for(Trigger(fault.until->as_when(), {}));
    derive_target_needs(i);
  }
  if (asks_for_leader_) watched_facts_ |= ballast::facts<PolicySet>();
  std::stable_sort(armed_triggers_.begin(), armed_triggers_.end(),
                   [](const ArmedTrigger& a, const ArmedTrigger& b) {
                     return a.trigger.armed_from() < b.trigger.armed_from();
                   });
}

void FaultInjector::listen_for(const Trigger& trigger) {
  watched_occurrences_ |= trigger.occurrences();
  watched_facts_ |= trigger.facts();
  asks_for_leader_ = asks_for_leader_ || trigger.asks_for_leader();
}

void FaultInjector::derive_target_needs(std::size_t index) {
  FaultAction action = schedule_[index].action;
  TargetNeeds& needs = target_needs_[index];
  const FaultNeeds kind_needs = properties_of(action).needs;
  needs.retry_after_each_event =
      schedule_[index].after_event || kind_needs == FaultNeeds::durable_record;
  needs.leader = kind_needs == FaultNeeds::leader;
  for_each_selector(action, [&](const Selector& selector) {
    needs.leader |= selector.asks_for_leader();
    for (const Selector::Part& part : selector.parts) {
      if (part.node || !part.group.empty()) continue;
      // The roles after `random` in the enum, such as `shortest_log`, need the nodes' reports on
      // more than elections.
      if (part.role > Role::random && part.role != Role::trigger)
        watched_facts_ |= RoleTracker::all_role_facts();
      needs.plain_leader |= part.asks_for_leader() && part.within.empty();
      needs.unflushed_records |= part.role == Role::unflushed;
      needs.retry_after_each_event |=
          part.role == Role::unflushed || part.role == Role::shortest_log;
    }
  });
  asks_for_leader_ = asks_for_leader_ || needs.leader;
  if (const auto* rolling = action.get_if<RollingRestart>())
    asks_for_leader_ |= rolling->asks_for_leader();
}

// Each fault has its own stream, keyed by its time and its rank among the faults of that time.
// Removing faults at other times therefore does not change its choices.
void FaultInjector::reseed(std::uint64_t seed) {
  ++stream_version_;
  streams_.clear();
  std::map<Time, std::uint64_t> ranks;
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Time at = schedule_[i].at;
    const std::uint64_t key = mix(static_cast<std::uint64_t>(at.ns)) + ranks[at]++;
    streams_.emplace_back(seed, Purpose::fault, key);
    if (!schedule_[i].per_node) continue;
    for (const NodeId node : repeating_nodes(i)) {
      node_streams_.insert_or_assign(
          {i, node}, Stream(seed, Purpose::fault, draw(key, stable_key_of(node, groups_))));
    }
  }
}

// Returns the nodes for which a fault with `every` repeats. Without `per_node`, it has a single
// series of firings, for which the empty id stands.
std::vector<NodeId> FaultInjector::repeating_nodes(std::size_t index) {
  Fault& fault = schedule_[index];
  if (!fault.per_node) return {NodeId{}};
  std::set<NodeId> nodes;
  for (const Selector::Part& part : nodes_option(fault.action)->parts) {
    if (part.node) nodes.insert(part.node);
    const std::string& name = part.is(Role::all) ? groups_.front().name : part.group;
    for (const Group& group : groups_) {
      if (!part.node && group.name == name) nodes.insert(group.nodes.begin(), group.nodes.end());
    }
  }
  return {nodes.begin(), nodes.end()};
}

void FaultInjector::see(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::sent && asks_for_leader_ && !roles_.reports_roles()) {
    roles_.count_sent_message(seen, world, is_client(seen.peer));
  }
  if ((watched_occurrences_ & mask_of(seen.what)) == 0) return;
  for (auto armed = armed_triggers_.begin();
       armed != armed_triggers_.end() && armed->trigger.armed_from() <= seen.at;) {
    if (armed->trigger.see(seen, world, groups_, roles_)) {
      triggered_firings_.push_back({armed->schedule_index, seen.node});
    }
    armed = armed->trigger.is_spent() ? armed_triggers_.erase(armed) : armed + 1;
  }
  for (auto armed_until = armed_untils_.begin(); armed_until != armed_untils_.end();) {
    const bool has_ended = applied_[armed_until->applied_index].ended;
    const bool ends = !has_ended && armed_until->trigger.see(seen, world, groups_, roles_);
    if (ends) end_after_event(armed_until->applied_index, seen.at);
    armed_until = has_ended || ends ? armed_untils_.erase(armed_until) : armed_until + 1;
  }
}

// The triggers that await a state look at it after each fact. So this is a statement without a
// fact.
void FaultInjector::see_new_roles(const World& world) {
  Occurrence statement;
  statement.what = OccurrenceKind::stated;
  statement.at = world.now();
  statement.node = world.last_node();
  see(statement, world);
}

// Clients have the highest node numbers, so a comparison with the first client suffices.
bool FaultInjector::is_client(NodeId node) const {
  return std::any_of(groups_.begin(), groups_.end(), [&](const Group& group) {
    return !group.nodes.empty() && node >= group.nodes.front() && group.name == "client";
  });
}

void FaultInjector::end_after_event(std::size_t applied_index, Time event) {
  const Time end = saturating_add(event, end_delay);
  FaultRecord& record = history_[origins_[applied_index].history_index];
  Fault& recorded = record.fault;
  recorded.lasts = std::min(recorded.lasts.value_or(Duration::max()), end - recorded.at);
  record.awaits_until = false;
  schedule_step(end, Step::end, applied_index);
}

void FaultInjector::count_firing(std::size_t index) {
  const Fault& fault = schedule_[index];
  const bool repeats = fault.every || (fault.when && fault.when->repeated);
  if (fire_count_[index]++ == 0 && !repeats) --future_fault_count_;
}

// Schedules the faults that follow this one.
void FaultInjector::schedule_dependents(const Firing& firing, FaultBoundary point, Time now) {
  const std::string& id = schedule_[firing.schedule_index].id;
  if (id.empty() || firing.is_part_of_rollout) return;
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if (!fault.after || fault.after->fault != id || fault.after->point != point) continue;
    schedule_step(saturating_add(now, fault.delay), Step::begin, i, firing.trigger_node);
  }
}

void FaultInjector::announce_end(std::size_t applied_index, Time now) {
  if (!std::exchange(applied_[applied_index].is_end_announced, true))
    schedule_dependents(origins_[applied_index], FaultBoundary::end, now);
}

// A repeated trigger can leave very many firings due, so they form a heap.
constexpr auto is_due_later = [](const auto& a, const auto& b) {
  return std::tuple(a.at, a.step, a.tie_breaker) > std::tuple(b.at, b.step, b.tie_breaker);
};

// Faults of one instant end in the order in which they began, whenever their ends were scheduled.
void FaultInjector::schedule_step(Time at, Step step, std::size_t index, NodeId trigger_node) {
  due_steps_.push_back(
      {at, step == Step::end ? index : next_tie_breaker_++, step, index, trigger_node});
  std::push_heap(due_steps_.begin(), due_steps_.end(), is_due_later);
}

void FaultInjector::act(World& world) {
  for (const Firing& firing : triggered_firings_) {
    const Time at = saturating_add(world.now(), schedule_[firing.schedule_index].delay);
    schedule_step(at, Step::begin, firing.schedule_index, firing.trigger_node);
  }
  triggered_firings_.clear();
  while (!due_steps_.empty() && due_steps_.front().at <= world.now()) {
    std::pop_heap(due_steps_.begin(), due_steps_.end(), is_due_later);
    const DueStep due = due_steps_.back();
    due_steps_.pop_back();
    if (is_suspended_ && due.step == Step::begin) {
      const std::optional<When>& trigger = schedule_[due.index].when;
      if (!trigger || !trigger->repeated) held_steps_.push_back(due);
      continue;
    }
    ++stream_version_;
    switch (due.step) {
      case Step::begin:
        begin({due.index, due.trigger_node}, world);
        break;
      case Step::wake:
        wake(due.index, world);
        break;
      case Step::end:
        end(due.index, world);
        break;
    }
  }
  if (!is_suspended_) retry_waiting_firings(world);
}

// Retries the waiting firings, and removes those that have begun or timed out. This runs after
// every event while a fault waits, so it compacts the list in place.
void FaultInjector::retry_waiting_firings(World& world) {
  const std::int64_t expiry_cutoff_ns = (world.now() - target_timeout).ns;
  WaitingFiring* const first = waiting_firings_.data();
  WaitingFiring* const end = first + waiting_firings_.size();
  WaitingFiring* kept_end = first;
  for (WaitingFiring* waiting = first; waiting != end; ++waiting) {
    // Check the timeout first, so that the result does not depend on how often act() is called.
    if (waiting->since.ns <= expiry_cutoff_ns) {
      record_unfired(*waiting);
      count_unended_faults(last_fault_end_);
    } else if (!may_have_target(*waiting, world) || !try_begin(*waiting, world)) {
      waiting->handshakes_seen = world.tcp().handshakes();
      if (kept_end != waiting) *kept_end = std::move(*waiting);
      ++kept_end;
    }
  }
  if (kept_end != end) waiting_firings_.resize(static_cast<std::size_t>(kept_end - first));
}

// Returns a number that grows whenever a selector could resolve to other nodes. That does not hold
// for the faults with TargetNeeds::retry_after_each_event.
[[gnu::always_inline]] inline std::uint64_t FaultInjector::target_version(
    const World& world) const {
  return stream_version_ + roles_.change_count() + world.counters().crashes +
         world.counters().restarts;
}

// Whether a fault that has found no target should look again, which costs more than an event. A
// failed attempt uses up no random numbers, so it fails again until its inputs change.
bool FaultInjector::may_have_target(const WaitingFiring& waiting, const World& world) const {
  const std::size_t index = waiting.firing.schedule_index;
  if (waiting.last_tried_version != target_version(world)) return true;
  // Only the node of the last step can have begun to write.
  if (waiting.missing.unflushed_records) return world.is_writing(world.last_stepped_node());
  if (target_needs_[index].retry_after_each_event) return true;
  if (const LinkSet& awaited = waiting.missing.links_without_connection; !awaited.empty())
    return world.tcp().may_have_connected(awaited, waiting.handshakes_seen);
  for (const NodeId node : waiting.missing.nodes_without_timer) {
    if (!world.is_up(node)) continue;
    if (find_timer(world, node, schedule_[index].action.get<FireTimer>().timer)) return true;
  }
  return false;
}

void FaultInjector::cancel(std::size_t schedule_index) {
  cancelled_.push_back(schedule_index);
  std::erase_if(waiting_firings_, [&](const WaitingFiring& each) {
    return each.firing.schedule_index == schedule_index;
  });
}

// A rollout only pauses, whereas its current stop ends like any other fault. A fault without a
// duration, such as a series of early timers, cannot record one. A replay ends it by suspending at
// the same point.
void FaultInjector::suspend(const World& world) {
  is_suspended_ = true;
  const auto is_stopping = [&](NodeId node) { return world.machine(node).is_stopping(); };
  for (const std::size_t index : active_) {
    const FaultAction& action = applied_[index].action;
    if (action.is<RollingRestart>() ||
        std::ranges::any_of(applied_[index].nodes_held_down, is_stopping))
      continue;
    if (has_duration(action) && !own_duration(action)) {
      end_after_event(index, world.now());
    } else {
      schedule_step(world.now() + end_delay, Step::end, index);
    }
  }
}

// In a replay, no recorded fault is due before the suspension ends, and so none moves.
void FaultInjector::resume(Time now) {
  is_suspended_ = false;
  ++stream_version_;
  for (WaitingFiring& each : waiting_firings_) each.since = now;
  if (held_steps_.empty()) return;
  const Duration lateness = now - held_steps_.front().at;
  std::ranges::move(std::exchange(due_steps_, {}), std::back_inserter(held_steps_));
  for (DueStep& each : std::exchange(held_steps_, {})) {
    if (each.step == Step::begin) {
      each.at = saturating_add(each.at, lateness);
      each.lateness += lateness;
    }
    due_steps_.push_back(each);
    std::push_heap(due_steps_.begin(), due_steps_.end(), is_due_later);
  }
}

// Records the faults that have never fired because suspensions have delayed them beyond the end.
void FaultInjector::record_held_back() {
  std::ranges::copy_if(due_steps_, std::back_inserter(held_steps_),
                       [](const DueStep& each) { return each.lateness > Duration{}; });
  std::ranges::stable_sort(held_steps_, {}, &DueStep::tie_breaker);
  for (const DueStep& each : std::exchange(held_steps_, {})) {
    if (fire_count_[each.index] > 0) continue;
    record_unfired({{each.index, each.trigger_node}, each.at - each.lateness});
    history_.back().was_held_back = true;
  }
}

void FaultInjector::freeze() {
  record_held_back();
  for (const WaitingFiring& waiting : waiting_firings_) record_unfired(waiting);
  waiting_firings_.clear();
  due_steps_.clear();
  armed_triggers_.clear();
  armed_untils_.clear();
  active_rollouts_.clear();
  awaits_started_node_ = false;
  asks_for_leader_ = false;
  triggered_firings_.clear();
}

// Records a firing that found no target.
void FaultInjector::record_unfired(const WaitingFiring& waiting) {
  const std::size_t index = waiting.firing.schedule_index;
  Fault fault = schedule_[index];
  bind_trigger_node(fault, waiting.firing.trigger_node);
  replace_trigger_by_time(fault, waiting.since, index);
  history_.push_back({.fault = std::move(fault), .fired = false, .was_held_back = is_suspended_});
  count_firing(index);
}

// Turns a firing into a fixed-time entry of the recorded schedule. The first firing keeps the id,
// because an unfired fault may still refer to it.
void FaultInjector::replace_trigger_by_time(Fault& fault, Time at, std::size_t index) const {
  fault.at = at;
  fault.every.reset();
  fault.when.reset();
  fault.after.reset();
  fault.delay = {};
  if (fire_count_[index] > 0) fault.id.clear();
}

void FaultInjector::finish() {
  record_held_back();
  for (const WaitingFiring& waiting : waiting_firings_) record_unfired(waiting);
  waiting_firings_.clear();
  // Record the faults that were never triggered. A fault with `every` is not required to fire.
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if ((fault.when || fault.after) && fire_count_[i] == 0)
      history_.push_back({.fault = fault, .fired = false});
  }
}

std::optional<Time> FaultInjector::healed_at() const {
  if (active_or_future_count_ > 0) return std::nullopt;
  return last_fault_end_;
}

void FaultInjector::retire(std::size_t applied_index, Time now) {
  announce_end(applied_index, now);
  if (applied_[applied_index].ended)
    active_.erase(std::ranges::lower_bound(active_, applied_index));
}

// If fewer faults are left than before, `now` becomes the time that healed_at() reports. A firing
// without effect passes last_fault_end_, which keeps that time.
void FaultInjector::count_unended_faults(Time now) {
  const std::size_t unended = active_.size() + future_fault_count_;
  if (unended < active_or_future_count_) last_fault_end_ = now;
  active_or_future_count_ = unended;
}

// Returns the stream from which a firing draws its duration and the gap to the next one.
Stream& FaultInjector::timing_stream(const Firing& firing) {
  const std::size_t index = firing.schedule_index;
  return schedule_[index].per_node ? node_streams_.at({index, firing.trigger_node})
                                   : streams_[index];
}

void FaultInjector::schedule_repetition(const Firing& firing, Time from) {
  const Duration gap = schedule_[firing.schedule_index].every->at(timing_stream(firing).next());
  schedule_step(saturating_add(from, std::max(gap, Fault::min_firing_gap)), Step::begin,
                firing.schedule_index, firing.trigger_node);
}

void FaultInjector::begin(const Firing& firing, World& world) {
  if (std::ranges::count(cancelled_, firing.schedule_index) > 0) return;
  const Fault& fault = schedule_[firing.schedule_index];
  if (fault.every) schedule_repetition(firing, world.now());
  WaitingFiring waiting{firing, world.now()};
  if (try_begin(waiting, world)) return;
  // A repeated trigger will fire again; any other fault waits for a target.
  if (fault.when && fault.when->repeated) return;
  waiting_firings_.push_back(std::move(waiting));
}

// Returns false if the firing must go on waiting, and true if it was applied or suppressed.
bool FaultInjector::try_begin(WaitingFiring& waiting, World& world) {
  const Firing& firing = waiting.firing;
  const std::size_t index = firing.schedule_index;
  waiting.missing = {};
  waiting.handshakes_seen = world.tcp().handshakes();
  // The frequent reasons for a failure are tested first, because they need no copy of the fault.
  const std::vector<NodeId>& members = groups_.front().nodes;
  const auto is_writing = [&](NodeId node) { return world.is_writing(node); };
  if (target_needs_[index].leader) roles_.infer_leader(world);
  waiting.last_tried_version = target_version(world);
  if (target_needs_[index].plain_leader && !roles_.leader(groups_[roles_.leader_group()].nodes))
    return false;
  if (target_needs_[index].unflushed_records &&
      std::none_of(members.begin(), members.end(), is_writing)) {
    waiting.missing.unflushed_records = true;
    return false;
  }
  if (world.last_event().value < schedule_[index].after_event.value_or(0)) return false;
  Fault fault = schedule_[index];
  bind_trigger_node(fault, firing.trigger_node);
  if (!resolve(fault.action, {world, groups_, roles_}, streams_[index], waiting.missing)) {
    return false;
  }
  ++stream_version_;
  replace_trigger_by_time(fault, world.now(), index);
  fault.after_event = world.last_event().value;
  if (!fault.lasts && fault.random_duration)
    fault.lasts = std::max(fault.random_duration->at(timing_stream(firing).next()), 1_ns);
  fault.random_duration.reset();
  if (!fault.lasts) fault.lasts = own_duration(fault.action);
  if (!damage_limit_.restrict_to_minority(fault.action, groups_)) {
    history_.push_back(
        {.fault = fault,
         .fired = false,
         .why_suppressed = "as many nodes as \"bounded\" allows were damaged already"});
    count_firing(index);
    count_unended_faults(last_fault_end_);
    return true;
  }
  count_firing(index);
  fault.action.is<RollingRestart>() ? begin_rollout(fault, firing) : apply(fault, firing, world);
  return true;
}

// Records the fault and begins it. REQUIRES that its time and its nodes have been chosen.
void FaultInjector::apply(const Fault& fault, const Firing& firing, World& world) {
  SIM_ASSERT(!fault.has_trigger(), "a fault is made explicit before it is applied");
  SIM_ASSERT(origins_.size() == applied_.size(), "each applied fault has its origin");
  const std::size_t applied_index = applied_.size();
  const std::size_t history_index = history_.size();
  history_.push_back(
      {.fault = fault, .fired = true, .outside_model = is_outside_fault_model(fault.action)});
  history_.back().schedule_index = firing.schedule_index;
  history_.back().leader_group = roles_.leader_group();
  history_.back().fault.until.reset();
  history_.back().awaits_until = fault.until.has_value();
  has_left_fault_model_ = has_left_fault_model_ || history_.back().outside_model;
  AppliedFault& applied = applied_.emplace_back();
  origins_.emplace_back(firing).history_index = history_index;
  active_.push_back(applied_index);
  applied.action = fault.action;
  applied.began_at = world.now();
  applied.has_scheduled_end = fault.lasts || fault.until;
  FaultContext context{world,   groups_,       applied_,
                       active_, applied_index, streams_[firing.schedule_index]};
  const WakeDelay wake_after =
      fault.action.visit([&](const auto& a) { return ballast::begin(a, context); });
  if (fault.lasts) {
    schedule_step(saturating_add(world.now(), *fault.lasts), Step::end, applied_index);
  } else if (!has_duration(fault.action) && !wake_after) {
    applied_[applied_index].ended = true;
  }
  if (fault.until)
    armed_untils_.push_back({applied_index, Trigger(fault.until->as_when(), world.now())});
  if (wake_after)
    schedule_step(saturating_add(world.now(), *wake_after), Step::wake, applied_index);
  schedule_dependents(firing, FaultBoundary::start, world.now());
  // A fault may end at once, and a restart also ends the crashes of its nodes.
  for (const std::size_t index : fault.action.is<Restart>() ? std::vector(std::from_range, active_)
                                                            : std::vector{applied_index}) {
    if (applied_[index].ended || applied_[index].is_undone) retire(index, world.now());
  }
  count_unended_faults(world.now());
}

void FaultInjector::wake(std::size_t index, World& world) {
  if (applied_[index].ended) return;
  FaultContext context{world,   groups_, applied_,
                       active_, index,   streams_[origins_[index].schedule_index]};
  const FaultAction action = applied_[index].action;
  const WakeDelay wake_after =
      action.visit([&](const auto& a) { return ballast::wake(a, context); });
  if (wake_after) schedule_step(saturating_add(world.now(), *wake_after), Step::wake, index);
  if (!applied_[index].ended) return;
  retire(index, world.now());
  count_unended_faults(world.now());
}

void FaultInjector::end(std::size_t index, World& world) {
  if (applied_[index].ended) return;  // The fault has already ended by itself.
  applied_[index].ended = true;
  FaultContext context{world,   groups_, applied_,
                       active_, index,   streams_[origins_[index].schedule_index]};
  const FaultAction action = applied_[index].action;
  action.visit([&](const auto& a) { ballast::end(a, context); });
  retire(index, world.now());
  count_unended_faults(world.now());
}

}  // namespace ballast
