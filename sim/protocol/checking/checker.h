// A checker hears the facts that nodes state, and raises a violation when its property breaks.
//
//   class OneLeader final : public Checker {
//    public:
//     void subscribe(Subscriptions& to) override { to.subscribe<Elected>(this); }
//
//     void on(const Elected& elected, const StatedFact& heard) {
//       const NodeId first = leaders_.try_emplace(elected.term, heard.node).first->second;
//       if (first == heard.node) return;
//       raise(heard, Sentence("{} and {} both lead term {}", first, heard.node, elected.term));
//     }
//
//    private:
//     std::map<Term, NodeId> leaders_;
//   };
//   const RegisterCheck<OneLeader> one_leader_check(
//       {.name = "one_leader", .summary = "A term has at most one leader."});
//
// A checker is a copyable value. Its constructor takes nothing, its `const Group&`, or a
// `std::span<const Group>` with all groups in its scope. An exception that a checker throws during
// the run is reported as a violation.
#pragma once

#include <any>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "sim/base/note.h"
#include "sim/protocol/checking/fault_timeline.h"
#include "sim/protocol/checking/violation.h"
#include "sim/protocol/fact.h"
#include "sim/protocol/quorum.h"

namespace ballast {

// A group of nodes of the scenario.
struct Group {
  std::string name;
  std::vector<NodeId> nodes;  // ascending
  QuorumSystem quorums = {};
  std::string_view algorithm = {};            // empty for the clients
  std::string_view detector = {};             // the failure detector that runs beside it, if any
  bool has_finite_workload = false;           // clients that may stop asking before the run ends
  bool non_voters_stand = false;              // see Traits
  bool removed_nodes_leave = false;           // see Traits
  std::vector<const std::any*> configs = {};  // by node, as `nodes`; refers to the scenario
  // By node: its place in network.zones, from 1, or 0 for none. Empty if the network has no zones.
  std::vector<std::uint32_t> zones = {};
  std::vector<std::string> members = {};   // the names of the groups that its nodes talk to
  bool states_leader = false;              // See NodeGroup::states_leader().
  std::optional<BlackBox> black_box = {};  // See Traits.
  NodeId operators_client = {};  // This client sends the commands for a black box that has one.
  Time measured_from = {};       // The warm-up ends then. A meter of requests leaves it out.

  // The options of one of the nodes as the scenario gives them, without the effects of connect().
  // Null if they have another type.
  template <class Config>
  const Config* options(NodeId node) const {
    const std::size_t place = node.value - nodes.front().value;
    return place < configs.size() ? std::any_cast<Config>(configs[place]) : nullptr;
  }
  bool is_quorum(Phase phase, const std::vector<NodeId>& some) const {
    return ballast::is_quorum(quorums, phase, nodes, some);
  }
};

// The course of a node's clock from the true time `at` on.
struct ClockChange {
  Time at;
  Duration jump;               // positive is forward
  std::int64_t drift_ppb = 0;  // parts per billion; positive is fast
  bool stopped = false;        // the clock may catch up at the next change, without a `jump`
};

class Subscriptions;

// A checker or a tracker. A tracker derives state that several checkers need, such as the logs of
// the nodes, so that the work is done once.
class FactListener {
 public:
  virtual ~FactListener() = default;

  // Names the facts and trackers that this listener needs. Is called again on each copy.
  virtual void subscribe(Subscriptions& to) = 0;

  // The node has lost its volatile state. Its next facts belong to its next incarnation.
  virtual void crashed(NodeId /*node*/, Time /*at*/) {}

  // A fault has set or stopped the node's clock or has changed its rate, or the node has booted
  // with a clock that drifts. Until the first call, the clock runs at the true rate.
  virtual void clock_changed(NodeId /*node*/, const ClockChange& /*change*/) {}

  // Needs Subscriptions::faults(). A period of a fault has begun or, unless it is_open(), has
  // ended, at any node of the world. The period is valid during the call.
  virtual void on_fault(const FaultPeriod& /*period*/, Time /*at*/) {}

