#include "sim/kernel/machine.h"

#include <bit>

#include "sim/base/assert.h"
#include "sim/protocol/goal.h"

namespace ballast {

namespace {

void discard_steps(Ring<std::uint32_t>& steps, HeldSteps& pool, Pools& payloads) {
  for (; !steps.empty(); steps.pop()) {
    Effects& effects = pool[steps.front()].effects;
    discard_messages(effects, payloads);
    effects.clear();
    pool.release(steps.front());
  }
}

}  // namespace

void discard_messages(const Effects& effects, Pools& pools) {
  for (const auto* sends : {&effects.sends, &effects.ahead}) {
    for (const Outgoing& outgoing : *sends) {
      pools[outgoing.payload].release(outgoing.payload.slot);
    }
  }
}

Machine::Machine(NodeId node, NodeSettings settings, std::unique_ptr<Process> hosted,
                 std::uint64_t seed)
    : id(node),
      is_client(settings.is_client),
      name(std::move(settings.name)),
      disk(std::move(settings.disk)),
      nic(settings.nic),
      clock{settings.clock},
      process(std::move(hosted)),
      configured_drift_ppb_(settings.clock.drift_ppb()) {
  if (settings.cpu) {
    flags_ |= cpu_costs_flag;
    cpu = Cpu(std::move(settings.cpu));
  }
  seed_streams(seed);
}

void Machine::seed_streams(std::uint64_t seed) {
  choices = Stream(seed, Purpose::choice, id.value);
  disk.reseed(Stream(seed, Purpose::flush, id.value));
  cpu.reseed(Stream(seed, Purpose::cpu, id.value));
}

void Machine::reseed(std::uint64_t seed) {
  seed_streams(seed);
  process->reseed(seed);
  conditions.reseed(seed);
}

void Machine::count_goals(std::uint64_t reached_bits) {
  if (goals_reached.empty()) goals_reached.resize(max_goals);
  for (; reached_bits != 0; reached_bits &= reached_bits - 1)
    ++goals_reached[static_cast<std::size_t>(std::countr_zero(reached_bits))];
}

std::int64_t Machine::target_drift_ppb() const {
  const auto* drift = conditions.newest<condition::Drift>();
  return drift == nullptr ? configured_drift_ppb_ : std::get<condition::Drift>(drift->what).ppb;
}

// --- The process ---------------------------------------------------------------------------------

void Machine::start() {
  SIM_ASSERT(!is_up_, "a node starts only while it is down");
  SIM_ASSERT(!is_paused() && is_settled(), "nothing of an earlier incarnation is left");
  is_up_ = true;
  incarnation_ = incarnation_.next();
  cancel_restart();
}

void Machine::inform_process(Timers& timers, Scheduler& scheduler) {
  process->set_load(conditions.load());
  const Time monotonic = clock.monotonic(clock.local(scheduler.now()));
  if (const auto timer = process->degrade(conditions.degradation(), monotonic))
    timers.expire_now(id, *timer, scheduler);
}

void Machine::stop(CrashStyle style) {
  is_up_ = false;
  is_stopping_ = false;
  refuses_connections_ = style.refuses;
  pause_depth_ = 0;
  flags_ &= ~paused_flag;
}

// Events that waited for a pause, the CPU or a stalled disk now find the node down.
void Machine::requeue_after_crash(Scheduler& scheduler) {
  for (const std::uint32_t entry : std::exchange(deferred_, {})) {
    if (!Scheduler::is_timer(entry)) scheduler.push(scheduler.now(), entry);
  }
  for (const std::uint32_t slot : std::exchange(stalled_flushes_, {}))
    scheduler.push(scheduler.now(), slot);
}

std::string Machine::lose_power(const Disk::Journal& journal, Time now, const Stream& draws) {
  refuses_connections_ = false;
  nic.lose_power(now);
  return disk.lose_power(journal, clock.monotonic(clock.local(now)), draws);
}

void Machine::begin_stop(Duration grace, std::optional<Duration> down, EventId cause,
                         Scheduler& scheduler) {
  const auto schedule = [&](Duration delay, ScheduledEvent::Kind kind) {
    scheduler.schedule(saturating_add(scheduler.now(), delay),
                       {.kind = kind, .node = id, .incarnation = incarnation_, .cause = cause});
  };
  if (!std::exchange(is_stopping_, true)) schedule({}, ScheduledEvent::Kind::sigterm);
  schedule(grace, ScheduledEvent::Kind::sigkill);
  downtime_after_stop_ = down;
}

void Machine::restart_after(Duration down, EventId cause, Scheduler& scheduler) {
  has_restart_queued_ = true;
  scheduler.schedule(saturating_add(scheduler.now(), down), {.kind = ScheduledEvent::Kind::restart,
                                                             .node = id,
                                                             .incarnation = incarnation_,
                                                             .cause = cause});
}

void Machine::cancel_restart() {
  has_restart_queued_ = false;
  restart_condition_ = 0;
}

void Machine::pause() {
  ++pause_depth_;
  flags_ |= paused_flag;
}

void Machine::resume() {
  SIM_ASSERT(is_up_, "a crash ends every pause");
  SIM_ASSERT((flags_ & paused_flag) != 0, "the flags show a pause");
  if (--pause_depth_ == 0) flags_ &= ~paused_flag;
}

void Machine::requeue_deferred(Scheduler& scheduler, Timers& timers) {
  for (const std::uint32_t entry : std::exchange(deferred_, {})) {
    if (Scheduler::is_timer(entry)) {
      timers.requeue(entry, scheduler);
    } else {
      scheduler.push_ahead(scheduler.now(), entry);
    }
  }
}

// --- The CPU -------------------------------------------------------------------------------------

bool Machine::queue_dispatch(Scheduler& scheduler) {
  if (!cpu.has_waiting()) {
    flags_ &= ~cpu_queue_flag;
    return false;
  }
  dispatch_sequence_ =
      scheduler.push_ahead(cpu.next_start(scheduler.now()), id.value | Scheduler::dispatch_bit);
  return true;
}

std::optional<Cpu::Waiting> Machine::take_waiting(Time now, const Timers& timers,
                                                  NodeFaultCounts& counts) {
  const auto is_stale = [&](const Cpu::Waiting& waiting) {
    return timers.is_stale(waiting.entry, waiting.sequence);
  };
  const auto delay = [&] { return conditions.draw_step_delay(cpu.has_costs(), counts); };
  return cpu.take(now, is_stale, delay);
}

void Machine::stop_cpu(Time now, HeldSteps& pool, Pools& payloads) {
  cpu.clear(now, deferred_);
  discard_steps(running_, pool, payloads);
  dispatch_sequence_ = 0;
  running_with_records_or_facts_ = 0;
  flags_ &= ~cpu_queue_flag;
}

// --- The disk ------------------------------------------------------------------------------------

const Distribution& Machine::flush_time() const {
  const auto* slow = conditions.newest<condition::SlowFlush>();
  return slow == nullptr ? disk.spec().flush : std::get<condition::SlowFlush>(slow->what).flush;
}

const Distribution* Machine::next_flush_time(NodeFaultCounts& counts) const {
  if (conditions.holds<condition::LyingFlush>()) return nullptr;
  counts.flushes_slowed += conditions.holds<condition::SlowFlush>();
  return &flush_time();
}

void Machine::await_flush(std::size_t steps, const HeldSteps& pool, Scheduler& scheduler) {
  steps_in_flush_ = steps;
  scheduler.schedule(disk.flush_due(), flush_event(pool));
}

void Machine::flush_next(const HeldSteps& pool, Scheduler& scheduler, NodeFaultCounts& counts) {
  SIM_ASSERT(pool[unflushed_.front()].effects.records > 0, "a flush begins for a step that wrote");
  std::uint64_t bytes = 0;
  std::size_t steps = 0;
  for (; steps < unflushed_.size(); ++steps) {
    const HeldStep& held = pool[unflushed_[steps]];
    if (steps > 0 && held.effects.records > 0 && !disk.spec().group_commit) break;
    bytes += held.record_bytes;
  }
  begin_flush(scheduler.now(), bytes, counts);
  await_flush(steps, pool, scheduler);
}

void Machine::reschedule_flush(const HeldSteps& pool, Scheduler& scheduler,
                               NodeFaultCounts& counts) {
  if (unflushed_.empty() || disk.flush_due() <= scheduler.now()) return;
  if (!disk.retime_flush(scheduler.now(), next_flush_time(counts))) return;
  ++flush_generation_;
  await_flush(steps_in_flush_, pool, scheduler);
}

void Machine::requeue_stalled_flushes(Scheduler& scheduler) {
  for (const std::uint32_t slot : std::exchange(stalled_flushes_, {}))
    scheduler.push_ahead(scheduler.now(), slot);
}

void Machine::discard_unflushed(HeldSteps& pool, Pools& payloads) {
  discard_steps(unflushed_, pool, payloads);
}

}  // namespace ballast
