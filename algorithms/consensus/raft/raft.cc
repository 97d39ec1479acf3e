// Start and recovery, timers, terms (5.1) and the transitions between roles (Figure 4).
#include "algorithms/consensus/raft/raft.h"

#include <algorithm>
#include <utility>

namespace ballast {

using raft::AppendEntries;
using raft::AppendReply;
using raft::AppendResult;
using raft::Candidate;
using raft::Entry;
using raft::Follower;
using raft::Goal;
using raft::Leader;
using raft::PreCandidate;
using raft::PreVote;
using raft::PreVoteReply;
using raft::PreVoteResult;
using raft::RequestVote;
using raft::Role;
using raft::TermAndVote;
using raft::TransferVote;
using raft::Vote;
using raft::VoteReply;

Raft::Raft(const Config& config) : config_(config), machine_(config.machine) {}
Raft::Raft(const Raft&) = default;

// --- Recovery, start and timers ----------------------------------------------------------------

void Raft::on_recover(const Record& record) {
  if (const auto* kept = std::get_if<TermAndVote>(&record)) {
    term_ = kept->term;
    voted_for_ = kept->voted_for;
  } else if (const auto* added = std::get_if<raft::Append>(&record)) {
    ensure(added->index == log_.last_index().next(), "raft: the journal holds a log without gaps");
    log_.append(added->entry);
    configure(added->index, added->entry);
  } else if (const auto* cut = std::get_if<raft::Truncate>(&record)) {
    ensure(cut->last_kept <= log_.last_index(), "raft: the journal cuts no more than it holds");
    log_.truncate(cut->last_kept);
    forget_changes_after(cut->last_kept);
  } else if (const auto* snapshot = std::get_if<raft::Snapshot>(&record)) {
    recover(*snapshot);
  } else if (const auto* applied = std::get_if<raft::ChangeApplied>(&record)) {
    applied_change_ = applied->index;
  }
}

// 5.2: "When servers start up, they begin as followers."
void Raft::on_start(Step<Raft>& step) {
  started_at_ = step.monotonic();
  if (config_.strict_reconfig && term_ != Term{}) reconnection_ = {started_at_, term_};
  if (config_.peer_timeout) last_contacts_.assign(step.members().size(), started_at_);
  if (config_.voters > 0 && !log_.base_index()) {
    for (const NodeId node :
         step.members().first(std::min<std::size_t>(config_.voters, step.members().size()))) {
      ensure(node.value <= raft::Configuration::most, "raft: voters are among the first 63 nodes");
      base_configuration_.voters |= std::uint64_t{1} << (node.value - 1);
    }
  }
  if (configuration() != raft::Configuration{}) observe_configuration(step);
  // A lease may rely on a heartbeat that this node answered just before it restarted.
  if (config_.reads == raft::Reads::lease) heard_at_ = step.now();
  if (voted_for_) step.reach(Goal::vote_recovered);
  if (log_.base_index()) step.reach(Goal::snapshot_recovered);
  if (config_.ticks) {
    step.set_timer(Timer::heartbeat, Duration{1}, config_.heartbeat);  // this node's phase
    draw_ticks(step);
  }
  reset_election_timer(step);
}

void Raft::on_timer(Timer timer, Step<Raft>& step) {
  if (config_.peer_timeout) redial_silent_peers(step);
  switch (timer) {
    case Timer::election:
      if (auto* leader = std::get_if<Leader>(&role_)) {
        check_quorum(*leader, step);
      } else {
        stand_for_election(step);
      }
      break;
    case Timer::heartbeat: {
      // 5.2: "Leaders send periodic heartbeats (AppendEntries RPCs that carry no log entries) to
      // all followers in order to maintain their authority." 5.3: "If followers crash or run
      // slowly, or if network packets are lost, the leader retries AppendEntries RPCs
      // indefinitely": unacknowledged entries travel with the heartbeat, or after its reply.
      auto* leader = std::get_if<Leader>(&role_);
      if (config_.ticks && leader == nullptr) {
        tick(step);
        break;
      }
      ensure(leader != nullptr, "raft: only a leader sends heartbeats (5.2)");
      const LogIndex held = held_by_quorum(*leader, step);
      ensure(held == commit_index_ || log_.term_at(held) != term_,
             "raft: a leader has committed what a quorum holds of its term (Figure 2)");
      send_heartbeats(*leader, step);
      // Repeat an open round of heartbeats, whose replies may be lost, or renew the lease.
      if (leader->reads.open()) {
        ask_for_round(*leader, step);
      } else if (config_.reads == raft::Reads::lease) {
        begin_round(*leader, step);
      }
      step.set_timer(Timer::heartbeat, config_.heartbeat);
      continue_catch_up(step);
      break;
    }
  }
  if (config_.forward_requests) continue_forwarding(step);
  if (stopping_ != Stopping::no) continue_stop(step);
}

// Not in the paper, but as in etcd. After a long cut, TCP's next retransmission may be two minutes
// away, while a new connection works at once. A connection that is merely idle is left alone.
void Raft::redial_silent_peers(Step<Raft>& step) {
  for (std::size_t i = 0; i < last_contacts_.size(); ++i) {
    if (step.monotonic() - last_contacts_[i] < *config_.peer_timeout) continue;
    last_contacts_[i] = step.monotonic();
    step.reconnect(step.members()[i]);
  }
}

Raft::State Raft::state() const {
  State shown{term_,
              voted_for_,
              static_cast<Role>(role_.index()),
              log_.last_index(),
              log_.last_term(),
              commit_index_,
              applied_index_};
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    for (const Leader::Progress& member : leader->progress) {
      shown.next_index.push_back(member.next_index);
      shown.match_index.push_back(member.match_index);
    }
  } else if (const auto* candidate = std::get_if<Candidate>(&role_)) {
    for (std::uint32_t i = 0; i < candidate->granted.size(); ++i) {
      if (candidate->granted[i]) shown.votes.push_back(i + 1);
    }
  }
  return shown;
}

