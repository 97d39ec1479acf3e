// Processors and network cards; see resources.h. A handler runs when its step begins, because only
// then is its cost known. The step's records and messages then wait until the cost is paid.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {
namespace {

// A flood of requests thus slows a node down, but cannot stop it.
constexpr std::uint32_t paid_refusals = 10;

// `cost` times `factor`, at most about 36 years, so that sums of a few cannot overflow.
Duration multiplied(Duration cost, Ratio factor) {
  const Wide ns = Wide{static_cast<std::uint64_t>(cost.ns)} * factor.numerator / factor.denominator;
  return {static_cast<std::int64_t>(std::min(ns, Wide{1} << 60))};
}

}  // namespace

std::uint64_t World::size_of(PayloadRef payload) const {
  const AnyPool& pool = pools_[payload];
  const std::uint64_t bytes = pool.bytes_of(payload.slot);
  if (value_size_ == 0) return bytes;
  if (payload.type != Pools::answer_type) return bytes + pool.values_in(payload.slot) * value_size_;
  const Answer& answer = static_cast<const Pool<Answer>&>(pool)[payload.slot];
  const NodeId client = answer.request.client;
  const bool has_value = answer.response.outcome == Outcome::ok && client &&
                         at(client).process->awaits_value(answer.request);
  return bytes + (has_value ? value_size_ : 0);
}

// --- The network card ----------------------------------------------------------------------------

void World::Card::forget_until(Time now) {
  while (!leaving.empty() && leaving.front().at <= now) leaving.pop();
}

// Returns when the last byte of the message has left.
Time World::pass_card(NodeId from, Outgoing outgoing, std::uint64_t message) {
  Node& node = at(from);
  Card& card = node.card;
  if (!card.spec.bandwidth || outgoing.to == from) return now_;
  const Duration time = card.spec.bandwidth->time_of(size_of(outgoing.payload));
  const std::string_view name = pools_[outgoing.payload].message_name(outgoing.payload.slot);
  node.usage.nic.add(Activity::sending, name, time);
  card.free_at = saturating_add(std::max(card.free_at, now_), time);
  card.forget_until(now_);
  card.leaving.push() = {message, card.free_at};
  return card.free_at;
}

// The deliveries of the messages that have not left are queued already. They are dropped when due.
void World::stop_card(Node& node) {
  Card& card = node.card;
  card.forget_until(now_);
  if (card.leaving.empty()) return;
  card.lost.emplace_back(card.leaving.front().message, next_message_ - 1);
  card.forget_until(Time::max());
  card.free_at = now_;
}

bool World::was_lost_in_card(const Event& event) const {
  if (event.from == event.node) return false;
  const auto& lost = at(event.from).card.lost;
  const auto range = std::partition_point(
      lost.begin(), lost.end(), [&](const auto& each) { return each.second < event.message; });
  return range != lost.end() && range->first <= event.message;
}

// --- The queue -----------------------------------------------------------------------------------

Time& World::Processor::first_free() { return *std::min_element(free_at.begin(), free_at.end()); }

// The part of the queue that holds its head.
Ring<World::Waiting>& World::Processor::next_part(Time now) {
  if (queue.empty() || requests.empty()) return queue.empty() ? requests : queue;
  const bool overtakes =
      costs && costs->overtake_after && now - queue.front().since >= *costs->overtake_after;
  return overtakes || queue.front().order < requests.front().order ? queue : requests;
}

bool World::is_request(const Event& event) const {
  return event.payload.type == Pools::request_type || at(event.from).is_client;
}

bool World::refuses_request(const Node& node) const {
  const Processor& cpu = node.processor;
  const Card& card = node.card;
  return (cpu.costs && cpu.requests.size() >= cpu.costs->queue) ||
         (card.free_at > now_ && card.spec.backlog && card.free_at - now_ > *card.spec.backlog) ||
         node.process->is_overloaded(cpu.requests.size());
}

bool World::is_queue_full(const Node& node, const Event& event) const {
  const Processor& cpu = node.processor;
  return cpu.costs && (is_request(event) ? cpu.requests.size() : cpu.messages) >= cpu.costs->queue;
}

// Whether a timer or a message has to wait: its node is paused, or is busy with earlier ones.
bool World::hold_back(Node& node, NodeId id, std::uint32_t entry) {
  if (node.pauses > 0) {
    node.waiting.push_back(entry);
    return true;
  }
  Processor& cpu = node.processor;
  const bool is_idle = !cpu.has_waiting() && !holds<condition::SlowSteps>(node) &&
                       (!cpu.costs || cpu.first_free() <= now_);
  if (is_idle || !node.up) return false;
  Waiting waiting{entry, 0, cpu.arrivals++, now_};
  if ((entry & timer_bit) != 0) {
    waiting.sequence = timers_[entry & ~timer_bit].sequence;
    cpu.queue.push() = waiting;
  } else if (is_request(events_[entry])) {
    cpu.requests.push() = waiting;
  } else {
    cpu.queue.push() = waiting;
    ++cpu.messages;
  }
  node.fault_bits |= queue_bit;
  if (cpu.dispatch == 0) queue_dispatch(node, id);
  return true;
}

