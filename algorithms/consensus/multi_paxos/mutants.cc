// Mutants of Multi-Paxos: each class breaks one rule on purpose, and violates safety unless its
// comment says otherwise. multi_paxos.h lists the sources.
#include <algorithm>
#include <memory>

#include "algorithms/consensus/multi_paxos/multi_paxos.h"
#include "sim/protocol/mutant.h"

namespace ballast::multi_paxos {
namespace {

// --- Leader -------------------------------------------------------------------------------------

// Ballots do not name their proposer, so two leaders may propose different values in one ballot
// (A4).
struct SharedBallots final : Mutant<SharedBallots, MultiPaxos> {
  using Mutant::Mutant;
  Ballot ballot_above(std::uint64_t round, const Step<MultiPaxos>&) const override {
    return {round + 1, {}};
  }
};
const RegisterMutant<SharedBallots> shared_ballots("shared_ballots");

// The candidate counts messages, not acceptors. With duplicates, its "majority" may miss every
// acceptor that voted for a decided value.
struct PromiseCountedTwice final : Mutant<PromiseCountedTwice, MultiPaxos> {
  using Mutant::Mutant;
  bool has_promised(NodeId, const Candidate&) const override { return false; }
  bool is_elected(const Candidate& candidate, const Step<MultiPaxos>& step) const override {
    return candidate.promises.size() >= majority(step.members().size()) ||
           MultiPaxos::is_elected(candidate, step);
  }
};
const RegisterMutant<PromiseCountedTwice> promise_counted_twice("promise_counted_twice");

// A new leader adopts the largest value reported for a slot, whatever its ballot (A5).
struct LargestValue final : Mutant<LargestValue, MultiPaxos> {
  using Mutant::Mutant;
  bool supersedes(const Vote& reported, const Vote& kept) const override {
    return value_of(reported.value) > value_of(kept.value);
  }
};
const RegisterMutant<LargestValue> largest_value("largest_value");

// A new leader adopts the first value reported for a slot, whatever its ballot (A5).
struct FirstHeardValue final : Mutant<FirstHeardValue, MultiPaxos> {
  using Mutant::Mutant;
  bool supersedes(const Vote&, const Vote&) const override { return false; }
};
const RegisterMutant<FirstHeardValue> first_heard_value("first_heard_value");

// A new leader proposes no-ops in place of reported values, which may be decided (A5).
struct VotesIgnored final : Mutant<VotesIgnored, MultiPaxos> {
  using Mutant::Mutant;
  std::optional<SlotValue> recover_slot(const Leader&, Slot,
                                        Step<MultiPaxos>& step) const override {
    return fill_gap(step);
  }
};
const RegisterMutant<VotesIgnored> votes_ignored("votes_ignored");

// Violates liveness. A new leader leaves gaps open, so later slots are never executed.
struct GapsLeft final : Mutant<GapsLeft, MultiPaxos> {
  using Mutant::Mutant;
  std::optional<SlotValue> fill_gap(Step<MultiPaxos>&) const override { return std::nullopt; }
};
const RegisterMutant<GapsLeft> gaps_left("gaps_left");

// The leader counts messages, not acceptors (R1).
struct VotesCountedTwice final : Mutant<VotesCountedTwice, MultiPaxos> {
  using Mutant::Mutant;
  void count_vote(Slot slot, Leader::Asked& asked, NodeId from, Step<MultiPaxos>& step) override {
    asked.accepted_by.push_back(from);
    const bool enough = asked.accepted_by.size() >= majority(step.members().size());
    if (enough || is_quorum_at(slot, asked.accepted_by, step)) decide(slot, asked.value, step);
  }
};
const RegisterMutant<VotesCountedTwice> votes_counted_twice("votes_counted_twice");

// The leader treats a value as decided after its own vote alone (R1).
struct DecidedWhenAsked final : Mutant<DecidedWhenAsked, MultiPaxos> {
  using Mutant::Mutant;
  void count_vote(Slot slot, Leader::Asked& asked, NodeId, Step<MultiPaxos>& step) override {
    learn(slot, SlotValue(asked.value), step);
  }
};
const RegisterMutant<DecidedWhenAsked> decided_when_asked("decided_when_asked");

// The leader answers reads locally without a lease, although a newer leader may have completed
// writes (PML 5.3).
struct ReadWithoutLease final : Mutant<ReadWithoutLease, MultiPaxos> {
  using Mutant::Mutant;
  bool holds_lease(const Leader&, Step<MultiPaxos>&) const override { return true; }
};
const RegisterMutant<ReadWithoutLease> read_without_lease("read_without_lease");

// --- Acceptor -----------------------------------------------------------------------------------

// The acceptor accepts every proposal, whatever it has promised (A2).
struct AcceptBelowPromise final : Mutant<AcceptBelowPromise, MultiPaxos> {
  using Mutant::Mutant;
  bool may_accept(const Vote&) const override { return true; }
};
const RegisterMutant<AcceptBelowPromise> accept_below_promise("accept_below_promise");

// The acceptor compares a proposal with its last vote in the slot instead of its promise (A2).
struct AcceptAboveAccepted final : Mutant<AcceptAboveAccepted, MultiPaxos> {
  using Mutant::Mutant;
  bool may_accept(const Vote& proposal) const override {
    const Vote* last = vote_in(proposal.slot);
    return last == nullptr || proposal.ballot >= last->ballot;
  }
};
const RegisterMutant<AcceptAboveAccepted> accept_above_accepted("accept_above_accepted");

// A crash erases a promise on which a leader still relies (Lamport 2001, 2.5).
struct PromiseNotPersisted final : Mutant<PromiseNotPersisted, MultiPaxos> {
  using Mutant::Mutant;
  void persist_promise(Step<MultiPaxos>&) const override {}
  void persist_checkpoint(CheckpointKept record, Step<MultiPaxos>& step) const override {
    record.promised = {};
    MultiPaxos::persist_checkpoint(std::move(record), step);
  }
};
const RegisterMutant<PromiseNotPersisted> promise_not_persisted("promise_not_persisted");

// A crash erases votes, the only durable record of recent decisions (Lamport 2001, 2.5).
struct VoteNotPersisted final : Mutant<VoteNotPersisted, MultiPaxos> {
  using Mutant::Mutant;
  void persist_vote(const Vote&, Step<MultiPaxos>&) const override {}
  void persist_checkpoint(CheckpointKept record, Step<MultiPaxos>& step) const override {
    record.votes.clear();
    MultiPaxos::persist_checkpoint(std::move(record), step);
  }
};
const RegisterMutant<VoteNotPersisted> vote_not_persisted("vote_not_persisted");

// --- Replica ------------------------------------------------------------------------------------

// The replica treats its own vote as the decision whatever its ballot, although that proposal may
// have lost (R1).
struct DecisionOfAnyBallot final : Mutant<DecisionOfAnyBallot, MultiPaxos> {
  using Mutant::Mutant;
  void learn_votes(Ballot, Slot executed, Step<MultiPaxos>& step) override {
    std::vector<Vote> votes;
    for (const auto& [slot, known] : slots_) {
      if (slot <= executed && known.vote && !known.decided) votes.push_back(*known.vote);
    }
    for (const Vote& own : votes) learn(own.slot, own.value, step);
  }
};
const RegisterMutant<DecisionOfAnyBallot> decision_of_any_ballot("decision_of_any_ballot");

// The replica executes each decision when it arrives, instead of when its turn comes (R3).
struct GapSkipped final : Mutant<GapSkipped, MultiPaxos> {
  using Mutant::Mutant;
  void execute_when_ready(Slot slot, const SlotValue& value, Step<MultiPaxos>& step) override {
    MultiPaxos::execute(slot, value, step);
    execute_in_order(step);
  }
  void execute(Slot, const SlotValue&, Step<MultiPaxos>&) override {}
};
const RegisterMutant<GapSkipped> gap_skipped("gap_skipped");

// The replica sends a lagging peer its undecided votes as if they were decisions (R1).
struct VotesToldAsDecisions final : Mutant<VotesToldAsDecisions, MultiPaxos> {
  using Mutant::Mutant;
  Decisions decisions_after(Slot executed, std::uint64_t most) const override {
    Decisions known = MultiPaxos::decisions_after(executed, most);
    while (const Vote* own = vote_in(Slot{known.first.value + known.values.size()})) {
      known.values.push_back(own->value);
    }
    return known;
  }
};
const RegisterMutant<VotesToldAsDecisions> votes_told_as_decisions("votes_told_as_decisions");

// --- Checkpoints (PML 5.2) ----------------------------------------------------------------------

// A promise does not mention the acceptor's checkpoint. The candidate thinks that the slots in it
// are free, and fills them with no-ops (A3).
struct CheckpointHidesVotes final : Mutant<CheckpointHidesVotes, MultiPaxos> {
  using Mutant::Mutant;
  Promise answer_to(const Prepare& prepare) const override {
    Promise answer = MultiPaxos::answer_to(prepare);
    answer.checkpoint = {};
    return answer;
  }
};
const RegisterMutant<CheckpointHidesVotes> checkpoint_hides_votes("checkpoint_hides_votes");

// A checkpoint replaces the journal but omits the promise that the journal held.
struct PromiseNotInCheckpoint final : Mutant<PromiseNotInCheckpoint, MultiPaxos> {
  using Mutant::Mutant;
  void persist_checkpoint(CheckpointKept record, Step<MultiPaxos>& step) const override {
    record.promised = {};
    MultiPaxos::persist_checkpoint(std::move(record), step);
  }
};
const RegisterMutant<PromiseNotInCheckpoint> promise_not_in_checkpoint("promise_not_in_checkpoint");

// A replica that restarts from a checkpoint returns to the initial voters, whose quorums need not
// intersect the current ones.
struct ConfigurationsNotInCheckpoint final : Mutant<ConfigurationsNotInCheckpoint, MultiPaxos> {
  using Mutant::Mutant;
  void persist_checkpoint(CheckpointKept record, Step<MultiPaxos>& step) const override {
    record.configurations.clear();
    MultiPaxos::persist_checkpoint(std::move(record), step);
  }
};
const RegisterMutant<ConfigurationsNotInCheckpoint> configurations_not_in_checkpoint(
    "configurations_not_in_checkpoint");

// A checkpoint from a peer loses the client sessions, so retried requests are executed again.
struct CheckpointWithoutSessions final : Mutant<CheckpointWithoutSessions, MultiPaxos> {
  using Mutant::Mutant;
  void install(const Checkpoint& checkpoint, Step<MultiPaxos>& step) override {
    MultiPaxos::install(checkpoint, step);
    machine_.forget_sessions();
  }
};
const RegisterMutant<CheckpointWithoutSessions> checkpoint_without_sessions(
    "checkpoint_without_sessions");

// --- Membership (Lamport 2001, section 3) -------------------------------------------------------

// A change takes effect in the next slot. The old and the new voters may then decide different
// values for a slot that is in flight.
struct ChangeAtOnce final : Mutant<ChangeAtOnce, MultiPaxos> {
  using Mutant::Mutant;
  Slot takes_effect_at(Slot slot) const override { return slot.next(); }
};
const RegisterMutant<ChangeAtOnce> change_at_once("change_at_once");

// The leader does not repeat phase 1 for a new configuration, and misses the new voters' votes.
struct PreparedOnce final : Mutant<PreparedOnce, MultiPaxos> {
  using Mutant::Mutant;
  void prepare_for_change(const Leader&, Step<MultiPaxos>&) override {}
};
const RegisterMutant<PreparedOnce> prepared_once("prepared_once");

// Promises and votes of non-voting members count towards quorums.
struct EverybodyCounts final : Mutant<EverybodyCounts, MultiPaxos> {
  using Mutant::Mutant;
  bool is_quorum_of(const Configuration&, const std::vector<NodeId>& nodes,
                    const Step<MultiPaxos>& step) const override {
    return nodes.size() >= majority(step.members().size());
  }
};
const RegisterMutant<EverybodyCounts> everybody_counts("everybody_counts");

}  // namespace

}  // namespace ballast::multi_paxos
