// The world: all that exists during a run. Copying a world forks the run. The world knows
// algorithms only through the Process interface.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "sim/base/clone_ptr.h"
#include "sim/base/fingerprint.h"
#include "sim/base/random.h"
#include "sim/base/slab.h"
#include "sim/kernel/condition.h"
#include "sim/kernel/counters.h"
#include "sim/kernel/event_context.h"
#include "sim/kernel/handler_watch.h"
#include "sim/kernel/machine.h"
#include "sim/kernel/message_overrides.h"
#include "sim/kernel/messaging.h"
#include "sim/kernel/network.h"
#include "sim/kernel/observer.h"
#include "sim/kernel/request_interceptor.h"
#include "sim/kernel/resources.h"
#include "sim/kernel/scheduler.h"
#include "sim/kernel/tcp.h"
#include "sim/kernel/timers.h"
#include "sim/protocol/host/process.h"

namespace ballast {

// Executes events: it runs a node's handler, and takes the effects of that step through the CPU and
// the disk to the network. It also applies faults, and reports to the observer.
//
// Its parts own the state:
//   Scheduler  the time and the future events
//   Timers     the timers of all nodes
//   Machine    one node's hardware, process, conditions and queues
//   Messaging  the network, TCP and the messages under way
//
// Invariants, besides those of the parts:
//   - A node that is down has no armed timer. A node that is paused runs no handler.
//   - Each effect leaves once, after the records of its step and of all earlier steps are durable.
//     Only effects that the algorithm sends ahead are exempt.
//   - Each message among waiting effects holds one reference to its payload.
//   - An observer changes nothing, so the fingerprint is the same with and without one.
class World {
 public:
  World(std::uint64_t seed, Ties ties);
  // These are defined out of line, so that they are compiled once.
  World(const World&);
  World(World&&) noexcept;
  World& operator=(const World&);
  World& operator=(World&&) noexcept;
  ~World();

  // --- Building, before boot() -----------------------------------------------------------------

  // The node gets the next number, from 1.
  NodeId add_node(NodeSettings settings, std::unique_ptr<Process> process);
  // Sets the member list that these nodes see. `members` is ascending.
  void set_members(const std::vector<NodeId>& nodes, std::vector<NodeId> members);
  void set_network(Network network);
  // These pairs of nodes talk over TCP, and all others in datagrams. Follows the last add_node().
  void use_tcp(LinkSet links, Duration timeout);
  // Overrides the network's random choices for single messages.
  void set_message_fates(MessageOverrides fates) { messaging_.set_overrides(std::move(fates)); }
  // Each client value in a message or a record counts with this size.
  void set_value_size(std::uint64_t bytes) { pools_.value_size = bytes; }
  // No link then duplicates or replays a client's request, on any hop. Nor does it repeat an
  // answer, because the client would follow a redirect twice.
  void deliver_requests_once() { messaging_.deliver_requests_once(); }
  void intercept_requests(std::unique_ptr<RequestInterceptor> interceptor) {
    interceptor_ = std::move(interceptor);
  }
  // Boots every node, in order, at time 0.
  void boot();

  // --- Running ---------------------------------------------------------------------------------

  // Executes the next event if there is one at or before `limit`. Events are ordered by time, then
  // by tie key, then by sequence; no two are equal. now() is then the time of the event, and never
  // later than `limit`. Throws Cancelled if the thread's work is cancelled; the world can then be
  // read, but cannot go on.
  bool step(Time limit);
  // Moves time forward to `at`. REQUIRES that step() has executed all events before it.
  void advance(Time at) { scheduler_.advance(at); }

  // Uses this seed for all further random choices. Messages in flight and armed timers
  // keep their times.
  void reseed(std::uint64_t seed);

  // --- Faults, effective at now() --------------------------------------------------------------

