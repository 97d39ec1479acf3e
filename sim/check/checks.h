// Runs the safety checks of one run: owns the checkers, meters and trackers, and routes each fact
// to those that have subscribed to its kind.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "sim/check/state_matches_facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

// A copy continues independently of the original.
class Checks {
 public:
  // The first `server_groups` groups are servers; a further one holds the clients.
  // Of the `offered` meters, those run that measure one of the groups.
  Checks(std::vector<Group> groups, std::size_t server_groups, std::span<const CheckInfo> wanted,
         std::span<const MeterInfo> offered = {});
  Checks(const Checks& other);
  Checks(Checks&&) noexcept;
  Checks& operator=(Checks&&) noexcept;
  ~Checks();

  // In all of these, `group` is the index of the node's group.
  [[gnu::always_inline]] void hear(std::size_t group, const StatedFact& heard) {
    Route& route = routes_[group * kinds_ + heard.fact->kind().index];
    ++route.stated;
    ++stated_by_kind_[heard.fact->kind().index];
    const Handler* each = route.trackers;
    if (each == nullptr) return;
    try {
      bool notable = false;
      for (; each != route.otherwise; ++each) {
        notable |= each->call(each->listener, heard) == Notable::yes;
      }
      if (notable) each = route.if_notable;
      for (const Handler* end = notable ? route.end : route.if_notable; each != end; ++each) {
        each->call(each->listener, heard);
      }
    } catch (...) {
      report_exception(heard, each->listener);
    }
  }
  void crashed(std::size_t group, NodeId node, Time at);
  void settled(std::size_t group, Slot first, Slot end);
  void clock_changed(std::size_t group, NodeId node, const ClockChange& change);

  // The caller keeps the timeline up to date if follows_faults(), and reports each change.
  bool follows_faults() const { return follows_faults_; }
  void follow_faults() { follows_faults_ = true; }
  FaultTimeline& faults() const { return *faults_; }
  void fault_changed(const FaultPeriod& period, Time at);

  // Runs `call`, which enters a user's code. An exception becomes a violation at `place`, as in the
  // handlers of an algorithm. hear(), measure() and finish() do this themselves.
  template <class Call>
  [[gnu::always_inline]] void guarded(const StatedFact& place, const Call& call,
                                      const char* culprit = "a check or meter") {
    try {
      call();
    } catch (...) {
      report_exception(place, culprit);
    }
  }

  // The checker that compares the state of a group's nodes with their facts; null if there is none.
  StateMatchesFacts* accounts(std::size_t group) const { return accounts_[group]; }
  // For a group whose algorithm has no account().
  void stop_comparing(std::size_t group) { accounts_[group] = nullptr; }

  const std::vector<FactListener*>& message_watchers() const { return message_watchers_; }
  // The checkers and meters of a class, such as Duty. They are valid until release().
  template <class L>
  std::vector<L*> all_of() const {
    std::vector<L*> found;
    for (const auto* members : {&checkers_, &meters_}) {
      for (const Member& each : *members) {
        if (auto* typed = dynamic_cast<L*>(each.listener.get())) found.push_back(typed);
      }
    }
    return found;
  }
  // Collects the reports of the meters. Call this once, before release().
  MetricValues measure(Time ended, EventId last);
  // REQUIRES measure().
  std::vector<Note> findings(Time ended, const NodeNames& names) const;

  // Call either function when the run ends. See CheckInfo::judges_objectives for the flag.
  void finish(Time at, EventId last, bool judges_objectives = true);
  void cut_short(Time at, EventId last);
  // Frees all listeners. Violations and counts stay.
  void release();

  // Of the checkers and trackers. Takes time in proportion to their number.
  std::uint64_t bytes_held() const;

  Violations& violations() { return *violations_; }
  const Violations& violations() const { return *violations_; }

