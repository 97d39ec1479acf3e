#include <map>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Holds across crashes. For classic rounds, one_value_per_ballot implies it.
class OneVotePerBallot final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<RoundOpened, Accepted>(this); }

  void on(const RoundOpened& opened, const StatedFact&) { fast_rounds_[opened.ballot]; }

  void on(const Accepted& accepted, const StatedFact& heard) {
    const auto round = fast_rounds_.find(accepted.ballot);
    if (round == fast_rounds_.end()) return;
    Vote& first = round->second[heard.node];
    if (!first.event) first = {accepted.value, heard.event, heard.at, heard.incarnation};
    if (first.value == accepted.value) return;
    raise(heard,
          Sentence("{} accepted {} in ballot {} at {}, although it had accepted {} in it at {}{}",
                   heard.node, accepted.value, accepted.ballot, heard.at, first.value, first.at,
                   first.incarnation == heard.incarnation ? "" : ", before a crash"),
          {first.event});
  }

 private:
  struct Vote {
    ValueDigest value;
    EventId event;
    Time at;
    Incarnation incarnation;
  };
  std::map<Ballot, PerNode<Vote>> fast_rounds_;  // the first vote of each acceptor
};

// An acceptor accepts one value in a fast round (Lamport, VoteProof.tla, VInv1; Lamport, "Fast
// Paxos", 2006, 2.2.1, phase 2b).
const ExtendCheck<OneVotePerBallot> one_vote_per_ballot_check("one_value_per_ballot", "fast_paxos");

}  // namespace
}  // namespace ballast
