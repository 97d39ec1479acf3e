// Mutants of Fast Paxos: each class breaks one rule on purpose, and violates safety unless its
// comment says otherwise. Numbers refer to Lamport, "Fast Paxos", 2006.
#include "algorithms/consensus/paxos/mutants.h"

#include <algorithm>
#include <memory>

#include "algorithms/consensus/fast_paxos/fast_paxos.h"

namespace ballast::fast_paxos {
namespace {

// --- Coordinator --------------------------------------------------------------------------------

// Violates liveness. No coordinator begins a classic round, so nothing is chosen once fewer
// acceptors than a fast quorum are left (3.3, CA4).
struct OnlyFastRounds final : Mutant<OnlyFastRounds, FastPaxos> {
  using Mutant::Mutant;
  bool may_begin_fast(std::uint64_t, const Rounds&) const override { return true; }
};
const RegisterMutant<OnlyFastRounds> only_fast_rounds("only_fast_rounds");

// The coordinator counts messages, not acceptors (2.2.1, 2a).
struct PromisesCountedTwice final : Mutant<PromisesCountedTwice, FastPaxos> {
  using Mutant::Mutant;
  bool count_promise(Preparing& preparing, const PromiseHeard& promise, Members members) override {
    preparing.promises.push_back(promise);
    const std::size_t n = members.size();
    const std::size_t needed = is_fast(preparing.ballot) ? config_.fast_quorum_of(n) : majority(n);
    return preparing.promises.size() >= needed ||
           is_quorum_of(preparing.ballot, Phase::one, members, acceptors_of(preparing.promises));
  }
};
const RegisterMutant<PromisesCountedTwice> promises_counted_twice("promises_counted_twice");

// The coordinator sends "any" although a reported value may have been chosen (3.1).
struct AnyOverVotes final : Mutant<AnyOverVotes, FastPaxos> {
  using Mutant::Mutant;
  bool may_send_any(const Ballot& round, bool) const override { return is_fast(round); }
};
const RegisterMutant<AnyOverVotes> any_over_votes("any_over_votes");

// --- Picking a value (Figure 2) -----------------------------------------------------------------

// The coordinator picks the largest value of V, although another may satisfy O4.
struct LargestValue final : Mutant<LargestValue, FastPaxos> {
  using Mutant::Mutant;
  std::int64_t pick_among(const Values& v, Ballot, const Promises&,
                          Step<FastPaxos>&) const override {
    return v.back();
  }
};
const RegisterMutant<LargestValue> largest_value("largest_value");

// The coordinator picks the largest value of any round, although it may have lost to round k.
struct HighestRoundIgnored final : Mutant<HighestRoundIgnored, FastPaxos> {
  using Mutant::Mutant;
  Values values_in(Ballot, const Promises& reports) const override {
    Values all;
    for (const PromiseHeard& report : reports) {
      if (report.vote) all.push_back(report.vote->value);
    }
    return all;
  }
  std::int64_t pick_among(const Values& v, Ballot, const Promises&,
                          Step<FastPaxos>&) const override {
    return v.back();
  }
};
const RegisterMutant<HighestRoundIgnored> highest_round_ignored("highest_round_ignored");

// Looks wrong but is safe: the coordinator picks the most frequent value of V. If a fast quorum of
// f voted for a value, at most n - f acceptors of Q voted otherwise, and by the Quorum Requirement
// more than n - f voted for it.
struct MostVotes final : Mutant<MostVotes, FastPaxos> {
  using Mutant::Mutant;
  std::int64_t pick_among(const Values& v, Ballot, const Promises&,
                          Step<FastPaxos>&) const override {
    return *std::max_element(v.begin(), v.end(), [&](std::int64_t a, std::int64_t b) {
      return std::count(v.begin(), v.end(), a) < std::count(v.begin(), v.end(), b);
    });
  }
};
const RegisterMutant<MostVotes> most_votes("most_votes");

// --- Acceptor -----------------------------------------------------------------------------------

// The acceptor votes for every proposal of a fast round, although its first vote may have helped to
// choose a value (3.1).
struct SecondVote final : Mutant<SecondVote, FastPaxos> {
  using Mutant::Mutant;
  bool may_vote_fast(const Vote& vote) const override {
    return has_voted_in(vote.ballot) ? acceptor_.vote != vote : FastPaxos::may_vote_fast(vote);
  }
};
const RegisterMutant<SecondVote> second_vote("second_vote");

// The acceptor votes in a fast round although it has promised a higher round (2.2.1, 2b).
struct LateVote final : Mutant<LateVote, FastPaxos> {
  using Mutant::Mutant;
  bool may_vote_fast(const Vote& vote) const override {
    return !acceptor_.vote || acceptor_.vote->ballot < vote.ballot;
  }
};
const RegisterMutant<LateVote> late_vote("late_vote");

// The acceptor accepts a coordinator's value whatever it has promised (2.2.1, 2b).
struct AcceptBelowPromise final : Mutant<AcceptBelowPromise, FastPaxos> {
  using Mutant::Mutant;
  bool may_accept(const Ballot&) const override { return true; }
};
const RegisterMutant<AcceptBelowPromise> accept_below_promise("accept_below_promise");

// --- Learner ------------------------------------------------------------------------------------

// The learner is content with a classic quorum in a fast round. A later coordinator then cannot
// tell which of two values was chosen (3.1).
struct FastMajority final : Mutant<FastMajority, FastPaxos> {
  using Mutant::Mutant;
  bool is_chosen(const Vote& vote, Members members) const override {
    return is_quorum(config_.quorums, Phase::two, members, learner_.voters_for(vote));
  }
};
const RegisterMutant<FastMajority> fast_majority("fast_majority");

// The learner counts messages, not acceptors (2.2.1).
struct VotesCountedTwice final : Mutant<VotesCountedTwice, FastPaxos> {
  using Mutant::Mutant;
  void record_vote(NodeId from, const Vote& vote) override {
    learner_.update(from, vote);
    learner_.votes.push_back({from, vote});
  }
  bool is_chosen(const Vote& vote, Members members) const override {
    const std::size_t n = members.size();
    const std::size_t needed = is_fast(vote.ballot) ? config_.fast_quorum_of(n) : majority(n);
    return learner_.voters_for(vote).size() >= needed;
  }
};
const RegisterMutant<VotesCountedTwice> votes_counted_twice("votes_counted_twice");

// The learner adds up the votes for a value across rounds (2.2.1). A round between them may carry
// another value, which a higher round then adopts.
struct VotesOfAllRounds final : Mutant<VotesOfAllRounds, FastPaxos> {
  using Mutant::Mutant;
  bool is_chosen(const Vote& vote, Members members) const override {
    const std::vector<NodeId> voters = paxos::voters_in_any_ballot(learner_.votes, vote.value);
    return is_quorum_of(vote.ballot, Phase::two, members, voters);
  }
};
const RegisterMutant<VotesOfAllRounds> votes_of_all_rounds("votes_of_all_rounds");

// --- Collision recovery (3.2) -------------------------------------------------------------------

// The coordinator recovers as soon as it sees two values. The other acceptors may have chosen the
// value that it discards.
struct RecoveryWithoutQuorum final : Mutant<RecoveryWithoutQuorum, FastPaxos> {
  using Mutant::Mutant;
  bool may_still_choose(const Promises&, Members) const override { return false; }
  bool is_recovery_quorum(Ballot, const Promises&, Members) const override { return true; }
};
const RegisterMutant<RecoveryWithoutQuorum> recovery_without_quorum("recovery_without_quorum");

// Recovery reuses the round that collided, so acceptors replace votes that may form a quorum.
struct RecoveryInSameRound final : Mutant<RecoveryInSameRound, FastPaxos> {
  using FastPaxos::receive;
  using Mutant::Mutant;
  void finish_recovery(Ballot round, std::int64_t value, Step<FastPaxos>& step) override {
    start_phase_2(round, value, step);
  }
  void receive(NodeId from, const Accept& accept, Step<FastPaxos>& step) override {
    if (has_voted_in(accept.ballot)) return cast({accept.ballot, accept.value}, step);
    FastPaxos::receive(from, accept, step);
  }
};
const RegisterMutant<RecoveryInSameRound> recovery_in_same_round("recovery_in_same_round");

// The coordinator treats votes of round i as promises for a round after i + 1. The rounds in
// between may choose another value.
struct RecoveryInLaterRound final : Mutant<RecoveryInLaterRound, FastPaxos> {
  using Mutant::Mutant;
  void finish_recovery(Ballot round, std::int64_t value, Step<FastPaxos>& step) override {
    const Rounds all = rounds(step);
    const Ballot later = all.at((all.next_turn(step.self(), round.round) + 1) * all.turn);
    coordinator_.round = later.round;
    persist(RoundUsed{later.round}, step);
    start_phase_2(later, value, step);
  }
};
const RegisterMutant<RecoveryInLaterRound> recovery_in_later_round("recovery_in_later_round");

// Uncoordinated recovery runs in a classic round, and each acceptor uses whichever votes it has
// heard. Acceptors may then pick different values, which only a fast round tolerates.
struct OwnPickInClassicRound final : Mutant<OwnPickInClassicRound, FastPaxos> {
  using Mutant::Mutant;
  bool is_fast(const Ballot& ballot) const override { return ballot.round % config_.turn() == 1; }
  void recover_as_acceptor(Ballot round, Step<FastPaxos>& step) override {
    if (!may_vote_after(round)) return;
    const std::optional<std::int64_t> value = pick(votes_in(round), step);
    if (!value) return;
    step.reach(Goal::recovered_by_acceptor);
    cast({successor(round), *value}, step);
  }
};
const RegisterMutant<OwnPickInClassicRound> own_pick_in_classic_round("own_pick_in_classic_round");

// --- Stable storage (2.4.2) ---------------------------------------------------------------------

// After a crash the coordinator begins a round again, perhaps with another value (2.2.1, 1a).
const RegisterMutant<paxos::NotPersisted<FastPaxos, RoundUsed>> round_not_persisted(
    "round_not_persisted");

// A crash erases a promise on which a coordinator still relies.
const RegisterMutant<paxos::NotPersisted<FastPaxos, PromiseGiven>> promise_not_persisted(
    "promise_not_persisted");

// A crash erases a vote, and votes are the only durable record of the decision.
const RegisterMutant<paxos::NotPersisted<FastPaxos, Vote>> vote_not_persisted("vote_not_persisted");

}  // namespace

}  // namespace ballast::fast_paxos