  // A check that runs, with the facts that it depends on, directly or through trackers.
  struct Active {
    CheckInfo info;
    FactSet facts;
    FactSet own_facts = {};  // heard without a tracker
    CheckDecisions decisions = {};
  };
  const std::vector<Active>& active() const { return active_; }
  // How much the check has decided; see CheckInfo::counts_decisions.
  std::uint64_t decided(const Active& check) const;
  // The number of facts of these kinds that any node has stated.
  std::uint64_t stated(const FactSet& kinds) const;

 private:
  using Handler = Subscriptions::Handler;
  class Wiring;

  template <class Tell>
  void tell_listeners_of(std::size_t group, const Tell& tell) const;

  // The handlers for one kind of fact in one group: three lists in handlers_, each of which ends
  // where the next begins.
  struct Route {
    std::uint64_t stated = 0;
    const Handler* trackers = nullptr;    // and meters; null if nobody listens
    const Handler* otherwise = nullptr;   // the checkers of a fact that is not notable
    const Handler* if_notable = nullptr;  // the checkers of a notable fact
    const Handler* end = nullptr;
  };
  struct Subscribed {
    std::size_t list = 0;  // numbers the lists of all routes
    Handler handler;
  };
  // The groups from `first` to before `end`.
  struct Range {
    std::size_t first = 0;
    std::size_t end = 0;
    bool contains(std::size_t group) const { return first <= group && group < end; }
    friend bool operator==(const Range&, const Range&) = default;
  };
  struct Member {
    std::unique_ptr<FactListener> listener;
    const ListenerFactory* factory = nullptr;
    Range scope;
    FactSet facts = {};     // of a tracker
    std::size_t check = 0;  // of a checker: its index in active_
    Checker& checker() const { return static_cast<Checker&>(*listener); }
  };

  [[gnu::cold]] void report_exception(const StatedFact& place, const char* culprit);
  [[gnu::cold]] void report_exception(const StatedFact& heard, const FactListener* culprit);
  void add_check(std::size_t check, Range scope, const Checks* original);
  void add_checks(const Checks* original);
  void add_meter(const ListenerFactory& factory, const Checks* original);
  void lay_out_routes();
  Member make(const ListenerFactory& factory, Range scope, const Checks* original) const;
  const Member* find(const ListenerFactory& factory, Range scope) const;
  std::uint64_t count(const FactSet& kinds, std::size_t groups) const;

  std::vector<Group> groups_;
  std::size_t server_groups_;
  std::size_t kinds_;
  std::vector<std::uint64_t> stated_by_kind_ = std::vector<std::uint64_t>(kinds_);
  std::vector<Active> active_;
  std::unique_ptr<Violations> violations_;  // checkers point to it, so a move must not relocate it
  std::vector<Member> trackers_;
  std::vector<Member> checkers_;
  std::vector<Member> meters_;
  // Indices in trackers_ and checkers_, by the first group of their scope.
  std::vector<std::vector<std::uint32_t>> trackers_at_;
  std::vector<std::vector<std::uint32_t>> checkers_at_;
  std::unique_ptr<FaultTimeline> faults_ =
      std::make_unique<FaultTimeline>();  // listeners point to it
  bool follows_faults_ = false;
  std::vector<FactListener*> fault_watchers_;
  std::vector<FactListener*> message_watchers_;
  std::vector<Route> routes_;                 // by group, then by kind
  std::vector<Handler> handlers_;             // one block, so that a fact touches little memory
  std::vector<Subscribed> subscribed_;        // until lay_out_routes()
  std::vector<StateMatchesFacts*> accounts_;  // by group
};

// Describes the exception that a user's code, the `culprit`, has thrown at `place`. REQUIRES that
// the exception is being handled.
[[gnu::cold]] Violation violation_from_exception(const StatedFact& place, const char* culprit);

// The facts that a check depends on, when it runs on these groups.
FactSet facts_of(const CheckInfo& check, const std::vector<Group>& groups);

}  // namespace ballast
