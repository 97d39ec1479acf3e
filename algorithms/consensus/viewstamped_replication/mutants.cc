// Mutants of Viewstamped Replication: each class breaks one rule (sim/protocol/mutant.h).
// Every mutant violates safety unless its comment says otherwise. bugs.json names the sources.
#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"
#include "sim/protocol/mutant.h"

namespace ballast {
namespace viewstamped_replication {
namespace {

using Vr = ViewstampedReplication;

// --- Normal operation (4.1) --------------------------------------------------------------------

// A backup obeys the primary of a view that it has left. The later view may have given the same
// op-number to another request.
struct PrepareOfEarlierView final : Mutant<PrepareOfEarlierView, Vr> {
  using Mutant::Mutant;
  bool follows(NodeId from, View view, Step_& step) override {
    return Vr::follows(from, view, step) || (view < view_ && is_backup_in(view_));
  }
};
const RegisterMutant<PrepareOfEarlierView> prepare_of_earlier_view("prepare_of_earlier_view");

// A replica keeps acknowledging requests during a view change. It has already sent its log to the
// new primary, which never learns of them.
struct PrepareInViewChange final : Mutant<PrepareInViewChange, Vr> {
  using Mutant::Mutant;
  bool follows(NodeId from, View view, Step_& step) override {
    return Vr::follows(from, view, step) ||
           (view == last_normal_ && std::holds_alternative<ViewChange>(role_));
  }
};
const RegisterMutant<PrepareInViewChange> prepare_in_view_change("prepare_in_view_change");

// A backup appends requests despite a gap, so they get the wrong op-numbers.
struct PrepareGapIgnored final : Mutant<PrepareGapIgnored, Vr> {
  using Mutant::Mutant;
  using Vr::receive;
  void receive(NodeId from, const Prepare& prepare, Step_& step) override {
    const OpNumber op = std::min(prepare.op, log_.last().next());
    Vr::receive(from, Prepare{prepare.view, op, prepare.requests, prepare.commit}, step);
  }
};
const RegisterMutant<PrepareGapIgnored> prepare_gap_ignored("prepare_gap_ignored");

// The primary counts PrepareOk messages instead of backups.
struct PrepareOkCountedTwice final : Mutant<PrepareOkCountedTwice, Vr> {
  using Mutant::Mutant;
  using Vr::receive;
  void receive(NodeId from, const PrepareOk& ok, Step_& step) override {
    const bool counts = std::holds_alternative<Primary>(role_) && ok.view == view_ &&
                        commit_ < ok.op && ok.op <= log_.last();
    if (counts && ++messages_[{view_, ok.op}] + 1 >= majority(step.members().size())) {
      messages_.erase(messages_.begin(), messages_.upper_bound({view_, ok.op}));
      commit_up_to(ok.op, step);
      prepare_waiting(step);
    }
    Vr::receive(from, ok, step);
  }
  std::map<std::pair<View, OpNumber>, std::size_t> messages_;
};
const RegisterMutant<PrepareOkCountedTwice> prepare_ok_counted_twice("prepare_ok_counted_twice");

// The primary ignores the view of a PrepareOk, which may acknowledge a different request.
struct PrepareOkOfEarlierView final : Mutant<PrepareOkOfEarlierView, Vr> {
  using Mutant::Mutant;
  using Vr::receive;
  void receive(NodeId from, const PrepareOk& ok, Step_& step) override {
    Vr::receive(from, PrepareOk{view_, ok.op}, step);
  }
};
const RegisterMutant<PrepareOkOfEarlierView> prepare_ok_of_earlier_view(
    "prepare_ok_of_earlier_view");

// The primary commits a request that no backup has yet. The next primary may never see it.
struct CommittedWhenLogged final : Mutant<CommittedWhenLogged, Vr> {
  using Mutant::Mutant;
  OpNumber prepared_by_quorum(const Step_&) const override { return log_.last(); }
};
const RegisterMutant<CommittedWhenLogged> committed_when_logged("committed_when_logged");

// A replica applies the commit-number of a later view to its old log. The view change may have
// replaced those requests.
struct CommitOfLaterView final : Mutant<CommitOfLaterView, Vr> {
  using Mutant::Mutant;
  using Vr::receive;
  void receive(NodeId from, const Commit& commit, Step_& step) override {
    if (commit.view > view_) commit_up_to(std::min(commit.commit, log_.last()), step);
    Vr::receive(from, commit, step);
  }
};
const RegisterMutant<CommitOfLaterView> commit_of_later_view("commit_of_later_view");

// The replica keeps no client table, so a retried request takes effect twice.
struct RetryExecutedAgain final : Mutant<RetryExecutedAgain, Vr> {
  using Mutant::Mutant;
  void on_request(const Request& request, Step_& step) override {
    machine_.forget_sessions();
    if (auto* primary = std::get_if<Primary>(&role_)) primary->taken.clear();
    Vr::on_request(request, step);
  }
  void execute_up_to(OpNumber op, Step_& step) override {
    while (commit_ < op) {
      machine_.forget_sessions();
      execute(commit_.next(), step);
    }
  }
};
const RegisterMutant<RetryExecutedAgain> retry_executed_again("retry_executed_again");

// The primary answers reads without leases (6.3). A newer primary may have completed writes.
struct ReadWithoutLease final : Mutant<ReadWithoutLease, Vr> {
  using Mutant::Mutant;
  bool holds_leases(const Step_&) const override { return true; }
};
const RegisterMutant<ReadWithoutLease> read_without_lease("read_without_lease");

// --- View changes (4.2) ------------------------------------------------------------------------

// DoViewChange reports the view that the replica leaves, even if its status was never normal there.
// An old log then passes for a recent one.
struct ViewInsteadOfLastNormal final : Mutant<ViewInsteadOfLastNormal, Vr> {
  using Mutant::Mutant;
  void begin_view_change(View view, Step_& step) override {
    last_normal_ = view_;
    Vr::begin_view_change(view, step);
  }
};
const RegisterMutant<ViewInsteadOfLastNormal> view_instead_of_last_normal(
    "view_instead_of_last_normal");

// The new primary waits for one DoViewChange too few. All of them may lack a committed request.
struct ViewStartedByHalf final : Mutant<ViewStartedByHalf, Vr> {
  using Mutant::Mutant;
  std::size_t view_change_quorum(const Step_& step) const override {
    return Vr::view_change_quorum(step) - 1;
  }
};
const RegisterMutant<ViewStartedByHalf> view_started_by_half("view_started_by_half");

// The new primary counts DoViewChange messages instead of replicas.
struct DoViewChangeCountedTwice final : Mutant<DoViewChangeCountedTwice, Vr> {
  using Mutant::Mutant;
  std::size_t collect(NodeId from, const DoViewChange& change, Step_& step) override {
    Vr::collect(from, change, step);
    if (std::exchange(counted_in_, view_) != view_) messages_ = 0;
    return ++messages_;
  }
  View counted_in_;
  std::size_t messages_ = 0;
};
const RegisterMutant<DoViewChangeCountedTwice> do_view_change_counted_twice(
    "do_view_change_counted_twice");

// The new primary takes the longest log, which may hold requests that a later view has replaced.
struct LongestLogWins final : Mutant<LongestLogWins, Vr> {
  using Mutant::Mutant;
  bool is_better_log(const DoViewChange& a, const DoViewChange& b) const override {
    return a.state.log.last() > b.state.log.last();
  }
};
const RegisterMutant<LongestLogWins> longest_log_wins("longest_log_wins");

// The new primary takes the first log of the latest view, which may lack committed requests.
struct FirstLogOfViewWins final : Mutant<FirstLogOfViewWins, Vr> {
  using Mutant::Mutant;
  bool is_better_log(const DoViewChange& a, const DoViewChange& b) const override {
    return a.last_normal > b.last_normal;
  }
};
const RegisterMutant<FirstLogOfViewWins> first_log_of_view_wins("first_log_of_view_wins");

// The new primary keeps its own commit-number. This mutant is slower but safe: its log holds all
// committed requests, and it prepares them again.
struct OwnCommitNumberKept final : Mutant<OwnCommitNumberKept, Vr> {
  using Mutant::Mutant;
  OpNumber new_commit_number() const override { return commit_; }
};
const RegisterMutant<OwnCommitNumberKept> own_commit_number_kept("own_commit_number_kept");

// A late or duplicated StartView resets the log, and erases requests acknowledged in that view.
struct StartViewTakenAgain final : Mutant<StartViewTakenAgain, Vr> {
  using Mutant::Mutant;
  bool has_entered(View) const override { return false; }
};
const RegisterMutant<StartViewTakenAgain> start_view_taken_again("start_view_taken_again");

// --- Recovery (4.3) ----------------------------------------------------------------------------

// A crashed replica starts afresh, although the others rely on requests that it acknowledged.
struct RecoverySkipped final : Mutant<RecoverySkipped, Vr> {
  using Mutant::Mutant;
  void begin_recovery(Step_& step) override { enter(View{1}, step); }
};
const RegisterMutant<RecoverySkipped> recovery_skipped("recovery_skipped");

// A recovering replica joins view changes, and contributes an empty log to the quorum.
struct RecoveringReplicaTakesPart final : Mutant<RecoveringReplicaTakesPart, Vr> {
  using Mutant::Mutant;
  bool handles_while_recovering(const Message& message) const override {
    return Vr::handles_while_recovering(message) ||
           std::holds_alternative<StartViewChange>(message) ||
           std::holds_alternative<DoViewChange>(message);
  }
};
const RegisterMutant<RecoveringReplicaTakesPart> recovering_replica_takes_part(
    "recovering_replica_takes_part");

// A replica accepts responses to an earlier Recovery, which lack requests it has acknowledged
// since.
struct NonceIgnored final : Mutant<NonceIgnored, Vr> {
  using Mutant::Mutant;
  bool is_current_nonce(std::uint64_t) const override { return true; }
};
const RegisterMutant<NonceIgnored> nonce_ignored("nonce_ignored");

// A replica recovers from the first primary that answers, which may have been deposed.
struct RecoveryFromOne final : Mutant<RecoveryFromOne, Vr> {
  using Mutant::Mutant;
  std::size_t recovery_quorum(const Step_&) const override { return 1; }
};
const RegisterMutant<RecoveryFromOne> recovery_from_one("recovery_from_one");

// A replica recovers from a backup, which may lack requests that the replica has acknowledged.
struct RecoveryFromAny final : Mutant<RecoveryFromAny, Vr> {
  using Mutant::Mutant;
  bool may_supply_log(NodeId, View, const Step_&) const override { return true; }
};
const RegisterMutant<RecoveryFromAny> recovery_from_any("recovery_from_any");

// As published: a message counts towards a quorum although its sender has crashed since.
struct EarlierLivesCount final : Mutant<EarlierLivesCount, Vr> {
  using Mutant::Mutant;
  bool is_from_earlier_incarnation(std::size_t, const Incarnations&) const override {
    return false;
  }
};
const RegisterMutant<EarlierLivesCount> earlier_lives_count("earlier_lives_count");

// --- Checkpoints and state transfer (5.1, 5.2) -------------------------------------------------

// As published: a replica that hears of a later view "sets its op-number to its commit-number and
// removes all entries after this from its log". Acknowledged requests are gone before the new log
// arrives, and a view change may take the short log for one of the later view.
struct StateTransferTruncates final : Mutant<StateTransferTruncates, Vr> {
  using Mutant::Mutant;
  void ask_for_state(NodeId from, View view, Step_& step) override {
    if (!is_backup_in(view) && pending_transfer_ != GetState{view, commit_}) {
      step_down(step);
      log_.cut(commit_);
      step.observe(LogCut{commit_, view, false});
      view_ = last_normal_ = view;
      role_ = Backup{};
      await_primary(step);
    }
    Vr::ask_for_state(from, view, step);
  }
};
const RegisterMutant<StateTransferTruncates> state_transfer_truncates("state_transfer_truncates");

// A transferred checkpoint lacks the client table, so retries of earlier requests run again.
struct CheckpointWithoutClientTable final : Mutant<CheckpointWithoutClientTable, Vr> {
  using Mutant::Mutant;
  void restore(const StateMachine& checkpoint) override {
    Vr::restore(checkpoint);
    machine_.forget_sessions();
  }
};
const RegisterMutant<CheckpointWithoutClientTable> checkpoint_without_client_table(
    "checkpoint_without_client_table");

}  // namespace
}  // namespace viewstamped_replication

}  // namespace ballast
