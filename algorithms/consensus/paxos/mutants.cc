// Mutants of Paxos: each class breaks one rule on purpose, and violates safety unless its comment
// says otherwise. Numbers refer to "Paxos Made Simple".
#include "algorithms/consensus/paxos/mutants.h"

#include <algorithm>
#include <memory>

#include "algorithms/consensus/paxos/paxos.h"

namespace ballast::paxos {
namespace {

// --- Proposer -----------------------------------------------------------------------------------

// Proposals have no numbers, and so there is no phase 1 (2.2). A later proposal overwrites an
// earlier one, and two learners may count majorities for different values.
struct NoBallots final : Mutant<NoBallots, Paxos> {
  using Mutant::Mutant;
  void start_ballot(Step<Paxos>& step) override { start_phase_2(Ballot{}, *proposer_.own, step); }
};
const RegisterMutant<NoBallots> no_ballots("no_ballots");

// Two proposers may use the same ballot, and issue different values in it (2.5).
struct SharedBallots final : Mutant<SharedBallots, Paxos> {
  using Mutant::Mutant;
  Ballot ballot_for(std::uint64_t round, NodeId) const override { return {round, {}}; }
};
const RegisterMutant<SharedBallots> shared_ballots("shared_ballots");

// Looks wrong but is safe. Ballots are shared, but an acceptor promises each ballot only once, so
// at most one of its proposers finds a majority.
struct SharedBallotsOnce final : Mutant<SharedBallotsOnce, Paxos> {
  using Mutant::Mutant;
  using Paxos::receive;
  Ballot ballot_for(std::uint64_t round, NodeId) const override { return {round, {}}; }
  void receive(NodeId from, const Prepare& prepare, Step<Paxos>& step) override {
    if (prepare.ballot != acceptor_.promised) Paxos::receive(from, prepare, step);
  }
};
const RegisterMutant<SharedBallotsOnce> shared_ballots_once("shared_ballots_once");

// The proposer counts messages, not acceptors (2.2). With duplicates, its "majority" may miss every
// acceptor that voted for the chosen value.
struct PromiseCountedTwice final : Mutant<PromiseCountedTwice, Paxos> {
  using Mutant::Mutant;
  bool count_promise(Preparing& preparing, const PromiseHeard& promise, Members members) override {
    preparing.promises.push_back(promise);
    return preparing.promises.size() >= majority(members.size()) ||
           is_quorum(config_.quorums, Phase::one, members, acceptors_of(preparing.promises));
  }
};
const RegisterMutant<PromiseCountedTwice> promise_counted_twice("promise_counted_twice");

// The proposer ignores the reported values, although one of them may have been chosen (P2c).
struct OwnValueKept final : Mutant<OwnValueKept, Paxos> {
  using Mutant::Mutant;
  std::int64_t pick_value(const Promises&) const override { return *proposer_.own; }
};
const RegisterMutant<OwnValueKept> own_value_kept("own_value_kept");

// The proposer picks the largest reported value, which may have lost to a higher ballot (P2c).
struct LargestValue final : Mutant<LargestValue, Paxos> {
  using Mutant::Mutant;
  std::int64_t pick_value(const Promises& promises) const override {
    std::int64_t largest = Paxos::pick_value(promises);
    for (const PromiseHeard& promise : promises) {
      if (promise.vote) largest = std::max(largest, promise.vote->value);
    }
    return largest;
  }
};
const RegisterMutant<LargestValue> largest_value("largest_value");

// The proposer picks the first reported value, which may have lost to a higher ballot (P2c).
struct FirstHeardValue final : Mutant<FirstHeardValue, Paxos> {
  using Mutant::Mutant;
  std::int64_t pick_value(const Promises& promises) const override {
    for (const PromiseHeard& promise : promises) {
      if (promise.vote) return promise.vote->value;
    }
    return *proposer_.own;
  }
};
const RegisterMutant<FirstHeardValue> first_heard_value("first_heard_value");

// --- Acceptor -----------------------------------------------------------------------------------

// A late prepare request lowers the promise on which a higher ballot relies (2.2).
struct PromiseOverwritten final : Mutant<PromiseOverwritten, Paxos> {
  using Mutant::Mutant;
  bool may_promise(const Ballot&) const override { return true; }
};
const RegisterMutant<PromiseOverwritten> promise_overwritten("promise_overwritten");

// The acceptor labels its vote with the ballot of its last promise (2.2; imdea-software/swiftpaxos
// 3). An old vote then beats newer ones that may have chosen another value.
struct VoteInPromisedBallot final : Mutant<VoteInPromisedBallot, Paxos> {
  using Mutant::Mutant;
  std::optional<Vote> vote_to_report() const override {
    if (!acceptor_.vote) return std::nullopt;
    return Vote{acceptor_.promised, acceptor_.vote->value};
  }
};
const RegisterMutant<VoteInPromisedBallot> vote_in_promised_ballot("vote_in_promised_ballot");

// The acceptor accepts every proposal, whatever it has promised (P1a).
struct AcceptBelowPromise final : Mutant<AcceptBelowPromise, Paxos> {
  using Mutant::Mutant;
  bool may_accept(const Ballot&) const override { return true; }
};
const RegisterMutant<AcceptBelowPromise> accept_below_promise("accept_below_promise");

// The acceptor compares a proposal with its last vote instead of its promise (P1a).
struct AcceptAboveAccepted final : Mutant<AcceptAboveAccepted, Paxos> {
  using Mutant::Mutant;
  bool may_accept(const Ballot& ballot) const override {
    return !acceptor_.vote || ballot >= acceptor_.vote->ballot;
  }
};
const RegisterMutant<AcceptAboveAccepted> accept_above_accepted("accept_above_accepted");

// The acceptor presents its own vote as the decision, although it may be the only such vote (2.3).
struct VoteToldAsDecision final : Mutant<VoteToldAsDecision, Paxos> {
  using Mutant::Mutant;
  using Paxos::receive;
  void receive(NodeId from, const Inquire&, Step<Paxos>& step) override {
    if (!acceptor_.vote) return;
    step.reach(Goal::learnt_by_inquiry);
    step.send(from, Decision{acceptor_.vote->value});
  }
};
const RegisterMutant<VoteToldAsDecision> vote_told_as_decision("vote_told_as_decision");

// --- Learner ------------------------------------------------------------------------------------

// The learner counts messages, not acceptors (2.3).
struct VotesCountedTwice final : Mutant<VotesCountedTwice, Paxos> {
  using Mutant::Mutant;
  void record_vote(NodeId from, const Vote& vote, Members) override {
    learner_.update(from, vote);
    learner_.votes.push_back({from, vote});
  }
  bool is_chosen(const Vote& vote, Members members) const override {
    return learner_.voters_for(vote).size() >= majority(members.size()) ||
           Paxos::is_chosen(vote, members);
  }
};
const RegisterMutant<VotesCountedTwice> votes_counted_twice("votes_counted_twice");

// The learner adds up the votes for a value across ballots (2.3). A ballot between them may carry
// another value, which a higher ballot then adopts.
struct VotesOfAllBallots final : Mutant<VotesOfAllBallots, Paxos> {
  using Mutant::Mutant;
  bool is_chosen(const Vote& vote, Members members) const override {
    const std::vector<NodeId> voters = voters_in_any_ballot(learner_.votes, vote.value);
    return is_quorum(config_.quorums, Phase::two, members, voters);
  }
};
const RegisterMutant<VotesOfAllBallots> votes_of_all_ballots("votes_of_all_ballots");

// --- Stable storage (2.5) -----------------------------------------------------------------------

// After a crash the proposer uses a ballot again, with another value.
const RegisterMutant<NotPersisted<Paxos, RoundUsed>> round_not_persisted("round_not_persisted");

// A crash erases a promise on which a proposer still relies.
const RegisterMutant<NotPersisted<Paxos, PromiseGiven>> promise_not_persisted(
    "promise_not_persisted");

// A crash erases a vote, and votes are the only durable record of the decision.
const RegisterMutant<NotPersisted<Paxos, Vote>> vote_not_persisted("vote_not_persisted");

}  // namespace

}  // namespace ballast::paxos