  // The node loses its volatile state and, as `style` says, its unflushed records. If the node is
  // down already, this cancels its automatic restart, and its machine can still lose power.
  void crash(NodeId node, CrashStyle style = {});
  // Sends SIGTERM, and kills the process if it still runs after `grace`. Either way its machine
  // keeps all that was written, and refuses connections. A paused node gets the signal when it
  // resumes.
  void stop(NodeId node, Duration grace);
  // See Process::choose_version().
  void choose_version(NodeId node, std::string_view version);
  // Boots a crashed node: its durable records are recovered, then it starts. No effect while up. A
  // node that finds a record of its journal unreadable refuses, and stays down.
  // A node that is still stopping is killed first.
  void restart(NodeId node);
  // A paused node handles no events and completes no flushes, but its clock keeps running. On
  // resume, the queued events run in order, before any others of that instant. Pauses nest, and a
  // crash ends them. No effect while down.
  void pause(NodeId node);
  void resume(NodeId node);
  // The links drop all messages until lift(). Observers know no routers, so they see a cut between
  // two routers as the pairs of nodes that it separates.
  LinkFaultId cut(const LinkSet& links);
  // Lets the routes learn at once of the cuts and healings that they would learn of by `limit`.
  // Without routers, observers see this as the command `rerouting`, at a node of the first such
  // link.
  void converge(Time limit = Time::max());
  // See link_conditions.h. A fault without links gets the empty id, which lift() ignores.
  LinkFaultId impose(const LinkSet& links, const LinkCondition& condition);
  // Ends a cut or a condition, except on the links `rest`. Observers see it end, and begin anew
  // there.
  void lift(LinkFaultId fault, const LinkSet& rest = {});
  // Resets the TCP connections on these links, or one of them; see Tcp::open_on().
  void reset_connections(const LinkSet& links, bool all);
  // Sets the clock forward, or back if `step` is negative. Timers keep their true deadlines.
  void jump_clock(NodeId node, Duration step);
  // Fires a timer early, now; of those with keys, the one that is due first. Returns false if none
  // is armed or the node is down.
  bool fire_now(NodeId node, std::uint32_t timer);
  // Delivers a command to the node now, as if a client had sent it; for a real server, to the
  // client that passes it on. The response becomes the fact CommandAnswered.
  void administer(NodeId node, const Command& command, NodeId through_client = {});
  // Delivers a message to the node's present incarnation now, as if it had sent that to itself.
  // REQUIRES that the node is up, and has made the pool for this type in Process::attach().
  template <class Message>
  void post(NodeId node, Message message) {
    const std::uint32_t type = pools_.index_of<Message>();
    post_payload(node, {type, pools_.typed<Message>(type).put(std::move(message), 1)});
  }

  // Imposes or lifts a condition of a node; see condition.h. A condition without effect, such as a
  // delay of zero, gets the empty id, which lift() ignores.
  ConditionId impose(NodeId node, NodeCondition what);
  void lift(ConditionId condition);
  // The conditions of a node that are in force, oldest first.
  std::vector<ActiveCondition> conditions(NodeId node) const;

  // Heals links of every cut and condition, or lifts every condition of a node.
  void heal_all(const LinkSet& links);
  void heal_all(NodeId node);

  // Corrupts a durable record, counted from 0. The damage shows only when the node recovers.
  // Returns false, and does nothing, if the record is not durable.
  bool rot(NodeId node, std::uint64_t record, Finding finding);
  // Damages a file of the node at its next start; see FileDamage. REQUIRES that it keeps files.
  void damage_file(NodeId node, std::string pattern, bool truncates);
  // Reverts the disk to its first `keep` records; 0 wipes it. REQUIRES that the node is down.
  void roll_back(NodeId node, std::uint64_t keep);

  Network& network() { return messaging_.network(); }

  // --- Inspection ------------------------------------------------------------------------------

  // Attaches the only observer, or none. A copy of the world has no observer.
  void observe(Observer* observer);

  Time now() const { return scheduler_.now(); }
  EventId last_event() const { return {counters_.events}; }
  // The sender of the last message that a node has handled.
  NodeId last_sender() const { return last_sender_; }
  // The node of the last event, if it had one.
  NodeId last_node() const { return last_node_; }
  const Counters& counters() const { return counters_; }
  // Whether a condition::CrashOnWrite with this `nth` and `of` has crashed the node between these
  // times, both included.
  bool has_crashed_at_write(NodeId node, std::uint64_t nth, const std::string& of, Time from,
                            Time until) const {
    return crashes_at_writes_.lower_bound({node, nth, of, from}) !=
           crashes_at_writes_.upper_bound({node, nth, of, until});
  }
  std::uint64_t fingerprint() const { return fingerprint_.value(); }
  std::uint64_t seed() const { return seed_; }

