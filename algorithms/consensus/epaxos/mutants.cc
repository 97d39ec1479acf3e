// Mutants of EPaxos: each class breaks one rule (sim/protocol/mutant.h).
// Every mutant violates safety unless its comment says otherwise. bugs.json names the sources.
#include "algorithms/consensus/epaxos/epaxos.h"
#include "sim/protocol/mutant.h"

namespace ballast {
namespace epaxos {
namespace {

// --- Durability --------------------------------------------------------------------------------

// After a restart, a replica falls back to the ballot of its last vote and so breaks its promises.
struct VoteBallotAfterRestart final : Mutant<VoteBallotAfterRestart, Epaxos> {
  using Mutant::Mutant;
  void on_start(Step_& step) override {
    for (const NodeId owner : step.members()) {
      for (const Instance& each : cells_.after({owner, 0}))
        cells_[each].entry.ballot = cells_[each].entry.voted;
    }
    Epaxos::on_start(step);
  }
};
const RegisterMutant<VoteBallotAfterRestart> vote_ballot_after_restart("vote_ballot_after_restart");

// A replica forgets pre-accepted commands in a crash, so a later command misses a dependency.
struct PreacceptReplyNotDurable final : Mutant<PreacceptReplyNotDurable, Epaxos> {
  using Mutant::Mutant;
  void persist_pre_accept(const Instance&, Step_&) override {}
};
const RegisterMutant<PreacceptReplyNotDurable> preaccept_reply_not_durable(
    "preaccept_reply_not_durable");

// A replica forgets its promise in a crash, and then accepts in a lower ballot.
struct BallotNotDurable final : Mutant<BallotNotDurable, Epaxos> {
  using Mutant::Mutant;
  void persist_promise(const Instance& instance, Step_& step) override {
    state_ballot(instance, step);
  }
};
const RegisterMutant<BallotNotDurable> ballot_not_durable("ballot_not_durable");

// A leader forgets its commit in a crash. Its PrepareOk then makes recovery rule out the fast path.
struct CommitNotDurable final : Mutant<CommitNotDurable, Epaxos> {
  using Mutant::Mutant;
  void commit(const Instance& instance, const Ballot& ballot, const std::optional<Request>& request,
              const Attributes& attributes, Step_& step) override {
    step.broadcast(Commit{instance, ballot, request, attributes});
    mark_committed(instance, ballot, request, attributes);
    act_on_commit(instance, step);
  }
};
const RegisterMutant<CommitNotDurable> commit_not_durable("commit_not_durable");

// --- Interference (4.2) ------------------------------------------------------------------------

// A replica ignores the uncommitted commands of others when it computes dependencies.
struct ConflictsNotRecorded final : Mutant<ConflictsNotRecorded, Epaxos> {
  using Mutant::Mutant;
  void index_command(const Instance& instance) override {
    const bool is_committed = cells_.at(instance).entry.status == Status::committed;
    if (instance.replica == self_ || is_committed) Epaxos::index_command(instance);
  }
};
const RegisterMutant<ConflictsNotRecorded> conflicts_not_recorded("conflicts_not_recorded");

// Reads interfere with nothing, so replicas order a read and a write differently.
struct ReadsDoNotInterfere final : Mutant<ReadsDoNotInterfere, Epaxos> {
  using Mutant::Mutant;
  bool interfere(const Request& a, const Request& b) const override {
    return !reads(a) && !reads(b) && Epaxos::interfere(a, b);
  }
  void index_command(const Instance& instance) override {
    const std::optional<Request>& request = cells_.at(instance).entry.request;
    if (request && !reads(*request)) Epaxos::index_command(instance);
  }
  Attributes with_dependencies(const Instance& instance, const Request& request,
                               const Attributes* initial) const override {
    if (!reads(request)) return Epaxos::with_dependencies(instance, request, initial);
    return initial != nullptr ? *initial : Attributes{Deps(members_.size()), 1};
  }
};
const RegisterMutant<ReadsDoNotInterfere> reads_do_not_interfere("reads_do_not_interfere");

// Only keys interfere. A request that its client has abandoned may run before the next request of
// the session at one replica, and be dropped as stale at another.
struct SessionsDoNotInterfere final : Mutant<SessionsDoNotInterfere, Epaxos> {
  using Mutant::Mutant;
  bool interfere(const Request& a, const Request& b) const override {
    return a.command.key == b.command.key && Epaxos::interfere(a, b);
  }
  const Latest* session_conflicts(const Request&) const override { return nullptr; }
};
const RegisterMutant<SessionsDoNotInterfere> sessions_do_not_interfere("sessions_do_not_interfere");

// A replica never raises the leader's seq. This mutant is safe: all replicas agree on seq, and
// clients are answered after execution.
struct SeqNotUpdated final : Mutant<SeqNotUpdated, Epaxos> {
  using Mutant::Mutant;
  Attributes with_dependencies(const Instance& instance, const Request& request,
                               const Attributes* initial) const override {
    Attributes found = Epaxos::with_dependencies(instance, request, initial);
    if (initial != nullptr) found.seq = initial->seq;
    return found;
  }
};
const RegisterMutant<SeqNotUpdated> seq_not_updated("seq_not_updated");

// --- The commit protocol (4.3.1) ---------------------------------------------------------------

// A majority counts as a fast quorum. Recovery may meet too few of it to suspect the fast path.
struct FastPathWithMajority final : Mutant<FastPathWithMajority, Epaxos> {
  using Mutant::Mutant;
  std::size_t fast_quorum() const override { return majority(members_.size()); }
};
const RegisterMutant<FastPathWithMajority> fast_path_with_majority("fast_path_with_majority");

// Replies that add dependencies count for the fast path, so those dependencies are lost.
struct FastPathWithOthers final : Mutant<FastPathWithOthers, Epaxos> {
  using Mutant::Mutant;
  bool has_fast_quorum(const PreAccepting& stage) const override {
    return stage.answers.from.size() >= fast_quorum();
  }
};
const RegisterMutant<FastPathWithOthers> fast_path_with_others("fast_path_with_others");

// A leader continues phase 1 after it has joined a higher ballot. Recovery takes its PrepareOk as a
// promise not to commit.
struct FastPathAfterJoining final : Mutant<FastPathAfterJoining, Epaxos> {
  using Mutant::Mutant;
  void abandon_lower_ballot(const Instance& instance, Step_& step) override {
    const auto led = leading_.find(instance);
    if (led != leading_.end() && std::holds_alternative<PreAccepting>(led->second.stage)) return;
    Epaxos::abandon_lower_ballot(instance, step);
  }
};
const RegisterMutant<FastPathAfterJoining> fast_path_after_joining("fast_path_after_joining");

// The slow path drops the dependencies that the replies have added.
struct DepsNotMerged final : Mutant<DepsNotMerged, Epaxos> {
  using Mutant::Mutant;
  Attributes slow_path_attributes(const Instance& instance) const override {
    return cells_.at(instance).entry.initial;
  }
};
const RegisterMutant<DepsNotMerged> deps_not_merged("deps_not_merged");

// A replica accepts in a low ballot, after it has told a higher one that nothing is accepted.
struct AcceptBelowBallot final : Mutant<AcceptBelowBallot, Epaxos> {
  using Mutant::Mutant;
  bool join_to_accept(const Accept& asked, Step_& step) override {
    Epaxos::join_to_accept(asked, step);
    return true;
  }
};
const RegisterMutant<AcceptBelowBallot> accept_below_ballot("accept_below_ballot");

// A replica does not learn the initial attributes from Accept. It then reports a false conflict,
// and recovery rules out a fast path that another command did take.
struct InitialNotTold final : Mutant<InitialNotTold, Epaxos> {
  using Mutant::Mutant;
  void vote(const Instance& instance, const Ballot& ballot, const std::optional<Request>& request,
            const Attributes& attributes, const Attributes& /*initial*/, Step_& step) override {
    Epaxos::vote(instance, ballot, request, attributes, cell(instance).entry.initial, step);
  }
};
const RegisterMutant<InitialNotTold> initial_not_told("initial_not_told");

// The leader counts AcceptOk messages instead of replicas.
struct AnswersCountedTwice final : Mutant<AnswersCountedTwice, Epaxos> {
  using Mutant::Mutant;
  void add_acceptor(Accepting& stage, NodeId acceptor) override {
    stage.answers.from.push_back(acceptor);
  }
};
const RegisterMutant<AnswersCountedTwice> answers_counted_twice("answers_counted_twice");

// --- Execution (4.3.2) -------------------------------------------------------------------------

// A replica executes a command when it accepts it, although another value may be committed.
struct ExecuteBeforeCommit final : Mutant<ExecuteBeforeCommit, Epaxos> {
  using Mutant::Mutant;
  void vote(const Instance& instance, const Ballot& ballot, const std::optional<Request>& request,
            const Attributes& attributes, const Attributes& initial, Step_& step) override {
    Epaxos::vote(instance, ballot, request, attributes, initial, step);
    if (request) execute(instance, step);
  }
};
const RegisterMutant<ExecuteBeforeCommit> execute_before_commit("execute_before_commit");

// Execution skips uncommitted dependencies, which other replicas execute first.
struct ExecuteWithoutWaiting final : Mutant<ExecuteWithoutWaiting, Epaxos> {
  using Mutant::Mutant;
  std::optional<std::size_t> find_blocker(const Attributes&) const override { return std::nullopt; }
};
const RegisterMutant<ExecuteWithoutWaiting> execute_without_waiting("execute_without_waiting");

// A cycle is executed in the order in which it became ready, which differs between replicas.
struct CycleInFoundOrder final : Mutant<CycleInFoundOrder, Epaxos> {
  using Mutant::Mutant;
  void order_cycle(std::vector<Instance>&) const override {}
};
const RegisterMutant<CycleInFoundOrder> cycle_in_found_order("cycle_in_found_order");

// The replica keeps no client table, so a retried request takes effect twice.
struct RetryExecutedAgain final : Mutant<RetryExecutedAgain, Epaxos> {
  using Mutant::Mutant;
  bool admit(const Request& request, Step_&) override {
    asked_[session_of(request.id)] = request.id.sequence;
    return true;
  }
  void execute(const Instance& instance, Step_& step) override {
    machine_.forget_sessions();
    Epaxos::execute(instance, step);
  }
};
const RegisterMutant<RetryExecutedAgain> retry_executed_again("retry_executed_again");

// --- Recovery (4.7) ----------------------------------------------------------------------------

// A replica recovers only instances that it has seen. This mutant violates liveness: if the owner
// is gone, the commands that depend on the instance wait for ever.
struct UnseenNotRecovered final : Mutant<UnseenNotRecovered, Epaxos> {
  using Mutant::Mutant;
  bool may_need_recovery(const Instance& instance) const override {
    // A cell alone does not count, because a peer that asks for the instance leaves an empty one.
    const auto* known = cells_.find(instance);
    return known != nullptr && known->entry.status != Status::unknown &&
           Epaxos::may_need_recovery(instance);
  }
};
const RegisterMutant<UnseenNotRecovered> unseen_not_recovered("unseen_not_recovered");

// As published (Sutra 2020): a replica reports the highest ballot joined as the ballot of its vote.
// An old value then supersedes one that was accepted later.
struct OneBallotVariable final : Mutant<OneBallotVariable, Epaxos> {
  using Mutant::Mutant;
  Entry reported_entry(const Entry& entry) const override {
    Entry reported = entry;
    reported.voted = entry.ballot;
    return reported;
  }
};
const RegisterMutant<OneBallotVariable> one_ballot_variable("one_ballot_variable");

// Recovery takes the first accepted value instead of the one with the highest ballot.
struct AnyAcceptedTaken final : Mutant<AnyAcceptedTaken, Epaxos> {
  using Mutant::Mutant;
  bool supersedes(const Entry&, const Entry&) const override { return false; }
};
const RegisterMutant<AnyAcceptedTaken> any_accepted_taken("any_accepted_taken");

// Recovery drops the dependencies of an accepted command, which may be committed elsewhere.
struct DepsLostInRecovery final : Mutant<DepsLostInRecovery, Epaxos> {
  using Mutant::Mutant;
  void accept_again(const Instance& instance, const Entry& accepted, Step_& step) override {
    Entry stripped = accepted;
    stripped.attributes.deps = epaxos::Deps(members_.size());
    Epaxos::accept_again(instance, stripped, step);
  }
};
const RegisterMutant<DepsLostInRecovery> deps_lost_in_recovery("deps_lost_in_recovery");

// Recovery replaces a pre-accepted command with a no-op, although it may have taken the fast path.
struct PreacceptedIgnored final : Mutant<PreacceptedIgnored, Epaxos> {
  using Mutant::Mutant;
  void choose_unaccepted(const Instance& instance, const std::map<NodeId, Entry>&,
                         Step_& step) override {
    accept_no_op(instance, step);
  }
};
const RegisterMutant<PreacceptedIgnored> preaccepted_ignored("preaccepted_ignored");

// Recovery always repeats phase 1, which may change attributes that the fast path has committed.
struct FastPathForgotten final : Mutant<FastPathForgotten, Epaxos> {
  using Mutant::Mutant;
  bool may_have_taken_fast_path(const Instance&, const std::map<NodeId, Entry>&,
                                std::size_t) const override {
    return false;
  }
};
const RegisterMutant<FastPathForgotten> fast_path_forgotten("fast_path_forgotten");

// Recovery keeps the initial attributes without asking for conflicts.
struct ValidationSkipped final : Mutant<ValidationSkipped, Epaxos> {
  using Mutant::Mutant;
  bool needs_validation(std::size_t) const override { return false; }
};
const RegisterMutant<ValidationSkipped> validation_skipped("validation_skipped");

}  // namespace
}  // namespace epaxos

}  // namespace ballast
