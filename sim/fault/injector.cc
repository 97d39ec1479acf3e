#include "sim/fault/injector.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

// Replaces the role "trigger" by the node.
void bind_trigger_role(Fault& fault, NodeId node) {
  const auto name = [&](Selector& selector) {
    for (Selector::Part& part : selector.parts) {
      if (part.is(Role::trigger)) part.node = node;
    }
  };
  for_each_selector(fault.action, name);
  if (fault.until && fault.until->node) name(*fault.until->node);
}

}  // namespace

FaultInjector::FaultInjector(std::vector<Fault> schedule, std::vector<Group> groups,
                             std::uint64_t seed)
    : schedule_(std::move(schedule)),
      groups_(std::move(groups)),
      roles_(groups_),
      needs_(schedule_.size()),
      fire_count_(schedule_.size()),
      future_count_(schedule_.size()),
      unended_count_(schedule_.size()) {
  reseed(seed);
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if (fault.when) {
      armed_.push_back({i, Trigger(*fault.when, fault.at)});
      listen_for(armed_.back().trigger);
    } else if (fault.every) {
      schedule_step(saturating_add(fault.at, draw_gap(i)), Step::begin, i);
    } else if (!fault.after) {
      schedule_step(fault.at, Step::begin, i);
    }
    if (fault.until) listen_for(Trigger(fault.until->as_when(), {}));
    derive_needs(i);
  }
  if (asks_for_leader_) facts_ |= ballast::facts<PolicySet>();
  std::stable_sort(armed_.begin(), armed_.end(), [](const Armed& a, const Armed& b) {
    return a.trigger.from() < b.trigger.from();
  });
}

void FaultInjector::listen_for(const Trigger& trigger) {
  occurrences_ |= trigger.occurrences();
  facts_ |= trigger.facts();
  asks_for_leader_ = asks_for_leader_ || trigger.asks_for_leader();
}

void FaultInjector::derive_needs(std::size_t index) {
  FaultAction action = schedule_[index].action;
  Needs& needs = needs_[index];
  const FaultNeeds kind_needs = properties_of(action).needs;
  needs.any_event = schedule_[index].after_event || kind_needs == FaultNeeds::durable_record;
  needs.leader = kind_needs == FaultNeeds::leader;
  for_each_selector(action, [&](const Selector& selector) {
    needs.leader |= selector.asks_for_leader();
    for (const Selector::Part& part : selector.parts) {
      if (part.node || !part.group.empty()) continue;
      // The roles after `random` in the enum, such as `shortest_log`, need the nodes' reports on
      // more than elections.
      if (part.role > Role::random && part.role != Role::trigger)
        facts_ |= RoleTracker::all_role_facts();
      needs.unflushed_records |= part.role == Role::unflushed;
      needs.any_event |= part.role == Role::unflushed || part.role == Role::shortest_log;
    }
  });
  asks_for_leader_ = asks_for_leader_ || needs.leader;
}

// Each fault has its own stream, keyed by its time and its rank among the faults of that time.
// Removing faults at other times therefore does not change its choices.
void FaultInjector::reseed(std::uint64_t seed) {
  ++actions_;
  random_.clear();
  std::map<Time, std::uint64_t> ranks;
  for (const Fault& fault : schedule_) {
    random_.emplace_back(seed, Purpose::fault,
                         mix(static_cast<std::uint64_t>(fault.at.ns)) + ranks[fault.at]++);
  }
}

void FaultInjector::see(const Occurrence& seen, const World& world) {
  if (seen.what == OccurrenceKind::sent && asks_for_leader_ && !roles_.states_roles()) {
    roles_.sent(seen, world, is_client(seen.peer));
  }
  if ((occurrences_ & mask_of(seen.what)) == 0) return;
  for (auto armed = armed_.begin(); armed != armed_.end() && armed->trigger.from() <= seen.at;) {
    if (armed->trigger.see(seen, world, groups_, roles_)) {
      triggered_.push_back({armed->index, seen.node});
    }
    armed = armed->trigger.is_spent() ? armed_.erase(armed) : armed + 1;
  }
  for (auto ending = armed_untils_.begin(); ending != armed_untils_.end();) {
    const bool has_ended = applied_[ending->applied_index].ended;
    const bool ends = !has_ended && ending->trigger.see(seen, world, groups_, roles_);
    if (ends) end_after(*ending, seen.at);
    ending = has_ended || ends ? armed_untils_.erase(ending) : ending + 1;
  }
}

