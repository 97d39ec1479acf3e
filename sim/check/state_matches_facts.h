// The check state_matches_facts. Unlike the other checks it also reads the state of the nodes, so
// the observer of a run calls confirm() and compare() directly; see Checks::accounts().
#pragma once

#include <array>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/host/process.h"

namespace ballast {

// Judges the algorithms that have an account(): see sim/protocol/reported_state.h.
class StateMatchesFacts final : public Checker {
 public:
  void subscribe(Subscriptions& to) override;
  template <class F>
  void on(const F& fact, const StatedFact& heard);
  void crashed(NodeId node, Time at) override;

  // confirm() and compare() REQUIRE a node that has just booted, or whose facts have all been
  // heard.

  // Returns whether the node holds what it has stated.
  bool confirm(const Process& process, NodeId node, Incarnation incarnation) {
    Known& known = nodes_[node];
    try {
      if (!process.holds(known.stated)) return false;
    } catch (...) {
      return false;  // the caller then asks for the account, and reports the exception
    }
    known.incarnation = incarnation;
    return true;
  }
  // Raises a violation unless the node holds what it has stated. `here` has no fact.
  void compare(const ReportedState& held, const StatedFact& here);

  struct Said {
    EventId event;
    Time at;
  };
  struct Known : StatedAccount {
    Incarnation incarnation;  // of the last comparison
    LogIndex snapshot;        // the commit index that survives a crash
    std::array<Said, static_cast<std::size_t>(ReportedPart::none)> said;  // each part's last change
  };

 private:
  PerNode<Known> nodes_;
};

}  // namespace ballast
