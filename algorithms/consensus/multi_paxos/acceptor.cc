// The acceptor of Multi-Paxos: phases 1b and 2b, and the granting of leases.
#include <algorithm>
#include <utility>

#include "algorithms/consensus/multi_paxos/multi_paxos.h"

namespace ballast::multi_paxos {

// A lease excludes every candidate but its holder until it expires (PML 5.3).
bool MultiPaxos::lease_excludes(NodeId candidate, Time now) const {
  return config_.lease && now < leased_until_ && candidate != leader_;
}

// A1: an acceptor adopts only strictly increasing ballots. A repeated request is answered again,
// because the first answer may be lost.
void MultiPaxos::receive(NodeId from, const Prepare& prepare, Step<MultiPaxos>& step) {
  if (prepare.ballot < promised_) {
    step.reach(Goal::prepare_refused);
    return step.send(from, Refused{prepare.ballot, promised_});
  }
  if (lease_excludes(from, step.now())) return;
  if (prepare.ballot > promised_) {
    become_follower(step);
    leader_ = {};
    promise(prepare.ballot, step);
  }
  reset_election_timer(step);
  Promise reply = answer_to(prepare);
  reply.omits_values = reply.votes.size() > config_.max_values(step.value_size());
  step.send(from, std::move(reply));
}

// A3: an acceptor hides no vote. Its checkpoint tells the candidate which votes it has discarded
// because their slots are decided.
Promise MultiPaxos::answer_to(const Prepare& prepare) const {
  Promise reply{prepare.ballot, checkpoint_, {}};
  for (auto at = slots_.upper_bound(prepare.executed); at != slots_.end(); ++at) {
    if (at->second.vote) reply.votes.push_back(*at->second.vote);
  }
  return reply;
}

// A promise covers all slots at once (Lamport 2001, section 3).
void MultiPaxos::promise(Ballot ballot, Step<MultiPaxos>& step) {
  promised_ = ballot;
  persist_promise(step);
  step.observe(Promised{ballot, {}, {}});
}

void MultiPaxos::receive(NodeId from, const Accept& asked, Step<MultiPaxos>& step) {
  const Vote& proposal = asked.proposal;
  if (!accept(from, proposal, step)) return;
  step.send(from, Accepted{proposal.ballot, proposal.slot});
  learn_votes(proposal.ballot, asked.executed, step);
}

void MultiPaxos::receive(NodeId from, const AcceptBatch& batch, Step<MultiPaxos>& step) {
  AcceptedBatch reply;
  for (const Vote& proposal : batch.proposals) {
    if (!accept(from, proposal, step)) break;
    reply.ballot = proposal.ballot;
    reply.slots.push_back(proposal.slot);
  }
  if (reply.slots.empty()) return;
  step.send(from, reply);
  learn_votes(reply.ballot, batch.executed, step);
}

// Votes for the proposal, or else tells the leader why not.
bool MultiPaxos::accept(NodeId leader, const Vote& proposal, Step<MultiPaxos>& step) {
  if (!may_accept(proposal)) {
    step.reach(Goal::accept_refused);
    step.send(leader, Refused{proposal.ballot, promised_});
    return false;
  }
  follow(leader, proposal.ballot, step);
  if (proposal.slot <= checkpoint_) {
    // The leader lags behind: this slot is decided and already part of the checkpoint.
    step.send(leader, Checkpoint{executed_, machine_, configurations_});
    return false;
  }
  vote(proposal, step);
  return true;
}

// A2: an acceptor accepts a proposal only in the ballot that it has promised. A proposal in a
// higher ballot raises the promise.
bool MultiPaxos::may_accept(const Vote& proposal) const { return proposal.ballot >= promised_; }

void MultiPaxos::vote(const Vote& proposal, Step<MultiPaxos>& step) {
  std::optional<Vote>& cast = slots_[proposal.slot].vote;
  if (cast == proposal) return;  // a retransmission
  cast = proposal;
  scanned_ = std::min(scanned_, Slot{proposal.slot.value - 1});
  promised_ = std::max(promised_, proposal.ballot);
  persist_vote(proposal, step);
  step.observe(SlotAccepted{proposal.slot, proposal.ballot, value_of(proposal.value)});
}

// This node's vote in a slot; null if it has none.
const Vote* MultiPaxos::vote_in(Slot slot) const {
  const auto known = slots_.find(slot);
  return known != slots_.end() && known->second.vote ? &*known->second.vote : nullptr;
}

void MultiPaxos::receive(NodeId from, const Heartbeat& heartbeat, Step<MultiPaxos>& step) {
  if (heartbeat.ballot < promised_) {
    return step.send(from, Refused{heartbeat.ballot, promised_});
  }
  follow(from, heartbeat.ballot, step);
  if (config_.lease) {
    leased_until_ = step.now() + *config_.lease;
    step.send(from, HeartbeatReply{heartbeat.ballot, heartbeat.sent});
  }
  learn_votes(heartbeat.ballot, heartbeat.executed, step);
  if (executed_ < heartbeat.executed) ask_to_catch_up(from, step);
  // A leader that lags behind a change of the voters tries to decide old slots again, with the old
  // voters. Those may be gone for good, so it is told what was decided.
  if (!configurations_.empty() && heartbeat.executed.next() < configurations_.front().from)
    receive(from, CatchUp{heartbeat.executed}, step);
}

void MultiPaxos::receive(NodeId from, const Probe& asked, Step<MultiPaxos>& step) {
  step.send(from, ProbeReply{asked.ballot, asked.next});
}

// Recognises the sender of an accept request or a heartbeat as the leader.
void MultiPaxos::follow(NodeId leader, Ballot ballot, Step<MultiPaxos>& step) {
  const auto* own = std::get_if<Leader>(&role_);
  if (own == nullptr || own->ballot < ballot) become_follower(step);
  leader_ = leader;
  reset_election_timer(step);
}

}  // namespace ballast::multi_paxos