// Clients have the highest node numbers, so a comparison with the first client suffices.
bool FaultInjector::is_client(NodeId node) const {
  return std::any_of(groups_.begin(), groups_.end(), [&](const Group& group) {
    return !group.nodes.empty() && node >= group.nodes.front() && group.name == "client";
  });
}

// The fault ends a nanosecond after the event. Faults act before the events of their instant, so
// only this duration lets a replay end the fault at the same point.
void FaultInjector::end_after(const ArmedUntil& ending, Time event) {
  const Time end = saturating_add(event, 1_ns);
  Fault& recorded = history_[ending.history_index].fault;
  recorded.lasts = std::min(recorded.lasts.value_or(Duration::max()), end - recorded.at);
  history_[ending.history_index].awaits_until = false;
  schedule_step(end, Step::end, ending.applied_index);
}

void FaultInjector::count_firing(std::size_t index) {
  const Fault& fault = schedule_[index];
  const bool repeats = fault.every || (fault.when && fault.when->repeated);
  if (fire_count_[index]++ == 0 && !repeats) --future_count_;
}

// Schedules the faults that follow this one.
void FaultInjector::schedule_dependents(const Firing& firing, FaultEnd point, Time now) {
  const std::string& id = schedule_[firing.index].id;
  if (id.empty()) return;
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if (!fault.after || fault.after->fault != id || fault.after->point != point) continue;
    schedule_step(saturating_add(now, fault.delay), Step::begin, i, firing.trigger);
  }
}

// A repeated trigger can leave very many firings due, so they form a heap.
constexpr auto is_due_later = [](const auto& a, const auto& b) {
  return std::tuple(a.at, a.step, a.order) > std::tuple(b.at, b.step, b.order);
};

// Faults of one instant end in the order in which they began, whenever their ends were scheduled.
void FaultInjector::schedule_step(Time at, Step step, std::size_t index, NodeId trigger) {
  due_.push_back({at, step == Step::end ? index : next_order_++, step, index, trigger});
  std::push_heap(due_.begin(), due_.end(), is_due_later);
}

void FaultInjector::act(World& world) {
  for (const Firing& firing : triggered_) {
    const Time at = saturating_add(world.now(), schedule_[firing.index].delay);
    schedule_step(at, Step::begin, firing.index, firing.trigger);
  }
  triggered_.clear();
  while (!due_.empty() && due_.front().at <= world.now()) {
    std::pop_heap(due_.begin(), due_.end(), is_due_later);
    const DueStep due = due_.back();
    due_.pop_back();
    ++actions_;
    switch (due.step) {
      case Step::begin:
        begin({due.index, due.trigger}, world);
        break;
      case Step::wake:
        wake(due.index, world);
        break;
      case Step::end:
        end(due.index, world);
        break;
    }
  }
  try_waiting(world);
}

// Retries the waiting firings, and removes those that have begun or timed out. This runs after
// every event while a fault waits, so it compacts the list in place.
void FaultInjector::try_waiting(World& world) {
  const std::int64_t expired = (world.now() - target_timeout).ns;
  Waiting* const first = waiting_.data();
  Waiting* const end = first + waiting_.size();
  Waiting* kept_end = first;
  for (Waiting* waiting = first; waiting != end; ++waiting) {
    // Check the timeout first, so that the result does not depend on how often act() is called.
    if (waiting->since.ns <= expired) {
      record_unfired(*waiting);
      retire_ended_faults(last_end_);
    } else if (!may_have_target(*waiting, world) || !try_begin(*waiting, world)) {
      if (kept_end != waiting) *kept_end = std::move(*waiting);
      ++kept_end;
    }
  }
  if (kept_end != end) waiting_.resize(static_cast<std::size_t>(kept_end - first));
}

