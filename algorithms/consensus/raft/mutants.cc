// Raft's mutants: bugs of tutorials and of production systems. Each class breaks one rule.
// bugs.json names their sources, the properties that they violate and the faults that expose them.
// A few mutants are not listed there, and only bench tests expose them.
#include <algorithm>
#include <utility>

#include "algorithms/consensus/raft/raft.h"
#include "sim/protocol/mutant.h"

namespace ballast::raft {
namespace {

// --- Terms and votes on stable storage (Figure 2) ----------------------------------------------

// Keeps the vote in memory only. After a crash the node votes again in the same term.
struct VoteNotPersisted final : Mutant<VoteNotPersisted, Raft> {
  using Mutant::Mutant;
  NodeId durable_vote() const override { return {}; }
};
const RegisterMutant<VoteNotPersisted> vote_not_persisted("vote_not_persisted");

// Writes a new term only with the next vote. After a crash the node obeys earlier leaders again.
struct TermNotPersisted final : Mutant<TermNotPersisted, Raft> {
  using Mutant::Mutant;
  void set_term_and_vote(Term term, NodeId vote, Step<Raft>& step) override {
    term_ = term;
    voted_for_ = vote;
    if (vote) step.persist(TermAndVote{term, vote});
  }
};
const RegisterMutant<TermNotPersisted> term_not_persisted("term_not_persisted");

// With pre_vote, a candidate counts its own vote without recording it, and can vote again.
struct OwnVoteNotStored final : Mutant<OwnVoteNotStored, Raft> {
  using Mutant::Mutant;
  void set_term_and_vote(Term term, NodeId vote, Step<Raft>& step) override {
    Raft::set_term_and_vote(term, config_.pre_vote && vote == step.self() ? NodeId{} : vote, step);
  }
};
const RegisterMutant<OwnVoteNotStored> own_vote_not_stored("own_vote_not_stored");

// Writes the term first and the vote second. A crash in between leaves the new term with the old
// vote, which the node then repeats without comparing logs.
struct VoteWrittenAfterTerm final : Mutant<VoteWrittenAfterTerm, Raft> {
  using Mutant::Mutant;
  void set_term_and_vote(Term term, NodeId vote, Step<Raft>& step) override {
    step.persist(TermAndVote{term, voted_for_});
    Raft::set_term_and_vote(term, vote, step);
  }
  Vote decide_vote(NodeId candidate, const RequestVote& request) const override {
    return voted_for_ == candidate ? Vote::granted : Raft::decide_vote(candidate, request);
  }
};
const RegisterMutant<VoteWrittenAfterTerm> vote_written_after_term("vote_written_after_term");

// Erases term and vote before it writes the new ones. A crash in between loses both.
struct VoteRewrittenInPlace final : Mutant<VoteRewrittenInPlace, Raft> {
  using Mutant::Mutant;
  void set_term_and_vote(Term term, NodeId vote, Step<Raft>& step) override {
    step.persist(TermAndVote{});
    Raft::set_term_and_vote(term, vote, step);
  }
};
const RegisterMutant<VoteRewrittenInPlace> vote_rewritten_in_place("vote_rewritten_in_place");

// Requests votes before its own vote is durable. After a crash the node can reuse the term.
struct VoteAskedBeforeWritten final : Mutant<VoteAskedBeforeWritten, Raft> {
  using Mutant::Mutant;
  void ask_voters(const Message& message, Step<Raft>& step) const override {
    for (const NodeId to : step.members()) {
      if (to != step.self() && configuration().is_voter(to)) step.send_ahead(to, message);
    }
  }
};
const RegisterMutant<VoteAskedBeforeWritten> vote_asked_before_written("vote_asked_before_written");

// --- Comparing terms (5.1) ---------------------------------------------------------------------

// Counts a vote of an earlier term. The voter may vote for another candidate in this term.
struct StaleVoteCounts final : Mutant<StaleVoteCounts, Raft> {
  using Mutant::Mutant;
  void refuse_stale(NodeId from, const Message& message, Step<Raft>& step) override {
    if (const auto* reply = std::get_if<VoteReply>(&message)) return receive(from, *reply, step);
    Raft::refuse_stale(from, message, step);
  }
};
const RegisterMutant<StaleVoteCounts> stale_vote_counts("stale_vote_counts");

// Accepts entries from a deposed leader, which may overwrite committed entries.
struct StaleLeaderObeyed final : Mutant<StaleLeaderObeyed, Raft> {
  using Mutant::Mutant;
  void refuse_stale(NodeId from, const Message& message, Step<Raft>& step) override {
    const auto* request = std::get_if<AppendEntries>(&message);
    if (request && !std::holds_alternative<Leader>(role_)) return receive(from, *request, step);
    Raft::refuse_stale(from, message, step);
  }
};
const RegisterMutant<StaleLeaderObeyed> stale_leader_obeyed("stale_leader_obeyed");

// Counts an acknowledgement of an earlier term, although those entries may have been replaced.
struct StaleAppendReplyCounts final : Mutant<StaleAppendReplyCounts, Raft> {
  using Mutant::Mutant;
  void refuse_stale(NodeId from, const Message& message, Step<Raft>& step) override {
    if (const auto* reply = std::get_if<AppendReply>(&message)) return receive(from, *reply, step);
    Raft::refuse_stale(from, message, step);
  }
};
const RegisterMutant<StaleAppendReplyCounts> stale_append_reply_counts("stale_append_reply_counts");

// Completes an append of the old leader after voting in the next term. The old leader commits
// entries that the vote did not take into account.
struct AcknowledgedAfterLaterVote final : Mutant<AcknowledgedAfterLaterVote, Raft> {
  using Mutant::Mutant;
  void refuse_stale(NodeId from, const Message& message, Step<Raft>& step) override {
    const auto* request = std::get_if<AppendEntries>(&message);
    const auto* follower = std::get_if<Follower>(&role_);
    const bool just_voted = voted_for_ && follower && !follower->leader;
    if (!just_voted || !request || request->term.next() != term_ ||
        request->previous_index != log_.last_index() || !passes_consistency_check(*request)) {
      return Raft::refuse_stale(from, message, step);
    }
    const LogIndex previous = request->previous_index;
    const LogIndex match = take_entries(previous, request->entries, step);
    acknowledge(from, {request->term, AppendResult::matched, previous, match, {}, {}}, step);
  }
};
const RegisterMutant<AcknowledgedAfterLaterVote> acknowledged_after_later_vote(
    "acknowledged_after_later_vote");

// Handles heartbeats beside its main loop. A deposed leader has already accepted a request when the
// heartbeat raises its term, and appends that request in the term of its successor.
struct AppendsInSuccessorsTerm final : Mutant<AppendsInSuccessorsTerm, Raft> {
  using Mutant::Mutant;
  void become_follower(Term term, Step<Raft>& step) override {
    deposed_ = std::holds_alternative<Leader>(role_) && term > term_;
    Raft::become_follower(term, step);
  }
  void recognize_leader(NodeId leader, Step<Raft>& step) override {
    racing_ = std::exchange(deposed_, false);
    Raft::recognize_leader(leader, step);
  }
  void redirect(const Request& request, NodeId to, Step<Raft>& step) override {
    if (!std::exchange(racing_, false)) return Raft::redirect(request, to, step);
    const Entry entry{term_, request};
    step.observe(Proposed{value_of(entry)});
    append(entry, step);
  }
  bool deposed_ = false;
  bool racing_ = false;  // until the next request of the new leader
};
const RegisterMutant<AppendsInSuccessorsTerm> appends_in_successors_term(
    "appends_in_successors_term");

// Handles heartbeats beside its main loop. A heartbeat passes the comparison of terms, the main
// loop votes in the next term, and the heartbeat then stores its own term. The node can vote again.
struct HeartbeatLowersTerm final : Mutant<HeartbeatLowersTerm, Raft> {
  using Mutant::Mutant;
  void become_follower(Term term, Step<Raft>& step) override {
    skipped_ = term > term_.next() ? term.previous() : Term{};
    Raft::become_follower(term, step);
  }
  void refuse_stale(NodeId from, const Message& message, Step<Raft>& step) override {
    const auto* request = std::get_if<AppendEntries>(&message);
    const auto* follower = std::get_if<Follower>(&role_);
    if (!request || request->term != skipped_ || !follower || follower->leader) {
      return Raft::refuse_stale(from, message, step);
    }
    set_term_and_vote(skipped_, NodeId{}, step);
    step.observe(TermStarted{term_});
  }
  Term skipped_;  // the term before this one, if the node never was in it
};
const RegisterMutant<HeartbeatLowersTerm> heartbeat_lowers_term("heartbeat_lowers_term");

// After a failed read of its log, sends the entries as if they began the log. A follower that knows
// of no commitment stores them at the wrong indexes. Logs are in memory here, so the mutant itself
// lets one read in twenty fail.
struct FailedReadAppendsFromStart final : Mutant<FailedReadAppendsFromStart, Raft> {
  using Mutant::Mutant;
  AppendEntries request_for(const Leader::Progress& follower, Carry carry,
                            Step<Raft>& step) const override {
    AppendEntries request = Raft::request_for(follower, carry, step);
    if (request.entries.empty() || step.choose(20) != 0) return request;
    request.previous_index = {};
    request.previous_term = {};
    return request;
  }
};
const RegisterMutant<FailedReadAppendsFromStart> failed_read_appends_from_start(
    "failed_read_appends_from_start");

// Harmless. Ignores a later term in a reply; the node learns that term from the next request.
struct HigherTermInRepliesIgnored final : Mutant<HigherTermInRepliesIgnored, Raft> {
  using Mutant::Mutant;
  bool ignores_later_term(const Message& message, Step<Raft>& step) const override {
    return std::holds_alternative<VoteReply>(message) ||
           std::holds_alternative<AppendReply>(message) || Raft::ignores_later_term(message, step);
  }
};
const RegisterMutant<HigherTermInRepliesIgnored> higher_term_in_replies_ignored(
    "higher_term_in_replies_ignored");

// With check_quorum, treats the target of a leadership transfer as a disruptive server, so that no
// transfer succeeds (etcd 36d7d43, dragonboat 223).
struct TransferVoteRefused final : Mutant<TransferVoteRefused, Raft> {
  using Mutant::Mutant;
  bool ignores_later_term(const Message& message, Step<Raft>& step) const override {
    const bool by_transfer = std::holds_alternative<TransferVote>(message);
    return Raft::ignores_later_term(by_transfer ? Message{RequestVote{}} : message, step);
  }
};
const RegisterMutant<TransferVoteRefused> transfer_vote_refused("transfer_vote_refused");

// --- Elections (5.2, 5.4.1) --------------------------------------------------------------------

// Votes without comparing logs. A candidate that lacks committed entries can win.
struct NoUpToDateCheck final : Mutant<NoUpToDateCheck, Raft> {
  using Mutant::Mutant;
  Vote decide_vote(NodeId candidate, const RequestVote& request) const override {
    const Vote vote = Raft::decide_vote(candidate, request);
    return vote == Vote::stale_log ? Vote::granted : vote;
  }
};
const RegisterMutant<NoUpToDateCheck> no_up_to_date_check("no_up_to_date_check");

// Compares only lengths. A log can be long with uncommitted entries and lack committed ones.
struct UpToDateByLength final : Mutant<UpToDateByLength, Raft> {
  using Mutant::Mutant;
  bool is_up_to_date(LogIndex last, Term) const override { return last >= log_.last_index(); }
};
const RegisterMutant<UpToDateByLength> up_to_date_by_length("up_to_date_by_length");

// Compares only last terms. The shorter of two such logs can lack committed entries.
struct UpToDateByTerm final : Mutant<UpToDateByTerm, Raft> {
  using Mutant::Mutant;
  bool is_up_to_date(LogIndex, Term last) const override { return last >= last_log_term(); }
};
const RegisterMutant<UpToDateByTerm> up_to_date_by_term("up_to_date_by_term");

// Demands both the later term and the longer log. Two nodes can refuse each other for ever.
struct UpToDateByBoth final : Mutant<UpToDateByBoth, Raft> {
  using Mutant::Mutant;
  bool is_up_to_date(LogIndex last_index, Term last_term) const override {
    return last_term >= last_log_term() && last_index >= log_.last_index();
  }
};
const RegisterMutant<UpToDateByBoth> up_to_date_by_both("up_to_date_by_both");

// Grants a second vote to a candidate with a newer log. The first candidate still counts its vote.
struct SecondVoteIfNewer final : Mutant<SecondVoteIfNewer, Raft> {
  using Mutant::Mutant;
  Vote decide_vote(NodeId candidate, const RequestVote& request) const override {
    const bool newer =
        request.last_term > log_.last_term() || request.last_index > log_.last_index();
    if (newer && is_up_to_date(request.last_index, request.last_term)) return Vote::granted;
    return Raft::decide_vote(candidate, request);
  }
};
const RegisterMutant<SecondVoteIfNewer> second_vote_if_newer("second_vote_if_newer");

// Clears the vote when it steps down within a term, and can then vote again.
struct VoteClearedOnStepDown final : Mutant<VoteClearedOnStepDown, Raft> {
  using Mutant::Mutant;
  void become_follower(Term term, Step<Raft>& step) override {
    Raft::become_follower(term, step);
    if (voted_for_) set_term_and_vote(term, NodeId{}, step);
  }
};
const RegisterMutant<VoteClearedOnStepDown> vote_cleared_on_step_down("vote_cleared_on_step_down");

// Clears the vote on hearing the leader. A delayed RequestVote then gets a second vote.
struct VoteClearedByAppend final : Mutant<VoteClearedByAppend, Raft> {
  using Mutant::Mutant;
  void recognize_leader(NodeId leader, Step<Raft>& step) override {
    Raft::recognize_leader(leader, step);
    if (voted_for_) set_term_and_vote(term_, NodeId{}, step);
  }
};
const RegisterMutant<VoteClearedByAppend> vote_cleared_by_append("vote_cleared_by_append");

// Counts votes instead of voters, so a duplicated reply counts twice.
struct VotesCountedTwice final : Mutant<VotesCountedTwice, Raft> {
  using Mutant::Mutant;
  bool is_elected(const Candidate& candidate, const Step<Raft>& step) override {
    if (std::exchange(counted_in, term_) != term_) votes = 0;
    return ++votes >= majority(step.members().size()) || Raft::is_elected(candidate, step);
  }
  Term counted_in;
  std::size_t votes = 0;
};
const RegisterMutant<VotesCountedTwice> votes_counted_twice("votes_counted_twice");

// Wins with one vote less than a majority. Two such sets need not intersect.
struct ElectedByHalf final : Mutant<ElectedByHalf, Raft> {
  using Mutant::Mutant;
  bool has_majority(Phase phase, std::uint64_t voters, Supporters supporters,
                    const Step<Raft>& step) const override {
    const Tally counted = tally(voters, supporters, step.members());
    return counted.in_favour + (phase == Phase::one ? 1 : 0) >= majority(counted.voters);
  }
};
const RegisterMutant<ElectedByHalf> elected_by_half("elected_by_half");

// Counts pre-votes as votes. The nodes that granted them can still elect another candidate.
struct PreVotesCount final : Mutant<PreVotesCount, Raft> {
  using Mutant::Mutant;
  Candidate new_candidate(const Step<Raft>& step) const override {
    const auto* before = std::get_if<PreCandidate>(&role_);
    return before ? Candidate{before->granted} : Raft::new_candidate(step);
  }
};
const RegisterMutant<PreVotesCount> pre_votes_count("pre_votes_count");

// Harmless. Remains a candidate on hearing the leader of its term; it cannot win that term.
struct CandidateNotResigned final : Mutant<CandidateNotResigned, Raft> {
  using Mutant::Mutant;
  void recognize_leader(NodeId leader, Step<Raft>& step) override {
    if (!std::holds_alternative<Candidate>(role_)) return Raft::recognize_leader(leader, step);
    heard_at_ = step.now();
    reset_election_timer(step);
  }
};
const RegisterMutant<CandidateNotResigned> candidate_not_resigned("candidate_not_resigned");

// --- Log replication, the follower's side (5.3) ------------------------------------------------

// Skips the consistency check. The logs then differ, and the leader counts them as equal.
struct AppendWithoutPreviousCheck final : Mutant<AppendWithoutPreviousCheck, Raft> {
  using Mutant::Mutant;
  bool passes_consistency_check(const AppendEntries&) const override { return true; }
  LogIndex take_entries(LogIndex previous, const std::vector<Entry>& entries,
                        Step<Raft>& step) override {
    return Raft::take_entries(std::min(previous, log_.last_index()), entries, step);
  }
};
const RegisterMutant<AppendWithoutPreviousCheck> append_without_previous_check(
    "append_without_previous_check");

// Skips the consistency check for a request without entries.
struct EmptyAppendNotChecked final : Mutant<EmptyAppendNotChecked, Raft> {
  using Mutant::Mutant;
  bool passes_consistency_check(const AppendEntries& request) const override {
    return request.entries.empty() || Raft::passes_consistency_check(request);
  }
  LogIndex take_entries(LogIndex previous, const std::vector<Entry>& entries,
                        Step<Raft>& step) override {
    return Raft::take_entries(std::min(previous, log_.last_index()), entries, step);
  }
};
const RegisterMutant<EmptyAppendNotChecked> empty_append_not_checked("empty_append_not_checked");

// Checks only that the log is long enough.
struct PreviousTermNotCompared final : Mutant<PreviousTermNotCompared, Raft> {
  using Mutant::Mutant;
  bool passes_consistency_check(const AppendEntries& request) const override {
    return request.previous_index <= log_.last_index();
  }
};
const RegisterMutant<PreviousTermNotCompared> previous_term_not_compared(
    "previous_term_not_compared");

// Keeps a conflicting entry and acknowledges the leader's.
struct ConflictingEntriesKept final : Mutant<ConflictingEntriesKept, Raft> {
  using Mutant::Mutant;
  void overwrite(LogIndex, const Entry&, Step<Raft>&) override {}
};
const RegisterMutant<ConflictingEntriesKept> conflicting_entries_kept("conflicting_entries_kept");

// Truncates after the entries of every request. A delayed request deletes acknowledged entries.
struct TruncatesAlways final : Mutant<TruncatesAlways, Raft> {
  using Mutant::Mutant;
  LogIndex take_entries(LogIndex previous, const std::vector<Entry>& entries,
                        Step<Raft>& step) override {
    const LogIndex last_new = Raft::take_entries(previous, entries, step);
    if (last_new < log_.last_index()) truncate(last_new, step);
    return last_new;
  }
};
const RegisterMutant<TruncatesAlways> truncates_always("truncates_always");

// Deletes matching entries and appends them again. A crash in between loses acknowledged entries.
struct SuffixRewritten final : Mutant<SuffixRewritten, Raft> {
  using Mutant::Mutant;
  LogIndex take_entries(LogIndex previous, const std::vector<Entry>& entries,
                        Step<Raft>& step) override {
    if (previous < log_.last_index()) truncate(previous, step);
    return Raft::take_entries(previous, entries, step);
  }
};
const RegisterMutant<SuffixRewritten> suffix_rewritten("suffix_rewritten");

// Acknowledges its whole log, including entries left over from another leader.
struct AcksOwnLastIndex final : Mutant<AcksOwnLastIndex, Raft> {
  using Mutant::Mutant;
  void acknowledge(NodeId leader, const AppendReply& reply, Step<Raft>& step) const override {
    AppendReply whole_log = reply;
    whole_log.match_index = log_.last_index();
    Raft::acknowledge(leader, whole_log, step);
  }
};
const RegisterMutant<AcksOwnLastIndex> acks_own_last_index("acks_own_last_index");

// Acknowledges entries before they are durable.
struct AcknowledgedBeforeWritten final : Mutant<AcknowledgedBeforeWritten, Raft> {
  using Mutant::Mutant;
  void acknowledge(NodeId leader, const AppendReply& reply, Step<Raft>& step) const override {
    step.send_ahead(leader, reply);
  }
};
const RegisterMutant<AcknowledgedBeforeWritten> acknowledged_before_written(
    "acknowledged_before_written");

// --- Log replication, the leader's side (5.3) --------------------------------------------------

// A new leader deletes the entries after its commit index, although they may be committed.
struct TailTruncatedOnElection final : Mutant<TailTruncatedOnElection, Raft> {
  using Mutant::Mutant;
  void start_replication(Step<Raft>& step) override {
    if (commit_index_ < log_.last_index()) truncate(commit_index_, step);
    Raft::start_replication(step);
  }
};
const RegisterMutant<TailTruncatedOnElection> tail_truncated_on_election(
    "tail_truncated_on_election");

// Does not lower nextIndex after a rejection. The follower rejects the same entries for ever.
struct ConflictNotBackedUp final : Mutant<ConflictNotBackedUp, Raft> {
  using Mutant::Mutant;
  bool take_conflict(Leader::Progress&, const AppendReply&, Step<Raft>&) const override {
    return false;
  }
};
const RegisterMutant<ConflictNotBackedUp> conflict_not_backed_up("conflict_not_backed_up");

// Takes the hint of a rejection for an acknowledgement. The logs may differ there too.
struct ConflictHintIsMatch final : Mutant<ConflictHintIsMatch, Raft> {
  using Mutant::Mutant;
  bool take_conflict(Leader::Progress& follower, const AppendReply& reply,
                     Step<Raft>& step) const override {
    const bool retries = Raft::take_conflict(follower, reply, step);
    if (retries) follower.match_index = follower.next_index.previous();
    return retries;
  }
};
const RegisterMutant<ConflictHintIsMatch> conflict_hint_is_match("conflict_hint_is_match");

// Takes a delayed rejection for proof that the follower has lost entries, and panics.
struct LateConflictIsFatal final : Mutant<LateConflictIsFatal, Raft> {
  using Mutant::Mutant;
  bool take_conflict(Leader::Progress& follower, const AppendReply& reply,
                     Step<Raft>& step) const override {
    ensure(reply.previous_index > follower.match_index || !follower.match_index,
           "raft: a follower's log does not go back");
    return Raft::take_conflict(follower, reply, step);
  }
};
const RegisterMutant<LateConflictIsFatal> late_conflict_is_fatal("late_conflict_is_fatal");

// Lets a delayed acknowledgement lower matchIndex.
struct MatchIndexFalls final : Mutant<MatchIndexFalls, Raft> {
  using Mutant::Mutant;
  bool advances_match(const Leader::Progress&, LogIndex) const override { return true; }
};
const RegisterMutant<MatchIndexFalls> match_index_falls("match_index_falls");

// --- Commitment (5.3, 5.4.2) and clients (8) ---------------------------------------------------

// Commits an earlier term's entry by counting replicas. A later leader can overwrite it (Figure 8).
struct CommitPriorTerm final : Mutant<CommitPriorTerm, Raft> {
  using Mutant::Mutant;
  bool may_commit(LogIndex) const override { return true; }
};
const RegisterMutant<CommitPriorTerm> commit_prior_term("commit_prior_term");

// Stops at the first uncommitted entry of an earlier term, and never commits anything after it.
struct CommitLoopBreaks final : Mutant<CommitLoopBreaks, Raft> {
  using Mutant::Mutant;
  bool may_commit(LogIndex) const override { return Raft::may_commit(commit_index_.next()); }
};
const RegisterMutant<CommitLoopBreaks> commit_loop_breaks("commit_loop_breaks");

// Commits with one replica less than a majority.
struct CommitByHalf final : Mutant<CommitByHalf, Raft> {
  using Mutant::Mutant;
  bool has_majority(Phase phase, std::uint64_t voters, Supporters supporters,
                    const Step<Raft>& step) const override {
    const Tally counted = tally(voters, supporters, step.members());
    return counted.in_favour + (phase == Phase::two ? 1 : 0) >= majority(counted.voters);
  }
};
const RegisterMutant<CommitByHalf> commit_by_half("commit_by_half");

// Commits an entry as soon as it is sent.
struct CommittedWhenSent final : Mutant<CommittedWhenSent, Raft> {
  using Mutant::Mutant;
  void recount_after_append(Leader&, Step<Raft>& step) override {
    commit(log_.last_index(), step);
    finish_change(step);
  }
};
const RegisterMutant<CommittedWhenSent> committed_when_sent("committed_when_sent");

// With parallel_writes, the leader counts itself before its own write is durable.
struct LeaderCountsUnwritten final : Mutant<LeaderCountsUnwritten, Raft> {
  using Mutant::Mutant;
  void recount_after_append(Leader& leader, Step<Raft>& step) override {
    leader.progress[position_of(step.self(), step.members())].match_index = log_.last_index();
    Raft::recount_after_append(leader, step);
  }
};
const RegisterMutant<LeaderCountsUnwritten> leader_counts_unwritten("leader_counts_unwritten");

// Neither side limits leaderCommit to the last new entry. The follower commits entries left over
// from another leader.
struct CommitNotClipped final : Mutant<CommitNotClipped, Raft> {
  using Mutant::Mutant;
  LogIndex commit_index_to_send(LogIndex) const override { return commit_index_; }
  void learn_commit(const AppendEntries& request, LogIndex, Step<Raft>& step) override {
    Raft::learn_commit(request, log_.last_index(), step);
  }
};
const RegisterMutant<CommitNotClipped> commit_not_clipped("commit_not_clipped");

// Adopts the lower commit index of a new leader.
struct CommitIndexFalls final : Mutant<CommitIndexFalls, Raft> {
  using Mutant::Mutant;
  void learn_commit(const AppendEntries& request, LogIndex last_new, Step<Raft>& step) override {
    const LogIndex committed = std::min(request.commit_index, last_new);
    if (committed >= commit_index_) return Raft::learn_commit(request, last_new, step);
    commit_index_ = committed;
    step.observe(Committed{committed, term_});
  }
};
const RegisterMutant<CommitIndexFalls> commit_index_falls("commit_index_falls");

// Deletes the entries after each new commit index. The leader may have counted them already.
struct TruncateOnCommit final : Mutant<TruncateOnCommit, Raft> {
  using Mutant::Mutant;
  void learn_commit(const AppendEntries& request, LogIndex last_new, Step<Raft>& step) override {
    const LogIndex before = commit_index_;
    Raft::learn_commit(request, last_new, step);
    if (commit_index_ > before && log_.last_index() > commit_index_) truncate(commit_index_, step);
  }
};
const RegisterMutant<TruncateOnCommit> truncate_on_commit("truncate_on_commit");

// Forgets the sessions before each command, so a retry takes effect twice.
struct RetryExecutedAgain final : Mutant<RetryExecutedAgain, Raft> {
  using Mutant::Mutant;
  void apply_committed(Step<Raft>& step) override {
    while (applied_index_ < commit_index_) {
      applied_index_ = applied_index_.next();
      const Entry& entry = log_[applied_index_];
      if (entry.request && !is_configuration(entry)) machine_.forget_sessions();
      apply(applied_index_, step);
    }
  }
};
const RegisterMutant<RetryExecutedAgain> retry_executed_again("retry_executed_again");

// --- Reads that bypass the log (dissertation 6.4) ----------------------------------------------

// A new leader reads at its commit index, which may be behind that of its predecessor.
struct ReadBeforeOwnCommit final : Mutant<ReadBeforeOwnCommit, Raft> {
  using Mutant::Mutant;
  LogIndex read_index(const Leader&) const override { return commit_index_; }
};
const RegisterMutant<ReadBeforeOwnCommit> read_before_own_commit("read_before_own_commit");

// Reads without confirming its leadership. A deposed leader returns stale values.
struct ReadWithoutQuorum final : Mutant<ReadWithoutQuorum, Raft> {
  using Mutant::Mutant;
  std::uint64_t confirming_round(const Leader&) const override { return 0; }
};
const RegisterMutant<ReadWithoutQuorum> read_without_quorum("read_without_quorum");

// Confirms a read with heartbeats that were sent before the read arrived.
struct ReadRoundReused final : Mutant<ReadRoundReused, Raft> {
  using Mutant::Mutant;
  std::uint64_t confirming_round(const Leader& leader) const override {
    return leader.reads.open() ? leader.reads.round : Raft::confirming_round(leader);
  }
};
const RegisterMutant<ReadRoundReused> read_round_reused("read_round_reused");

// Reads before the state machine has reached the read index.
struct ReadBeforeApplied final : Mutant<ReadBeforeApplied, Raft> {
  using Mutant::Mutant;
  LogIndex last_readable() const override { return {~std::uint64_t{0}}; }
};
const RegisterMutant<ReadBeforeApplied> read_before_applied("read_before_applied");

// Holds a lease for the longest election timeout, not the shortest (sofa-jraft 26).
struct LeaseTooLong final : Mutant<LeaseTooLong, Raft> {
  using Mutant::Mutant;
  Duration lease_duration() const override { return config_.election_timeout.max; }
};
const RegisterMutant<LeaseTooLong> lease_too_long("lease_too_long");

// Keeps its lease after sending TimeoutNow, although the target may have been elected.
struct LeaseKeptInTransfer final : Mutant<LeaseKeptInTransfer, Raft> {
  using Mutant::Mutant;
  bool has_given_up_lease(const Leader&) const override { return false; }
};
const RegisterMutant<LeaseKeptInTransfer> lease_kept_in_transfer("lease_kept_in_transfer");

// --- Snapshots (7) -----------------------------------------------------------------------------

// Uses 0 as the last term of a log that a snapshot has emptied, and votes for stale candidates.
struct LastTermForgotten final : Mutant<LastTermForgotten, Raft> {
  using Mutant::Mutant;
  Term last_log_term() const override {
    return log_.base_index() == log_.last_index() ? Term{} : log_.last_term();
  }
};
const RegisterMutant<LastTermForgotten> last_term_forgotten("last_term_forgotten");

// Takes the snapshot's last term for the current term. The term falls, and the node votes again.
struct SnapshotSetsTerm final : Mutant<SnapshotSetsTerm, Raft> {
  using Mutant::Mutant;
  void reset_to_snapshot(const InstallSnapshot& request, Step<Raft>& step) override {
    term_ = request.last_term;
    voted_for_ = NodeId{};
    step.observe(TermStarted{term_});
    Raft::reset_to_snapshot(request, step);
  }
};
const RegisterMutant<SnapshotSetsTerm> snapshot_sets_term("snapshot_sets_term");

// Keeps the term of a conflicting entry at the snapshot's last index. The follower then rejects
// every AppendEntries that continues from the snapshot.
struct ConflictSurvivesSnapshot final : Mutant<ConflictSurvivesSnapshot, Raft> {
  using Mutant::Mutant;
  void reset_to_snapshot(const InstallSnapshot& request, Step<Raft>& step) override {
    InstallSnapshot changed = request;
    if (request.last_index <= log_.last_index())
      changed.last_term = log_.term_at(request.last_index);
    Raft::reset_to_snapshot(changed, step);
  }
};
const RegisterMutant<ConflictSurvivesSnapshot> conflict_survives_snapshot(
    "conflict_survives_snapshot");

// Installs every snapshot. A delayed snapshot replaces newer state.
struct OldSnapshotInstalled final : Mutant<OldSnapshotInstalled, Raft> {
  using Mutant::Mutant;
  bool is_obsolete(const InstallSnapshot&) const override { return false; }
  void install(const InstallSnapshot& request, Step<Raft>& step) override {
    reset_to_snapshot(request, step);
  }
};
const RegisterMutant<OldSnapshotInstalled> old_snapshot_installed("old_snapshot_installed");

// Sends new snapshots during a transfer. Each one restarts the transfer, so a follower on a slow
// link does not catch up while clients write (ClickHouse/NuRaft PR 118).
struct SnapshotReplacedWhileSent final : Mutant<SnapshotReplacedWhileSent, Raft> {
  using Mutant::Mutant;
  bool is_sending_snapshot(const Leader::Progress& follower) const override {
    return follower.snapshot == snapshot_index_;
  }
  bool has_data(NodeId from, const InstallSnapshot& request, Step<Raft>& step) override {
    if (request.last_index > newest) download_ = {};
    newest = std::max(newest, request.last_index);
    return Raft::has_data(from, request, step);
  }
  LogIndex newest;
};
const RegisterMutant<SnapshotReplacedWhileSent> snapshot_replaced_while_sent(
    "snapshot_replaced_while_sent");

// Leaves the later entries out of the snapshot's record. A crash loses acknowledged entries.
struct SnapshotDropsTail final : Mutant<SnapshotDropsTail, Raft> {
  using Mutant::Mutant;
  void persist_snapshot(Snapshot snapshot, Step<Raft>& step) const override {
    snapshot.rest.clear();
    Raft::persist_snapshot(std::move(snapshot), step);
  }
};
const RegisterMutant<SnapshotDropsTail> snapshot_drops_tail("snapshot_drops_tail");

// Leaves the vote out of the snapshot's record. After a crash the node votes again.
struct SnapshotLosesVote final : Mutant<SnapshotLosesVote, Raft> {
  using Mutant::Mutant;
  void persist_snapshot(Snapshot snapshot, Step<Raft>& step) const override {
    snapshot.voted_for = NodeId{};
    Raft::persist_snapshot(std::move(snapshot), step);
  }
};
const RegisterMutant<SnapshotLosesVote> snapshot_loses_vote("snapshot_loses_vote");

// Keeps its old configuration when it loads a snapshot.
struct ConfigurationNotInSnapshot final : Mutant<ConfigurationNotInSnapshot, Raft> {
  using Mutant::Mutant;
  void recover(const Snapshot& snapshot) override {
    const Configuration old = configuration();
    Raft::recover(snapshot);
    base_configuration_ = old;
  }
};
const RegisterMutant<ConfigurationNotInSnapshot> configuration_not_in_snapshot(
    "configuration_not_in_snapshot");

// Leaves the sessions out of the snapshot. A node that loads it executes retries again.
struct SessionsNotInSnapshot final : Mutant<SessionsNotInSnapshot, Raft> {
  using Mutant::Mutant;
  std::vector<std::uint64_t> image_of(const StateMachine& machine) const override {
    StateMachine copy = machine;
    copy.forget_sessions();
    return Raft::image_of(copy);
  }
};
const RegisterMutant<SessionsNotInSnapshot> sessions_not_in_snapshot("sessions_not_in_snapshot");

// --- Membership changes (dissertation 4) -------------------------------------------------------

// Begins a change before committing an entry of its term. An uncommitted change of an earlier
// leader may have a disjoint majority.
struct ChangeBeforeOwnCommit final : Mutant<ChangeBeforeOwnCommit, Raft> {
  using Mutant::Mutant;
  bool has_committed_in_term(const Leader&) const override { return true; }
};
const RegisterMutant<ChangeBeforeOwnCommit> change_before_own_commit("change_before_own_commit");

// Begins a change before the previous change is committed.
struct OverlappingChanges final : Mutant<OverlappingChanges, Raft> {
  using Mutant::Mutant;
  bool is_changing() const override { return false; }
};
const RegisterMutant<OverlappingChanges> overlapping_changes("overlapping_changes");

// Lets a change that alters nothing bypass the checks while a joint configuration is in force.
struct EmptyChangeWhileJoint final : Mutant<EmptyChangeWhileJoint, Raft> {
  using Mutant::Mutant;
  void change_configuration(const Request& request, Leader& leader, Step<Raft>& step) override {
    if (!why_no_change_of_members(request.command, step.members(), config_.quorums).empty() ||
        configuration_after(request.command, step.members()) != configuration() ||
        !configuration().is_joint()) {
      return Raft::change_configuration(request, leader, step);
    }
    propose(Entry{term_, to_request(request.id, configuration())}, leader, step);
  }
};
const RegisterMutant<EmptyChangeWhileJoint> empty_change_while_joint("empty_change_while_joint");

// Switches to a new set of voters directly. Old and new majorities can be disjoint (Figure 4.2).
struct ChangeWithoutJoint final : Mutant<ChangeWithoutJoint, Raft> {
  using Mutant::Mutant;
  Configuration configuration_after(const Command& command,
                                    std::span<const NodeId> members) const override {
    Configuration next = Raft::configuration_after(command, members);
    next.outgoing = 0;
    return next;
  }
};
const RegisterMutant<ChangeWithoutJoint> change_without_joint("change_without_joint");

// Needs no majority of the old voters in a joint configuration.
struct JointOneMajority final : Mutant<JointOneMajority, Raft> {
  using Mutant::Mutant;
  bool has_majority(Phase phase, std::uint64_t voters, Supporters supporters,
                    const Step<Raft>& step) const override {
    return voters != configuration().voters || Raft::has_majority(phase, voters, supporters, step);
  }
};
const RegisterMutant<JointOneMajority> joint_one_majority("joint_one_majority");

// Counts itself in the majority of a configuration that removes it.
struct RemovedLeaderCounts final : Mutant<RemovedLeaderCounts, Raft> {
  using Mutant::Mutant;
  bool has_majority(Phase, std::uint64_t voters, Supporters supporters,
                    const Step<Raft>& step) const override {
    Tally counted = tally(voters, supporters, step.members());
    if (voters != 0) counted.in_favour += Configuration::has(supporters.set & ~voters, step.self());
    return counted.in_favour >= majority(counted.voters);
  }
};
const RegisterMutant<RemovedLeaderCounts> removed_leader_counts("removed_leader_counts");

// Counts learners in the majority of the voters.
struct LearnersCount final : Mutant<LearnersCount, Raft> {
  using Mutant::Mutant;
  bool has_majority(Phase, std::uint64_t voters, Supporters supporters,
                    const Step<Raft>& step) const override {
    const Tally all = tally(voters | configuration().learners, supporters, step.members());
    return all.in_favour >= majority(tally(voters, supporters, step.members()).voters);
  }
};
const RegisterMutant<LearnersCount> learners_count("learners_count");

// Does not recount after a change. If the leader is the only voter left, the change never commits.
struct NotCountedAfterChange final : Mutant<NotCountedAfterChange, Raft> {
  using Mutant::Mutant;
  void recount_after_append(Leader& leader, Step<Raft>& step) override {
    if (!is_configuration(log_[log_.last_index()])) Raft::recount_after_append(leader, step);
  }
};
const RegisterMutant<NotCountedAfterChange> not_counted_after_change("not_counted_after_change");

// Never stands once its removal is in its log, although no other node may be able to win.
struct RemovedNeverStand final : Mutant<RemovedNeverStand, Raft> {
  using Mutant::Mutant;
  bool may_stand(NodeId self) const override { return configuration().is_voter(self); }
};
const RegisterMutant<RemovedNeverStand> removed_never_stand("removed_never_stand");

// Clears its vote when it is asked to join the group, and can then vote again in the same term.
struct VoteClearedByJoin final : Mutant<VoteClearedByJoin, Raft> {
  using Mutant::Mutant;
  void redirect(const Request& request, NodeId to, Step<Raft>& step) override {
    const Command& command = request.command;
    const bool joins = command.operation == Operation::administer &&
                       command.key == static_cast<std::uint64_t>(Administration::add_voter) &&
                       command.value == step.self().value;
    if (joins) set_term_and_vote(term_, NodeId{}, step);
    Raft::redirect(request, to, step);
  }
};
const RegisterMutant<VoteClearedByJoin> vote_cleared_by_join("vote_cleared_by_join");

// Stands for election as a learner, and after its removal.
struct NonVoterStands final : Mutant<NonVoterStands, Raft> {
  using Mutant::Mutant;
  bool may_stand(NodeId) const override { return true; }
};
const RegisterMutant<NonVoterStands> non_voter_stands("non_voter_stands");

// Drops a change while another one is under way, and reports success.
struct DroppedChangeConfirmed final : Mutant<DroppedChangeConfirmed, Raft> {
  using Mutant::Mutant;
  void change_configuration(const Request& request, Leader& leader, Step<Raft>& step) override {
    if (is_changing()) return step.reply(request.id, Response{Outcome::ok, 0, {}});
    Raft::change_configuration(request, leader, step);
  }
};
const RegisterMutant<DroppedChangeConfirmed> dropped_change_confirmed("dropped_change_confirmed");

// Looks for the previous entry in the log alone, where an installed snapshot has left none. The
// leader then sends one snapshot after the other.
struct SnapshotsForEver final : Mutant<SnapshotsForEver, Raft> {
  using Mutant::Mutant;
  void reset_to_snapshot(const InstallSnapshot& request, Step<Raft>& step) override {
    installed = request.last_index;
    Raft::reset_to_snapshot(request, step);
  }
  bool passes_consistency_check(const AppendEntries& request) const override {
    return request.previous_index != installed && Raft::passes_consistency_check(request);
  }
  std::optional<LogIndex> installed;
};
const RegisterMutant<SnapshotsForEver> snapshots_for_ever("snapshots_for_ever");

}  // namespace
}  // namespace ballast::raft
