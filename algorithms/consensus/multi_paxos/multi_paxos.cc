// Multi-Paxos: stable storage, the event handlers and client requests.
#include "algorithms/consensus/multi_paxos/multi_paxos.h"

#include <algorithm>
#include <utility>

#include "algorithms/consensus/replica.h"

namespace ballast::multi_paxos {

MultiPaxos::MultiPaxos(const Config& config) : config_(config), machine_(config.machine) {}

State MultiPaxos::state() const {
  State shown{static_cast<Role>(role_.index()),
              promised_,
              leader_,
              executed_,
              checkpoint_,
              slots_.empty() ? checkpoint_ : slots_.rbegin()->first};
  if (const auto* candidate = std::get_if<Candidate>(&role_)) {
    for (const Candidate::Heard& heard : candidate->promises) {
      shown.promised_by.push_back(heard.acceptor);
    }
  } else if (const auto* leader = std::get_if<Leader>(&role_); leader && !leader->asked.empty()) {
    shown.undecided = leader->asked.begin()->first;
    shown.accepted_by = leader->asked.begin()->second.accepted_by;
  }
  return shown;
}

ReportedState MultiPaxos::account() const {
  ReportedState held;
  held.promised = promised_;
  held.last_slot = checkpoint_;
  for (auto at = slots_.rbegin(); at != slots_.rend(); ++at) {
    if (!at->second.vote) continue;
    held.last_slot = at->first;
    break;
  }
  held.leads = std::holds_alternative<Leader>(role_);
  return held;
}

// --- Stable storage -----------------------------------------------------------------------------

// "An acceptor records its intended response in stable storage before actually sending the
// response" (Lamport 2001, 2.5). The host holds back messages until the records are durable.
void MultiPaxos::persist_promise(Step<MultiPaxos>& step) const {
  step.persist(PromiseGiven{promised_});
}

void MultiPaxos::persist_vote(const Vote& cast, Step<MultiPaxos>& step) const {
  step.persist(cast);
}

void MultiPaxos::persist_checkpoint(CheckpointKept record, Step<MultiPaxos>& step) const {
  step.replace_journal(std::move(record));
}

void MultiPaxos::on_recover(const Record& record) {
  if (const auto* given = std::get_if<PromiseGiven>(&record)) {
    promised_ = given->ballot;
  } else if (const auto* cast = std::get_if<Vote>(&record)) {
    promised_ = std::max(promised_, cast->ballot);
    if (cast->slot > checkpoint_) slots_[cast->slot].vote = *cast;
  } else if (const auto* kept = std::get_if<CheckpointKept>(&record)) {
    promised_ = kept->promised;
    machine_ = kept->machine;
    executed_ = checkpoint_ = kept->slot;
    slots_.clear();
    configurations_ = kept->configurations;
    for (const Vote& each : kept->votes) on_recover(each);
  }
}

// --- Events -------------------------------------------------------------------------------------

void MultiPaxos::on_start(Step<MultiPaxos>& step) {
  if (promised_ != Ballot{}) step.reach(Goal::promise_recovered);
  if (executed_) step.reach(Goal::checkpoint_recovered);
  start_configurations(step);
  // The node may have granted a lease before it crashed.
  if (config_.lease && promised_ != Ballot{}) leased_until_ = step.now() + *config_.lease;
  reset_election_timer(step);
}

void MultiPaxos::on_message(NodeId from, const Message& message, Step<MultiPaxos>& step) {
  std::visit([&](const auto& m) { receive(from, m, step); }, message);
}

void MultiPaxos::on_timer(Timer timer, Step<MultiPaxos>& step) {
  switch (timer) {
    case Timer::election:
      if (std::holds_alternative<Leader>(role_)) return;
      if (lease_excludes(step.self(), step.now())) return reset_election_timer(step);
      return become_candidate(step);
    case Timer::heartbeat:
      probe(step);
      return send_heartbeats(step);
  }
}

// --- Clients ------------------------------------------------------------------------------------

bool MultiPaxos::is_overloaded(std::uint64_t queued) const {
  const auto* leader = std::get_if<Leader>(&role_);
  return config_.is_full(queued +
                         (leader == nullptr ? 0 : leader->waiting.size() + leader->asked.size()));
}

void MultiPaxos::on_request(const Request& request, Step<MultiPaxos>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return step.reply(request.id, {Outcome::redirect, 0, leader_});
  if (answered_again(machine_, request, Goal::retry_answered_from_session, step)) return;
  if (may_read_locally(request, *leader, step)) {
    return step.reply(request.id, {Outcome::ok, machine_.look(request.command.key), {}});
  }
  if (request.command.operation == Operation::administer) {
    // A repeated membership change is executed again; it is idempotent.
    if (const auto why = why_invalid(request.command, step.members()); !why.empty())
      return step.refuse(request.id, why);
  } else {
    // A retry of a request in progress is answered when the original is executed.
    std::uint64_t& taken = leader->taken[session_of(request.id)];
    if (taken >= request.id.sequence) return;
    taken = request.id.sequence;
  }
  step.observe(Proposed{{digest(request)}});
  leader->waiting.push_back(request);
  propose_waiting(step);
}

}  // namespace ballast::multi_paxos
