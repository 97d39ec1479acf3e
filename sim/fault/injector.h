// Executes a fault schedule: waits until a fault is due, resolves its targets, applies it, undoes
// it at its end, and records the result.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/fault/act.h"
#include "sim/fault/bound.h"

namespace ballast {

// What became of an operator's command by the end of the scenario's duration.
//   took_effect  the group has committed the new members, or elected the new leader. If it shows
//                neither its members nor its leader, an answer with ok counts
//   refused      an answer has said that it did not take effect
//   no_effect    it was accepted, but the group does not show its effect
//   unknown      nobody has accepted or refused it, and the group does not show its effect
BALLAST_ENUM(CommandOutcome, took_effect, refused, no_effect, unknown);

struct CommandResult {
  CommandOutcome outcome = CommandOutcome::unknown;
  std::string reason = {};  // This is empty if it took effect.
  std::optional<Time> took_effect_at = {};
};

// Says what became of a fault. If it fired, `fault` has the actual time and explicit nodes.
struct FaultRecord {
  Fault fault;
  // This is false if the trigger never came, if no node matched in time, or if the fault
  // was suppressed.
  bool fired = false;
  // The fault broke the algorithms' assumptions about disks, so a later violation need not be a
  // bug.
  bool outside_model = false;
  // Says why a fault that had found its targets was not applied; see DiskDamageLimit.
  std::string why_suppressed{};
  bool awaits_until = false;       // The event that its `until` names has not happened yet.
  std::size_t schedule_index = 0;  // This is set only if the fault has fired.
  std::size_t leader_group = 0;    // This was RoleTracker::leader_group() at that time.
  bool was_held_back = false;      // FaultInjector::suspend() has kept it from firing.
  // Only the outcome of a run has this, for each fault `administer` that has fired. A sweep's
  // random commands lack it.
  std::optional<CommandResult> command = {};
};

// The progress of one firing of a rolling restart.
struct Rollout {
  enum class Stage : std::uint8_t { waiting, stopping, starting, ended };
  Fault fault;  // It has the actual time and explicit nodes.
  std::size_t applied_index = 0;
  std::vector<NodeId> remaining;  // These nodes have not been stopped yet.
  Stage stage = Stage::waiting;
  Time wait_ends_at = {};
  bool has_seen_leader = false;
  // These describe the latest stop.
  NodeId node = {};
  std::size_t stop_applied_index = 0;
  std::size_t stop_history_index = 0;

  const RollingRestart& options() const { return fault.action.get<RollingRestart>(); }
};

// An entry of the schedule passes through these stages. One with `when` is *armed* until its event
// happens. It is then *due* after its delay, as an entry with a fixed time is from the start. If
// its selectors match no node at that time, it is *waiting*: "crash the leader" waits for an
// election. Once applied, it is *active* until it ends. An entry with `every` or a repeated trigger
// fires many times, and each firing is applied and recorded separately.
class FaultInjector {
 public:
  // How long a fault waits for a node in the selected role before it counts as not fired. A longer
  // wait would outlast slower elections, but move the fault further from its scheduled time.
  static constexpr Duration target_timeout = 5_s;
  // A fault that an event ends lasts this much longer. Faults act before the events of their
  // instant, so only that lets a replay end the fault at the same point.
  static constexpr Duration end_delay = 1_ns;

  // `groups` are the scenario's groups. selector.h says to which of them a role refers.
  FaultInjector(std::vector<Fault> schedule, std::vector<Group> groups, std::uint64_t seed);

  // The kinds of occurrences that see() needs, and the kinds of facts that hear() needs.
  // The occurrences may become fewer during a run.
  OccurrenceMask occurrences() const {
    return watched_occurrences_ |
           (asks_for_leader_ && !roles_.reports_roles() ? mask_of(OccurrenceKind::sent) : 0);
  }
  const FactSet& facts() const { return watched_facts_; }
  // Checks the armed triggers against an occurrence. A triggered fault fires at the next act().
  // Pass a fact to hear() before passing it here.
  void see(const Occurrence& seen, const World& world);
  // Call this when the state of a node has shown a new role, of which no fact tells.
  void see_new_roles(const World& world);
  // Uses this seed for all further random choices.
  void reseed(std::uint64_t seed);

