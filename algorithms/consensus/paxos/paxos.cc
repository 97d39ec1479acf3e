#include "algorithms/consensus/paxos/paxos.h"

#include <algorithm>

#include "algorithms/consensus/replica.h"

namespace ballast::paxos {
namespace {

bool reports_several_ballots(const Promises& promises) {
  Ballot last;
  for (const PromiseHeard& promise : promises) {
    if (!promise.vote) continue;
    if (last != Ballot{} && last != promise.vote->ballot) return true;
    last = promise.vote->ballot;
  }
  return false;
}

}  // namespace

State Paxos::state() const { return {proposer_, acceptor_, learner_}; }

// --- Events -------------------------------------------------------------------------------------

void Paxos::on_start(Step<Paxos>& step) {
  if (acceptor_.promised != Ballot{}) step.reach(Goal::promise_recovered);
  step.set_timer(Timer::inquire, config_.inquiry_interval);
}

void Paxos::on_message(NodeId from, const Message& message, Step<Paxos>& step) {
  // After the decision, answer requests with it and ignore all other messages.
  if (learner_.decided) {
    if (std::holds_alternative<Prepare>(message) || std::holds_alternative<Accept>(message) ||
        std::holds_alternative<Inquire>(message)) {
      step.reach(Goal::decision_passed_on);
      step.send(from, Decision{*learner_.decided});
    }
    return;
  }
  std::visit([&](const auto& m) { receive(from, m, step); }, message);
}

void Paxos::on_timer(Timer timer, Step<Paxos>& step) {
  switch (timer) {
    case Timer::retransmit:
      return retransmit(step);
    case Timer::back_off:
      return start_ballot(step);
    case Timer::inquire:
      step.broadcast(Inquire{});
      step.set_timer(Timer::inquire, config_.inquiry_interval);
      return;
  }
}

void Paxos::on_request(const Request& request, Step<Paxos>& step) {
  if (request.command.operation != Operation::propose) {
    return step.reply(request.id, {Outcome::failed, 0, {}});
  }
  if (learner_.decided) {
    return step.reply(request.id, {Outcome::ok, *learner_.decided, {}});
  }
  add_waiting(proposer_.clients, request.id);
  if (proposer_.own) return;  // this node is already proposing a value
  proposer_.own = request.command.value;
  step.observe(Proposed{digest_of(*proposer_.own)});
  start_ballot(step);
}

// --- Proposer (section 2.2) ---------------------------------------------------------------------

// Phase 1a: "A proposer selects a proposal number n and sends a prepare request with number n to a
// majority of acceptors." It "remembers (in stable storage) the highest-numbered proposal it has
// tried to issue, and begins phase 1 with a higher proposal number than any it has already used"
// (section 2.5). Otherwise a proposer that crashed could issue two values under one number.
void Paxos::start_ballot(Step<Paxos>& step) {
  if (const auto* backing_off = std::get_if<BackingOff>(&proposer_.phase)) {
    proposer_.round = std::max(proposer_.round, backing_off->refused_by);
  }
  ++proposer_.round;
  persist(RoundUsed{proposer_.round}, step);
  const Ballot ballot = ballot_for(proposer_.round, step.self());
  proposer_.phase = Preparing{ballot};
  step.observe(Prepared{ballot});
  send_to_all(Prepare{ballot}, step);
  step.set_timer(Timer::retransmit, config_.retransmit);
}

// "Different proposers choose their numbers from disjoint sets of numbers" (section 2.5).
Ballot Paxos::ballot_for(std::uint64_t round, NodeId self) const { return {round, self}; }

// Phase 2a: "If the proposer receives a response to its prepare requests (numbered n) from a
// majority of acceptors, then it sends an accept request [...] for a proposal numbered n".
void Paxos::receive(NodeId from, const Promise& promise, Step<Paxos>& step) {
  auto* preparing = std::get_if<Preparing>(&proposer_.phase);
  if (preparing == nullptr || preparing->ballot != promise.ballot) return;
  if (!count_promise(*preparing, {from, promise.vote}, step.members())) return;
  const std::int64_t value = pick_value(preparing->promises);
  if (reports_several_ballots(preparing->promises)) step.reach(Goal::several_votes_reported);
  if (value != *proposer_.own) step.reach(Goal::value_adopted);
  start_phase_2(promise.ballot, value, step);
}

// Returns whether this promise completes "a majority of acceptors". The network may duplicate a
// message, so each acceptor counts once.
bool Paxos::count_promise(Preparing& preparing, const PromiseHeard& promise, Members members) {
  if (preparing.has_promise_of(promise.acceptor)) return false;
  preparing.promises.push_back(promise);
  return is_quorum(config_.quorums, Phase::one, members, acceptors_of(preparing.promises));
}

// P2c: "v is the value of the highest-numbered proposal among the responses, or is any value if the
// responses reported no proposals." If a lower ballot has chosen a value, this rule finds it.
std::int64_t Paxos::pick_value(const Promises& promises) const {
  const Vote* highest = nullptr;
  for (const auto& [acceptor, vote] : promises) {
    if (vote && (highest == nullptr || vote->ballot > highest->ballot)) highest = &*vote;
  }
  return highest != nullptr ? highest->value : *proposer_.own;
}

void Paxos::start_phase_2(Ballot ballot, std::int64_t value, Step<Paxos>& step) {
  proposer_.phase = Asking{ballot, value};
  step.observe(AcceptAsked{ballot, digest_of(value)});
  send_to_all(Accept{ballot, value}, step);
  step.set_timer(Timer::retransmit, config_.retransmit);
}

// "If an acceptor ignores a prepare or accept request because it has already received a prepare
// request with a higher number, then it should probably inform the proposer, who should then
// abandon its proposal". Proposers that retried at once could preempt each other forever (section
// 2.4), so each backs off for a random time that grows exponentially.
void Paxos::receive(NodeId /*from*/, const Refused& refused, Step<Paxos>& step) {
  const auto* preparing = std::get_if<Preparing>(&proposer_.phase);
  const auto* asking = std::get_if<Asking>(&proposer_.phase);
  const bool is_current = (preparing != nullptr && preparing->ballot == refused.ballot) ||
                          (asking != nullptr && asking->ballot == refused.ballot);
  if (!is_current) return;
  const std::int64_t factor = std::int64_t{1}
                              << std::min(proposer_.refusals, Config::max_back_off_doublings);
  if (++proposer_.refusals > 1) step.reach(Goal::back_off_doubled);
  proposer_.phase = BackingOff{refused.promised.round};
  step.cancel_timer(Timer::retransmit);
  step.set_timer(Timer::back_off, config_.back_off.min * factor, config_.back_off.max * factor);
}

// Messages can be lost, so the proposer repeats its request in the same ballot.
void Paxos::retransmit(Step<Paxos>& step) {
  if (const auto* preparing = std::get_if<Preparing>(&proposer_.phase)) {
    for (const NodeId member : step.members()) {
      if (!preparing->has_promise_of(member)) step.send(member, Prepare{preparing->ballot});
    }
  } else if (const auto* asking = std::get_if<Asking>(&proposer_.phase)) {
    send_to_all(Accept{asking->ballot, asking->value}, step);
  }
  step.set_timer(Timer::retransmit, config_.retransmit);
}

// --- Acceptor (section 2.2) ---------------------------------------------------------------------

// Phase 1b: "If an acceptor receives a prepare request with number n greater than that of any
// prepare request to which it has already responded, then it responds to the request with a promise
// not to accept any more proposals numbered less than n and with the highest-numbered proposal (if
// any) that it has accepted."
void Paxos::receive(NodeId from, const Prepare& prepare, Step<Paxos>& step) {
  if (!may_promise(prepare.ballot)) {
    step.reach(Goal::prepare_refused);
    return step.send(from, Refused{prepare.ballot, acceptor_.promised});
  }
  // A vote in this ballot shows that its phase 1 is over: the request is stale.
  if (acceptor_.vote && acceptor_.vote->ballot == prepare.ballot) return;
  const Promise promise{prepare.ballot, vote_to_report()};
  if (acceptor_.promised != prepare.ballot) {
    acceptor_.promised = prepare.ballot;
    persist(PromiseGiven{prepare.ballot}, step);
  }
  const Vote vote = promise.vote.value_or(Vote{});
  step.observe(Promised{prepare.ballot, vote.ballot, digest_of(vote.value)});
  step.send(from, promise);
}

// The paper says "greater than". An equal ballot is a retransmission: the answer may be lost.
bool Paxos::may_promise(const Ballot& ballot) const { return ballot >= acceptor_.promised; }

// The last vote is "the highest-numbered proposal (if any) that it has accepted".
std::optional<Vote> Paxos::vote_to_report() const { return acceptor_.vote; }

// Phase 2b: "If an acceptor receives an accept request for a proposal numbered n, it accepts the
// proposal unless it has already responded to a prepare request having a number greater than n."
// Its response goes "to all learners" (section 2.3).
void Paxos::receive(NodeId from, const Accept& accept, Step<Paxos>& step) {
  if (!may_accept(accept.ballot)) {
    step.reach(Goal::accept_refused);
    return step.send(from, Refused{accept.ballot, acceptor_.promised});
  }
  const Vote vote{accept.ballot, accept.value};
  if (acceptor_.vote != vote) {
    if (acceptor_.vote) step.reach(Goal::vote_changed);
    acceptor_.vote = vote;
    // A vote also raises the promise, in case the acceptor missed the prepare request. The paper
    // leaves this out; Lamport's specification has it (Paxos.tla, Phase2b).
    acceptor_.promised = std::max(acceptor_.promised, accept.ballot);
    persist(vote, step);
  }
  step.observe(ballast::Accepted{accept.ballot, digest_of(accept.value)});
  send_to_all(Accepted{accept.ballot, accept.value}, step);
}

// P1a: "An acceptor can accept a proposal numbered n iff it has not responded to a prepare request
// having a number greater than n."
bool Paxos::may_accept(const Ballot& ballot) const { return ballot >= acceptor_.promised; }

// "The learner could ask the acceptors what proposals they have accepted" (section 2.3). The answer
// repeats an old vote, so the acceptor states no new fact.
void Paxos::receive(NodeId from, const Inquire& /*inquire*/, Step<Paxos>& step) {
  if (!acceptor_.vote) return;
  step.reach(Goal::learnt_by_inquiry);
  step.send(from, Accepted{acceptor_.vote->ballot, acceptor_.vote->value});
}

// --- Learner (section 2.3) ----------------------------------------------------------------------

void Paxos::receive(NodeId from, const Accepted& accepted, Step<Paxos>& step) {
  const Vote vote{accepted.ballot, accepted.value};
  record_vote(from, vote, step.members());
  if (is_chosen(vote, step.members())) decide(vote.value, step);
}

// The learner keeps only the highest-numbered vote of each acceptor. If an older vote helped to
// choose a value, all higher ballots carry that value too (P2b).
void Paxos::record_vote(NodeId from, const Vote& vote, Members members) {
  heard_.resize(members.size());
  const std::size_t position = position_of(from, members);
  if (heard_[position]) {
    learner_.update(from, vote);
  } else {
    heard_[position] = true;
    learner_.votes.push_back({from, vote});
  }
}

// "To learn that a value has been chosen, a learner must find out that a proposal has been accepted
// by a majority of acceptors": the votes must agree in their ballot, not only in their value.
bool Paxos::is_chosen(const Vote& vote, Members members) const {
  // A shortcut for large groups: too few acceptors have voted at all.
  if (learner_.votes.size() < fewest(config_.quorums, Phase::two, members.size())) return false;
  return is_quorum(config_.quorums, Phase::two, members, learner_.voters_for(vote));
}

void Paxos::receive(NodeId /*from*/, const Decision& decision, Step<Paxos>& step) {
  decide(decision.value, step);
}

void Paxos::decide(std::int64_t value, Step<Paxos>& step) {
  learner_.decided = value;
  step.observe(Decided{Slot{1}, digest_of(value)});
  for (const RequestId& client : proposer_.clients) {
    step.reply(client, {Outcome::ok, value, {}});
  }
  proposer_.clients.clear();
  proposer_.phase = Idle{};
  step.cancel_timer(Timer::retransmit);
  step.cancel_timer(Timer::back_off);
  step.cancel_timer(Timer::inquire);
}

// --- Stable storage (section 2.5) ---------------------------------------------------------------

// "An acceptor records its intended response in stable storage before actually sending the
// response." The host holds back the messages of a step until its records are durable.
void Paxos::persist(const Record& record, Step<Paxos>& step) { step.persist(record); }

// After a crash, the host replays the durable records in the order in which they were written.
void Paxos::on_recover(const Record& record) {
  if (const auto* used = std::get_if<RoundUsed>(&record)) {
    proposer_.round = used->round;
  } else if (const auto* given = std::get_if<PromiseGiven>(&record)) {
    acceptor_.promised = given->ballot;
  } else if (const auto* vote = std::get_if<Vote>(&record)) {
    acceptor_.vote = *vote;
    acceptor_.promised = std::max(acceptor_.promised, vote->ballot);
  }
}

}  // namespace ballast::paxos
