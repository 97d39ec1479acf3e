// Fast Paxos: rounds, stable storage, the event handlers and the proposer.
#include "algorithms/consensus/fast_paxos/fast_paxos.h"

#include <algorithm>

namespace ballast::fast_paxos {

State FastPaxos::state() const { return {proposer_, coordinator_, acceptor_, learner_}; }

// --- Rounds and quorums -------------------------------------------------------------------------

Rounds FastPaxos::rounds(const Step<FastPaxos>& step) const {
  return {step.members(), config_.turn()};
}

bool FastPaxos::is_fast(const Ballot& ballot) const { return config_.is_fast(ballot); }

// Whether the acceptors form an "i-quorum" for round i (3.1).
bool FastPaxos::is_quorum_of(const Ballot& round, Phase phase, Members members,
                             const std::vector<NodeId>& acceptors) const {
  if (!is_fast(round)) return is_quorum(config_.quorums, phase, members, acceptors);
  const std::uint32_t fast = config_.fast_quorum_of(members.size());
  return is_quorum(quorum::Sizes{fast, fast}, phase, members, acceptors);
}

// --- Stable storage (2.4.2) ---------------------------------------------------------------------

// The host holds back the messages of a step until its records are durable.
void FastPaxos::persist(const Record& record, Step<FastPaxos>& step) { step.persist(record); }

void FastPaxos::on_recover(const Record& record) {
  if (const auto* used = std::get_if<RoundUsed>(&record)) {
    coordinator_.round = used->round;
  } else if (const auto* given = std::get_if<PromiseGiven>(&record)) {
    acceptor_.promised = given->ballot;
  } else if (const auto* vote = std::get_if<Vote>(&record)) {
    acceptor_.vote = *vote;
    acceptor_.promised = std::max(acceptor_.promised, promised_by_vote_in(vote->ballot));
  }
}

// --- Events -------------------------------------------------------------------------------------

// The first member runs phase 1 ahead of time.
// "This is normally done when c is selected to be leader, before any values are proposed" (3.1).
void FastPaxos::on_start(Step<FastPaxos>& step) {
  if (acceptor_.vote) step.reach(Goal::vote_recovered);
  step.set_timer(Timer::inquire, config_.inquiry_interval);
  const bool is_first = step.members().front() == step.self();
  if (is_first && coordinator_.round == 0) start_turn(step);
}

void FastPaxos::on_message(NodeId from, const Message& message, Step<FastPaxos>& step) {
  // After the decision, answer requests with it and ignore all other messages.
  if (learner_.decided) {
    const bool asks =
        std::holds_alternative<Propose>(message) || std::holds_alternative<Prepare>(message) ||
        std::holds_alternative<Accept>(message) || std::holds_alternative<AcceptAny>(message) ||
        std::holds_alternative<Inquire>(message);
    if (asks) step.send(from, Decision{*learner_.decided});
    return;
  }
  std::visit([&](const auto& m) { receive(from, m, step); }, message);
}

void FastPaxos::on_timer(Timer timer, Step<FastPaxos>& step) {
  switch (timer) {
    case Timer::retransmit:
      return retransmit(step);
    case Timer::back_off:
      return start_turn(step);
    case Timer::take_over:
      // An active coordinator continues with its own rounds until there is a decision.
      if (std::holds_alternative<Idle>(coordinator_.phase)) start_turn(step);
      return;
    case Timer::inquire:
      step.broadcast(Inquire{});
      step.set_timer(Timer::inquire, config_.inquiry_interval);
      return;
  }
}

// "It might be easier to have them send their proposals to all coordinators and acceptors" (3.4.3).
void FastPaxos::on_request(const Request& request, Step<FastPaxos>& step) {
  if (request.command.operation != Operation::propose) {
    return step.reply(request.id, {Outcome::failed, 0, {}});
  }
  if (learner_.decided) {
    return step.reply(request.id, {Outcome::ok, *learner_.decided, {}});
  }
  paxos::add_waiting(proposer_.clients, request.id);
  if (proposer_.own) return;  // this node is already proposing a value
  proposer_.own = request.command.value;
  step.observe(Proposed{paxos::digest_of(*proposer_.own)});
  paxos::send_to_all(Propose{*proposer_.own}, step);
  step.set_timer(Timer::take_over, config_.takeover_timeout);
}

}  // namespace ballast::fast_paxos
