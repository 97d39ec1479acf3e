#include <optional>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Holds across crashes. A vote counts as a promise of its ballot.
class PromiseNeverLowered final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<Promised, Accepted, SlotAccepted>(this);
  }

  void on(const Promised& f, const StatedFact& heard) { judge(f.ballot, std::nullopt, heard); }
  void on(const Accepted& f, const StatedFact& heard) { judge(f.ballot, f.value, heard); }
  void on(const SlotAccepted& f, const StatedFact& heard) { judge(f.ballot, f.value, heard); }

 private:
  // A promise or a vote.
  struct Action {
    Ballot ballot;
    std::optional<ValueDigest> accepted;
    EventId event;
    Time at;
    Incarnation incarnation;
  };

  void judge(const Ballot& ballot, std::optional<ValueDigest> accepted, const StatedFact& heard) {
    const Action action{ballot, accepted, heard.event, heard.at, heard.incarnation};
    Action& highest = highest_[heard.node];
    if (action.ballot >= highest.ballot) {
      highest = action;
      return;
    }
    raise(heard,
          Sentence("{} {}, although it had {}{}", heard.node, claim(action), claim(highest),
                   highest.incarnation == action.incarnation ? "" : ", before a crash"),
          {highest.event});
  }
  static Sentence claim(const Action& action) {
    if (!action.accepted) return {"promised ballot {} at {}", action.ballot, action.at};
    return {"accepted {} in ballot {} at {}", *action.accepted, action.ballot, action.at};
  }

  PerNode<Action> highest_;  // the action with the highest ballot so far
};

const RegisterCheck<PromiseNeverLowered> promise_never_lowered_check({
    .name = "promise_never_lowered",
    .summary = "An acceptor's promise never decreases, and it accepts nothing below it.",
    .source = "Lamport, \"Paxos Made Simple\", 2001, P1a",
    .rank = 240,
});

}  // namespace
}  // namespace ballast
