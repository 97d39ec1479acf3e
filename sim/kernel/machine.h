// One node: its hardware, its process, and the queues in which its events and steps wait.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/base/clone_ptr.h"
#include "sim/base/hash_map.h"
#include "sim/base/ring.h"
#include "sim/base/slab.h"
#include "sim/kernel/clock.h"
#include "sim/kernel/cpu.h"
#include "sim/kernel/disk.h"
#include "sim/kernel/nic.h"
#include "sim/kernel/node_conditions.h"
#include "sim/kernel/scheduler.h"
#include "sim/kernel/timers.h"

namespace ballast {

struct NodeSettings {
  std::string name;  // Output shows this name, such as "n1" or "c2".
  Clock clock;
  DiskSpec disk;
  std::uint32_t group = 0;                  // The nodes of a group may answer for each other.
  std::shared_ptr<const CpuSpec> cpu = {};  // If this is null, steps cost no time.
  NicSpec nic = {};
  bool is_client = false;  // A client's messages count as requests, whatever their type.
};

// A step whose handler has run, and whose effects wait for the CPU or for the disk.
struct HeldStep {
  Effects effects;
  EventId step;
  std::uint64_t journal_size = 0;  // The effects wait until this many records are durable.
  std::uint64_t record_bytes = 0;
  std::string state;  // See Occurrence::state.
};
// All machines share one pool, and queue the numbers of its slots.
using HeldSteps = Slab<HeldStep>;

// Releases the payloads of messages that will never be sent.
void discard_messages(const Effects& effects, Pools& pools);

// A machine decides what waits and until when. It runs no handler and knows no other node and no
// observer; that is left to the World. A message or a timer passes up to four queues:
//
//   end of a pause -> a free core -> (the handler runs) -> end of its CPU time -> a flush
//
// Invariants:
//   - A node that is down has no pause and no held steps, and its journal holds exactly its
//     durable records.
//   - Steps leave the CPU, and then the disk, in the order in which their handlers ran.
//   - A flush is under way exactly while steps wait for the disk.
//   - While events wait for a core, a dispatch is queued, unless the node is paused.
class Machine {
 public:
  Machine(NodeId node, NodeSettings settings, std::unique_ptr<Process> hosted, std::uint64_t seed);
  void reseed(std::uint64_t seed);
  void use_tcp() { has_tcp_ = true; }
  bool has_tcp() const { return has_tcp_; }
  bool has_cpu_costs() const { return (flags_ & cpu_costs_flag) != 0; }
  // If this is false, no event has to wait. Healthy nodes without costs thus need a single test.
  bool may_delay_events() const { return (flags_ | conditions.kinds()) != 0; }
  void count_goals(std::uint64_t reached_bits);

  // --- The process ---
  bool is_up() const { return is_up_; }
  Incarnation incarnation() const { return incarnation_; }
  bool runs(Incarnation incarnation) const { return is_up_ && incarnation_ == incarnation; }
  // Tells of a node that is down whether only its process has died. The machine then refuses
  // connections, whereas one without power is silent.
  bool refuses_connections() const { return refuses_connections_; }
  // Begins the next incarnation. REQUIRES that the node is down.
  void start();
  // Tells the process what the present conditions do to its load and to its work.
  void inform_process(Timers& timers, Scheduler& scheduler);
  // Begins a crash. The caller then empties the queues with stop_cpu(), discard_unflushed() and
  // requeue_after_crash(), and tells observers in between.
  void stop(CrashStyle style);
  void requeue_after_crash(Scheduler& scheduler);
  // Returns what the files have lost, in words; see Process::lose_power().
  std::string lose_power(const Disk::Journal& journal, Time now, const Stream& draws);

  // --- A graceful stop, which lasts until the process ends ---
  bool is_stopping() const { return is_stopping_; }
  // With `down`, the node restarts by itself that long after its end. A second stop sends no second
  // signal, and the earlier deadline holds.
  void begin_stop(Duration grace, std::optional<Duration> down, EventId cause,
                  Scheduler& scheduler);
  std::optional<Duration> downtime_after_stop() const { return downtime_after_stop_; }

