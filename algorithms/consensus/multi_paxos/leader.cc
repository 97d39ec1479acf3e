// The leader of Multi-Paxos: election (phase 1), proposals (phase 2) and leases.
#include <algorithm>
#include <utility>

#include "algorithms/consensus/multi_paxos/multi_paxos.h"
#include "algorithms/consensus/replica.h"

namespace ballast::multi_paxos {

// --- Phase 1 ------------------------------------------------------------------------------------

void MultiPaxos::reset_election_timer(Step<MultiPaxos>& step) const {
  step.set_timer(Timer::election, config_.election_timeout);
}

void MultiPaxos::become_follower(Step<MultiPaxos>& step) {
  if (const auto* leader = std::get_if<Leader>(&role_)) {
    if (!leader->asked.empty()) step.reach(Goal::leader_preempted);
    step.observe(SteppedDown{Term{leader->ballot.round}});
    step.cancel_timer(Timer::heartbeat);
    reset_election_timer(step);
  } else if (const auto* candidate = std::get_if<Candidate>(&role_)) {
    step.observe(SteppedDown{Term{candidate->ballot.round}});
  }
  role_ = Follower{};
}

// Lamport 2001, section 3: a new leader "executes phase 1" with a single message for the infinitely
// many slots whose decision it does not know.
void MultiPaxos::become_candidate(Step<MultiPaxos>& step) {
  std::vector<Request> waiting;
  if (auto* leader = std::get_if<Leader>(&role_)) waiting = std::move(leader->waiting);
  if (auto* again = std::get_if<Candidate>(&role_)) waiting = std::move(again->waiting);
  const Ballot ballot = ballot_above(std::max(promised_.round, preempted_by_), step);
  role_ = Candidate{ballot, {}, {}, std::move(waiting)};
  leader_ = {};
  step.observe(Campaigned{Term{ballot.round}});
  step.observe(Prepared{ballot});
  promise(ballot, step);
  reset_election_timer(step);
  const Prepare prepare{ballot, executed_};
  step.broadcast(prepare);
  receive(step.self(), answer_to(prepare), step);
}

// Member i of n uses the rounds that equal i modulo n, so each round has one leader (PML 3.1).
Ballot MultiPaxos::ballot_above(std::uint64_t round, const Step<MultiPaxos>& step) const {
  const auto members = step.members();
  const std::uint64_t n = members.size();
  const auto i = static_cast<std::uint64_t>(
      std::lower_bound(members.begin(), members.end(), step.self()) - members.begin());
  return {round + 1 + (n + i - (round + 1) % n) % n, step.self()};
}

void MultiPaxos::receive(NodeId from, const Promise& promise, Step<MultiPaxos>& step) {
  auto* candidate = std::get_if<Candidate>(&role_);
  if (candidate == nullptr || candidate->ballot != promise.ballot) return;
  if (has_promised(from, *candidate) || !has_values(from, promise, step)) return;
  candidate->promises.push_back({from, promise.checkpoint});
  for (const Vote& reported : promise.votes) {
    const auto [known, is_new] = candidate->votes.try_emplace(reported.slot, reported);
    if (is_new) continue;
    Vote& kept = known->second;
    if (kept.ballot != reported.ballot) step.reach(Goal::several_votes_reported);
    if (supersedes(reported, kept)) kept = reported;
  }
  if (is_elected(*candidate, step)) become_leader(std::move(*candidate), step);
}

// Starts the download of the values that the promise omits and this node lacks; see download.h.
bool MultiPaxos::has_values(NodeId from, const Promise& promise, Step<MultiPaxos>& step) {
  if (!promise.omits_values) return true;
  const auto lacking =
      static_cast<std::uint64_t>(std::ranges::count_if(promise.votes, [&](const Vote& reported) {
        const Vote* own = vote_in(reported.slot);
        return reported.slot.value > std::max(executed_.value, download_.held()) &&
               (own == nullptr || own->value != reported.value);
      }));
  return download_.has_data(from, promise, promise.votes.back().slot.value,
                            lacking * step.value_size(), config_, step);
}

// The network may duplicate a message, so each acceptor counts once.
bool MultiPaxos::has_promised(NodeId acceptor, const Candidate& candidate) const {
  return std::any_of(candidate.promises.begin(), candidate.promises.end(),
                     [&](const Candidate::Heard& heard) { return heard.acceptor == acceptor; });
}

// A5: if a slot is decided, the reported vote with the highest ballot holds the decided value.
bool MultiPaxos::supersedes(const Vote& reported, const Vote& kept) const {
  return reported.ballot > kept.ballot;
}

bool MultiPaxos::is_elected(const Candidate& candidate, const Step<MultiPaxos>& step) const {
  std::vector<NodeId> promised;
  for (const Candidate::Heard& heard : candidate.promises) promised.push_back(heard.acceptor);
  return is_quorum_ahead(Phase::one, promised, step);
}

// The new leader works out which slots earlier leaders may have used, and starts phase 2 there.
void MultiPaxos::become_leader(Candidate won, Step<MultiPaxos>& step) {
  Leader& leader = role_.emplace<Leader>();
  leader.ballot = won.ballot;
  leader_ = step.self();
  Slot recovered = executed_;
  if (!slots_.empty()) recovered = std::max(recovered, slots_.rbegin()->first);
  if (!won.votes.empty()) recovered = std::max(recovered, won.votes.rbegin()->first);
  for (const Candidate::Heard& heard : won.promises) {
    if (heard.checkpoint <= executed_) continue;
    // The slots in an acceptor's checkpoint are decided: the leader must learn them, not propose.
    leader.forgotten = std::max(leader.forgotten, heard.checkpoint);
    step.reach(Goal::leader_behind_checkpoint);
  }
  leader.recovered = std::max(recovered, leader.forgotten);
  leader.next = std::max(executed_, leader.forgotten).next();
  leader.reported = std::move(won.votes);
  leader.waiting = std::move(won.waiting);
  for (const Request& request : leader.waiting) {
    leader.taken[session_of(request.id)] = request.id.sequence;
  }
  leader.configured = last_change();
  if (configurations_.size() > 1) step.reach(Goal::window_of_two_configurations);
  step.observe(Elected{Term{won.ballot.round}});
  step.cancel_timer(Timer::election);
  propose_waiting(step);
  if (std::holds_alternative<Leader>(role_)) send_heartbeats(step);
}

// --- Phase 2 ------------------------------------------------------------------------------------

// Proposes batch by batch: first the values of earlier leaders, then the waiting requests.
void MultiPaxos::propose_waiting(Step<MultiPaxos>& step) {
  for (;;) {
    auto* leader = std::get_if<Leader>(&role_);
    if (leader == nullptr || !leader->in_flight.has_room(executed_, config_)) return;
    const std::vector<Vote> proposals = next_batch(*leader, step);
    if (proposals.empty()) return;
    leader->in_flight.add(proposals.back().slot);
    propose(proposals, step);
  }
}

// Empty if there is nothing to propose or the window is full. R5: a leader stays within one window
// of its last executed slot, so it knows the voters of every slot that it uses.
std::vector<Vote> MultiPaxos::next_batch(Leader& leader, Step<MultiPaxos>& step) const {
  std::vector<Vote> proposals;
  auto request = leader.waiting.begin();
  const std::uint64_t batch_size = config_.commands_per_batch(step.value_size());
  for (leader.next = std::max(leader.next, executed_.next()); proposals.size() < batch_size;
       leader.next = leader.next.next()) {
    const Slot slot = leader.next;
    if (slot > leader.recovered && request == leader.waiting.end() && slot >= last_change()) break;
    if (slot.value > executed_.value + config_.window) {
      step.reach(Goal::window_full);
      break;
    }
    std::optional<SlotValue> value;
    if (slot <= leader.recovered) {
      // The values of earlier leaders may fill a long log, and each goes to every acceptor.
      const std::size_t copies = (leader.asked.size() + proposals.size()) * step.members().size();
      if (copies >= config_.max_values(step.value_size())) break;
      if (!is_decided(slot)) value = recover_slot(leader, slot, step);
    } else if (request != leader.waiting.end()) {
      value = SlotValue{*request++};
    } else {
      step.reach(Goal::change_hastened);
      value = SlotValue{};
    }
    if (value) proposals.push_back({slot, leader.ballot, *value});
  }
  leader.waiting.erase(leader.waiting.begin(), request);
  return proposals;
}

// C2: a value that phase 1 has reported may be decided, so the leader proposes it again.
std::optional<SlotValue> MultiPaxos::recover_slot(const Leader& leader, Slot slot,
                                                  Step<MultiPaxos>& step) const {
  const auto reported = leader.reported.find(slot);
  if (reported == leader.reported.end()) return fill_gap(step);
  step.reach(Goal::value_taken_over);
  return reported->second.value;
}

// Lamport 2001, section 3: a no-op fills a gap, so that the slots after it can be executed.
std::optional<SlotValue> MultiPaxos::fill_gap(Step<MultiPaxos>& step) const {
  step.reach(Goal::gap_filled);
  return SlotValue{};
}

// Phase 2a: asks the acceptors, this node included, to accept values. C1: a leader proposes at most
// one value per ballot and slot.
void MultiPaxos::propose(const std::vector<Vote>& proposals, Step<MultiPaxos>& step) {
  Leader& leader = std::get<Leader>(role_);
  for (const auto& [slot, ballot, value] : proposals) {
    if (!value.request) step.observe(Proposed{value_of(value)});
    step.observe(SlotAsked{slot, ballot, value_of(value)});
    leader.asked[slot] = {value, {}};
  }
  const bool is_thrifty =
      config_.thrifty && is_quorum_at(proposals.back().slot, leader.quorum, step);
  for (const NodeId acceptor :
       is_thrifty ? std::span<const NodeId>(leader.quorum) : step.members()) {
    if (acceptor != step.self()) ask(acceptor, proposals, step);
  }
  for (const Vote& proposal : proposals) vote(proposal, step);
  for (const Vote& own : proposals) receive(step.self(), Accepted{own.ballot, own.slot}, step);
}

void MultiPaxos::ask(NodeId acceptor, const std::vector<Vote>& proposals,
                     Step<MultiPaxos>& step) const {
  if (proposals.size() == 1) return step.send(acceptor, Accept{proposals.front(), executed_});
  step.send(acceptor, AcceptBatch{proposals, executed_});
}

void MultiPaxos::receive(NodeId from, const AcceptedBatch& batch, Step<MultiPaxos>& step) {
  for (const Slot slot : batch.slots) receive(from, Accepted{batch.ballot, slot}, step);
}

void MultiPaxos::receive(NodeId from, const Accepted& accepted, Step<MultiPaxos>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->ballot != accepted.ballot) return;
  const auto asked = leader->asked.find(accepted.slot);
  if (asked == leader->asked.end()) return;  // the slot is already decided
  count_vote(accepted.slot, asked->second, from, step);
}