// As in etcd, a leader that this node had lost counts as a change when it is back. A proposal fails
// if it finds no leader, or if its leader steps down before it is committed.
std::vector<NodeMetric> Raft::metrics(std::span<const NodeId> members) const {
  const auto* leader = std::get_if<Leader>(&role_);
  const auto* follower = std::get_if<Follower>(&role_);
  const bool leads = leader != nullptr;
  std::vector<NodeMetric> all{{"has_leader", leads || (follower != nullptr && follower->leader)},
                              {"is_leader", leads},
                              {"leader_changes_total", leader_changes_},
                              {"proposals_failed_total", failed_proposals_},
                              {"proposals_pending", leads ? uncommitted_proposals() : 0}};
  for (std::size_t i = 0; leads && i < members.size(); ++i) {
    const LogIndex held = std::min(leader->progress[i].match_index, log_.last_index());
    all.push_back({"follower_lag_entries", log_.last_index().value - held.value, members[i]});
  }
  return all;
}

// The entries that this leader has appended after its no-op, and has not committed.
std::uint64_t Raft::uncommitted_proposals() const {
  const LogIndex before = std::max(commit_index_, std::get<Leader>(role_).noop_index);
  return log_.last_index().value - std::min(before, log_.last_index()).value;
}

ReportedState Raft::account() const {
  ReportedState held;
  held.term = term_;
  held.voted_for = voted_for_;
  held.last_index = log_.last_index();
  held.commit_index = commit_index_;
  held.leads = std::holds_alternative<Leader>(role_);
  return held;
}

// --- 5.1: terms, compared once before a message is handled -------------------------------------