  // --- Automatic restarts. Any other start or crash cancels them. ---
  void restart_after(Duration down, EventId cause, Scheduler& scheduler);
  bool awaits_restart(Incarnation crashed) const {
    return !is_up_ && incarnation_ == crashed && has_restart_queued_;
  }
  void restart_when_lifted(std::uint64_t condition) { restart_condition_ = condition; }
  bool awaits_lifting_of(std::uint64_t condition) const { return restart_condition_ == condition; }
  void cancel_restart();

  // --- Pauses, which nest ---
  std::uint32_t pause_depth() const { return pause_depth_; }
  bool is_paused() const { return pause_depth_ > 0; }
  void pause();
  // REQUIRES is_paused().
  void resume();
  // Keeps an entry of the Scheduler until requeue_deferred().
  void defer(std::uint32_t entry) { deferred_.push_back(entry); }
  bool has_deferred() const { return !deferred_.empty(); }
  void requeue_deferred(Scheduler& scheduler, Timers& timers);

  // --- The clock ---
  bool has_frozen_clock() const { return conditions.holds<condition::FrozenClock>(); }
  // Call this before FrozenClock is added. A clock that is frozen already keeps its reading.
  void freeze_clock(Time now) { frozen_reading_ = local_time(now); }
  Time frozen_reading() const { return frozen_reading_; }
  Time local_time(Time now) const {
    return has_frozen_clock() ? frozen_reading_ : clock.local(now);
  }
  // The drift that the clock should have under the present conditions.
  std::int64_t target_drift_ppb() const;
  // The true time at which a timer fires that is set now, for a span of the local clock.
  [[gnu::always_inline]] Time timer_deadline(Time now, Duration span, NodeFaultCounts& counts) {
    const Time deadline = saturating_add(now, clock.true_span(span));
    if (!conditions.holds<condition::LateTimers>()) return deadline;
    return saturating_add(deadline, conditions.draw_timer_delay(counts));
  }

  // --- Events that wait for a core ---
  bool has_cpu_queue() const { return (flags_ & cpu_queue_flag) != 0; }
  // Why admission control turns away a request that arrives now; empty if it does not.
  FailureCause refusal(Time now, std::uint64_t tcp_backlog) const {
    if (!cpu.has_room(Cpu::Work::request)) return cpu_queue_full;
    if (nic.is_backlogged(now, tcp_backlog)) return nic_backlogged;
    return process->overload(cpu.waiting_requests());
  }
  static inline const FailureCause cpu_queue_full{FailureReason::queue_full, "cpu.queue"};
  static inline const FailureCause nic_backlogged{FailureReason::queue_full, "nic.backlog"};
  bool can_begin_step(Time now) const {
    return !cpu.has_waiting() && !conditions.holds<condition::SlowSteps>() &&
           cpu.has_free_core(now);
  }
  void wait_for_core(const Cpu::Waiting& waiting, Scheduler& scheduler) {
    cpu.enqueue(waiting);
    flags_ |= cpu_queue_flag;
    if (dispatch_sequence_ == 0) queue_dispatch(scheduler);
  }
  // A dispatch looks at the head of the queue as soon as it can run, before other events of that
  // instant. Returns false, and queues none, if nothing waits.
  bool queue_dispatch(Scheduler& scheduler);
  // Returns false if the node is paused, or if a crash or a later dispatch has made this one stale.
  bool accept_dispatch(std::uint64_t sequence) {
    if (dispatch_sequence_ != sequence) return false;
    dispatch_sequence_ = 0;
    return !is_paused();
  }
  // Takes the head of the queue if it can run now.
  std::optional<Cpu::Waiting> take_waiting(Time now, const Timers& timers, NodeFaultCounts& counts);
  // Returns whether this is a change; see cpu_overloaded.
  bool set_overloaded(bool is_overloaded) {
    return std::exchange(is_overloaded_, is_overloaded) != is_overloaded;
  }

