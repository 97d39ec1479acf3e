// Clients (8), reads that bypass the log (dissertation 6.4) and leadership transfer (3.10).
#include <algorithm>

#include "algorithms/consensus/raft/raft.h"

namespace ballast {

using raft::Entry;
using raft::Follower;
using raft::Goal;
using raft::Heartbeat;
using raft::HeartbeatReply;
using raft::Leader;
using raft::ReadIndex;
using raft::ReadIndexReply;
using raft::Reads;
using raft::TimeoutNow;

// 8: "If the client's first choice is not the leader, that server will reject the client's request
// and supply information about the most recent leader it has heard from."
void Raft::redirect(const Request& request, NodeId to, Step<Raft>& step) {
  step.reply(request.id, Response{Outcome::redirect, 0, to});
}

// Not in the paper, but as in etcd: a leader limits its uncommitted entries.
bool Raft::is_overloaded(std::uint64_t queued) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return config_.is_full(queued + open_requests_.size());
  const std::uint64_t uncommitted = log_.last_index().value - commit_index_.value;
  return config_.is_full(queued + uncommitted + leader->reads.waiting.size());
}

void Raft::on_request(const Request& request, Step<Raft>& step) {
  if (config_.forward_requests && request.command.operation != Operation::administer)
    return open_request(request, step);
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) {
    const NodeId known = known_leader(step);
    if (known && config_.follower_reads && bypasses_log(request)) {
      ask_for_read_index(request, known, step);
    } else if (known && config_.forward_requests && serves_clients(step) &&
               changes_members(static_cast<Administration>(request.command.key))) {
      step.forward(known, request);  // Any member of etcd takes a change, but not a transfer.
    } else {
      failed_proposals_ += !known && request.command.operation != Operation::read;
      redirect(request, known, step);
    }
    return;
  }
  if (request.command.operation == Operation::administer) {
    administer(request, *leader, step);
    return;
  }
  // Dissertation 3.10: "The prior leader stops accepting new client requests."
  if (leader->transfer.target) {
    redirect(request, leader->transfer.target, step);
    return;
  }
  if (bypasses_log(request)) {
    read({request, NodeId{}, LogIndex{}, 0}, *leader, step);
    return;
  }
  // 8: "If it receives a command whose serial number has already been executed, it responds
  // immediately without re-executing the request."
  if (answered_again(machine_, request, Goal::retry_answered_from_session, step)) return;
  propose_request(request, *leader, step);
}

// A retry of a request that is already in the log is answered when that entry is applied.
void Raft::propose_request(const Request& request, Leader& leader, Step<Raft>& step) {
  if (config_.deduplicate) {
    Leader::Waiting& waiting = leader.waiting[session_of(request.id)];
    if (waiting.sequence == request.id.sequence) waiting.asked = true;
    if (waiting.sequence >= request.id.sequence) return;
    waiting = {request.id.sequence, true};
  }
  propose(Entry{term_, request}, leader, step);
}

// Returns the leader of the current term, which may be this node, or 0 if it knows none.
NodeId Raft::known_leader(const Step<Raft>& step) const {
  if (const auto* follower = std::get_if<Follower>(&role_)) return follower->leader;
  return std::holds_alternative<Leader>(role_) ? step.self() : NodeId{};
}

// Not in the paper: a new leader notes the unapplied requests in its log, so that it does not
// append their retries. Otherwise the backlog would grow with every election.
void Raft::expect_retries(Leader& leader) const {
  for (LogIndex i = applied_index_.next(); i <= log_.last_index(); i = i.next()) {
    const std::optional<Request>& request = log_[i].request;
    if (!request || raft::is_configuration(log_[i])) continue;
    Leader::Waiting& waiting = leader.waiting[session_of(request->id)];
    waiting.sequence = std::max(waiting.sequence, request->id.sequence);
  }
}

