// The events of CPUs and NICs; see cpu.h and nic.h. A handler runs when its step begins,
// because only then is its cost known. The step's records and messages then wait until the cost is
// paid.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {

std::uint64_t World::size_of(PayloadRef payload) const {
  const AnyPool& pool = pools_[payload];
  const std::uint64_t bytes = pool.bytes_of(payload.slot) + pool.padding_of(payload.slot);
  if (pools_.value_size == 0) return bytes;
  if (payload.type != Pools::answer_type)
    return bytes + pool.values_in(payload.slot) * pools_.value_size;
  const Answer& answer = static_cast<const Pool<Answer>&>(pool)[payload.slot];
  const NodeId client = answer.request.client;
  const bool has_value = answer.response.outcome == Outcome::ok && client &&
                         at(client).process->awaits_value(answer.request);
  return bytes + (has_value ? pools_.value_size : 0);
}

// Returns when the last byte of the message has left.
Time World::pass_nic(NodeId from, Outgoing outgoing, std::uint64_t message) {
  Node& node = at(from);
  if (!node.nic.has_limit() || outgoing.to == from) return now();
  const Duration time = node.nic.time_of(size_of(outgoing.payload));
  const std::string_view name = pools_[outgoing.payload].message_name(outgoing.payload.slot);
  node.usage.nic.add(Activity::sending, name, time);
  return node.nic.send(now(), message, time);
}

// --- The queue -----------------------------------------------------------------------------------

Cpu::Work World::work_of(const Event& event) {
  if (event.payload.type != Pools::request_type)
    return at(event.from).is_client ? Cpu::Work::request : Cpu::Work::message;
  const bool reads = pools_.requests()[event.payload.slot].command.operation == Operation::read;
  return reads ? Cpu::Work::read_request : Cpu::Work::request;
}

bool World::refuses_request(const Node& node) const {
  return !node.cpu.has_room(Cpu::Work::request) || node.nic.is_backlogged(now()) ||
         node.process->is_overloaded(node.cpu.waiting_requests());
}

// Whether a timer or a message has to wait: its node is paused, or is busy with earlier ones.
bool World::hold_back(Node& node, NodeId id, std::uint32_t entry) {
  if (node.pauses > 0) {
    node.waiting.push_back(entry);
    return true;
  }
  const bool is_idle = !node.cpu.has_waiting() && !holds<condition::SlowSteps>(node) &&
                       node.cpu.has_free_core(now());
  if (is_idle || !node.up) return false;
  if (Scheduler::is_timer(entry)) {
    node.cpu.enqueue({Cpu::Work::timer, entry, timers_.of_entry(entry).sequence, now()});
  } else {
    node.cpu.enqueue({work_of(scheduler_.event(entry)), entry, 0, now()});
  }
  node.fault_bits |= queue_bit;
  if (node.dispatch == 0) queue_dispatch(node, id);
  return true;
}

// Looks at the head of the queue again as soon as it can run, and before other events of that
// instant.
void World::queue_dispatch(Node& node, NodeId id) {
  if (!node.cpu.has_waiting()) {
    node.fault_bits &= ~queue_bit;
    return set_overloaded(id, false);
  }
  node.dispatch =
      scheduler_.push_ahead(node.cpu.next_start(now()), id.value | Scheduler::dispatch_bit);
}

// Takes the head of the queue if it can run now. Otherwise arranges to be called again.
std::optional<Cpu::Waiting> World::take_waiting(Node& node, NodeId id) {
  const auto is_stale = [&](const Cpu::Waiting& waiting) {
    return timers_.is_stale(waiting.entry, waiting.sequence);
  };
  const std::optional<Cpu::Waiting> head =
      node.cpu.take(now(), is_stale, [&] { return slow_service(node); });
  if (!head) queue_dispatch(node, id);
  if (head && node.cpu.backlog_of(*head, now()) >= overload_wait) set_overloaded(id, true);
  return head;
}

void World::set_overloaded(NodeId id, bool is_overloaded) {
  const OccurrenceKind what = is_overloaded ? OccurrenceKind::imposed : OccurrenceKind::lifted;
  if (std::exchange(at(id).is_overloaded, is_overloaded) == is_overloaded || !watched(what)) return;
  Occurrence seen = occurrence(what, id, {});
  seen.sentence = cpu_overloaded;
  seen.target = FaultTarget::cpu;
  show(seen);
}

// The steps in progress are lost, with their records. Waiting messages find the node down.
void World::stop_cpu(Node& node, NodeId id) {
  set_overloaded(id, false);
  node.cpu.clear(now(), node.waiting);
  discard_all(node.working);
  node.dispatch = node.ordered = 0;
  node.fault_bits &= ~queue_bit;
}

// --- Costs ---------------------------------------------------------------------------------------

void World::charge_message(Node& node, Activity activity, PayloadRef payload, Cpu::Work work) {
  node.cpu.charge_message(bill_of(node), activity, work, pools_[payload].message_name(payload.slot),
                          size_of(payload));
}

void World::refuse(Node& node, NodeId id, const Event& event, StepContext& context) {
  node.process->refuse(event.payload, context);
  handler_watch_.leave();
  pools_[event.payload].release(event.payload.slot);
  ++node.usage.refused;
  ++counters_.refused;
  release_ahead(id, last_event());
  if (node.cpu.has_costs()) node.cpu.pay_refusal(bill_of(node), now());
}

// A fact says what the handler has seen and done, and checks compare its time with the clocks that
// the handler read. So facts wait only for records, as they do without a CPU.
void World::state_early(Node& node, NodeId id, EventId step) {
  Effects early;
  std::swap(early.facts, effects_.facts_ahead);
  release(id, early, step, state_);
  if (effects_.records == 0 && node.held.empty() && node.ordered == 0) {
    state(id, effects_, effects_.facts.size(), step, state_);
    effects_.facts.clear();
  }
  node.ordered += effects_.records > 0 || !effects_.facts.empty();
}

// Charges the current step, and holds its effects until it ends. Returns false if it ends now.
bool World::occupy(Node& node, NodeId id, EventId step) {
  for (const auto* sends : {&effects_.ahead, &effects_.sends}) {
    for (const Outgoing& outgoing : *sends) {
      const bool replies = outgoing.payload.type == Pools::answer_type;
      if (outgoing.to != id)
        charge_message(node, Activity::sending, outgoing.payload,
                       replies ? Cpu::Work::reply : Cpu::Work::message);
    }
  }
  for (const auto* facts : {&effects_.facts_ahead, &effects_.facts}) {
    if (!facts->empty()) node.cpu.charge_commands(bill_of(node), *facts);
  }
  const Time end = node.cpu.end_step(now());
  if (end == now() && node.working.empty()) return false;
  if (watcher_.states) {
    state_.clear();
    serialise_state(node);
  }
  state_early(node, id, step);
  const std::uint32_t slot = held_.acquire();
  Held& held = held_[slot];
  held.effects.swap_pending(effects_);
  held.step = step;
  held.state = state_;
  node.working.push(slot);
  scheduler_.schedule(
      end, {.kind = Kind::finished, .node = id, .incarnation = node.incarnation, .cause = step});
  return true;
}

// Steps end in order, so this is the oldest. Its effects become those of the current step again.
EventId World::resume_step(Node& node, NodeId id) {
  SIM_ASSERT(!node.working.empty(), "a step ends once");
  const std::uint32_t slot = node.working.front();
  node.working.pop();
  Held& held = held_[slot];
  const EventId step = held.step;
  effects_.clear();
  held.effects.swap_pending(effects_);
  node.ordered -= effects_.records > 0 || !effects_.facts.empty();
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
