#include "sim/kernel/world.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/cancellation.h"
#include "sim/base/work_meter.h"

namespace ballast {

namespace {

// A request that is sent twice is one payload with two references.
void count_double_submits(const std::vector<Outgoing>& sends, NodeFaultCounts& counts) {
  for (std::size_t i = 1; i < sends.size(); ++i) {
    const PayloadRef a = sends[i - 1].payload;
    const PayloadRef b = sends[i].payload;
    const bool same = a.type == b.type && a.slot == b.slot;
    counts.submitted_twice += same && a.type == Pools::request_type;
  }
}

// Takes an event that is meant for one incarnation of a process, and returns whether to execute it
// now. The event is dropped if that incarnation has ended.
bool take_for_process(Machine& node, std::uint32_t slot, Scheduler& scheduler,
                      bool waits_if_paused) {
  const bool is_running = node.runs(scheduler.event(slot).incarnation);
  if (is_running && node.is_paused() && waits_if_paused) {
    node.defer(slot);
    return false;
  }
  scheduler.release(slot);
  return is_running;
}

}  // namespace

// Releases facts before messages, so that checkers know the facts before a receiver acts on them.
[[gnu::always_inline]] inline void World::release(NodeId id, const Effects& effects, EventId step,
                                                  const std::string& state_after) {
  if (!effects.facts.empty()) publish_facts(id, effects.facts, step, state_after);
  if (!effects.sends.empty()) send_messages(id, effects, step, state_after);
  if (effects.exits) schedule_exit(id, step);
}

// --- Events --------------------------------------------------------------------------------------

bool World::step(Time limit) try {
  constexpr std::uint32_t steps_per_poll = 64;
  const bool is_poll_due = ++steps_ % steps_per_poll == 0;
  if (is_poll_due || is_cancellation_urgent.load(std::memory_order_relaxed)) [[unlikely]] {
    if (is_poll_due) count_work(steps_per_poll);
    throw_if_cancelled();
  }
  EventQueue::Popped next;
  while (scheduler_.pop(limit, next)) {
    const bool executed = next.slot < Scheduler::dispatch_bit
                              ? execute(next.slot, /*has_waited=*/false)
                          : next.slot >= Scheduler::timer_bit
                              ? fire(next.slot, next.sequence, /*has_waited=*/false)
                              : dispatch({next.slot & ~Scheduler::dispatch_bit}, next.sequence);
    if (executed) return true;
  }
  return false;
} catch (const Cancelled&) {
  handler_watch_.leave();  // The handler of a program is cancelled while it waits for the answer.
  throw;
}

// Begins the next step that waits for a CPU. Returns whether an event was executed.
[[gnu::noinline]] bool World::dispatch(NodeId id, std::uint64_t sequence) {
  Machine& node = at(id);
  if (!node.accept_dispatch(sequence)) return false;
  const std::optional<Cpu::Waiting> head = node.take_waiting(now(), timers_, counters_.node_faults);
  if (!head) {
    queue_dispatch(node, id);
    return false;
  }
  if (node.cpu.backlog_of(*head, now()) >= overload_wait) set_overloaded(id, true);
  const bool executed = Scheduler::is_timer(head->entry)
                            ? fire(head->entry, head->sequence, /*has_waited=*/true)
                            : execute(head->entry, /*has_waited=*/true);
  queue_dispatch(node, id);
  return executed;
}

// Returns whether the timer fired. The entry may be stale, or the node may be paused or busy.
[[gnu::always_inline]] inline bool World::fire(std::uint32_t entry, std::uint64_t sequence,
                                               bool has_waited) {
  const Timers::Timer& timer = timers_.of_entry(entry);
  if (!timers_.handle_popped(entry, sequence, scheduler_)) return false;
  Machine& node = at(timer.node);
  if (node.may_delay_events() && !has_waited && defer_if_busy(node, entry)) return false;
  SIM_ASSERT(node.is_up() && !node.is_paused(), "only a running node sees its timer fire");
  timers_.disarm(entry);
  ++counters_.timers;
  const NodeId id = timer.node;
  const EventId event = begin_event(OccurrenceKind::fired, id, timer.kind);
  if (timer.key != 0) fingerprint_.fold(timer.key);
  if (watched(OccurrenceKind::fired)) {
    capture_state(node);
    Occurrence seen = occurrence(OccurrenceKind::fired, id, timer.cause);
    seen.timer = timer.kind;
    seen.timer_key = timer.key;
    seen.state = state_;
    show(seen);
  }
  StepContext context = begin_step(node, id, event);
  context.timer_key = timer.key;
  node.process->fire(timer.kind, context);
  finish_step(node, id, event);
  return true;
}

// Returns whether an event was executed.
[[gnu::always_inline]] inline bool World::execute(std::uint32_t slot, bool has_waited) {
  // A new event may take its place once it is released.
  const Event& event = scheduler_.event(slot);
  Machine& node = at(event.node);
  switch (event.kind) {
    case Kind::deliver: {
      // A message that waits at a paused or busy node has already left the link.
      const bool cut = !event.incarnation && event.from != event.node &&
                       messaging_.network().is_cut(event.from, event.node);
      if (!cut && !event.incarnation &&
          messaging_.hold_if_clogged(event.from, event.node, slot, counters_))
        return false;
      Arrival arrival = cut ? Arrival::cut : has_waited ? Arrival::handled : admit(node, event);
      if (messaging_.has_nics() && event.from != event.node && !event.connection &&
          at(event.from).nic.has_lost(event.number))
        arrival = Arrival::unsent;
      if (node.may_delay_events() && arrival == Arrival::handled && !has_waited &&
          defer_if_busy(node, slot)) {
        if (!event.incarnation) scheduler_.event(slot).incarnation = node.incarnation();
        return false;
      }
      deliver(event, arrival);
      scheduler_.release(slot);
      break;
    }
    case Kind::flushed:
      if (node.is_stale_flush(event)) {
        scheduler_.release(slot);
        return false;
      }
      if (node.is_paused()) {
        node.defer(slot);
        return false;
      }
      if (node.conditions.holds<condition::Stall>()) {
        node.stall_flush(slot);
        ++counters_.node_faults.flushes_stalled;
        return false;
      }
      scheduler_.release(slot);
      flush_completed(node.id);
      break;
    case Kind::finished:
      if (!take_for_process(node, slot, scheduler_, /*waits_if_paused=*/true)) return false;
      write_ahead(node, node.id, resume_step(node, node.id));
      break;
    case Kind::restart:
      scheduler_.release(slot);
      if (!node.awaits_restart(event.incarnation)) return false;
      restart(node.id);
      break;
    case Kind::sigterm:
    case Kind::exit:
    case Kind::sigkill:
      return continue_stop(slot);
    case Kind::packet:
      return messaging_.handle_packet(event_context(), slot);
    case Kind::converge: {
      scheduler_.release(slot);
      const std::uint64_t before = counters_.events;
      converge(now());
      return counters_.events > before;
    }
  }
  return true;
}

[[gnu::always_inline]] inline World::Arrival World::admit(const Machine& node, const Event& event) {
  const bool can_refuse = event.payload.type == Pools::request_type;
  if (!can_refuse && !node.has_cpu_queue()) return Arrival::handled;
  if (!node.is_up() || node.is_paused() || event.from == event.node) return Arrival::handled;
  if (can_refuse) {
    return refusal(node, event.node) ? Arrival::refused : Arrival::handled;
  }
  // TCP keeps a message until the process reads it.
  return event.connection || node.cpu.has_room(work_of(event)) ? Arrival::handled
                                                               : Arrival::overflow;
}

[[gnu::always_inline]] inline void World::deliver(const Event& event, Arrival arrival) {
  const NodeId id = event.node;
  Machine& node = at(id);
  const EventId number = begin_event(OccurrenceKind::received, id, event.number);
  const bool gone = arrival == Arrival::unsent || !node.is_up() ||
                    (event.incarnation && event.incarnation != node.incarnation());
  if (gone || arrival == Arrival::cut || arrival == Arrival::overflow) {
    const DropReason reason = arrival == Arrival::cut ? DropReason::cut
                              : gone                  ? DropReason::down
                                                      : DropReason::overflow;
    if (!event.incarnation && arrival == Arrival::handled && node.refuses_connections())
      messaging_.refuse_datagram(event_context(), event.from, id, event.payload);
    Messaging::drop(event_context(), event.from, id, event.payload, event.number, reason,
                    event.cause);
    return;
  }
  SIM_ASSERT(!node.is_paused(), "a paused node receives nothing");
  if (interceptor_ && event.payload.type == Pools::request_type &&
      interceptor_->intercepts(request_of(pools_, event.payload), number)) {
    return answer_intercepted(event);
  }
  ++counters_.received;
  last_sender_ = event.from;
  if (watched(OccurrenceKind::received) ||
      (attached_.wants_requests && event.payload.type <= Pools::answer_type)) {
    capture_state(node);
    Occurrence seen = occurrence(OccurrenceKind::received, id, event.cause);
    seen.peer = event.from;
    seen.payload = event.payload;
    seen.message = event.number;
    seen.state = state_;
    show(seen);
  }
  StepContext context = begin_step(node, id, number);
  if (arrival == Arrival::refused) return refuse(node, id, event, context);
  if (event.payload.type == Pools::request_type) {
    ++node.usage.requests;
    if (node.nic.has_limit()) messaging_.tcp().note_request(id, number);
  }
  if (node.has_cpu_costs() && event.from != id) {
    charge_message(node, Activity::receiving, event.payload, work_of(event));
  }
  context.connection = event.connection;
  node.process->deliver(event.from, event.payload, context);
  pools_[event.payload].release(event.payload.slot);
  finish_step(node, id, number);
}

// Releases the oldest waiting effects. Each step that a flush covers has an event of its own, so
// that a crash can fall between any two.
void World::flush_completed(NodeId id) {
  announce(OccurrenceKind::flushed, id);
  Machine& node = at(id);
  const std::uint32_t slot = node.take_flushed();
  HeldStep& held = held_steps_[slot];
  node.disk.report_durable(journal_of(node), held.journal_size,
                           node.conditions.holds<condition::LyingFlush>());
  begin_event(OccurrenceKind::flushed, id, held.journal_size);
  if (watched(OccurrenceKind::flushed)) {
    Occurrence seen = occurrence(OccurrenceKind::flushed, id, held.step);
    seen.state = held.state;
    show(seen);
  }
  release(id, held.effects, held.step, held.state);
  held.effects.clear();
  held_steps_.release(slot);
  if (node.continue_flush(held_steps_, scheduler_)) return;
  node.process->see_flush(now() - node.disk.flush_begun());
  if (node.unflushed().empty()) return;
  ++counters_.flushes;
  node.flush_next(held_steps_, scheduler_, counters_.node_faults);
}

void World::start(NodeId id) {
  announce(OccurrenceKind::booted, id);
  Machine& node = at(id);
  node.start();
  node.inform_process(timers_, scheduler_);
  const EventId event = begin_event(OccurrenceKind::booted, id, node.incarnation().value);
  StepContext context = begin_step(node, id, event);
  node.process->start(context);
  if (watched(OccurrenceKind::booted)) {
    capture_state(node);
    Occurrence seen = occurrence(OccurrenceKind::booted, id, {});
    seen.state = state_;
    show(seen);
  }
  finish_step(node, id, event);
}

// Returns whether an event was executed. A signal does not wait in the CPU's queue.
[[gnu::noinline]] bool World::continue_stop(std::uint32_t slot) {
  const Event event = scheduler_.event(slot);
  Machine& node = at(event.node);
  if (!take_for_process(node, slot, scheduler_, event.kind != Kind::sigkill)) return false;
  if (event.kind == Kind::sigterm) {
    const EventId step = begin_event(OccurrenceKind::imposed, node.id, event.incarnation.value);
    event_context().show_command(node.id, sigterm_command);
    StepContext context = begin_step(node, node.id, step);
    if (node.process->stop(context)) {
      finish_step(node, node.id, step);
      return true;
    }
    handler_watch_.leave();
  }
  end_stop(node, event.kind);
  return true;
}

// --- Steps ---------------------------------------------------------------------------------------

[[gnu::always_inline]] inline StepContext World::begin_step(Machine& node, NodeId id,
                                                            EventId event) {
  effects_.clear();
  handler_watch_.enter(id, event);
  counters_.node_faults.clocks_frozen += node.has_frozen_clock();
  const Time local = node.clock.local(now());
  return {.self = id,
          .members = member_lists_[node.member_list_index],
          .local_now = node.has_frozen_clock() ? node.frozen_reading() : local,
          .choices = &node.choices,
          .pools = &pools_,
          .effects = &effects_,
          .node_count = node_count(),
          .monotonic = node.clock.monotonic(local),
          .proxy_calls = &proxy_calls_,
          .sockets = node.has_tcp() ? &messaging_.tcp() : nullptr,
          .restarts = counters_.restarts};
}

// If the step's write fails and the process handles that, takes the write back with all that waits
// for it, and continues the step with the process's handler.
void World::report_write_error(Machine& node, NodeId id, EventId step) {
  if (effects_.broken_rule || !node.process->handles_write_errors()) return;
  if (!node.conditions.refuses_write(counters_.node_faults)) return;
  event_context().show_command(id, "write_failed");
  Effects failed = std::move(effects_);
  handler_watch_.leave();
  StepContext context = begin_step(node, id, step);
  std::swap(effects_.timers, failed.timers);
  std::swap(effects_.facts_ahead, failed.facts_ahead);
  std::swap(effects_.ahead, failed.ahead);
  effects_.reached = failed.reached;
  discard(failed);
  node.process->write_failed(failed.records, context);
  if (effects_.log != nullptr) show_log(node, step);
}

// A line of a server's log may change its role, and a trace may have no other record of the step.
[[gnu::noinline]] void World::show_log(Machine& node, EventId step) {
  const std::vector<LogLine>& lines = *std::exchange(effects_.log, nullptr);
  if (!watched(OccurrenceKind::logged)) return;
  state_.clear();
  if (std::ranges::any_of(lines, &LogLine::is_notable)) capture_state(node);
  event_context().show_log(node.id, step, lines, state_);
}

[[gnu::noinline]] void World::show_state_after_step(Machine& node, EventId step) {
  capture_state(node);
  Occurrence seen = occurrence(OccurrenceKind::handled, node.id, step);
  seen.state = state_;
  show(seen);
}

[[gnu::always_inline]] inline void World::finish_step(Machine& node, NodeId id, EventId step) {
  if (effects_.log != nullptr) show_log(node, step);
  if (effects_.records > 0 && !node.conditions.empty()) report_write_error(node, id, step);
  handler_watch_.leave();
  if (node.has_tcp()) messaging_.finish_tcp_step(event_context());
  last_stepped_node_ = id;
  if (watched(OccurrenceKind::handled)) show_state_after_step(node, step);
  if (effects_.reached != 0) node.count_goals(effects_.reached);
  if (effects_.broken_rule) {
    if (!effects_.broken_rule->promise.empty()) {
      effects_.facts.swap(effects_.facts_ahead);
      publish_facts(id, effects_.facts, step, {});
    }
    discard(effects_);
    node.disk.abandon(effects_);
    fingerprint_.fold(digest(effects_.broken_rule->rule.code));
    if (watched(OccurrenceKind::assertion_failed)) {
      capture_state(node);
      Occurrence seen = occurrence(OccurrenceKind::assertion_failed, id, step);
      const BrokenRule& broken = *effects_.broken_rule;
      const std::string sentence = std::string(broken.rule.sentence) + broken.detail;
      seen.broken_rule = &broken;
      seen.sentence = sentence;
      seen.state = state_;
      show(seen);
    }
    return;
  }
  if (effects_.restart_after && restart_process(node, id)) return;
  if (node.conditions.holds<condition::DoubleSubmit>())
    count_double_submits(effects_.sends, counters_.node_faults);
  if (!effects_.timers.empty()) apply_timers(node, id, step);
  if (node.has_cpu_costs() && occupy_cpu(node, id, step)) return;
  if (attached_.wants_states) capture_state(node);
  write_ahead(node, id, step);
}

[[gnu::flatten]] void World::apply_timers(Machine& node, NodeId id, EventId step) {
  timers_.apply(id, effects_.timers, step, scheduler_, [&](Duration span) {
    return node.timer_deadline(now(), span, counters_.node_faults);
  });
}

// The write-ahead rule: a step's facts and messages leave the node only when the records of this
// step and all earlier steps are durable. A step that wrote nothing waits too, because it may refer
// to unflushed records. A crash before the flush, or a failed write, loses both the records and the
// messages.
[[gnu::always_inline]] inline void World::write_ahead(Machine& node, NodeId id, EventId step) {
  if (!effects_.ahead.empty() || !effects_.facts_ahead.empty()) release_ahead(id, step);
  if (effects_.records > 0 || !node.unflushed().empty()) {
    write(node, id, step);
  } else {
    release(id, effects_, step, state_);
  }
}

// The slow path of write_ahead(): this step writes, or earlier writes are still unflushed.
void World::write(Machine& node, NodeId id, EventId step) {
  SIM_ASSERT(node.is_up(), "only a running node writes");
  if (effects_.records > 0) {
    counters_.records += effects_.records;
    node.disk.write(journal_of(node), effects_);
    fingerprint_.fold(effects_.records_digest);
    if (watched(OccurrenceKind::persisted)) {
      Occurrence seen = occurrence(OccurrenceKind::persisted, id, step);
      seen.records = effects_.records;
      seen.replaces_journal = effects_.replacing > 0;
      show(seen);
    }
    if (!node.conditions.empty() && crash_if_write_fails(node, id, step)) return;
  } else if (effects_.facts.empty() && effects_.sends.empty() && !effects_.exits) {
    return;
  }
  const std::uint64_t bytes = effects_.record_bytes + effects_.record_padding;
  if (effects_.background_bytes > 0)
    node.disk.write_in_background(now(), effects_.background_bytes);
  if (!node.unflushed().empty()) {
    hold_for_flush(node, step).record_bytes = bytes;
    return;
  }
  node.begin_flush(now(), bytes, counters_.node_faults);
  if (node.disk.flush_due() == now() && !node.conditions.holds<condition::Stall>()) {
    node.process->see_flush({});
    node.disk.report_durable(journal_of(node), node.disk.written(),
                             node.conditions.holds<condition::LyingFlush>());
    release(id, effects_, step, state_);
    return;
  }
  hold_for_flush(node, step);
  ++counters_.flushes;
  node.await_flush(1, held_steps_, scheduler_);
}

// Releases the effects that are exempt from the write-ahead rule, before the rest of the step.
void World::release_ahead(NodeId id, EventId step) {
  Effects early;
  std::swap(early.facts, effects_.facts_ahead);
  std::swap(early.sends, effects_.ahead);
  release(id, early, step, state_);
}

// Holds the current step's effects until its records are durable.
HeldStep& World::hold_for_flush(Machine& node, EventId step) {
  HeldStep& held = node.hold_until_durable(step, effects_, held_steps_);
  // Capture the state now: an observer may ask for it when the flush completes.
  if (attached_.wants_states && state_.empty()) attached_.write_state(node, state_);
  held.state = state_;
  return held;
}

void World::send_messages(NodeId id, const Effects& effects, EventId step,
                          const std::string& state_after) {
  if (interceptor_) {
    for (const Outgoing& outgoing : effects.sends) {
      if (outgoing.payload.type == Pools::answer_type)
        interceptor_->see_answer(pools_.answers()[outgoing.payload.slot]);
    }
  }
  for (const Outgoing& outgoing : effects.sends)
    messaging_.send([this] { return event_context(); }, id, outgoing, step, state_after);
}

void World::answer_intercepted(const Event& event) {
  StepContext context = begin_step(at(event.node), event.node, last_event());
  if (const std::optional<Answer> answer = interceptor_->substitute_answer())
    context.reply(*answer, pools_.requests().path(event.payload.slot), effects_.sends);
  Messaging::drop(event_context(), event.from, event.node, event.payload, event.number,
                  DropReason::lost, event.cause);
  handler_watch_.leave();
  release(event.node, effects_, last_event(), {});
}

void World::publish_facts(NodeId id, std::span<const Fact> facts, EventId step,
                          const std::string& state_after) {
  counters_.facts += facts.size();
  for (const Fact& each : facts) fold(fingerprint_, each);
  if (facts.empty() || !watched(OccurrenceKind::stated)) return;
  Occurrence& seen = attached_.stated;
  seen.event = last_event();
  seen.cause = step;
  seen.at = now();
  seen.node = id;
  seen.incarnation = at(id).incarnation();
  seen.state = state_after;
  for (const Fact& each : facts) {
    seen.fact = &each;
    show(seen);
  }
}

// --- Inspection ----------------------------------------------------------------------------------

void World::capture_state(const Machine& node) {
  state_.clear();
  if (attached_.wants_states && attached_.observer->wants_next_state())
    attached_.write_state(node, state_);
}

void Observer::write_state(NodeId, const Process& process, std::string& state) const {
  JsonWriter w(state, state_style());
  w.begin_object();
  process.write_state(w);
  w.end_object();
}

}  // namespace ballast