// Whether this node answers the entry's client. A leader answers an entry of an earlier term only
// if the client has retried the request with this leader.
bool Raft::owes_reply(const Entry& entry) {
  if (config_.forward_requests) return close_request(entry.request->id);
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || entry.term == term_) return leader != nullptr;
  const Leader::Waiting& waiting = leader->waiting[session_of(entry.request->id)];
  return waiting.asked && waiting.sequence == entry.request->id.sequence;
}

// 5.3: "When the entry has been safely replicated, the leader applies the entry to its state
// machine and returns the result of that execution to the client."
void Raft::apply(LogIndex index, Step<Raft>& step) {
  const Entry& entry = log_[index];
  observe_with_messages(Decided{Slot{index.value}, raft::value_of(entry)}, step);
  if (!entry.request) return;
  if (raft::is_configuration(entry)) {
    apply_configuration(index, step);
    const bool asked = std::holds_alternative<Leader>(role_) && entry.term == term_;
    if (asked && !configuration_at(index).is_joint()) {
      step.reply(entry.request->id, Response{Outcome::ok, 0, {}});
    }
    return;
  }
  const std::optional<Response> response = machine_.apply(*entry.request);
  if (!config_.deduplicate) machine_.forget_sessions();
  if (!response || !owes_reply(entry)) return;
  // Dissertation 10.2.1: "The leader may even commit an entry before it has been written to its own
  // disk, if a majority of followers have written it to their disks; this is still safe." The reply
  // need not wait for that disk either.
  if (config_.parallel_writes && is_ahead_of_disk()) {
    step.reply_ahead(entry.request->id, *response);
  } else {
    step.reply(entry.request->id, *response);
  }
}

// --- Dissertation 6.4: reads -------------------------------------------------------------------

// "If the leader has not yet marked an entry from its current term committed, it waits until it has
// done so. ... The leader saves its current commit index in a local variable readIndex." A read
// index no lower than this term's no-op does both.
LogIndex Raft::read_index(const Leader& leader) const {
  return std::max(commit_index_, leader.noop_index);
}

// Only heartbeats sent after a read has arrived can confirm it. Followers may have answered the
// open round before that.
std::uint64_t Raft::confirming_round(const Leader& leader) const { return leader.reads.round + 1; }

// "The leader waits for its state machine to advance at least as far as the readIndex". A follower
// waits for its own state machine.
LogIndex Raft::last_readable() const { return applied_index_; }

void Raft::read(Leader::Read read, Leader& leader, Step<Raft>& step) {
  read.index = read_index(leader);
  if (read.index > commit_index_) step.reach(Goal::read_waited_for_own_commit);
  if (holds_lease(leader, step)) {
    step.reach(Goal::read_under_lease);
  } else {
    read.round = confirming_round(leader);
  }
  const std::uint64_t round = read.round;
  leader.reads.waiting.push_back(std::move(read));
  if (round > leader.reads.round && !leader.reads.open()) begin_round(leader, step);
  if (std::holds_alternative<Leader>(role_)) serve_reads(leader, step);
}

// "The leader needs to make sure it hasn't been superseded by a newer leader of which it is
// unaware. It issues a new round of heartbeats and waits for their acknowledgments from a majority
// of the cluster."
void Raft::begin_round(Leader& leader, Step<Raft>& step) {
  Leader::ReadQueue& reads = leader.reads;
  ++reads.round;
  reads.begun = step.now();
  reads.answered.assign(step.members().size(), false);
  ask_for_round(leader, step);
}

// The leader's own answer makes it count all answers. That matters for a repetition too: if the
// leader has meanwhile become the only voter, then no other answer will ever come.
void Raft::ask_for_round(const Leader& leader, Step<Raft>& step) {
  ask_voters(Heartbeat{term_, leader.reads.round}, step);
  receive(step.self(), HeartbeatReply{term_, leader.reads.round}, step);
}

void Raft::receive(NodeId from, const Heartbeat& request, Step<Raft>& step) {
  recognize_leader(from, step);
  step.send(from, HeartbeatReply{term_, request.round});
}