void Raft::on_message(NodeId from, const Message& message, Step<Raft>& step) {
  if (config_.peer_timeout) last_contacts_[position_of(from, step.members())] = step.monotonic();
  if (config_.strict_reconfig) note_reconnection(step);
  if (config_.forward_requests && !std::holds_alternative<raft::NotMember>(message))
    tell_if_removed(from, step);
  // Dissertation 9.6: a pre-vote asks about a future term and changes no node's term.
  if (const auto* about = std::get_if<PreVote>(&message)) {
    answer_pre_vote(from, *about, step);
    return;
  }
  // The data of a snapshot is committed, and so belongs to no term. Nor does a forwarded request.
  const auto term_of = [&](const auto& m) {
    if constexpr (requires { m.term; }) return m.term;
    return term_;
  };
  Term term = std::visit(term_of, message);
  // A granted pre-vote names the future term, so it is current if that term is the next one.
  const auto* pre_vote = std::get_if<PreVoteReply>(&message);
  if (pre_vote != nullptr && pre_vote->result == PreVoteResult::granted) term = term.previous();
  // Figure 2: "If RPC request or response contains term T > currentTerm: set currentTerm = T,
  // convert to follower."
  if (term > term_) {
    if (ignores_later_term(message, step)) return;
    become_follower(term, step);
  }
  // 5.1: "If a server receives a request with a stale term number, it rejects the request."
  if (term < term_) {
    refuse_stale(from, message, step);
  } else {
    std::visit([&](const auto& m) { receive(from, m, step); }, message);
  }
  if (auto* leader = std::get_if<Leader>(&role_);
      leader && leader->catch_up && leader->catch_up->node == from) {
    leader->catch_up->heard_at = step.monotonic();
    continue_catch_up(step);
  }
  if (config_.forward_requests) continue_forwarding(step);
  if (stopping_ != Stopping::no) continue_stop(step);
}

// Dissertation 4.2.3: "if a server receives a RequestVote request within the minimum election
// timeout of hearing from a current leader, it does not update its term or grant its vote."
bool Raft::ignores_later_term(const Message& message, Step<Raft>& step) const {
  const bool disrupts =
      std::holds_alternative<RequestVote>(message) && config_.check_quorum && hears_leader(step);
  if (disrupts) step.reach(Goal::vote_ignored_leader_alive);
  return disrupts;
}

// Rejects a request of an earlier term and drops a reply. A stale reply may acknowledge entries
// that have been replaced since.
void Raft::refuse_stale(NodeId from, const Message& message, Step<Raft>& step) {
  if (std::holds_alternative<RequestVote>(message) ||
      std::holds_alternative<TransferVote>(message)) {
    if (!config_.ignore_stale_candidates) step.send(from, VoteReply{term_, Vote::stale_term});
  } else if (std::holds_alternative<raft::Heartbeat>(message)) {
    step.send(from, raft::HeartbeatReply{term_, 0});
  } else if (const auto* offer = std::get_if<raft::InstallSnapshot>(&message)) {
    step.send(from, raft::InstallReply{term_, raft::InstallResult::stale_term, offer->last_index,
                                       offer->attempt});
  } else if (const auto* request = std::get_if<AppendEntries>(&message)) {
    step.reach(Goal::stale_leader_refused);
    AppendReply reply{term_, AppendResult::stale_term, request->previous_index, {}, {}, {}};
    step.send(from, reply);
  }
}

// Term and vote change together, in one record: a vote belongs to its term.
void Raft::set_term_and_vote(Term term, NodeId voted_for, Step<Raft>& step) {
  term_ = term;
  voted_for_ = voted_for;
  step.persist(TermAndVote{term, durable_vote()});
}

// Figure 2: votedFor is persistent state, "updated on stable storage before responding to RPCs".
NodeId Raft::durable_vote() const { return voted_for_; }

// --- Figure 4: roles ---------------------------------------------------------------------------

void Raft::become_follower(Term term, Step<Raft>& step) {
  if (std::holds_alternative<Candidate>(role_) || std::holds_alternative<Leader>(role_)) {
    step.observe(SteppedDown{term_});
  }
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    if (leader->catch_up)
      step.refuse(leader->catch_up->request.id,
                  "it lost its leadership while the new voter caught up");
    if (commit_index_ < log_.last_index()) step.reach(Goal::deposed_with_uncommitted_entries);
    failed_proposals_ += uncommitted_proposals();
    step.cancel_timer(config_.ticks ? Timer::election : Timer::heartbeat);
    reset_election_timer(step);
  }
  if (config_.ticks) draw_ticks(step);
  // Within a term a node keeps its vote, even if its role changes.
  if (term > term_) {
    set_term_and_vote(term, NodeId{}, step);
    step.observe(TermStarted{term});
    forget_leader();
    // The old leader's read indexes would now arrive with a stale term. Those clients retry.
    follower_reads_.drop_those_without_index();
  }
  role_ = Follower{};
}