  // Needs Subscriptions::messages(). `arrives` is when the last copy of the message is due, or
  // nothing if the network has lost it or TCP holds it back. A link fault may still drop it or hold
  // it back on arrival.
  virtual void sent(NodeId /*from*/, NodeId /*to*/, Time /*at*/, std::optional<Time> /*arrives*/) {}
  // Likewise. TCP has just delivered or dropped a message otherwise than sent() has announced.
  virtual void held_up(NodeId /*from*/, NodeId /*to*/, Time /*until*/) {}

  // For a listener of one group: snapshots have replaced the slots from `first` to before `end` at
  // every node that has come near them, so the listener may forget them. A node with a new disk may
  // still state one of them, and must not be accused for that.
  virtual void settled(Slot /*first*/, Slot /*end*/) {}

  // For a listener that grows with the run: its approximate size, which counts towards
  // budget.megabytes. Use numbers instead of sizeof, so that every machine gets the same result.
  virtual std::uint64_t bytes_held() const { return 0; }
};

// The work of all checkers of one property.
struct CheckDecisions {
  std::uint64_t count = 0;
  std::optional<Note> why_undecided;
};

class Checker : public FactListener {
 public:
  // The run has reached its end without a violation.
  virtual void finish(Time /*at*/, EventId /*last*/) {}
  // A budget, an interrupt or `until` has ended the run early. A check may still raise a violation
  // of safety, but must accuse nobody of a missed deadline.
  virtual void cut_short(Time /*at*/, EventId /*last*/) {}

 protected:
  // Reports a violation that came to light at `heard`. The witnesses are the earlier events whose
  // facts conflict with it; event 0 is ignored.
  [[gnu::cold]] void raise(const StatedFact& heard, const Sentence& sentence,
                           std::initializer_list<EventId> witnesses = {}) const;
  [[gnu::cold]] void raise(const StatedFact& heard, const Sentence& sentence,
                           std::vector<EventId> witnesses) const;
  // If a property can break in several ways, give each a code in snake_case. A sweep then reports
  // them as separate failures, and shrinking does not drift from one to another.
  [[gnu::cold]] void raise(const StatedFact& heard, std::string_view code, const Sentence& sentence,
                           std::vector<EventId> witnesses = {}) const;

  // For a check with CheckInfo::counts_decisions: the property could have broken here.
  void decided() const { ++decisions_->count; }
  // Says at the end of a run what the check has left open, and what to change. The code is a
  // stable name for the reason, such as "ended_before_deadline". Only the first reason is kept.
  [[gnu::cold]] void undecided(NoteCode code, const Sentence& why) const;

 private:
  friend class Checks;
  std::string_view property_;
  CheckDecisions* decisions_ = nullptr;
  Violations* violations_ = nullptr;
};

// Creates and copies the listeners of one class. The caller owns the results.
struct ListenerFactory {
  FactListener* (*create)(std::span<const Group> scope);
  FactListener* (*copy)(const FactListener& original);
};

namespace detail {
template <class L>
FactListener* create_listener([[maybe_unused]] std::span<const Group> scope) {
  if constexpr (std::is_constructible_v<L, std::span<const Group>>) {
    return new L(scope);
  } else if constexpr (std::is_constructible_v<L, const Group&>) {
    return new L(scope.front());
  } else {
    return new L();
  }
}
template <class L>
FactListener* copy_listener(const FactListener& original) {
  return new L(static_cast<const L&>(original));
}
}  // namespace detail

template <class L>
inline constexpr ListenerFactory factory_of{detail::create_listener<L>, detail::copy_listener<L>};

// A tracker's handler may return this, to spare checkers the frequent, uneventful facts.
enum class Notable : bool { no, yes };

// Collects what one listener subscribes to.
class Subscriptions {
 public:
  // Calls `listener->on(const F&, const StatedFact&)` for each fact of these kinds.
  template <class... Fs, class L>
  void subscribe(L* listener) {
    (add(FactKind::of<Fs>(), {listener, &call<L, Fs>}, Notable::no), ...);
  }
  // Like subscribe(), but skips the facts that no tracker finds notable.
  template <class... Fs, class L>
  void subscribe_notable(L* listener) {
    (add(FactKind::of<Fs>(), {listener, &call<L, Fs>}, Notable::yes), ...);
  }
  // Calls `listener->on(const Fact&, const StatedFact&)`, for a kind that is known only at run
  // time.
  template <class L>
  void subscribe(L* listener, const FactKind& kind) {
    add(kind, {listener, &call<L, Fact>}, Notable::no);
  }