// Looks at the head of the queue again as soon as it can run, and before other events of that
// instant.
void World::queue_dispatch(Node& node, NodeId id) {
  Processor& cpu = node.processor;
  if (!cpu.has_waiting()) {
    node.fault_bits &= ~queue_bit;
    return set_overloaded(id, false);
  }
  const Time free = cpu.costs ? cpu.first_free() : now_;
  cpu.dispatch = next_sequence_++;
  queue_.push(std::max({now_, free, cpu.slowed_until.value_or(now_)}), resumed_tie, cpu.dispatch,
              id.value | dispatch_bit);
}

// Takes the head of the queue if it can run now. Otherwise arranges to be called again.
std::optional<World::Waiting> World::take_waiting(Node& node, NodeId id) {
  Processor& cpu = node.processor;
  const auto is_stale = [&](const Waiting& waiting) {
    if ((waiting.entry & timer_bit) == 0) return false;
    const Timer& timer = timers_[waiting.entry & ~timer_bit];
    return !timer.armed || timer.sequence != waiting.sequence;
  };
  while (!cpu.queue.empty() && is_stale(cpu.queue.front())) cpu.queue.pop();
  const bool has_core = cpu.has_waiting() && (!cpu.costs || cpu.first_free() <= now_);
  if (has_core && !cpu.slowed_until) cpu.slowed_until = saturating_add(now_, slow_service(node));
  if (!has_core || *cpu.slowed_until > now_) {
    if (!cpu.has_waiting()) cpu.slowed_until.reset();
    queue_dispatch(node, id);
    return std::nullopt;
  }
  Ring<Waiting>& part = cpu.next_part(now_);
  const Waiting head = part.front();
  part.pop();
  cpu.slowed_until.reset();
  if (&part == &cpu.queue && (head.entry & timer_bit) == 0) --cpu.messages;
  if (!cpu.costs || cpu.first_free() < now_) cpu.busy_since = now_;
  if (now_ - std::max(head.since, cpu.busy_since) >= overload_wait) set_overloaded(id, true);
  return head;
}

void World::set_overloaded(NodeId id, bool is_overloaded) {
  const OccurrenceKind what = is_overloaded ? OccurrenceKind::imposed : OccurrenceKind::lifted;
  if (std::exchange(at(id).processor.is_overloaded, is_overloaded) == is_overloaded ||
      !watched(what))
    return;
  Occurrence seen = occurrence(what, id, {});
  seen.sentence = cpu_overloaded;
  seen.target = FaultTarget::processor;
  show(seen);
}

// The steps in progress are lost, with their records. Waiting messages find the node down.
void World::stop_processor(Node& node, NodeId id) {
  set_overloaded(id, false);
  Processor& cpu = node.processor;
  while (cpu.has_waiting()) {
    Ring<Waiting>& part = cpu.next_part(now_);
    node.waiting.push_back(part.front().entry);
    part.pop();
  }
  discard_all(cpu.working);
  cpu.messages = cpu.dispatch = cpu.ordered = 0;
  cpu.slowed_until.reset();
  cpu.last_end = now_;
  std::fill(cpu.free_at.begin(), cpu.free_at.end(), now_);
  node.fault_bits &= ~queue_bit;
}

// --- Costs ---------------------------------------------------------------------------------------

void World::charge(Node& node, Activity activity, std::string_view message, Duration cost) {
  if (cost == Duration{}) return;
  if (holds<condition::SlowSteps>(node)) cost = multiplied(cost, slow_factor(node));
  node.usage.cpu.add(activity, message, cost);
  node.processor.due = saturating_add(Time{} + node.processor.due, cost) - Time{};
}

void World::charge_message(Node& node, Activity activity, PayloadRef payload, bool is_request) {
  Processor& cpu = node.processor;
  const CpuSpec& costs = *cpu.costs;
  const auto drawn = [&](const Distribution& cost, std::uint64_t times = 1) {
    return multiplied(cost.at(cpu.draws.next()), {times, 1});
  };
  const bool receives = activity == Activity::receiving;
  const bool is_batched = !receives && costs.batched_reply && payload.type == Pools::answer_type &&
                          std::exchange(cpu.has_replied, true);
  const bool is_read = costs.read_request && payload.type == Pools::request_type &&
                       pools_.requests()[payload.slot].command.operation == Operation::read;
  Duration cost = drawn(receives ? costs.receive : is_batched ? *costs.batched_reply : costs.send);
  cost += drawn(costs.per_byte, size_of(payload));
  if (is_request) cost += drawn(is_read ? *costs.read_request : costs.request);
  charge(node, activity, pools_[payload].message_name(payload.slot), cost);
}