// Returns a number that grows whenever a selector could resolve to other nodes. That does not hold
// for the faults with Needs::any_event.
[[gnu::always_inline]] inline std::uint64_t FaultInjector::target_version(
    const World& world) const {
  return actions_ + roles_.changes() + world.counters().crashes + world.counters().restarts +
         world.tcp().handshakes();
}

// Hundreds of faults may wait for a leader, so the answer is kept until a role changes.
bool FaultInjector::has_leader() {
  if (std::exchange(has_leader_version_, roles_.changes()) != roles_.changes()) {
    has_leader_ = static_cast<bool>(roles_.leader(groups_.front().nodes));
  }
  return has_leader_;
}

// Whether a fault that has found no target should look again, which costs more than an event. A
// failed attempt uses up no random numbers, so it fails again until its inputs change.
bool FaultInjector::may_have_target(const Waiting& waiting, const World& world) const {
  const std::size_t index = waiting.firing.index;
  if (waiting.failed_version != target_version(world) || needs_[index].any_event) return true;
  for (const NodeId node : waiting.without_timer) {
    if (!world.is_up(node)) continue;
    if (find_timer(world, node, schedule_[index].action.get<FireTimer>().timer)) return true;
  }
  return false;
}

void FaultInjector::freeze() {
  for (const Waiting& waiting : waiting_) record_unfired(waiting);
  waiting_.clear();
  due_.clear();
  armed_.clear();
  armed_untils_.clear();
  asks_for_leader_ = false;
  triggered_.clear();
}

// Records a firing that found no target.
void FaultInjector::record_unfired(const Waiting& waiting) {
  const std::size_t index = waiting.firing.index;
  Fault fault = schedule_[index];
  bind_trigger_role(fault, waiting.firing.trigger);
  make_explicit(fault, waiting.since, index);
  history_.push_back({.fault = std::move(fault), .fired = false});
  count_firing(index);
}

// Turns a firing into a fixed-time entry of the recorded schedule. The first firing keeps the id,
// because an unfired fault may still refer to it.
void FaultInjector::make_explicit(Fault& fault, Time at, std::size_t index) const {
  fault.at = at;
  fault.every.reset();
  fault.when.reset();
  fault.after.reset();
  fault.delay = {};
  if (fire_count_[index] > 0) fault.id.clear();
}

void FaultInjector::finish() {
  for (const Waiting& waiting : waiting_) record_unfired(waiting);
  waiting_.clear();
  // Record the faults that were never triggered. A fault with `every` is not required to fire.
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if ((fault.when || fault.after) && fire_count_[i] == 0)
      history_.push_back({.fault = fault, .fired = false});
  }
}

std::optional<Time> FaultInjector::healed_at() const {
  if (unended_count_ > 0) return std::nullopt;
  return last_end_;
}

// Removes ended faults from active_. If fewer faults are left than before, `now` becomes the time
// that healed_at() reports. A firing without effect passes last_end_, which keeps that time.
void FaultInjector::retire_ended_faults(Time now) {
  std::erase_if(active_, [&](std::size_t index) { return applied_[index].ended; });
  const std::size_t unended = active_.size() + future_count_;
  if (unended < unended_count_) last_end_ = now;
  unended_count_ = unended;
}

Duration FaultInjector::draw_gap(std::size_t index) {
  return std::max(schedule_[index].every->at(random_[index].next()), Fault::least_gap);
}

void FaultInjector::begin(const Firing& firing, World& world) {
  const Fault& fault = schedule_[firing.index];
  if (fault.every) {
    schedule_step(saturating_add(world.now(), draw_gap(firing.index)), Step::begin, firing.index);
  }
  Waiting waiting{firing, world.now()};
  if (try_begin(waiting, world)) return;
  // A repeated trigger will fire again; any other fault waits for a target.
  if (fault.when && fault.when->repeated) return;
  waiting_.push_back(std::move(waiting));
}