  // Returns the one tracker of class T in this scope. A tracker hears each fact before the
  // checkers do. A tracker that builds on another one calls this before subscribe(). The story of a
  // violation shows all facts of the tracker, or only the kinds Fs if any are named.
  template <class T, class... Fs>
  T* tracker() {
    const FactSet judged = facts<Fs...>();
    return static_cast<T*>(find_tracker(factory_of<T>, sizeof...(Fs) == 0 ? nullptr : &judged));
  }

  // Returns the run's timeline of faults, and asks for the calls of on_fault().
  virtual const FaultTimeline* faults(FactListener* listener) = 0;
  // Asks for the calls of sent(). This slows down every message, so a check should ask only if
  // Group::algorithm needs it.
  virtual void messages(FactListener* listener) = 0;

  struct Handler {
    FactListener* listener;
    Notable (*call)(FactListener*, const StatedFact&);
  };

 protected:
  ~Subscriptions() = default;

 private:
  virtual void add(const FactKind& kind, Handler handler, Notable only) = 0;
  virtual FactListener* find_tracker(const ListenerFactory& factory, const FactSet* judged) = 0;

  template <class L, class F>
  static Notable call(FactListener* listener, const StatedFact& heard) {
    L& typed = static_cast<L&>(*listener);
    if constexpr (std::is_same_v<F, Fact>) {
      typed.on(*heard.fact, heard);
    } else if constexpr (std::is_void_v<decltype(typed.on(heard.fact->unchecked<F>(), heard))>) {
      typed.on(heard.fact->unchecked<F>(), heard);
    } else {
      return typed.on(heard.fact->unchecked<F>(), heard);
    }
    return Notable::no;
  }
};

// The nodes whose facts one checker hears.
//   group       one group of servers; each group gets a checker of its own
//   all_groups  all nodes, clients included
enum class CheckScope : std::uint8_t { group, all_groups };

// Describes a check to scenarios, `ballast describe check` and the schema.
struct CheckInfo {
  std::string_view name;
  std::string_view summary;      // the property, as a sentence
  std::string_view source = {};  // where the property is published
  CheckScope scope = CheckScope::group;
  // If one fact breaks several properties, they are reported by rank, and then by name.
  int rank = 1000;
  // A check counts towards a pass only if it has decided something. Usually each fact that it hears
  // is a decision. A check that waits for a deadline or for a certain situation sets this member,
  // and calls Checker::decided().
  bool counts_decisions = false;
  // The check judges objectives that the scenario states for its own faults. One that stays
  // undecided makes the run inconclusive. Under random faults the check is not finished.
  bool judges_objectives = false;
  const ListenerFactory* factory = nullptr;  // of a Checker; RegisterCheck sets it
  std::string_view file = {};                // likewise; see area.h
};

// A further checker for an existing property, over the facts of one algorithm.
struct CheckExtension {
  std::string_view check;
  std::string_view algorithm;
  const ListenerFactory* factory = nullptr;
};

// All safety checks, sorted by rank and name. A scenario that names none gets all of them; a check
// whose facts are never stated claims nothing.
std::span<const CheckInfo> checks();
// Null if there is no such check.
const CheckInfo* find_check(std::string_view name);
// Sorted by algorithm.
std::span<const CheckExtension> check_extensions();

// Both throw std::logic_error if the name is taken.
void register_check(CheckInfo info, const ListenerFactory& factory);
void register_check(const CheckExtension& extension);

// Define one at namespace scope for each check.
template <std::derived_from<Checker> C>
struct RegisterCheck {
  explicit RegisterCheck(CheckInfo info, const char* file = __builtin_FILE()) {
    info.file = file;
    register_check(info, factory_of<C>);
  }
};

// Runs C wherever the named check runs, and reports its violations under that name.
template <std::derived_from<Checker> C>
struct ExtendCheck {
  ExtendCheck(std::string_view check, std::string_view algorithm) {
    register_check({check, algorithm, &factory_of<C>});
  }
};

}  // namespace ballast
