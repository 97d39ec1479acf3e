// Elections: 5.2 and 5.4.1, with PreVote (dissertation 9.6) and CheckQuorum (6.2, 4.2.3).
#include "algorithms/consensus/raft/raft.h"

namespace ballast {

using raft::Candidate;
using raft::Follower;
using raft::Goal;
using raft::Leader;
using raft::PreCandidate;
using raft::PreVote;
using raft::PreVoteReply;
using raft::PreVoteResult;
using raft::RequestVote;
using raft::TransferVote;
using raft::Vote;
using raft::VoteReply;

void Raft::reset_election_timer(Step<Raft>& step) {
  if (config_.ticks) {
    elapsed_ticks_ = 0;
  } else {
    step.set_timer(Timer::election, config_.election_timeout);
  }
}

// 5.2: "If a follower receives no communication over a period of time called the election timeout,
// then it assumes there is no viable leader and begins an election to choose a new leader." A
// candidate whose vote was split does the same again.
void Raft::stand_for_election(Step<Raft>& step) {
  if (std::holds_alternative<Candidate>(role_)) step.reach(Goal::split_vote);
  if (std::holds_alternative<PreCandidate>(role_)) step.reach(Goal::pre_vote_lost);
  if (!may_stand(step.self())) {
    // Stop redirecting clients to a leader that has been silent for so long.
    if (auto* follower = std::get_if<Follower>(&role_)) follower->leader = NodeId{};
    reset_election_timer(step);
  } else if (config_.reads == raft::Reads::lease && hears_leader(step)) {
    // The timer may fire early. A lease relies on no node voting, not even for itself.
    reset_election_timer(step);
  } else if (config_.pre_vote) {
    become_pre_candidate(step);
  } else {
    become_candidate(false, step);
  }
}

// Dissertation 4.2.1: non-voting servers do not stand. 4.2.2: a server that its latest
// configuration removes still stands until the removal is committed, because no other log may be
// able to win (Figure 4.7); its own vote does not count. Only the previous configuration matters:
// it was committed before the latest change began.
bool Raft::may_stand(NodeId self) const {
  // In etcd, the process of a node ends when it is told of its removal.
  if (config_.has_rules_of_etcd() && commit_index_ < removed_at_) return false;
  if (configuration().is_voter(self)) return true;
  if (configured_at() <= commit_index_ || config_.has_rules_of_etcd()) return false;
  const bool first = changes_.size() == 1;
  return (first ? base_configuration_ : changes_[changes_.size() - 2].configuration).is_voter(self);
}

void Raft::receive(NodeId from, const RequestVote& request, Step<Raft>& step) {
  const Vote vote = decide_vote(from, request);
  if (vote == Vote::granted) {
    // A repeated request gets the same answer again; the vote is on disk already.
    if (voted_for_ != from) {
      set_term_and_vote(term_, from, step);
      step.observe(VoteGranted{term_, from});
    }
    reset_election_timer(step);
  }
  if (vote == Vote::stale_log) step.reach(Goal::vote_refused_stale_log);
  if (vote == Vote::already_voted) step.reach(Goal::vote_refused_already_voted);
  step.send(from, VoteReply{term_, vote});
}

void Raft::receive(NodeId from, const TransferVote& request, Step<Raft>& step) {
  receive(from, RequestVote{request.term, request.last_index, request.last_term}, step);
}

Vote Raft::decide_vote(NodeId candidate, const RequestVote& request) const {
  // 5.2: "Each server will vote for at most one candidate in a given term, on a
  // first-come-first-served basis."
  if (voted_for_ && voted_for_ != candidate) return Vote::already_voted;
  return is_up_to_date(request.last_index, request.last_term) ? Vote::granted : Vote::stale_log;
}

// 5.4.1: "If the logs have last entries with different terms, then the log with the later term is
// more up-to-date. If the logs end with the same term, then whichever log is longer is more
// up-to-date."
bool Raft::is_up_to_date(LogIndex last_index, Term last_term) const {
  const Term own = last_log_term();
  if (last_term != own) return last_term > own;
  return last_index >= log_.last_index();
}

// 7: if a snapshot has replaced the whole log, its "last included term" is the log's last term.
Term Raft::last_log_term() const { return log_.last_term(); }

void Raft::receive(NodeId from, const VoteReply& reply, Step<Raft>& step) {
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || reply.vote != Vote::granted) return;
  candidate->granted[position_of(from, step.members())] = true;
  if (is_elected(*candidate, step)) become_leader(step);
}

// 5.2: "A candidate wins an election if it receives votes from a majority of the servers in the
// full cluster for the same term."
bool Raft::is_elected(const Candidate& candidate, const Step<Raft>& step) {
  return is_quorum(Phase::one, step, candidate.granted);
}

// --- Not in the paper: ticks, as in etcd -------------------------------------------------------

// Begins a timeout of a new length. Neither a heartbeat nor a pre-vote draws one (etcd: reset).
void Raft::draw_ticks(Step<Raft>& step) {
  const auto choices = static_cast<std::uint64_t>(config_.max_ticks() - config_.min_ticks() + 1);
  timeout_ticks_ = config_.min_ticks() + static_cast<std::int64_t>(step.choose(choices));
  elapsed_ticks_ = 0;
}

