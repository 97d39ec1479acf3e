// The events of CPUs; see cpu.h. A handler runs when its step begins, because only then is its cost
// known. The step's records and messages then wait until the cost is paid.
#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/kernel/world.h"

namespace ballast {

// --- The queue -----------------------------------------------------------------------------------

Cpu::Work World::work_of(const Event& event) {
  if (event.payload.type != Pools::request_type)
    return at(event.from).is_client ? Cpu::Work::request : Cpu::Work::message;
  const bool reads = pools_.requests()[event.payload.slot].command.operation == Operation::read;
  return reads ? Cpu::Work::read_request : Cpu::Work::request;
}

// Whether a timer or a message has to wait: its node is paused, or is busy with earlier ones.
bool World::defer_if_busy(Machine& node, std::uint32_t entry) {
  if (node.is_paused()) {
    node.defer(entry);
    return true;
  }
  if (node.can_begin_step(now()) || !node.is_up()) return false;
  if (Scheduler::is_timer(entry)) {
    node.wait_for_core({Cpu::Work::timer, entry, timers_.of_entry(entry).sequence, now()},
                       scheduler_);
  } else {
    node.wait_for_core({work_of(scheduler_.event(entry)), entry, 0, now()}, scheduler_);
  }
  return true;
}

void World::queue_dispatch(Machine& node, NodeId id) {
  if (!node.queue_dispatch(scheduler_)) set_overloaded(id, false);
}

void World::set_overloaded(NodeId id, bool is_overloaded) {
  const OccurrenceKind what = is_overloaded ? OccurrenceKind::imposed : OccurrenceKind::lifted;
  if (!at(id).set_overloaded(is_overloaded) || !watched(what)) return;
  Occurrence seen = occurrence(what, id, {});
  seen.sentence = cpu_overloaded;
  seen.target = FaultTarget::cpu;
  show(seen);
}

// --- Costs ---------------------------------------------------------------------------------------

void World::charge_message(Machine& node, Activity activity, PayloadRef payload, Cpu::Work work) {
  node.cpu.charge_message(node.cpu_bill(), activity, work,
                          pools_[payload].message_name(payload.slot),
                          message_bytes(pools_, machines_, payload));
}

void World::refuse(Machine& node, NodeId id, const Event& event, StepContext& context) {
  node.process->refuse(event.payload, refusal(node, id), context);
  handler_watch_.leave();
  pools_[event.payload].release(event.payload.slot);
  ++node.usage.refused;
  ++counters_.refused;
  release_ahead(id, last_event());
  if (node.cpu.has_costs()) node.cpu.pay_refusal(node.cpu_bill(), now());
}

// A fact says what the handler has seen and done, and checks compare its time with the clocks that
// the handler read. So facts wait only for records, as they do without a CPU.
void World::publish_facts_early(Machine& node, NodeId id, EventId step) {
  publish_facts(id, effects_.facts_ahead, step, state_);
  effects_.facts_ahead.clear();
  if (effects_.records == 0 && !node.must_hold_facts()) {
    publish_facts(id, effects_.facts, step, state_);
    effects_.facts.clear();
  }
}

// Charges the current step, and holds its effects until it ends. Returns false if it ends now.
bool World::occupy_cpu(Machine& node, NodeId id, EventId step) {
  for (const auto* sends : {&effects_.ahead, &effects_.sends}) {
    for (const Outgoing& outgoing : *sends) {
      const bool replies = outgoing.payload.type == Pools::answer_type;
      if (outgoing.to != id)
        charge_message(node, Activity::sending, outgoing.payload,
                       replies ? Cpu::Work::reply : Cpu::Work::message);
    }
  }
  for (const auto* facts : {&effects_.facts_ahead, &effects_.facts}) {
    if (!facts->empty()) node.cpu.charge_commands(node.cpu_bill(), *facts);
  }
  const Time end = node.cpu.end_step(now());
  if (end == now() && !node.has_running_steps()) return false;
  if (attached_.wants_states) {
    state_.clear();
    attached_.write_state(node, state_);
  }
  publish_facts_early(node, id, step);
  node.hold_until(end, step, effects_, held_steps_, scheduler_).state = state_;
  return true;
}

// Steps end in order, so this is the oldest. Its effects become those of the current step again.
EventId World::resume_step(Machine& node, NodeId id) {
  const EventId step = node.finish_oldest(effects_, state_, held_steps_);
  begin_event(OccurrenceKind::finished, id, step.value);
  if (watched(OccurrenceKind::finished)) {
    Occurrence seen = occurrence(OccurrenceKind::finished, id, step);
    seen.state = state_;
    show(seen);
  }
  return step;
}

}  // namespace ballast