void World::charge_commands(Node& node, const std::vector<Fact>& facts) {
  Processor& cpu = node.processor;
  for (const Fact& fact : facts) cpu.executes = cpu.executes || fact.kind().executes_command;
  for (const Fact& fact : facts) {
    if (cpu.executes ? !fact.kind().executes_command : !fact.is<Decided>()) continue;
    charge(node, Activity::applying, {}, cpu.costs->apply.at(cpu.draws.next()));
  }
}

// Lets the first free core pay what is due. Returns when it has done so.
Time World::pay(Processor& cpu) const {
  Time& core = cpu.first_free();
  core = saturating_add(std::max(core, now_), std::exchange(cpu.due, {}));
  return core;
}

// The answer leaves at once. Its cost delays the steps that follow.
void World::refuse(Node& node, NodeId id, const Event& event, StepContext& context) {
  node.process->refuse(event.payload, context);
  handler_watch_.leave();
  pools_[event.payload].release(event.payload.slot);
  ++node.usage.refused;
  ++counters_.refused;
  release_ahead(id, last_event());
  Processor& cpu = node.processor;
  if (!cpu.costs || (cpu.first_free() > now_ && cpu.refusals >= paid_refusals)) return;
  ++cpu.refusals;
  const std::uint64_t word = cpu.draws.next();
  const CpuSpec& costs = *cpu.costs;
  charge(node, Activity::refusing, {},
         costs.refuse ? costs.refuse->at(word) : costs.receive.at(word) / 10);
  pay(cpu);
}

// A fact says what the handler has seen and done, and checks compare its time with the clocks that
// the handler read. So facts wait only for records, as they do without a processor.
void World::state_early(Node& node, NodeId id, EventId step) {
  Effects early;
  std::swap(early.facts, effects_.facts_ahead);
  release(id, early, step, state_);
  if (effects_.records == 0 && node.held.empty() && node.processor.ordered == 0) {
    state(id, effects_, effects_.facts.size(), step, state_);
    effects_.facts.clear();
  }
  node.processor.ordered += effects_.records > 0 || !effects_.facts.empty();
}

// Charges the current step, and holds its effects until it ends. Returns false if it ends now.
bool World::occupy(Node& node, NodeId id, EventId step) {
  Processor& cpu = node.processor;
  for (const auto* sends : {&effects_.ahead, &effects_.sends}) {
    for (const Outgoing& outgoing : *sends) {
      if (outgoing.to != id) charge_message(node, Activity::sending, outgoing.payload, false);
    }
  }
  charge_commands(node, effects_.facts_ahead);
  charge_commands(node, effects_.facts);
  cpu.last_end = std::max(cpu.last_end, pay(cpu));
  cpu.refusals = 0;
  cpu.has_replied = false;
  if (cpu.last_end == now_ && cpu.working.empty()) return false;
  if (watcher_.states) {
    state_.clear();
    serialise_state(node);
  }
  state_early(node, id, step);
  const std::uint32_t slot = held_.acquire();
  Held& held = held_[slot];
  std::swap(held.effects, effects_);
  held.step = step;
  held.state = state_;
  cpu.working.push(slot);
  const std::uint32_t event = events_.acquire();
  events_[event] = {Kind::finished, id, {}, node.life, {}, 0, step};
  schedule(cpu.last_end, next_sequence_++, event);
  return true;
}

// Steps end in order, so this is the oldest. Its effects become those of the current step again.
EventId World::resume_step(Node& node, NodeId id) {
  SIM_ASSERT(!node.processor.working.empty(), "a step ends once");
  const std::uint32_t slot = node.processor.working.front();
  node.processor.working.pop();
  Held& held = held_[slot];
  const EventId step = held.step;
  std::swap(held.effects, effects_);
  node.processor.ordered -= effects_.records > 0 || !effects_.facts.empty();
  held.effects.clear();
  state_ = held.state;
  held_.release(slot);
  begin_event(OccurrenceKind::finished, id, step.value);
  if (watched(OccurrenceKind::finished)) {
    Occurrence seen = occurrence(OccurrenceKind::finished, id, step);
    seen.state = state_;
    show(seen);
  }
  return step;
}

}  // namespace ballast
