#include "sim/fault/injector.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

// Replaces the role "trigger" by the node.
void name_trigger(Fault& fault, NodeId node) {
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
      to_come_(schedule_.size()),
      unended_(schedule_.size()) {
  reseed(seed);
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if (fault.when) {
      armed_.push_back({i, Trigger(*fault.when, fault.at)});
      listen_for(armed_.back().trigger);
    } else if (fault.every) {
      push(saturating_add(fault.at, gap(i)), Step::begin, i);
    } else if (!fault.after) {
      push(fault.at, Step::begin, i);
    }
    if (fault.until) listen_for(Trigger(fault.until->as_when(), {}));
    note_needs(i);
  }
  if (infers_leader_) facts_ |= ballast::facts<PolicySet>();
  std::stable_sort(armed_.begin(), armed_.end(), [](const Armed& a, const Armed& b) {
    return a.trigger.from() < b.trigger.from();
  });
}

void FaultInjector::listen_for(const Trigger& trigger) {
  occurrences_ |= trigger.occurrences();
  facts_ |= trigger.facts();
  infers_leader_ = infers_leader_ || trigger.asks_for_leader();
}

void FaultInjector::note_needs(std::size_t index) {
  FaultAction action = schedule_[index].action;
  Needs& needs = needs_[index];
  const FaultNeeds of_kind = properties_of(action).needs;
  needs.any_event = schedule_[index].after_event || of_kind == FaultNeeds::durable_record;
  needs.leader = of_kind == FaultNeeds::leader;
  for_each_selector(action, [&](const Selector& selector) {
    needs.leader |= selector.asks_for_leader();
    for (const Selector::Part& part : selector.parts) {
      if (part.node || !part.group.empty()) continue;
      if (part.role > Role::random && part.role != Role::trigger)
        facts_ |= RoleTracker::everything();
      needs.writer |= part.role == Role::unflushed;
      needs.any_event |= part.role == Role::unflushed || part.role == Role::shortest_log;
    }
  });
  infers_leader_ = infers_leader_ || needs.leader;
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
  if (seen.what == OccurrenceKind::sent && infers_leader_ && !roles_.states_roles()) {
    roles_.sent(seen, world, is_client(seen.peer));
  }
  if ((occurrences_ & mask_of(seen.what)) == 0) return;
  for (auto armed = armed_.begin(); armed != armed_.end() && armed->trigger.from() <= seen.at;) {
    if (armed->trigger.see(seen, world, groups_, roles_)) {
      triggered_.push_back({armed->index, seen.node});
    }
    armed = armed->trigger.is_spent() ? armed_.erase(armed) : armed + 1;
  }
  for (auto ending = endings_.begin(); ending != endings_.end();) {
    const bool has_ended = applied_[ending->applied].ended;
    const bool ends = !has_ended && ending->trigger.see(seen, world, groups_, roles_);
    if (ends) end_after(*ending, seen.at);
    ending = has_ended || ends ? endings_.erase(ending) : ending + 1;
  }
}

bool FaultInjector::is_client(NodeId node) const {
  return std::any_of(groups_.begin(), groups_.end(), [&](const Group& group) {
    return !group.nodes.empty() && node >= group.nodes.front() && group.name == "client";
  });
}

// The fault ends at an instant of its own, so that the recorded duration replays it exactly.
void FaultInjector::end_after(const Ending& ending, Time event) {
  const Time end = saturating_add(event, Duration{1});
  Fault& recorded = history_[ending.record].fault;
  recorded.lasts = std::min(recorded.lasts.value_or(Duration::max()), end - recorded.at);
  history_[ending.record].awaits_until = false;
  push(end, Step::end, ending.applied);
}

void FaultInjector::count_firing(std::size_t index) {
  const Fault& fault = schedule_[index];
  const bool repeats = fault.every || (fault.when && fault.when->repeated);
  if (fire_count_[index]++ == 0 && !repeats) --to_come_;
}

// Schedules the faults that follow this one.
void FaultInjector::follow(const Firing& firing, FaultEnd point, Time now) {
  const std::string& id = schedule_[firing.index].id;
  if (id.empty()) return;
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if (!fault.after || fault.after->fault != id || fault.after->point != point) continue;
    push(saturating_add(now, fault.delay), Step::begin, i, firing.trigger);
  }
}