void Raft::receive(NodeId from, const HeartbeatReply& reply, Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  hear_from(from, step);
  Leader::ReadQueue& reads = leader->reads;
  if (!reads.open() || reply.round != reads.round) return;
  std::vector<bool>& answered = reads.answered;
  answered[position_of(from, step.members())] = true;
  if (is_quorum(Phase::two, step, answered)) end_round(*leader, step);
}

void Raft::end_round(Leader& leader, Step<Raft>& step) {
  leader.reads.confirmed = leader.reads.round;
  leader.reads.leased_from = leader.reads.begun;
  serve_reads(leader, step);
  const auto& waiting = leader.reads.waiting;
  const bool more =
      std::any_of(waiting.begin() + leader.reads.stalled, waiting.end(),
                  [&](const Leader::Read& read) { return read.round > leader.reads.confirmed; });
  if (more) begin_round(leader, step);
}

// 6.4.1: "Once the leader's heartbeats were acknowledged by a majority of the cluster, the leader
// would extend its lease to start + election timeout / clock drift bound".
Duration Raft::lease_duration() const { return config_.lease(); }

// The target of a transfer gets votes even from nodes that hear their leader, and TimeoutNow can
// arrive at any later time. Sending it therefore ends leases for the rest of the term.
bool Raft::has_given_up_lease(const Leader& leader) const {
  return leader.transfer.timeout_now_sent;
}

bool Raft::holds_lease(const Leader& leader, const Step<Raft>& step) const {
  if (config_.reads != Reads::lease || leader.reads.confirmed == 0) return false;
  if (has_given_up_lease(leader)) return false;
  const Time from = leader.reads.leased_from;
  return step.now() >= from && step.now() - from < lease_duration();
}

// "Finally, the leader issues the query against its state machine and replies to the client with
// the results."
void Raft::serve_reads(Leader& leader, Step<Raft>& step) {
  const LogIndex readable = last_readable();
  const auto served = [&](const Leader::Read& read) {
    if (read.round > leader.reads.confirmed) return false;
    if (read.follower) {
      step.send(read.follower, ReadIndexReply{term_, read.request.id, read.index});
      return true;
    }
    if (read.index > readable) return false;
    if (read.round != 0) step.reach(Goal::read_confirmed);
    answer_read(read.request, step);
    return true;
  };
  std::vector<Leader::Read>& waiting = leader.reads.waiting;
  std::ptrdiff_t& stalled = leader.reads.stalled;
  if (stalled > 0 && waiting.front().index <= readable) stalled = 0;  // read indexes ascend
  waiting.erase(std::remove_if(waiting.begin() + stalled, waiting.end(), served), waiting.end());
  const auto unconfirmed = [&](const Leader::Read& read) {
    return read.round > leader.reads.confirmed;
  };
  stalled = std::find_if(waiting.begin() + stalled, waiting.end(), unconfirmed) - waiting.begin();
}

void Raft::answer_read(const Request& request, Step<Raft>& step) {
  if (config_.forward_requests && !close_request(request.id)) return;
  step.reply(request.id, Response{Outcome::ok, machine_.look(request.command.key), {}});
}

// "Followers can help offload the processing of read-only queries. ... a follower issues a request
// to the leader that just asks for a current readIndex."
void Raft::ask_for_read_index(const Request& request, NodeId leader, Step<Raft>& step) {
  follower_reads_.add(request);
  step.send(leader, ReadIndex{term_, request.id});
}

void Raft::receive(NodeId from, const ReadIndex& request, Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  hear_from(from, step);
  Request asked;
  asked.id = request.request;
  read({asked, from, LogIndex{}, 0}, *leader, step);
}

void Raft::receive(NodeId, const ReadIndexReply& reply, Step<Raft>& step) {
  follower_reads_.set_index(reply.request, reply.index);
  serve_reads(step);
}

