// The checks of mutual exclusion, for any kind of lock.
#include <utility>
#include <vector>

#include "algorithms/locks/checks/cell_history.h"

namespace ballast::locks {
namespace {

// One action within a critical section.
struct Action {
  NodeId node;
  std::uint64_t section = 0;
  Time at;
  EventId event;
  std::uint64_t order = 0;  // of the effect: the event, or the version in a store
  bool shared = false;
  SessionId session = {};
  Leases::Terms lease = {};
};

Action action_of(const Guarded& access, std::uint64_t section, const StatedFact& heard) {
  return {access.client,
          section,
          heard.at,
          heard.event,
          access.store ? access.version : heard.event.value,
          access.shared};
}
NodeId resource_of(const Guarded& access, const StatedFact& heard) {
  return access.store ? access.store : heard.node;
}

// The latest action of each client in each mode, under each lock.
class Actions {
 public:
  // `place` is the resource, or the first node of the service.
  [[gnu::noinline]] std::vector<Action>& of(KeyId key, NodeId place) {
    return latest_[{key, place}];
  }

 private:
  FlatMap<std::pair<KeyId, NodeId>, std::vector<Action>> latest_;
};

// Stores an action, and returns the action that it replaces.
Action replace_action(std::vector<Action>& latest, const Action& action) {
  for (Action& each : latest) {
    if (each.node == action.node && each.shared == action.shared) {
      return std::exchange(each, action);
    }
  }
  latest.push_back(action);
  return {};
}

// Whether another client has acted between two actions of one critical section.
bool intrudes(const Action& other, const Action& first, const Action& second) {
  return first.section == second.section && other.node != second.node &&
         other.order > first.order && other.order <= second.order &&
         !(other.shared && second.shared);
}

class Fencing final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Guarded>(this); }

  void on(const Guarded& access, const StatedFact& heard) {
    if (!access.accepted) return;
    const NodeId resource = resource_of(access, heard);
    std::vector<Action>& latest = accepted_.of(access.key, resource);
    const Action action = action_of(access, access.token, heard);
    // Clients may hear of their writes to a store in another order than that of the versions.
    for (const Action& other : latest) {
      const bool is_later = other.order > action.order;
      const Action& first = is_later ? action : other;
      const Action& second = is_later ? other : action;
      const bool is_overwritten = access.store && other.order == action.order;
      if (second.section >= first.section && !(is_overwritten && other.section != action.section))
        continue;
      return raise(heard, "stale_token",
                   Sentence("{} accepted token {} of {} for lock {} at {}, {} token {} of {} at {}",
                            resource, second.section, second.node, access.key, second.at,
                            is_overwritten ? "as the same version as" : "after", first.section,
                            first.node, first.at),
                   {other.event});
    }
    replace_action(latest, action);
  }

 private:
  Actions accepted_;
};

const RegisterCheck<Fencing> fencing_check({
    .name = "fencing",
    .summary = "A guarded resource never accepts a lower token than one that it has accepted.",
    .source = "Burrows 2006, section 2.4; Kleppmann 2016",
    .scope = CheckScope::all_groups,
    .rank = 800,
});

// Follows from fencing, but also judges locks without tokens.
class ExclusiveWrites final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Guarded>(this); }

  void on(const Guarded& access, const StatedFact& heard) {
    if (!access.accepted) return;
    const NodeId resource = resource_of(access, heard);
    std::vector<Action>& latest = accepted_.of(access.key, resource);
    const Action action = action_of(access, access.section, heard);
    const Action first = replace_action(latest, action);
    for (const Action& other : latest) {
      if (!intrudes(other, first, action)) continue;
      return raise(
          heard, "interleaved_access",
          Sentence("{} {} {} at {} and at {} in one critical section of lock {}, but {} {} in "
                   "between, at {}",
                   access.client, access.shared ? "read from" : "wrote to", resource, first.at,
                   heard.at, access.key, other.node, other.shared ? "read" : "wrote", other.at),
          {first.event, other.event});
    }
  }

 private:
  Actions accepted_;
};

const RegisterCheck<ExclusiveWrites> exclusive_writes_check({
    .name = "exclusive_writes",
    .summary = "No other client uses the resource between two accesses of one critical section, "
               "unless both only read.",
    .source = "Kleppmann 2016",
    .scope = CheckScope::all_groups,
    .rank = 801,
});

// A paused client may believe that it holds a lock, but its next look at the clock must tell it.
class OneValidHolder final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    cells_ = to.tracker<Cells>();
    to.subscribe<LockUsed>(this);
  }

  void on(const LockUsed& use, const StatedFact& heard) {
    const Action action{heard.node,        use.section, heard.at,    heard.event,
                        heard.event.value, use.shared,  use.session, cells_->lease_of(heard.node)};
    std::vector<Action>& latest = uses_.of(use.key, action.lease.first_server);
    const Action first = replace_action(latest, action);
    for (const Action& other : latest) {
      if (!intrudes(other, first, action) || excused(action) || excused(other)) continue;
      return raise(heard, "two_holders",
                   Sentence("{} found its lock {} valid at {} and still at {}, but so did {} at {}",
                            heard.node, use.key, first.at, heard.at, other.node, other.at),
                   {first.event, other.event});
    }
  }

 private:
  bool excused(const Action& use) const { return cells_->excused(use.lease, use.session); }

  Cells* cells_ = nullptr;
  Actions uses_;
};

const RegisterCheck<OneValidHolder> one_valid_holder_check({
    .name = "one_valid_holder",
    .summary = "With clocks within max_drift, a client no longer finds its lock valid once another "
               "client has, unless both are readers.",
    .source = "Distributed Locks with Redis, safety property",
    .scope = CheckScope::all_groups,
    .rank = 830,
});

}  // namespace
}  // namespace ballast::locks