  std::uint32_t node_count() const { return node_count_; }
  const Machine& machine(NodeId node) const { return machines_[node.value - 1]; }
  const std::string& name(NodeId node) const { return machine(node).name; }
  const Process& process(NodeId node) const { return *machine(node).process; }
  const ProxyCalls& proxy_calls() const { return proxy_calls_; }
  // REQUIRES is_up(node).
  std::vector<NodeMetric> metrics(NodeId node) const {
    return process(node).metrics(member_lists_[machine(node).member_list_index]);
  }
  std::uint64_t queue_length(NodeId node) const {
    return process(node).queue_length(member_lists_[machine(node).member_list_index]);
  }
  bool is_up(NodeId node) const { return machine(node).is_up(); }
  bool is_paused(NodeId node) const { return machine(node).is_paused(); }
  Incarnation incarnation(NodeId node) const { return machine(node).incarnation(); }
  Time local_time(NodeId node) const { return machine(node).local_time(now()); }
  // Whether the node has unflushed records.
  bool is_writing(NodeId node) const { return machine(node).is_writing(); }
  // Returns the node whose handler ran last. Unlike last_node(), this does not change with the
  // event of a fault. REQUIRES that the world has booted.
  NodeId last_stepped_node() const { return last_stepped_node_; }
  const Pools& pools() const { return pools_; }
  const Network& network() const { return messaging_.network(); }
  const Tcp& tcp() const { return messaging_.tcp(); }
  const Timers& timers() const { return timers_; }
  // The deadline of the timer that fire_now() would fire; nothing if none is armed.
  std::optional<Time> timer_due(NodeId node, std::uint32_t timer) const {
    return timers_.next_deadline(node, timer);
  }
  bool refuses_to_start(NodeId node) const { return machine(node).disk.unreadable().has_value(); }
  // Estimates the memory of messages, links, pending events, held steps and journals. It uses round
  // sizes instead of sizeof, so that the result is the same on every platform. Journals count
  // twice, because nodes also hold their content in memory.
  std::uint64_t bytes_held() const {
    constexpr std::uint64_t bytes_per_event = 64;
    constexpr std::uint64_t bytes_per_held_step = 512;
    return pools_.bytes() + network().bytes_held() + tcp().bytes_held() +
           scheduler_.size() * bytes_per_event + held_steps_.in_use() * bytes_per_held_step +
           2 * bytes_journalled_;
  }
  // Estimates the memory of the nodes in the same way, in time proportional to their number.
  std::uint64_t bytes_of_nodes() const;

 private:
  using Event = ScheduledEvent;
  using Kind = ScheduledEvent::Kind;
  enum class Arrival : std::uint8_t {
    handled,   // The node gets the message, provided that it is up.
    cut,       // The link is cut.
    refused,   // Admission control turns the request away.
    overflow,  // The CPU's queue is full.
    unsent     // The sender lost power before the message left its NIC.
  };

  Machine& at(NodeId node) { return machines_[node.value - 1]; }

  [[gnu::always_inline]] EventContext event_context() {
    return {scheduler_, machines_, pools_, counters_, fingerprint_, last_node_, attached_};
  }
  // An event that changes its node before it gets its number calls this first.
  [[gnu::always_inline]] void announce(OccurrenceKind what, NodeId node) {
    if (watched(OccurrenceKind::impending)) event_context().announce(what, node);
  }
  // Equals EventContext::begin_event(). Building a context would cost each event a dozen
  // instructions.
  [[gnu::always_inline]] EventId begin_event(OccurrenceKind what, NodeId node,
                                             std::uint64_t content) {
    if (what != OccurrenceKind::received && what != OccurrenceKind::fired) announce(what, node);
    ++counters_.events;
    last_node_ = node;
    fold_event(fingerprint_, now(), what, node, content);
    return last_event();
  }

  // --- Events, world.cc. The inline functions are the hot path, and only that file uses them. ---
  // `has_waited` means that the event has already waited for its turn in the CPU's queue.
  inline bool fire(std::uint32_t entry, std::uint64_t sequence, bool has_waited);
  inline bool execute(std::uint32_t slot, bool has_waited);
  inline Arrival admit(const Machine& node, const Event& event);
  inline void deliver(const Event& event, Arrival arrival);
  void answer_intercepted(const Event& event);
  bool dispatch(NodeId id, std::uint64_t sequence);
  inline void flush_completed(NodeId id);
  void start(NodeId id);
  bool continue_stop(std::uint32_t slot);
  void post_payload(NodeId id, PayloadRef payload);