  // --- Steps that wait for the end of their CPU time ---
  Cpu::Bill cpu_bill() { return {usage.cpu, conditions.cost_factor()}; }
  bool has_running_steps() const { return !running_.empty(); }
  // Whether new facts would overtake the records or facts of an earlier step.
  bool must_hold_facts() const { return !unflushed_.empty() || running_with_records_or_facts_ > 0; }
  // Takes the pending effects, and schedules the step's end.
  [[gnu::always_inline]] HeldStep& hold_until(Time end, EventId step, Effects& effects,
                                              HeldSteps& pool, Scheduler& scheduler) {
    running_with_records_or_facts_ += effects.records > 0 || !effects.facts.empty();
    const std::uint32_t slot = pool.acquire();
    HeldStep& held = pool[slot];
    held.effects.swap_pending(effects);
    held.step = step;
    running_.push(slot);
    scheduler.schedule(end, {.kind = ScheduledEvent::Kind::finished,
                             .node = id,
                             .incarnation = incarnation_,
                             .cause = step});
    return held;
  }
  // Gives back the effects and the state of the oldest running step, and returns its event.
  [[gnu::always_inline]] EventId finish_oldest(Effects& effects, std::string& state,
                                               HeldSteps& pool) {
    SIM_ASSERT(!running_.empty(), "a step ends once");
    const std::uint32_t slot = running_.front();
    running_.pop();
    HeldStep& held = pool[slot];
    effects.clear();
    held.effects.swap_pending(effects);
    running_with_records_or_facts_ -= effects.records > 0 || !effects.facts.empty();
    state = held.state;
    const EventId step = held.step;
    pool.release(slot);
    return step;
  }
  // The running steps are lost, with their records. Waiting messages will find the node down.
  void stop_cpu(Time now, HeldSteps& pool, Pools& payloads);

  // --- Steps that wait for a flush ---
  // The slots of these steps in the pool, oldest first.
  const Ring<std::uint32_t>& unflushed() const { return unflushed_; }
  // Whether the node has records that are not durable yet.
  bool is_writing() const { return is_up_ && process->journal_size() > disk.durable(); }
  // Whether none of the node's facts and messages wait for its CPU or for a flush.
  bool is_settled() const { return unflushed_.empty() && running_.empty(); }
  // How long a flush takes under the present conditions.
  const Distribution& flush_time() const;
  // Takes the step's facts and messages, until all that is written so far is durable.
  [[gnu::always_inline]] HeldStep& hold_until_durable(EventId step, Effects& effects,
                                                      HeldSteps& pool) {
    // A step without records needs no more than the flush of the steps before it.
    if (effects.records == 0 && steps_in_flush_ == unflushed_.size()) ++steps_in_flush_;
    const std::uint32_t slot = pool.acquire();
    HeldStep& held = pool[slot];
    // Swapping keeps the capacity of the vectors.
    held.effects.facts.swap(effects.facts);
    held.effects.sends.swap(effects.sends);
    held.effects.facts_before.swap(effects.facts_before);
    held.effects.records = effects.records;
    held.effects.exits = effects.exits;
    held.step = step;
    held.journal_size = disk.written();
    unflushed_.push(slot);
    return held;
  }
  // Starts the idle disk. Unless the flush ends at once, await_flush() must follow.
  void begin_flush(Time now, std::uint64_t bytes, NodeFaultCounts& counts) {
    usage.disk += disk.begin_flush(now, bytes, next_flush_time(counts));
  }
  // Schedules the end of the flush, which covers this many of the oldest steps.
  void await_flush(std::size_t steps, const HeldSteps& pool, Scheduler& scheduler);
  // Begins the flush of steps that wrote during the last one. With group commit it covers them all.
  void flush_next(const HeldSteps& pool, Scheduler& scheduler, NodeFaultCounts& counts);
  // A slow disk has recovered, so its flush must not delay the node long after the fault has ended.
  void reschedule_flush(const HeldSteps& pool, Scheduler& scheduler, NodeFaultCounts& counts);
  // A crash or reschedule_flush() leaves a stale event in the queue.
  bool is_stale_flush(const ScheduledEvent& event) const {
    return !runs(event.incarnation) || flush_generation_ != event.number;
  }
  // Keeps the event of a flush while the condition Stall holds.
  void stall_flush(std::uint32_t slot) { stalled_flushes_.push_back(slot); }
  void requeue_stalled_flushes(Scheduler& scheduler);
  // Returns the slot of the oldest step. The caller releases it, and calls continue_flush().
  std::uint32_t take_flushed() {
    SIM_ASSERT(!unflushed_.empty(), "each flush has effects that wait for it");
    const std::uint32_t slot = unflushed_.front();
    unflushed_.pop();
    return slot;
  }
  // Queues the event for the next step of the completed flush. Returns whether there is one.
  bool continue_flush(const HeldSteps& pool, Scheduler& scheduler) {
    if (--steps_in_flush_ == 0) return false;
    scheduler.push_ahead(scheduler.now(), scheduler.store(flush_event(pool)));
    return true;
  }
  void discard_unflushed(HeldSteps& pool, Pools& payloads);