// A value is decided when a quorum of distinct acceptors has accepted it.
void MultiPaxos::count_vote(Slot slot, Leader::Asked& asked, NodeId from, Step<MultiPaxos>& step) {
  std::vector<NodeId>& voters = asked.accepted_by;
  if (std::find(voters.begin(), voters.end(), from) != voters.end()) return;
  voters.push_back(from);
  if (!is_quorum_at(slot, voters, step)) return;
  if (config_.thrifty) std::get<Leader>(role_).quorum = voters;
  decide(slot, asked.value, step);
}

// A busy leader saves the Decision: its next Accept says how far it has executed. `value` is a copy
// because learn() erases the proposal.
void MultiPaxos::decide(Slot slot, SlotValue value, Step<MultiPaxos>& step) {
  const Leader& leader = std::get<Leader>(role_);
  const bool has_more = leader.asked.size() > 2 && leader.asked.rbegin()->first > slot;
  const bool is_busy =
      value.request && slot > leader.recovered && (has_more || !leader.waiting.empty());
  if (!is_busy) step.broadcast(Decision{leader.ballot, slot});
  learn(slot, value, step);
}

// A higher ballot preempts a candidate or a leader.
void MultiPaxos::receive(NodeId /*from*/, const Refused& refused, Step<MultiPaxos>& step) {
  preempted_by_ = std::max(preempted_by_, refused.promised.round);
  const auto* candidate = std::get_if<Candidate>(&role_);
  const auto* leader = std::get_if<Leader>(&role_);
  const bool is_current = (candidate != nullptr && candidate->ballot == refused.ballot) ||
                          (leader != nullptr && leader->ballot == refused.ballot);
  if (is_current) become_follower(step);
}

