#include <optional>

#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

class BallotMonotonic final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<BallotJoined, InstanceAccepted>(this); }

  void on(const BallotJoined& f, const StatedFact& heard) {
    judge(f.instance, {f.ballot, std::nullopt, heard.event, heard.at, heard.incarnation}, heard);
  }
  void on(const InstanceAccepted& f, const StatedFact& heard) {
    judge(f.instance, {f.ballot, f.value, heard.event, heard.at, heard.incarnation}, heard);
  }

 private:
  // Joining a ballot, or voting in it.
  struct Action {
    Ballot ballot;
    std::optional<ValueDigest> accepted;
    EventId event;
    Time at;
    Incarnation incarnation;
  };

  void judge(const Instance& instance, const Action& action, const StatedFact& heard) {
    Action& highest = highest_[heard.node][instance];
    if (action.ballot >= highest.ballot) {
      highest = action;
      return;
    }
    raise(heard,
          Sentence("{} {} for {}, although it had {}{}", heard.node, claim(action), instance,
                   claim(highest),
                   highest.incarnation == action.incarnation ? "" : ", before a crash"),
          {highest.event});
  }
  static Sentence claim(const Action& action) {
    if (!action.accepted) return {"joined ballot {} at {}", action.ballot, action.at};
    return {"accepted {} in ballot {} at {}", command_words(*action.accepted), action.ballot,
            action.at};
  }

  PerNode<ByInstance<Action>> highest_;  // the action with the highest ballot so far
};

// For each instance, a replica's ballot never decreases, across restarts too, and it accepts
// nothing below it (Sutra, "On the correctness of Egalitarian Paxos", 2020, section 4).
const ExtendCheck<BallotMonotonic> ballot_monotonic_check("promise_never_lowered", "epaxos");

}  // namespace
}  // namespace ballast
