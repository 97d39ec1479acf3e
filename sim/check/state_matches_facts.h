// The check state_matches_facts. Unlike the other checks it also reads the state of the nodes, so
// the observer of a run calls compare() directly; see Checks::accounts().
#pragma once

#include <array>

#include "sim/protocol/checker.h"
#include "sim/protocol/tracking/per_node.h"

namespace ballast {

// Judges the algorithms that have an account(): see sim/protocol/account.h.
class StateMatchesFacts final : public Checker {
 public:
  void subscribe(Subscriptions& to) override;
  template <class F>
  void on(const F& fact, const HeardFact& heard);
  void crashed(NodeId node, Time at) override;

  // Judges the state of a node that has just booted, or whose facts have all been heard. `here` has
  // no fact.
  [[gnu::always_inline]] void compare(const Account& held, const HeardFact& here) {
    Known& known = nodes_[here.node];
    if (held != known.stated) report(held, known, here);
    known.life = here.life;
  }

  struct Said {
    EventId event;
    Time at;
  };
  struct Known : StatedAccount {
    Life life;          // of the last comparison
    LogIndex snapshot;  // the commit index that survives a crash
    std::array<Said, static_cast<std::size_t>(AccountPart::none)> said;  // each part's last change
  };

 private:
  [[gnu::cold]] void report(const Account& held, const Known& known, const HeardFact& here) const;

  PerNode<Known> nodes_;
};

}  // namespace ballast