  // --- Conditions, world_conditions.cc ---
  Stream fault_stream(Purpose purpose, NodeId node, std::uint64_t salt) const;
  void refresh_drift(Machine& node, NodeId id);
  void end_condition(Machine& node, NodeId id, const NodeConditions::Imposed& imposed);

  // --- CPUs, world_cpu.cc ---
  Cpu::Work work_of(const Event& event);
  void publish_facts_early(Machine& node, NodeId id, EventId step);
  bool defer_if_busy(Machine& node, std::uint32_t entry);
  void queue_dispatch(Machine& node, NodeId id);
  void set_overloaded(NodeId id, bool is_overloaded);
  FailureCause refusal(const Machine& node, NodeId id) {
    return node.refusal(now(), node.nic.has_limit() ? messaging_.tcp().backlog(id) : 0);
  }
  void charge_message(Machine& node, Activity activity, PayloadRef payload, Cpu::Work work);
  void refuse(Machine& node, NodeId id, const Event& event, StepContext& context);
  bool occupy_cpu(Machine& node, NodeId id, EventId step);
  EventId resume_step(Machine& node, NodeId id);

  // --- Failed writes, crashes and recovery ---
  Disk::Journal journal_of(Machine& node) {
    return {*node.process, counters_.node_faults, bytes_journalled_};
  }
  void report_write_error(Machine& node, NodeId id, EventId step);
  void show_log(Machine& node, EventId step);
  void show_state_after_step(Machine& node, EventId step);
  bool crash_if_write_fails(Machine& node, NodeId id, EventId step);
  bool restart_process(Machine& node, NodeId id);
  void schedule_exit(NodeId id, EventId step);
  void end_stop(Machine& node, Kind cause);
  void publish_surviving_facts(Machine& node, NodeId id);
  std::string lose_power(Machine& node, NodeId id);
  bool recover(Machine& node, NodeId id);

  // --- Steps and their effects, world.cc ---
  inline StepContext begin_step(Machine& node, NodeId id, EventId event);
  inline void finish_step(Machine& node, NodeId id, EventId step);
  inline void apply_timers(Machine& node, NodeId id, EventId step);
  inline void write_ahead(Machine& node, NodeId id, EventId step);
  void write(Machine& node, NodeId id, EventId step);
  void release_ahead(NodeId id, EventId step);
  HeldStep& hold_for_flush(Machine& node, EventId step);
  inline void release(NodeId id, const Effects& effects, EventId step,
                      const std::string& state_after);
  void send_messages(NodeId id, const Effects& effects, EventId step,
                     const std::string& state_after);
  void publish_facts(NodeId id, std::span<const Fact> facts, EventId step,
                     const std::string& state_after);
  void discard(const Effects& effects) { discard_messages(effects, pools_); }

  // --- The observer ---
  bool watched(OccurrenceKind what) const { return (attached_.wanted & mask_of(what)) != 0; }
  [[gnu::always_inline]] Occurrence occurrence(OccurrenceKind what, NodeId node, EventId cause) {
    return event_context().occurrence(what, node, cause);
  }
  void show(const Occurrence& occurrence) { attached_.observer->see(occurrence, *this); }
  inline void capture_state(const Machine& node);

  std::uint64_t seed_;
  Scheduler scheduler_;
  NodeId last_sender_;
  NodeId last_stepped_node_;
  NodeId last_node_;
  std::uint64_t next_condition_ = 1;
  std::vector<Machine> machines_;
  std::uint32_t node_count_ = 0;  // Each step reads this, and the size of a vector is a division.
  // Nodes share these lists. The first is empty, for nodes that set_members() has not named.
  std::vector<std::vector<NodeId>> member_lists_{{}};
  Timers timers_;
  ProxyCalls proxy_calls_;
  Messaging messaging_;
  Pools pools_;
  HeldSteps held_steps_;
  Effects effects_;  // The current step collects its effects here.
  Fingerprint fingerprint_;
  Counters counters_;
  std::set<std::tuple<NodeId, std::uint64_t, std::string, Time>> crashes_at_writes_;
  std::uint64_t bytes_journalled_ = 0;
  ClonePtr<RequestInterceptor> interceptor_;
  AttachedObserver attached_;
  HandlerWatch handler_watch_;
  std::uint32_t steps_ = 0;  // This counts the calls of step(), and may wrap around.
  // Holds the state of the node in the current step, if the observer wants it.
  std::string state_;
};

}  // namespace ballast