  // When the next fault begins, ends or flaps; Time::max() if none does any more. Faults that wait
  // for a role, or for an event, are looked at again whenever act() is called.
  Time next_at() const { return due_steps_.empty() ? Time::max() : due_steps_.front().at; }
  // Whether act() must be called after the current event, regardless of next_at().
  bool is_waiting() const {
    return !waiting_firings_.empty() || !triggered_firings_.empty() || awaits_started_node_;
  }
  // Does everything that is due at world.now().
  void act(World& world);
  // Returns the nodes that a rolling restart has started, and that must catch up before it goes on.
  std::vector<NodeId> nodes_to_catch_up() const;
  // Moves the rolling restarts on. Call this after act(), with those nodes that are still behind.
  void continue_rollouts(World& world, const std::vector<NodeId>& behind);
  const std::vector<Rollout>& rollouts() const { return rollouts_; }

  // Keeps an entry of the schedule from firing from now on. The other entries draw as they would
  // have, and those that follow this one never fire.
  void cancel(std::size_t schedule_index);
  // Ends all active faults after `end_delay`, and lets none begin until resume(). A graceful stop
  // is left to finish, because ending it would kill its process; call this again when that has
  // ended.
  void suspend(const World& world);
  // If faults have become due meanwhile, the first begins now, and the whole rest of the schedule
  // is late by as much. So crashes at 1 s and 2 s that resume at 4 s come at 4 s and 5 s, and never
  // together.
  void resume(Time now);
  // Stops the schedule: no fault begins, ends or changes any more. Active faults stay until the
  // caller heals them.
  void freeze();

  // Call at the end of the run: records waiting and untriggered faults as not fired.
  void finish();

  // These pass a node's reports, crashes and boots on, so that roles such as "leader" stay current.
  void hear(const StatedFact& heard) { roles_.hear(heard); }
  void crashed(NodeId node, Time at);
  void booted(NodeId node, Time at) { roles_.booted(node, at); }
  // Whether a fault selects its nodes by who leads.
  bool asks_for_leader() const { return asks_for_leader_; }
  const RoleTracker& roles() const { return roles_; }
  LeaderTimeline& leaders() { return roles_.leaders(); }

  // Returns the records so far, oldest first, including those of faults that did not fire. The
  // faults that fired have explicit nodes, times and event counts. Used as a schedule, they
  // reproduce the run.
  const std::vector<FaultRecord>& history() const { return history_; }
  // Whether a fault outside the fault model has fired.
  bool has_left_fault_model() const { return has_left_fault_model_; }
  // When the last fault ended; nothing while a fault is active or still to come.
  std::optional<Time> healed_at() const;

 private:
  // At the same instant, ends come before begins: a fault covers a half-open interval.
  enum class Step : std::uint8_t { end, wake, begin };
  struct DueStep {
    Time at;
    std::uint64_t tie_breaker = 0;  // Breaks ties between equal steps of one instant.
    Step step = Step::begin;
    std::size_t index = 0;   // Points into schedule_ for Step::begin, and otherwise into applied_.
    NodeId trigger_node;     // Only Step::begin uses this; see Firing.
    Duration lateness = {};  // Suspensions have added this to `at`.
  };
  // A fault that is about to fire, and the node of the event that triggered it, if any. With
  // `per_node`, it is the node whose turn has come.
  struct Firing {
    std::size_t schedule_index = 0;
    NodeId trigger_node;
    bool is_part_of_rollout = false;  // Other faults follow the whole rollout, and not its stops.
    std::size_t history_index = 0;    // apply() sets this in origins_.
  };

  // A firing that is due, but has not found its targets yet.
  struct WaitingFiring {
    Firing firing;
    Time since;
    // The value of target_version() when no target was last found. While it stays the same, most
    // faults need not try again.
    std::uint64_t last_tried_version = ~std::uint64_t{0};
    std::uint64_t handshakes_seen = 0;
    MissingTargets missing = {};
  };
  // The conditions that a fault needs to find a target, as its selectors show them.
  struct TargetNeeds {
    bool leader = false;
    bool plain_leader = false;  // The action has a "leader" or a "follower" without a group.
    bool unflushed_records = false;
    // A target may appear at any event, so the fault must look for one after each.
    bool retry_after_each_event = false;
  };
  // A fault that waits for its trigger.
  struct ArmedTrigger {
    std::size_t schedule_index = 0;
    Trigger trigger;
  };