// A repeated trigger can leave very many firings due, so they form a heap.
constexpr auto is_due_later = [](const auto& a, const auto& b) {
  return std::tuple(a.at, a.step, a.order) > std::tuple(b.at, b.step, b.order);
};

// Faults of one instant end in the order in which they began, whenever their ends were scheduled.
void FaultInjector::push(Time at, Step step, std::size_t index, NodeId trigger) {
  due_.push_back({at, step == Step::end ? index : next_order_++, step, index, trigger});
  std::push_heap(due_.begin(), due_.end(), is_due_later);
}

void FaultInjector::act(World& world) {
  for (const Firing& firing : triggered_) {
    const Time at = saturating_add(world.now(), schedule_[firing.index].delay);
    push(at, Step::begin, firing.index, firing.trigger);
  }
  triggered_.clear();
  while (!due_.empty() && due_.front().at <= world.now()) {
    std::pop_heap(due_.begin(), due_.end(), is_due_later);
    const Due due = due_.back();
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

// Runs after every event while a fault waits.
void FaultInjector::try_waiting(World& world) {
  const std::int64_t expired = (world.now() - target_timeout).ns;
  Waiting* const first = waiting_.data();
  Waiting* const end = first + waiting_.size();
  Waiting* still = first;
  for (Waiting* waiting = first; waiting != end; ++waiting) {
    // Check the timeout first, so that the result does not depend on how often act() is called.
    if (waiting->since.ns <= expired) {
      miss(*waiting);
      count_ends(last_end_);
    } else if (!may_have_target(*waiting, world) || !try_begin(*waiting, world)) {
      if (still != waiting) *still = std::move(*waiting);
      ++still;
    }
  }
  if (still != end) waiting_.resize(static_cast<std::size_t>(still - first));
}

// Grows whenever a selector could resolve to other nodes, unless Needs::any_event is set.
[[gnu::always_inline]] inline std::uint64_t FaultInjector::changes(const World& world) const {
  return actions_ + roles_.changes() + world.counters().crashes + world.counters().restarts +
         world.tcp().handshakes();
}

// Hundreds of faults may wait for a leader, so the answer is kept until a role changes.
bool FaultInjector::has_leader() {
  if (std::exchange(leader_known_at_, roles_.changes()) != roles_.changes()) {
    has_leader_ = static_cast<bool>(roles_.leader(groups_.front().nodes));
  }
  return has_leader_;
}

// An attempt to begin a fault costs more than an event. A failed attempt draws nothing, so it
// fails again until its inputs change.
bool FaultInjector::may_have_target(const Waiting& waiting, const World& world) const {
  const std::size_t index = waiting.firing.index;
  if (waiting.failed_at != changes(world) || needs_[index].any_event) return true;
  for (const NodeId node : waiting.without_timer) {
    if (!world.is_up(node)) continue;
    if (find_timer(world, node, schedule_[index].action.get<FireTimer>().timer)) return true;
  }
  return false;
}

void FaultInjector::freeze() {
  for (const Waiting& waiting : waiting_) miss(waiting);
  waiting_.clear();
  due_.clear();
  armed_.clear();
  endings_.clear();
  infers_leader_ = false;
  triggered_.clear();
}

// Records a firing that found no target.
void FaultInjector::miss(const Waiting& waiting) {
  const std::size_t index = waiting.firing.index;
  Fault fault = schedule_[index];
  name_trigger(fault, waiting.firing.trigger);
  make_explicit(fault, waiting.since, index);
  history_.push_back({std::move(fault), false});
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
  for (const Waiting& waiting : waiting_) miss(waiting);
  waiting_.clear();
  // Record the faults that were never triggered. A fault with `every` is not required to fire.
  for (std::size_t i = 0; i < schedule_.size(); ++i) {
    const Fault& fault = schedule_[i];
    if ((fault.when || fault.after) && fire_count_[i] == 0) history_.push_back({fault, false});
  }
}

std::optional<Time> FaultInjector::healed_at() const {
  if (unended_ > 0) return std::nullopt;
  return last_end_;
}

void FaultInjector::count_ends(Time now) {
  std::erase_if(active_, [&](std::size_t index) { return applied_[index].ended; });
  const std::size_t unended = active_.size() + to_come_;
  if (unended < unended_) last_end_ = now;
  unended_ = unended;
}

Duration FaultInjector::gap(std::size_t index) {
  return std::max(schedule_[index].every->at(random_[index].next()), Fault::least_gap);
}

void FaultInjector::begin(const Firing& firing, World& world) {
  const Fault& fault = schedule_[firing.index];
  if (fault.every) {
    push(saturating_add(world.now(), gap(firing.index)), Step::begin, firing.index);
  }
  Waiting waiting{firing, world.now()};
  if (try_begin(waiting, world)) return;
  // A repeated trigger will fire again; any other fault waits for a target.
  if (fault.when && fault.when->repeated) return;
  waiting_.push_back(std::move(waiting));
}

bool FaultInjector::try_begin(Waiting& waiting, World& world) {
  const Firing& firing = waiting.firing;
  const std::size_t index = firing.index;
  waiting.without_timer.clear();
  // These cases are frequent, and need no copy of the fault.
  const std::vector<NodeId>& members = groups_.front().nodes;
  const auto is_writing = [&](NodeId node) { return world.is_writing(node); };
  if (needs_[index].leader) roles_.infer_leader(world);
  waiting.failed_at = changes(world);
  if (needs_[index].leader && !has_leader()) return false;
  if (needs_[index].writer && std::none_of(members.begin(), members.end(), is_writing))
    return false;
  if (world.last_event().value < schedule_[index].after_event.value_or(0)) return false;
  Fault fault = schedule_[index];
  name_trigger(fault, firing.trigger);
  if (!resolve(fault.action, {world, groups_, roles_}, random_[index], waiting.without_timer)) {
    return false;
  }
  ++actions_;
  make_explicit(fault, world.now(), index);
  fault.after_event = world.last_event().value;
  if (!fault.lasts) fault.lasts = own_duration(fault.action);
  if (!bound_.admit(fault.action, groups_)) {
    history_.push_back(
        {fault, false, false, "as many nodes as \"bounded\" allows were damaged already"});
    count_firing(index);
    count_ends(last_end_);
    return true;
  }
  count_firing(index);
  apply(fault, firing, world);
  return true;
}

// Records the fault, which is explicit, and begins it.
void FaultInjector::apply(const Fault& fault, const Firing& firing, World& world) {
  const std::size_t self = applied_.size();
  const std::size_t record = history_.size();
  history_.push_back({fault, true, leaves_model(fault.action)});
  history_.back().scheduled = firing.index;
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
  const Wake again = fault.action.visit([&](const auto& a) { return ballast::begin(a, context); });
  if (fault.lasts) {
    push(saturating_add(world.now(), *fault.lasts), Step::end, self);
  } else if (!has_duration(fault.action) && !again) {
    applied_[self].ended = true;
  }
  if (fault.until) endings_.push_back({self, record, Trigger(fault.until->as_when(), world.now())});
  if (again) push(saturating_add(world.now(), *again), Step::wake, self);
  follow(firing, FaultEnd::start, world.now());
  if (applied_[self].ended) follow(firing, FaultEnd::end, world.now());
  count_ends(world.now());
}

void FaultInjector::wake(std::size_t index, World& world) {
  if (applied_[index].ended) return;
  FaultContext context{world, groups_, applied_, active_, index, random_[origins_[index].index]};
  const FaultAction action = applied_[index].action;
  const Wake again = action.visit([&](const auto& a) { return ballast::wake(a, context); });
  if (again) push(saturating_add(world.now(), *again), Step::wake, index);
  if (!applied_[index].ended) return;
  follow(origins_[index], FaultEnd::end, world.now());
  count_ends(world.now());
}

void FaultInjector::end(std::size_t index, World& world) {
  if (applied_[index].ended) return;  // the fault has already ended by itself
  applied_[index].ended = true;
  FaultContext context{world, groups_, applied_, active_, index, random_[origins_[index].index]};
  const FaultAction action = applied_[index].action;
  action.visit([&](const auto& a) { ballast::end(a, context); });
  follow(origins_[index], FaultEnd::end, world.now());
  count_ends(world.now());
}

}  // namespace ballast