// Returns false if the firing must go on waiting, and true if it was applied or suppressed.
bool FaultInjector::try_begin(Waiting& waiting, World& world) {
  const Firing& firing = waiting.firing;
  const std::size_t index = firing.index;
  waiting.without_timer.clear();
  // The frequent reasons for a failure are tested first, because they need no copy of the fault.
  const std::vector<NodeId>& members = groups_.front().nodes;
  const auto is_writing = [&](NodeId node) { return world.is_writing(node); };
  if (needs_[index].leader) roles_.infer_leader(world);
  waiting.failed_version = target_version(world);
  if (needs_[index].leader && !has_leader()) return false;
  if (needs_[index].unflushed_records && std::none_of(members.begin(), members.end(), is_writing))
    return false;
  if (world.last_event().value < schedule_[index].after_event.value_or(0)) return false;
  Fault fault = schedule_[index];
  bind_trigger_role(fault, firing.trigger);
  if (!resolve(fault.action, {world, groups_, roles_}, random_[index], waiting.without_timer)) {
    return false;
  }
  ++actions_;
  make_explicit(fault, world.now(), index);
  fault.after_event = world.last_event().value;
  if (!fault.lasts) fault.lasts = own_duration(fault.action);
  if (!bound_.admit(fault.action, groups_)) {
    history_.push_back(
        {.fault = fault,
         .fired = false,
         .why_suppressed = "as many nodes as \"bounded\" allows were damaged already"});
    count_firing(index);
    retire_ended_faults(last_end_);
    return true;
  }
  count_firing(index);
  apply(fault, firing, world);
  return true;
}

// Records the fault and begins it. REQUIRES that its time and its nodes have been chosen.
void FaultInjector::apply(const Fault& fault, const Firing& firing, World& world) {
  SIM_ASSERT(!fault.has_trigger(), "a fault is made explicit before it is applied");
  SIM_ASSERT(origins_.size() == applied_.size(), "each applied fault has its origin");
  const std::size_t self = applied_.size();
  const std::size_t record = history_.size();
  history_.push_back({.fault = fault, .fired = true, .outside_model = leaves_model(fault.action)});
  history_.back().schedule_index = firing.index;
  history_.back().fault.until.reset();
  history_.back().awaits_until = fault.until.has_value();
  has_left_model_ = has_left_model_ || history_.back().outside_model;
  AppliedFault& applied = applied_.emplace_back();
  origins_.push_back(firing);
  active_.push_back(self);
  applied.action = fault.action;
  applied.began_at = world.now();
  applied.has_scheduled_end = fault.lasts || fault.until;
  FaultContext context{world, groups_, applied_, active_, self, random_[firing.index]};
  const Wake wake_after =
      fault.action.visit([&](const auto& a) { return ballast::begin(a, context); });
  if (fault.lasts) {
    schedule_step(saturating_add(world.now(), *fault.lasts), Step::end, self);
  } else if (!has_duration(fault.action) && !wake_after) {
    applied_[self].ended = true;
  }
  if (fault.until)
    armed_untils_.push_back({self, record, Trigger(fault.until->as_when(), world.now())});
  if (wake_after) schedule_step(saturating_add(world.now(), *wake_after), Step::wake, self);
  schedule_dependents(firing, FaultEnd::start, world.now());
  if (applied_[self].ended) schedule_dependents(firing, FaultEnd::end, world.now());
  retire_ended_faults(world.now());
}

void FaultInjector::wake(std::size_t index, World& world) {
  if (applied_[index].ended) return;
  FaultContext context{world, groups_, applied_, active_, index, random_[origins_[index].index]};
  const FaultAction action = applied_[index].action;
  const Wake wake_after = action.visit([&](const auto& a) { return ballast::wake(a, context); });
  if (wake_after) schedule_step(saturating_add(world.now(), *wake_after), Step::wake, index);
  if (!applied_[index].ended) return;
  schedule_dependents(origins_[index], FaultEnd::end, world.now());
  retire_ended_faults(world.now());
}

void FaultInjector::end(std::size_t index, World& world) {
  if (applied_[index].ended) return;  // The fault has already ended by itself.
  applied_[index].ended = true;
  FaultContext context{world, groups_, applied_, active_, index, random_[origins_[index].index]};
  const FaultAction action = applied_[index].action;
  action.visit([&](const auto& a) { ballast::end(a, context); });
  schedule_dependents(origins_[index], FaultEnd::end, world.now());
  retire_ended_faults(world.now());
}

}  // namespace ballast