  // An active fault that waits for its `until`.
  struct ArmedUntil {
    std::size_t applied_index = 0;
    Trigger trigger;
  };

  void schedule_step(Time at, Step step, std::size_t index, NodeId trigger_node = {});
  bool is_client(NodeId node) const;
  void derive_target_needs(std::size_t index);
  void listen_for(const Trigger& trigger);
  void apply(const Fault& fault, const Firing& firing, World& world);
  void end_after_event(std::size_t applied_index, Time event);
  void record_unfired(const WaitingFiring& waiting);
  void record_held_back();
  void replace_trigger_by_time(Fault& fault, Time at, std::size_t index) const;
  std::vector<NodeId> repeating_nodes(std::size_t index);
  Stream& timing_stream(const Firing& firing);
  void schedule_repetition(const Firing& firing, Time from);
  void begin(const Firing& firing, World& world);
  // Returns a number that grows whenever a waiting fault may have gained a target.
  std::uint64_t target_version(const World& world) const;
  bool may_have_target(const WaitingFiring& waiting, const World& world) const;
  bool try_begin(WaitingFiring& waiting, World& world);
  void schedule_dependents(const Firing& firing, FaultBoundary point, Time now);
  void announce_end(std::size_t applied_index, Time now);
  void count_firing(std::size_t index);
  void retry_waiting_firings(World& world);
  void end(std::size_t index, World& world);
  // Takes the next step of an active fault that acts repeatedly, such as a flapping link.
  void wake(std::size_t index, World& world);
  void retire(std::size_t applied_index, Time now);
  void count_unended_faults(Time now);
  void begin_rollout(const Fault& fault, const Firing& firing);
  NodeId take_next_node(Rollout& rollout, const World& world);
  void stop_next_node(Rollout& rollout, World& world);
  void schedule_start(Rollout& rollout, Time stopped_at);

  std::vector<Fault> schedule_;
  std::vector<Group> groups_;
  RoleTracker roles_;
  DiskDamageLimit damage_limit_;
  std::vector<Stream> streams_;     // Each entry of schedule_ has its own stream.
  std::vector<DueStep> due_steps_;  // This is a heap with the earliest step at the front.
  // With `per_node`, each node draws its times from a stream of its own. So it fails at the same
  // times in a group of three as in one of five. The key begins with the index in schedule_.
  std::map<std::pair<std::size_t, NodeId>, Stream> node_streams_;
  std::uint64_t next_tie_breaker_ = 0;
  std::uint64_t stream_version_ = 0;  // Counts the calls that may have drawn from streams_.
  std::vector<WaitingFiring> waiting_firings_;
  // The triggers are sorted by Trigger::armed_from(), and removed once they cannot fire again.
  std::vector<ArmedTrigger> armed_triggers_;
  std::vector<ArmedUntil> armed_untils_;
  bool asks_for_leader_ = false;
  std::vector<Firing> triggered_firings_;  // The next act() schedules these firings.
  // These two have one element for each entry of schedule_.
  std::vector<TargetNeeds> target_needs_;
  std::vector<std::uint64_t> fire_count_;
  std::vector<std::size_t> cancelled_;  // These are indexes into schedule_.
  OccurrenceMask watched_occurrences_ = 0;
  FactSet watched_facts_ = LeaderTimeline::interests();
  std::vector<AppliedFault> applied_;
  std::vector<Firing> origins_;             // origins_[i] is the firing that led to applied_[i].
  std::deque<std::size_t> active_;          // These elements of applied_ have not ended; ascending.
  std::size_t future_fault_count_ = 0;      // Counts the entries of schedule_ that may still fire.
  std::size_t active_or_future_count_ = 0;  // Counts the active faults and the future ones.
  Time last_fault_end_;
  std::vector<FaultRecord> history_;
  std::vector<Rollout> rollouts_;
  std::vector<std::size_t> active_rollouts_;  // These elements of rollouts_ go on.
  bool awaits_started_node_ = false;
  bool has_left_fault_model_ = false;
  bool is_suspended_ = false;
  std::vector<DueStep> held_steps_;  // These have become due during the suspension, in this order.
};

}  // namespace ballast