// The heartbeat timer of a node that does not lead. A node that is frozen counts no ticks. A node
// with a later phase still hears its leader when another has counted the fewest ticks and stands.
void Raft::tick(Step<Raft>& step) {
  step.set_timer(Timer::heartbeat, config_.heartbeat);
  ++elapsed_ticks_;
  if (elapsed_ticks_ >= config_.min_ticks()) forget_leader();
  if (elapsed_ticks_ >= timeout_ticks_) stand_for_election(step);
}

// --- Dissertation 9.6: PreVote -----------------------------------------------------------------

// "... if the candidate's log is sufficiently up-to-date, and the voters have not received
// heartbeats from a valid leader for at least a baseline election timeout". Answering changes
// neither term, vote nor timer. A refusal carries this node's term, so that a pre-candidate with an
// old term catches up.
void Raft::answer_pre_vote(NodeId from, const PreVote& request, Step<Raft>& step) const {
  PreVoteReply reply{term_, PreVoteResult::stale_term};
  if (request.term > term_) {
    if (hears_leader(step)) {
      step.reach(Goal::pre_vote_refused_leader_alive);
      reply.result = PreVoteResult::leader_alive;
    } else if (is_up_to_date(request.last_index, request.last_term)) {
      reply = {request.term, PreVoteResult::granted};
    } else {
      reply.result = PreVoteResult::stale_log;
    }
  }
  step.send(from, reply);
}

void Raft::receive(NodeId from, const PreVoteReply& reply, Step<Raft>& step) {
  auto* candidate = std::get_if<PreCandidate>(&role_);
  if (candidate == nullptr || reply.result != PreVoteResult::granted) return;
  std::vector<bool>& granted = candidate->granted;
  granted[position_of(from, step.members())] = true;
  if (is_quorum(Phase::one, step, granted)) become_candidate(false, step);
}

// Whether this node leads, or has heard its leader within the shortest election timeout. If the
// clock has gone back since, the leader counts as not heard. Ticks replace the clock, unless a
// lease relies on it.
bool Raft::hears_leader(const Step<Raft>& step) const {
  if (std::holds_alternative<Leader>(role_)) return true;
  if (config_.ticks && config_.reads != raft::Reads::lease) return heard_at_.has_value();
  if (!heard_at_ || step.now() < *heard_at_) return false;
  return step.now() - *heard_at_ < config_.election_timeout.min;
}

// The old leader's lease may still run (dissertation 6.4.1). With leases the node therefore goes on
// refusing votes until the election timeout has passed.
void Raft::forget_leader() {
  if (config_.reads != raft::Reads::lease) heard_at_.reset();
}

// Runs for every request of the current leader. 5.2: "If the leader's term is at least as large as
// the candidate's current term, then the candidate recognizes the leader as legitimate and returns
// to follower state."
void Raft::recognize_leader(NodeId leader, Step<Raft>& step) {
  ensure(!std::holds_alternative<Leader>(role_), "raft: at most one leader in a term (5.2)");
  if (!std::holds_alternative<Follower>(role_)) become_follower(term_, step);
  const bool is_new = std::exchange(std::get<Follower>(role_).leader, leader) != leader;
  leader_changes_ += is_new;
  if (is_new) tell_of_reconnection(leader, step);
  heard_at_ = step.now();
  reset_election_timer(step);
}

// --- Dissertation 6.2: CheckQuorum -------------------------------------------------------------

// Records that a member has answered this leader.
void Raft::hear_from(NodeId member, Step<Raft>& step) {
  Leader& leader = std::get<Leader>(role_);
  if (!leader.heard.empty()) leader.heard[position_of(member, step.members())] = true;
  // In etcd, a node outside the group does not run, and so has no connection.
  if (leader.contacts.empty() || !configuration().is_member(member)) return;
  Leader::Contact& contact = leader.contacts[position_of(member, step.members())];
  const Time now = step.monotonic();
  const bool had_gap =
      now - contact.latest > config_.election_timeout.min || !step.connect_time(contact.connection);
  contact = {had_gap ? now : contact.since, now, true, step.connection()};
}

// "A leader in Raft steps down if an election timeout elapses without a successful round of
// heartbeats to a majority of its cluster." The same timer limits a leadership transfer (3.10): "If
// leadership transfer does not complete after about an election timeout, the prior leader aborts
// the transfer and resumes accepting client requests."
void Raft::check_quorum(Leader& leader, Step<Raft>& step) {
  if (leader.transfer.target) {
    step.reach(Goal::transfer_given_up);
    if (!leader.transfer.timeout_now_sent)
      step.refuse(leader.transfer.asked, "the target has not caught up within an election timeout");
    leader.transfer.target = NodeId{};
  }
  if (!config_.check_quorum) return;
  std::vector<bool>& heard = leader.heard;
  heard[position_of(step.self(), step.members())] = true;
  if (!is_quorum(Phase::two, step, heard)) {
    step.reach(Goal::stepped_down_without_quorum);
    become_follower(term_, step);
    return;
  }
  heard.assign(heard.size(), false);
  step.set_timer(Timer::election, config_.election_timeout.min);
}

}  // namespace ballast