void Raft::serve_reads(Step<Raft>& step) {
  if (auto* leader = std::get_if<Leader>(&role_)) serve_reads(*leader, step);
  follower_reads_.serve(last_readable(), [&](const Request& request) {
    step.reach(Goal::read_by_follower);
    answer_read(request, step);
  });
}

// --- Dissertation 3.10: leadership transfer ----------------------------------------------------

// The key of an administrative command says what to do; see Administration.
void Raft::administer(const Request& request, Leader& leader, Step<Raft>& step) {
  if (request.command.key == static_cast<std::uint64_t>(Administration::transfer_leadership)) {
    transfer_leadership(request, leader, step);
  } else {
    change_configuration(request, leader, step);
  }
}

// "The prior leader fully updates the target server's log to match its own log", and then tells it
// to stand. If the request names no target, the leader picks the voter with the highest matchIndex.
void Raft::transfer_leadership(const Request& request, Leader& leader, Step<Raft>& step) {
  NodeId target{static_cast<std::uint32_t>(request.command.value)};
  LogIndex furthest;
  for (std::size_t i = 0; i < leader.progress.size() && request.command.value == 0; ++i) {
    const LogIndex match = leader.progress[i].match_index;
    const NodeId member = step.members()[i];
    if (member == step.self() || (target && match <= furthest)) continue;
    if (!configuration().is_voter(member)) continue;
    target = step.members()[i];
    furthest = match;
  }
  const bool known = std::binary_search(step.members().begin(), step.members().end(), target);
  if (target == step.self()) return step.reply(request.id, Response{Outcome::ok, 0, {}});
  if (!known || !configuration().is_voter(target))
    return step.refuse(request.id, target ? "the target is no voter" : "there is no other voter");
  leader.transfer.target = target;
  leader.transfer.asked = request.id;
  step.set_timer(Timer::election, config_.election_timeout.min);
  send_timeout_now(leader, step);
}

// A leader that must restart transfers its leadership first, which spares the cluster an election
// timeout. As in etcd, a node that forwards requests answers the open ones before that.
void Raft::on_stop(Step<Raft>& step) {
  stopping_ = Stopping::finishing_requests;
  continue_stop(step);
}

// The successor may need this node's vote, so the node stays until the transfer has succeeded or
// timed out.
void Raft::continue_stop(Step<Raft>& step) {
  if (!open_requests_.empty()) return;
  auto* leader = std::get_if<Leader>(&role_);
  if (stopping_ == Stopping::finishing_requests) {
    if (leader == nullptr) return step.exit();
    stopping_ = Stopping::handing_over;
    if (!leader->transfer.target) transfer_leadership(Request{}, *leader, step);
  }
  const bool is_transferring = leader != nullptr && leader->transfer.target;
  const bool awaits_successor =
      std::holds_alternative<raft::Follower>(role_) && !known_leader(step);
  if (!is_transferring && !awaits_successor) step.exit();
}

// The reply means that the target has been told to stand. The target may still lose the election.
void Raft::send_timeout_now(Leader& leader, Step<Raft>& step) {
  const NodeId target = leader.transfer.target;
  const auto& progress = leader.progress[position_of(target, step.members())];
  if (progress.match_index < log_.last_index()) return;  // the target must catch up first
  leader.transfer.timeout_now_sent = true;
  step.send(target, TimeoutNow{term_});
  step.reply(leader.transfer.asked, Response{Outcome::ok, 0, {}});
}

// "This request has the same effect as the target server's election timer firing: the target server
// starts a new election (incrementing its term and becoming a candidate)." The target skips the
// pre-vote.
void Raft::receive(NodeId, const TimeoutNow&, Step<Raft>& step) {
  if (std::holds_alternative<Leader>(role_) || !configuration().is_voter(step.self())) return;
  step.reach(Goal::leadership_transferred);
  become_candidate(true, step);
}

}  // namespace ballast