// An undecided proposal may be lost, or may still wait for a NIC or a disk. A probe passes through
// the same queues, so only a vote that is missing after its reply calls for a retransmission.
void MultiPaxos::probe(Step<MultiPaxos>& step) const {
  const Leader& leader = std::get<Leader>(role_);
  if (!leader.asked.empty()) step.broadcast(Probe{leader.ballot, leader.next});
}

// The leader repeats only its oldest proposals. A whole backlog would add to an overload.
void MultiPaxos::receive(NodeId from, const ProbeReply& reply, Step<MultiPaxos>& step) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->ballot != reply.ballot) return;
  std::vector<Vote> missing;
  for (const auto& [slot, asked] : leader->asked) {
    if (slot >= reply.next || missing.size() == max_repeated(config_, step.value_size())) break;
    if (std::count(asked.accepted_by.begin(), asked.accepted_by.end(), from) > 0) continue;
    missing.push_back({slot, leader->ballot, asked.value});
  }
  if (!missing.empty()) ask(from, missing, step);
}

// --- Heartbeats and leases (PML 5.3, PMMC 4.5) --------------------------------------------------

void MultiPaxos::send_heartbeats(Step<MultiPaxos>& step) {
  Leader& leader = std::get<Leader>(role_);
  step.broadcast(Heartbeat{leader.ballot, executed_, step.now()});
  // A leader that is behind an acceptor's checkpoint must catch up too. If that acceptor has
  // failed, only a new phase 1 can recover the slots, from the votes of the others.
  if (executed_ < leader.forgotten) {
    if (leader.behind_for > config_.election_timeout.max) return become_follower(step);
    leader.behind_for += config_.heartbeat;
    step.broadcast(CatchUp{executed_});
  }
  if (config_.lease) {
    leased_until_ = step.now() + *config_.lease;
    receive(step.self(), HeartbeatReply{leader.ballot, step.now()}, step);
  }
  step.set_timer(Timer::heartbeat, config_.heartbeat);
}

