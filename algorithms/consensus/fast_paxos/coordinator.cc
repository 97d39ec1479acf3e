// The coordinator of Fast Paxos: phases 1a and 2a, and the rule that picks a value.
#include <algorithm>

#include "algorithms/consensus/fast_paxos/fast_paxos.h"

namespace ballast::fast_paxos {

std::optional<std::int64_t> FastPaxos::known_proposal() const {
  return proposer_.own ? proposer_.own : acceptor_.heard;
}

Ballot FastPaxos::current_round() const {
  const auto ballot_of = [](const auto& phase) {
    if constexpr (requires { phase.ballot; }) return phase.ballot;
    return Ballot{};
  };
  return std::visit(ballot_of, coordinator_.phase);
}

void FastPaxos::start_turn(Step<FastPaxos>& step) {
  std::uint64_t above = coordinator_.round;
  if (const auto* backing_off = std::get_if<BackingOff>(&coordinator_.phase)) {
    above = std::max(above, backing_off->refused_by);
  }
  const Rounds all = rounds(step);
  const std::uint64_t turn = all.next_turn(step.self(), above);
  start_round(all.at(turn * all.turn + (may_begin_fast(turn, all) ? 1 : all.turn)), step);
}

// "If coordinator c believes itself to be the leader and crnd[c] remains a fast round number, then
// c must eventually begin a new classic round" (CA4, section 3.3).
bool FastPaxos::may_begin_fast(std::uint64_t turn, const Rounds& all) const {
  const bool was_fast = coordinator_.round != 0 && is_fast(all.at(coordinator_.round));
  return turn < config_.fast_turns && !was_fast;
}

// Phase 1a: "If crnd[c] < i, then c starts round i by setting crnd[c] to i [...] and sending a
// message to each acceptor a requesting that a participate in round i" (2.2.1).
void FastPaxos::start_round(Ballot ballot, Step<FastPaxos>& step) {
  coordinator_.round = ballot.round;
  coordinator_.repeats = 0;
  persist(RoundUsed{ballot.round}, step);
  coordinator_.phase = Preparing{ballot};
  step.observe(Prepared{ballot});
  paxos::send_to_all(Prepare{ballot}, step);
  step.set_timer(Timer::retransmit, config_.retransmit);
}

void FastPaxos::receive(NodeId from, const Promise& promise, Step<FastPaxos>& step) {
  auto* preparing = std::get_if<Preparing>(&coordinator_.phase);
  if (preparing == nullptr || preparing->ballot != promise.ballot) return;
  if (!count_promise(*preparing, {from, promise.vote}, step.members())) return;
  const std::optional<std::int64_t> value = pick(preparing->promises, step);
  if (may_send_any(promise.ballot, value.has_value())) {
    return send_any(promise.ballot, acceptors_of(preparing->promises), step);
  }
  const std::optional<std::int64_t> asked = value ? value : known_proposal();
  if (asked) return start_phase_2(promise.ballot, *asked, step);
  coordinator_.phase = Waiting{promise.ballot};
  step.cancel_timer(Timer::retransmit);
}

// Returns whether this promise completes a quorum. Each acceptor counts once.
bool FastPaxos::count_promise(Preparing& preparing, const PromiseHeard& promise, Members members) {
  if (preparing.has_promise_of(promise.acceptor)) return false;
  preparing.promises.push_back(promise);
  return is_quorum_of(preparing.ballot, Phase::one, members, acceptors_of(preparing.promises));
}

// "In a fast round i, if the coordinator can pick any proposed value in phase 2a, then instead of
// picking a single value, it may instead send a special phase 2a message called an any message"
// (3.1).
bool FastPaxos::may_send_any(const Ballot& round, bool votes_reported) const {
  return is_fast(round) && !votes_reported;
}

void FastPaxos::send_any(Ballot ballot, std::vector<NodeId> recovery, Step<FastPaxos>& step) {
  step.observe(RoundOpened{ballot, config_.fast_quorum_of(step.members().size())});
  paxos::send_to_all(AcceptAny{ballot, recovery}, step);
  coordinator_.phase = Open{ballot, std::move(recovery)};
  coordinator_.repeats = 0;
  step.set_timer(Timer::retransmit, config_.retransmit);
}

void FastPaxos::start_phase_2(Ballot ballot, std::int64_t value, Step<FastPaxos>& step) {
  coordinator_.phase = Asking{ballot, value};
  step.observe(AcceptAsked{ballot, paxos::digest_of(value)});
  paxos::send_to_all(Accept{ballot, value}, step);
  step.set_timer(Timer::retransmit, config_.retransmit);
}

// "c begins a new round only if it has learned that a round j has been started, for some j with
// crnd[c] < j < i" (CA2). A coordinator without a proposal of its own gives up. Any other backs off
// for a random time, so that two coordinators do not preempt each other forever.
void FastPaxos::receive(NodeId /*from*/, const Refused& refused, Step<FastPaxos>& step) {
  if (current_round() != refused.ballot) return;
  step.cancel_timer(Timer::retransmit);
  if (!proposer_.own) {
    coordinator_.phase = Idle{};
    return;
  }
  const std::int64_t factor = std::int64_t{1}
                              << std::min(coordinator_.refusals, Config::max_back_off_doublings);
  ++coordinator_.refusals;
  coordinator_.phase = BackingOff{refused.promised.round};
  step.set_timer(Timer::back_off, config_.back_off.min * factor, config_.back_off.max * factor);
}

// Messages can be lost, so the coordinator repeats its request (CA3). A fast round may never
// finish, because too few acceptors are up or their votes are split. The coordinator then recovers
// from the votes that it has, or begins a classic round at the second timeout (CA4). A fast round
// stays open as long as nothing is proposed.
void FastPaxos::retransmit(Step<FastPaxos>& step) {
  const Ballot current = current_round();
  Ballot voted;
  for (const VoteHeard& heard : learner_.votes) {
    if (heard.vote.ballot.proposer == step.self()) voted = std::max(voted, heard.vote.ballot);
  }
  const bool expects_votes = voted != Ballot{} || known_proposal();
  if (is_fast(current) && expects_votes) {
    if (recover_as_coordinator(voted, step)) return;
    if (coordinator_.repeats++ > 0) {
      step.reach(Goal::classic_round_after_fast);
      return start_turn(step);
    }
  }
  if (const auto* preparing = std::get_if<Preparing>(&coordinator_.phase)) {
    for (const NodeId member : step.members()) {
      if (!preparing->has_promise_of(member)) step.send(member, Prepare{current});
    }
  } else if (const auto* asking = std::get_if<Asking>(&coordinator_.phase)) {
    paxos::send_to_all(Accept{current, asking->value}, step);
  } else if (const auto* open = std::get_if<Open>(&coordinator_.phase)) {
    if (expects_votes) paxos::send_to_all(AcceptAny{current, open->recovery}, step);
  }
  step.set_timer(Timer::retransmit, config_.retransmit);
}

// --- The rule of Figure 2 -----------------------------------------------------------------------

// Picks the value for phase 2a from the votes that a quorum Q reports. Returns nothing if k = 0:
// any proposed value is then safe.
std::optional<std::int64_t> FastPaxos::pick(const Promises& reports, Step<FastPaxos>& step) const {
  Ballot k;
  for (const PromiseHeard& report : reports) {
    if (report.vote) k = std::max(k, report.vote->ballot);
  }
  if (k == Ballot{}) return std::nullopt;
  Values v = values_in(k, reports);
  std::sort(v.begin(), v.end());
  if (v.front() == v.back()) return v.front();
  step.reach(Goal::several_values_reported);
  return pick_among(v, k, reports, step);
}

// The set V, with repetitions: the values reported for the highest round k.
FastPaxos::Values FastPaxos::values_in(Ballot k, const Promises& reports) const {
  Values v;
  for (const PromiseHeard& report : reports) {
    if (report.vote && report.vote->ballot == k) v.push_back(report.vote->value);
  }
  return v;
}

// Picks the value of the sorted V that satisfies O4. If none does, any value is safe, and taking
// the smallest is "a fixed procedure for picking a value from V" (3.4.2).
std::int64_t FastPaxos::pick_among(const Values& v, Ballot k, const Promises& reports,
                                   Step<FastPaxos>& step) const {
  for (const std::int64_t w : v) {
    if (!satisfies_o4({k, w}, reports, step.members())) continue;
    step.reach(Goal::value_saved);
    return w;
  }
  return v.front();
}

// "Define O4(v) to be true iff there exists a k-quorum R such that vr(a) = k and vv(a) = v for all
// acceptors a in R n Q" (3.1). The largest candidate for R consists of the acceptors in Q that cast
// this vote and all acceptors outside Q.
bool FastPaxos::satisfies_o4(const Vote& w, const Promises& reports, Members members) const {
  std::vector<NodeId> r;
  for (const NodeId member : members) {
    const auto report = std::find_if(reports.begin(), reports.end(),
                                     [&](const auto& each) { return each.acceptor == member; });
    if (report == reports.end() || report->vote == w) r.push_back(member);
  }
  return is_quorum_of(w.ballot, Phase::two, members, r);
}

}  // namespace ballast::fast_paxos
