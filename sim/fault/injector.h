// Executes a fault schedule: waits until a fault is due, resolves its targets, applies it, undoes
// it at its end, and records the result.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/fault/act.h"
#include "sim/fault/bound.h"

namespace ballast {

// The record of a fault, with its actual time and explicit nodes.
struct FiredFault {
  Fault fault;
  bool fired = false;  // false if no node matched in time, or for the reason in `why`
  // The fault broke the algorithms' assumptions about disks, so a later violation need not be a
  // bug.
  bool outside_model = false;
  std::string why{};
  bool awaits_until = false;  // the event of its `until` has not come
  std::size_t scheduled = 0;  // The index in the schedule, if the fault has fired.
};

class FaultInjector {
 public:
  // How long a fault waits for a node in the selected role before it counts as not fired.
  static constexpr Duration target_timeout{5'000'000'000};

  // `groups` are the scenario's groups. Roles refer to the first of them.
  FaultInjector(std::vector<Fault> schedule, std::vector<Group> groups, std::uint64_t seed);

  // The kinds of occurrences that see() needs, and the kinds of facts that hear() needs.
  // The occurrences may become fewer during a run.
  OccurrenceMask occurrences() const {
    return occurrences_ |
           (infers_leader_ && !roles_.states_roles() ? mask_of(OccurrenceKind::sent) : 0);
  }
  const FactSet& facts() const { return facts_; }
  // Checks the armed triggers against an occurrence. A triggered fault fires at the next act().
  // Pass a fact to hear() before passing it here.
  void see(const Occurrence& seen, const World& world);
  // Uses this seed for all further random choices.
  void reseed(std::uint64_t seed);

  // When the next fault begins, ends or flaps; Time::max() if none does any more. Faults that wait
  // for a role, or for an event, are looked at again whenever act() is called.
  Time next_at() const { return due_.empty() ? Time::max() : due_.front().at; }
  bool is_waiting() const { return !waiting_.empty() || !triggered_.empty(); }
  // Does everything that is due at world.now().
  void act(World& world);

  // Stops the schedule: no fault begins, ends or changes any more. Active faults stay until the
  // caller heals them.
  void freeze();

  // Call at the end of the run: records waiting and untriggered faults as not fired.
  void finish();

  void hear(const StatedFact& heard) { roles_.hear(heard); }
  void crashed(NodeId node, Time at) { roles_.crashed(node, at); }
  void booted(NodeId node, Time at) { roles_.booted(node, at); }
  // Whether a fault selects its nodes by who leads.
  bool asks_for_leader() const { return infers_leader_; }
  const RoleTracker& roles() const { return roles_; }
  LeaderTimeline& leaders() { return roles_.leaders(); }

  // The faults so far, in firing order, with explicit nodes, times and event counts. Used as a
  // schedule, the list reproduces the run.
  const std::vector<FiredFault>& fired() const { return history_; }
  // Whether a fault outside the fault model has fired.
  bool has_left_model() const { return has_left_model_; }
  // When the last fault ended; nothing while a fault is active or still to come.
  std::optional<Time> healed_at() const;

 private:
  // At the same instant, ends come before begins: a fault covers a half-open interval.
  enum class Step : std::uint8_t { end, wake, begin };
  struct Due {
    Time at;
    std::uint64_t order = 0;
    Step step = Step::begin;
    std::size_t index = 0;  // into schedule_ or applied_
    NodeId trigger;         // begin: see Firing
  };
  // A fault that is about to fire, and the node of the event that triggered it, if any.
  struct Firing {
    std::size_t index = 0;
    NodeId trigger;
  };

  void push(Time at, Step step, std::size_t index, NodeId trigger = {});
  struct Waiting {
    Firing firing;
    Time since;
    // The value of changes() at the last attempt that failed.
    std::uint64_t failed_at = ~std::uint64_t{0};
    // The nodes that a FireTimer chose in that attempt, none of which had the timer set.
    std::vector<NodeId> without_timer = {};
  };
  // The conditions that a fault needs to find a target, as its selectors show them.
  struct Needs {
    bool leader = false;
    bool writer = false;     // a node with unflushed records
    bool any_event = false;  // a target may appear at any event, and not only with changes()
  };
  // A fault that waits for its trigger.
  struct Armed {
    std::size_t index = 0;
    Trigger trigger;
  };

  // An active fault that waits for its `until`.
  struct Ending {
    std::size_t applied = 0;  // an index into applied_
    std::size_t record = 0;   // an index into history_
    Trigger trigger;
  };

  bool is_client(NodeId node) const;
  void note_needs(std::size_t index);
  void listen_for(const Trigger& trigger);
  void apply(const Fault& fault, const Firing& firing, World& world);
  void end_after(const Ending& ending, Time event);
  void miss(const Waiting& waiting);
  void make_explicit(Fault& fault, Time at, std::size_t index) const;
  Duration gap(std::size_t index);  // draws the time until the fault's next firing
  void begin(const Firing& firing, World& world);
  std::uint64_t changes(const World& world) const;
  bool has_leader();
  bool may_have_target(const Waiting& waiting, const World& world) const;
  bool try_begin(Waiting& waiting, World& world);
  void follow(const Firing& firing, FaultEnd point, Time now);
  void count_firing(std::size_t index);
  void try_waiting(World& world);
  void end(std::size_t index, World& world);
  void wake(std::size_t index, World& world);
  void count_ends(Time now);

  std::vector<Fault> schedule_;
  std::vector<Group> groups_;
  RoleTracker roles_;
  bool has_leader_ = false;
  std::uint64_t leader_known_at_ = 0;  // a value of roles_.changes()
  DamageBound bound_;
  std::vector<Stream> random_;  // by index into schedule_
  std::vector<Due> due_;        // a heap, the next one first
  std::uint64_t next_order_ = 0;
  std::uint64_t actions_ = 0;  // counts the calls that may have drawn from random_
  std::vector<Waiting> waiting_;
  std::vector<Armed> armed_;  // by the time from which they are armed, until they are spent
  std::vector<Ending> endings_;
  bool infers_leader_ = false;             // a fault may ask for the leader
  std::vector<Firing> triggered_;          // by the current event
  std::vector<Needs> needs_;               // by index into schedule_
  std::vector<std::uint64_t> fire_count_;  // by index into schedule_
  OccurrenceMask occurrences_ = 0;
  FactSet facts_ = LeaderTimeline::interests();
  std::vector<AppliedFault> applied_;
  std::vector<Firing> origins_;      // by index into applied_
  std::vector<std::size_t> active_;  // indices into applied_
  std::size_t to_come_ = 0;          // the faults of the schedule that may still fire
  std::size_t unended_ = 0;          // active and future faults
  Time last_end_;
  std::vector<FiredFault> history_;
  bool has_left_model_ = false;
};

}  // namespace ballast
