#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

class PromiseReportsVote final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Promised, Accepted>(this); }

  void on(const Accepted& accepted, const StatedFact& heard) {
    Vote& highest = highest_[heard.node];
    if (accepted.ballot < highest.ballot) return;
    highest = {accepted.ballot, accepted.value, heard.event, heard.at};
  }

  void on(const Promised& promised, const StatedFact& heard) {
    const Vote& highest = highest_[heard.node];
    if (promised.accepted == highest.ballot && promised.value == highest.value) return;
    const Vote reported{promised.accepted, promised.value, {}, {}};
    raise(heard,
          Sentence("{} promised ballot {} at {} and reported {}, although it had cast {}",
                   heard.node, promised.ballot, heard.at, claim(reported), claim(highest)),
          {highest.event});
  }

 private:
  struct Vote {
    Ballot ballot;
    ValueDigest value;
    EventId event;
    Time at;
  };

  static Sentence claim(const Vote& vote) {
    if (vote.ballot == Ballot{}) return "no vote";
    Sentence words("a vote for {} in ballot {}", vote.value, vote.ballot);
    if (vote.event) words += Sentence(" at {}", vote.at);
    return words;
  }

  PerNode<Vote> highest_;
};

const RegisterCheck<PromiseReportsVote> promise_reports_vote_check({
    .name = "promise_reports_vote",
    .summary = "A promise reports the vote of the highest ballot that its acceptor has cast.",
    .source = "Lamport, Paxos.tla, Phase1b",
    .rank = 250,
});

}  // namespace
}  // namespace ballast