  // --- The parts, which keep their own invariants ---
  NodeId id;
  bool is_client = false;
  std::string name;
  Disk disk;
  Cpu cpu;
  Nic nic;
  Usage usage;
  // Counts how often each goal of the algorithm was reached. It is empty until the first one is.
  std::vector<std::uint64_t> goals_reached;
  // An answer over TCP returns on the connection of its request. The key is a hash that both share.
  HashMap<std::uint64_t, ConnectionId> reply_connections;
  // The fields that every event touches lie together from here on, for cache locality.
  NodeConditions conditions;
  Clock clock;
  ClonePtr<Process> process;
  Stream choices;
  std::uint64_t messages_sent = 0;
  std::uint32_t member_list_index = 0;

 private:
  static constexpr std::uint32_t paused_flag = 1;
  static constexpr std::uint32_t cpu_costs_flag = 2;
  static constexpr std::uint32_t cpu_queue_flag = 4;

  void seed_streams(std::uint64_t seed);
  // Returns flush_time(), or null while the disk lies, and counts a flush that a fault slows down.
  const Distribution* next_flush_time(NodeFaultCounts& counts) const;
  [[gnu::always_inline]] ScheduledEvent flush_event(const HeldSteps& pool) const {
    return {.kind = ScheduledEvent::Kind::flushed,
            .node = id,
            .incarnation = incarnation_,
            .number = flush_generation_,
            .cause = pool[unflushed_.front()].step};
  }

  std::uint32_t flags_ = 0;
  std::uint32_t pause_depth_ = 0;
  Incarnation incarnation_;
  bool is_up_ = false;
  bool has_tcp_ = false;
  bool refuses_connections_ = false;

  Ring<std::uint32_t> unflushed_;
  std::size_t steps_in_flush_ = 0;
  std::uint64_t flush_generation_ = 0;  // It grows whenever a flush is rescheduled.
  std::vector<std::uint32_t> stalled_flushes_;

  Ring<std::uint32_t> running_;
  std::uint32_t running_with_records_or_facts_ = 0;
  std::uint64_t dispatch_sequence_ = 0;  // 0 means that no dispatch is queued.
  bool is_overloaded_ = false;

  std::vector<std::uint32_t> deferred_;
  std::uint64_t restart_condition_ = 0;  // 0 means that no FullDisk has crashed the node.
  bool has_restart_queued_ = false;
  bool is_stopping_ = false;
  std::optional<Duration> downtime_after_stop_;
  std::int64_t configured_drift_ppb_ = 0;
  Time frozen_reading_;
};

}  // namespace ballast