// Dissertation 9.6: "a candidate only increments its term if it first learns from a majority of the
// cluster that they would be willing to grant the candidate their votes". Term and vote do not
// change.
void Raft::become_pre_candidate(Step<Raft>& step) {
  if (std::holds_alternative<Candidate>(role_)) step.observe(SteppedDown{term_});
  forget_leader();
  role_ = PreCandidate{std::vector<bool>(step.members().size(), false)};
  reset_election_timer(step);
  ask_voters(PreVote{term_.next(), log_.last_index(), last_log_term()}, step);
  receive(step.self(), PreVoteReply{term_.next(), PreVoteResult::granted}, step);
}

// 5.2: "To begin an election, a follower increments its current term and transitions to candidate
// state. It then votes for itself and issues RequestVote RPCs in parallel to each of the other
// servers in the cluster."
void Raft::become_candidate(bool by_transfer, Step<Raft>& step) {
  ensure(!std::holds_alternative<Leader>(role_),
         "raft: a leader does not stand for election (5.2)");
  set_term_and_vote(term_.next(), step.self(), step);
  step.observe(TermStarted{term_});
  step.observe(Campaigned{term_});
  step.observe(VoteGranted{term_, step.self()});
  forget_leader();
  role_ = new_candidate(step);
  if (config_.ticks) draw_ticks(step);
  reset_election_timer(step);
  if (by_transfer) {
    ask_voters(TransferVote{term_, log_.last_index(), last_log_term()}, step);
  } else {
    ask_voters(RequestVote{term_, log_.last_index(), last_log_term()}, step);
  }
  receive(step.self(), VoteReply{term_, Vote::granted}, step);
}

// Every election starts without votes: a pre-vote does not bind the node that granted it.
Candidate Raft::new_candidate(const Step<Raft>& step) const {
  return {std::vector<bool>(step.members().size(), false)};
}

// RequestVote waits for the disk, so another node's vote proves that term and log are durable.
bool Raft::has_vote_of_another(const Step<Raft>& step) const {
  const std::vector<bool>& granted = std::get<Candidate>(role_).granted;
  const bool has_own_vote = granted[position_of(step.self(), step.members())];
  return std::count(granted.begin(), granted.end(), true) > (has_own_vote ? 1 : 0);
}

void Raft::become_leader(Step<Raft>& step) {
  // If the first heartbeat does not wait for the no-op's flush, neither may this fact. A crash in
  // between would otherwise hide a leader from the checks that its followers have seen.
  if (config_.overtakes_disk() && has_vote_of_another(step)) {
    step.observe_ahead(Elected{term_});
  } else {
    step.observe(Elected{term_});
  }
  if (commit_index_ < log_.last_index()) step.reach(Goal::elected_with_uncommitted_entries);
  step.cancel_timer(Timer::election);
  if (!config_.ticks) step.set_timer(Timer::heartbeat, config_.heartbeat);
  start_replication(step);
}

// 5.3: "When a leader first comes to power, it initializes all nextIndex values to the index just
// after the last one in its log." 8: at the start of its term it may not know which entries are
// committed; "Raft handles this by having each leader commit a blank no-op entry into the log at
// the start of its term". The no-op also serves as the first heartbeat. With empty_heartbeats a
// separate one is sent "upon election" (Figure 2).
void Raft::start_replication(Step<Raft>& step) {
  const std::size_t self = position_of(step.self(), step.members());
  const bool elected_by_others = has_vote_of_another(step);
  Leader& leader = role_.emplace<Leader>();
  ++leader_changes_;
  leader.term_written = elected_by_others;
  leader.progress.assign(step.members().size(), {log_.last_index().next(), LogIndex{}});
  if (elected_by_others) leader.progress[self].match_index = log_.last_index();
  leader.last_in_write = log_.last_index();
  leader.noop_index = log_.last_index().next();
  expect_retries(leader);
  if (config_.strict_reconfig)
    leader.contacts.assign(step.members().size(),
                           {reconnection_ ? reconnection_->at : started_at_, step.monotonic()});
  if (config_.check_quorum) {
    leader.heard.assign(step.members().size(), false);
    step.set_timer(Timer::election, config_.election_timeout.min);
  }
  if (config_.heartbeats_are_empty()) send_heartbeats(leader, step);
  propose(Entry{term_, std::nullopt}, leader, step);
}

}  // namespace ballast