void MultiPaxos::receive(NodeId from, const HeartbeatReply& reply, Step<MultiPaxos>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->ballot != reply.ballot || reply.sent > step.now()) return;
  for (Leader::Lease& lease : leader->leases) {
    if (lease.acceptor != from) continue;
    lease.asked = std::max(lease.asked, reply.sent);
    return;
  }
  leader->leases.push_back({from, reply.sent});
}

// Leases from a phase-2 quorum block every election, because they intersect every phase-1 quorum.
// The leader measures a lease from the sending of its heartbeat, and shortens it by the drift.
bool MultiPaxos::holds_lease(const Leader& leader, Step<MultiPaxos>& step) const {
  if (!config_.lease) return false;
  const Duration shorter = shortest(*config_.lease, config_.drift_ppm);
  std::vector<NodeId> granted;
  for (const Leader::Lease& lease : leader.leases) {
    if (step.now() < lease.asked + shorter) granted.push_back(lease.acceptor);
  }
  return is_quorum_ahead(Phase::two, granted, step);
}

bool MultiPaxos::may_read_locally(const Request& request, const Leader& leader,
                                  Step<MultiPaxos>& step) const {
  if (request.command.operation != Operation::read) return false;
  // The leader must first execute every write that an earlier leader may have acknowledged.
  if (executed_ < leader.recovered) return false;
  return holds_lease(leader, step);
}

}  // namespace ballast::multi_paxos
