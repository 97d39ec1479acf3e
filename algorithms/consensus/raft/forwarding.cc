// The option `forward_requests`. Dissertation 6.2 offers it beside redirects: "the server can proxy
// the client's request to the leader". The details are etcd's (etcdserver/v3_server.go).
//
// A client stays with the node that it has asked. That node submits the request to the leader once,
// and answers when it has applied the entry itself. Nobody tells it if the request is lost, as with
// a leader that has just died, so the client then waits for request_timeout.
#include <algorithm>
#include <utility>

#include "algorithms/consensus/raft/raft.h"

namespace ballast {

using raft::Forward;
using raft::Goal;
using raft::Leader;
using raft::OpenRequest;

// A session has one request at a time, so a new one shows that its client has given up the last.
void Raft::open_request(const Request& request, Step<Raft>& step) {
  if (answered_again(machine_, request, Goal::retry_answered_from_session, step)) return;
  if (stopping_ != Stopping::no || !serves_clients(step)) {
    const FailureCause cause = FailureCause::of(
        stopping_ != Stopping::no ? FailureReason::shutting_down : FailureReason::no_leader);
    return step.reply_ahead(request.id, Response{Outcome::unknown, 0, {}}, {{cause, step.self()}});
  }
  const SessionKey session = session_of(request.id);
  OpenRequest& open = open_requests_[session];
  if (open.request.id.sequence > request.id.sequence) return;
  // As in etcd, a proposal that its client has given up counts as failed.
  const bool replaces_earlier = open.request.id.client && open.request.id != request.id;
  failed_proposals_ += replaces_earlier && !bypasses_log(open.request);
  open = {request, step.monotonic()};
  submit(session, step);
}

// Passes the session's open request on, if a leader is known. A sole voter answers and closes the
// request within this call, so callers must hold no reference into open_requests_.
void Raft::submit(SessionKey session, Step<Raft>& step) {
  const NodeId leader = known_leader(step);
  const auto open = open_requests_.find(session);
  if (!leader || open == open_requests_.end()) return;
  open->second.submitted_at = step.monotonic();
  const Request request = open->second.request;
  if (leader != step.self()) {
    return bypasses_log(request) ? ask_for_read_index(request, leader, step)
                                 : step.send(leader, Forward{request});
  }
  Leader& own = std::get<Leader>(role_);
  if (bypasses_log(request)) {
    read({request, NodeId{}, LogIndex{}, 0}, own, step);
  } else if (own.transfer.target) {
    give_up(request.id, step);  // Dissertation 3.10: the log must not grow during a transfer.
  } else {
    propose_request(request, own, step);
  }
}

// Returns whether the request was open. The caller must then answer it.
bool Raft::close_request(const RequestId& id) {
  const auto open = open_requests_.find(session_of(id));
  if (open == open_requests_.end() || open->second.request.id != id) return false;
  open_requests_.erase(open);
  return true;
}

// REQUIRES that the request is open.
void Raft::give_up(RequestId id, Step<Raft>& step) {
  failed_proposals_ += !bypasses_log(open_requests_.at(session_of(id)).request);
  close_request(id);
  // The answer promises nothing, so it need not wait for a disk that may be the cause.
  const FailureReason reason = known_leader(step) ? FailureReason::error : FailureReason::no_leader;
  step.reply_ahead(id, Response{Outcome::unknown, 0, {}},
                   {{FailureCause::of(reason), step.self()}});
}

// A former leader passes the request on. That cannot go in a circle, because each hop leads to the
// leader of a later term.
void Raft::receive(NodeId, const Forward& forward, Step<Raft>& step) {
  if (auto* own = std::get_if<Leader>(&role_)) {
    if (!own->transfer.target && !is_overloaded(0)) propose_request(forward.request, *own, step);
  } else if (const NodeId leader = known_leader(step)) {
    step.send(leader, forward);
  } else {
    held_forwards_.push_back(forward);
  }
}

// Only a committed removal counts, because another may still be undone.
void Raft::tell_if_removed(NodeId sender, Step<Raft>& step) const {
  if (!std::holds_alternative<Leader>(role_) || configuration().is_member(sender)) return;
  if (configured_at() <= commit_index_)
    step.send(sender, raft::NotMember{std::max(configured_at(), snapshot_index_)});
}

void Raft::receive(NodeId, const raft::NotMember& notice, Step<Raft>&) {
  removed_at_ = std::max(removed_at_, notice.since);
}

// A spare or a removed node could never answer, and so turns its clients away; in etcd, its process
// would not run. Once its own log has reached the removal, that log tells whether it is back. A
// learner of etcd serves no clients either.
bool Raft::serves_clients(const Step<Raft>& step) const {
  if (std::holds_alternative<Leader>(role_)) return true;
  return commit_index_ >= removed_at_ &&
         (config_.has_rules_of_etcd() ? configuration().is_voter(step.self())
                                      : configuration().is_member(step.self()));
}

// Runs after each message and timer, which may have changed the leader or the commit index.
void Raft::continue_forwarding(Step<Raft>& step) {
  while (!open_requests_.empty() && !serves_clients(step))
    give_up(open_requests_.begin()->second.request.id, step);
  if (step.monotonic() >= next_timeout_check_) handle_overdue_requests(step);
  const std::pair leader{term_, known_leader(step)};
  if (std::exchange(last_known_leader_, leader) != leader && leader.second)
    submit_to_new_leader(step);
  if (auto* own = std::get_if<Leader>(&role_)) announce_commit(*own, step);
}

bool Raft::awaits_read_index(const OpenRequest& open) const {
  return bypasses_log(open.request) && !follower_reads_.has_index(open.request.id);
}

// A write that went to the old leader is not submitted again, because it may be in the log. A read
// is, except for the oldest: etcd has one request for a read index under way at a time, and ends
// that one with the error "leader changed".
void Raft::submit_to_new_leader(Step<Raft>& step) {
  std::vector<SessionKey> due;
  const OpenRequest* oldest_read = nullptr;
  for (const auto& [session, open] : open_requests_) {
    const bool is_read = awaits_read_index(open);
    if (is_read || !open.submitted_at) due.push_back(session);
    if (is_read && (oldest_read == nullptr || open.arrived_at < oldest_read->arrived_at))
      oldest_read = &open;
  }
  if (oldest_read != nullptr) give_up(oldest_read->request.id, step);
  for (const SessionKey session : due) submit(session, step);
  for (const Forward& held : std::exchange(held_forwards_, {})) receive(step.self(), held, step);
}

// Gives up the requests that have timed out, and asks again for read indexes that may be lost. One
// scan in each heartbeat interval keeps the cost of a message independent of the load.
void Raft::handle_overdue_requests(Step<Raft>& step) {
  constexpr Duration read_index_retry = 500_ms;  // This is etcd's readIndexRetryTime.
  const Time now = step.monotonic();
  next_timeout_check_ = now + config_.heartbeat;
  const bool is_follower = std::holds_alternative<raft::Follower>(role_);
  for (auto next = open_requests_.begin(); next != open_requests_.end();) {
    const auto& [session, open] = *next++;
    if (now - open.arrived_at >= config_.longest_request()) {
      give_up(open.request.id, step);
    } else if (is_follower && open.submitted_at && now - *open.submitted_at >= read_index_retry &&
               awaits_read_index(open)) {
      submit(session, step);
    }
  }
}

// A follower's clients wait until it learns of the commit, so that news does not wait for the next
// heartbeat. A follower whose log is still being repaired gets it with the entries.
void Raft::announce_commit(Leader& leader, Step<Raft>& step) const {
  leader.announced_commits.resize(leader.progress.size());
  for (std::size_t i = 0; i < leader.progress.size(); ++i) {
    const NodeId member = step.members()[i];
    Leader::Progress& follower = leader.progress[i];
    const LogIndex known = commit_index_to_send(follower.next_index.previous());
    if (member == step.self() || !replicates_to(member, leader) ||
        known <= leader.announced_commits[i])
      continue;
    const bool is_in_step = follower.pipelined || !follower.waiting;
    if (!is_in_step || follower.next_index <= log_.base_index()) continue;
    leader.announced_commits[i] = known;
    send_entries(member, follower, step, Carry::none);
  }
}

}  // namespace ballast
