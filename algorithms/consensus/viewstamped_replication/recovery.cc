// Recovery (4.3) and state transfer (5.2).
#include <algorithm>
#include <utility>

#include "algorithms/consensus/replica.h"
#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"

namespace ballast {

using viewstamped_replication::Backup;
using viewstamped_replication::GetState;
using viewstamped_replication::Incarnations;
using viewstamped_replication::NewState;
using viewstamped_replication::OpNumber;
using viewstamped_replication::Primary;
using viewstamped_replication::Recovering;
using viewstamped_replication::Recovery;
using viewstamped_replication::RecoveryResponse;
using viewstamped_replication::StartViewChange;
using viewstamped_replication::Transfer;
using viewstamped_replication::ViewChange;

// --- Recovery ----------------------------------------------------------------------------------

void ViewstampedReplication::begin_recovery(Step_& step) {
  // The replica may have granted a lease before it crashed.
  if (config_.lease) leased_until_ = step.now() + *config_.lease;
  ask_to_recover(step);
}

// "While a replica's status is recovering it does not participate in either the request processing
// protocol or the view change protocol."
bool ViewstampedReplication::handles_while_recovering(const Message& message) const {
  return std::holds_alternative<RecoveryResponse>(message) ||
         std::holds_alternative<SnapshotChunk>(message);
}

void ViewstampedReplication::ask_to_recover(Step_& step) {
  step.broadcast(Recovery{incarnation_});
  step.set_timer(Timer::resend, config_.commit_interval);
}

// "A replica j replies to a RECOVERY message only when its status is normal. ... If j is the
// primary of its view, l is its log, n is its op-number, and k is the commit-number; otherwise
// these values are nil."
void ViewstampedReplication::receive(NodeId from, const Recovery& recovery, Step_& step) {
  const bool is_primary = std::holds_alternative<Primary>(role_);
  if (!is_primary && !std::holds_alternative<Backup>(role_)) return;
  std::uint64_t& incarnation = incarnations_[position_of(from, step.members())];
  if (recovery.nonce < incarnation) return;  // sent after an earlier crash
  incarnation = recovery.nonce;
  RecoveryResponse response{view_, recovery.nonce, std::nullopt, incarnations_};
  if (may_supply_log(step.self(), view_, step)) response.state = full_state(step);
  step.send(from, std::move(response));
}

// "The recovering replica waits to receive at least f + 1 RECOVERYRESPONSE messages from different
// replicas, all containing the nonce it sent in its RECOVERY message, including one from the
// primary of the latest view it learns of in these messages."
void ViewstampedReplication::receive(NodeId from, const RecoveryResponse& response, Step_& step) {
  auto* recovering = std::get_if<Recovering>(&role_);
  if (recovering == nullptr || !is_current_nonce(response.nonce)) return;
  const auto known = recovering->responses.find(from);
  if (known != recovering->responses.end() && known->second.view > response.view) return;
  if (response.state && !has_data(from, response, *response.state, step)) return;
  recovering->responses[from] = response;
  merge(response.incarnations);
  drop_earlier_incarnations(recovering->responses, step);
  Term latest;
  for (const auto& [sender, reply] : recovering->responses) latest = std::max(latest, reply.view);
  const Transfer* found = recovered_state(*recovering, latest, step);
  if (found == nullptr) return;
  const Transfer state = *found;
  step.reach(Goal::recovered);
  step.observe(LogCut{});
  join(state, latest, step);
}

bool ViewstampedReplication::is_current_nonce(std::uint64_t nonce) const {
  return nonce == incarnation_;
}

std::size_t ViewstampedReplication::recovery_quorum(const Step_& step) const {
  return majority(step.members().size());
}

// Only the primary is sure to hold every request that was acknowledged in its view.
bool ViewstampedReplication::may_supply_log(NodeId replica, Term view, const Step_& step) const {
  return replica == primary_of(view, step);
}

// The state to recover from, or null while responses are missing.
const Transfer* ViewstampedReplication::recovered_state(const Recovering& recovering, Term view,
                                                        Step_& step) const {
  if (recovering.responses.size() < recovery_quorum(step)) return nullptr;
  for (const auto& [sender, reply] : recovering.responses) {
    if (reply.view == view && reply.state && may_supply_log(sender, view, step))
      return &*reply.state;
  }
  return nullptr;
}

// --- Crash vectors (DISC 2017) -----------------------------------------------------------------

void ViewstampedReplication::merge(const Incarnations& incarnations) {
  for (std::size_t i = 0; i < std::min(incarnations.size(), incarnations_.size()); ++i) {
    incarnations_[i] = std::max(incarnations_[i], incarnations[i]);
  }
}

// A message does not count towards a quorum if its sender is known to have crashed since: the
// sender may have recovered without the promise that the message makes.
bool ViewstampedReplication::is_from_earlier_incarnation(std::size_t sender,
                                                         const Incarnations& incarnations) const {
  return sender >= incarnations.size() || incarnations[sender] < incarnations_[sender];
}

template <class Reply>
void ViewstampedReplication::drop_earlier_incarnations(std::map<NodeId, Reply>& replies,
                                                       Step_& step) const {
  const std::size_t dropped = std::erase_if(replies, [&](const auto& reply) {
    return is_from_earlier_incarnation(position_of(reply.first, step.members()),
                                       reply.second.incarnations);
  });
  if (dropped > 0) step.reach(Goal::earlier_incarnation_dropped);
}

template void ViewstampedReplication::drop_earlier_incarnations(
    std::map<NodeId, viewstamped_replication::DoViewChange>& replies, Step_& step) const;

// --- State transfer ----------------------------------------------------------------------------

// 5.2: within its view, a replica asks for the requests after its op-number. For a later view, it
// asks for those after its commit-number, "since requests after that might have been reordered in
// the view change". The replica keeps its log and its view until the answer arrives.
void ViewstampedReplication::ask_for_state(NodeId from, Term view, Step_& step) {
  const GetState request{view, is_backup_in(view) ? log_.last() : commit_};
  if (pending_transfer_ == request) return;  // already asked
  pending_transfer_ = request;
  step.send(from, request);
  step.set_timer(Timer::resend, config_.commit_interval);
}

// Repeats unanswered messages. A GetState goes to a random replica this time.
void ViewstampedReplication::ask_again(Step_& step) {
  if (std::holds_alternative<Recovering>(role_)) {
    step.reach(Goal::recovery_asked_again);
    return ask_to_recover(step);
  }
  const auto* change = std::get_if<ViewChange>(&role_);
  if (change == nullptr && !pending_transfer_) return;
  step.set_timer(Timer::resend, config_.commit_interval);
  if (pending_transfer_) {
    const std::size_t self = position_of(step.self(), step.members());
    const auto any = static_cast<std::size_t>(step.choose(step.members().size() - 1));
    step.send(step.members()[any < self ? any : any + 1], *pending_transfer_);
  }
  if (change == nullptr) return;
  step.broadcast(StartViewChange{view_});
  if (change->told) do_view_change(step);
}

// "A replica responds to a GETSTATE message only if its status is normal and it is currently in
// view v."
void ViewstampedReplication::receive(NodeId from, const GetState& request, Step_& step) {
  const bool is_normal =
      std::holds_alternative<Backup>(role_) || std::holds_alternative<Primary>(role_);
  if (!is_normal || request.view != view_ || request.op > log_.last()) return;
  const OpNumber start = std::max(request.op, log_.base);
  const auto covered = static_cast<std::ptrdiff_t>(start.value - request.op.value);
  if (covered > std::ssize(trailing_)) return step.send(from, NewState{view_, full_state(step)});
  viewstamped_replication::Log rest{request.op, log_.after(start)};
  rest.entries.insert(rest.entries.begin(), trailing_.end() - covered, trailing_.end());
  step.send(from, NewState{view_, transfer_of(std::move(rest), step)});
}

void ViewstampedReplication::receive(NodeId from, const NewState& given, Step_& step) {
  if (given.view < view_ || !has_data(from, given, given.state, step)) return;
  const Transfer& state = given.state;
  if (is_backup_in(given.view)) {
    // The two logs agree where they overlap. The local one may have grown since the GetState.
    const bool fits = state.checkpoint || state.log.base <= log_.last();
    if (!fits || state.log.last() <= log_.last()) return;
    step.reach(Goal::gap_filled_by_transfer);
  } else {
    if (!state.checkpoint && state.log.base > commit_) return;  // the log would have a gap
    step.reach(Goal::later_view_by_transfer);
  }
  join(state, given.view, step);
}

void ViewstampedReplication::receive(NodeId from, const GetChunk& request, Step_& step) {
  download_.serve(from, request, step);
}

void ViewstampedReplication::receive(NodeId from, const SnapshotChunk& chunk, Step_& step) {
  // A replica that is catching up with a view must not end it.
  if (from == primary_of(view_, step) && std::holds_alternative<ViewChange>(role_))
    step.set_timer(Timer::view_change, config_.view_change_timeout);
  if (const auto offer = download_.take(from, chunk, step)) on_message(from, *offer, step);
}

// The whole log, with the checkpoint that precedes it.
Transfer ViewstampedReplication::full_state(const Step_& step) const {
  Transfer state = transfer_of(log_, step);
  if (log_.base) state.checkpoint = checkpoint_;
  return state;
}

// The paper notes in 5.3 that whole logs make large messages, and that a receiver needs only the
// requests that it lacks. So a log beyond max_batch_bytes travels without its values.
Transfer ViewstampedReplication::transfer_of(viewstamped_replication::Log log,
                                             const Step_& step) const {
  const bool is_too_large = log.entries.size() > config_.max_values(step.value_size());
  return {std::move(log), std::nullopt, commit_, is_too_large};
}

// Returns the bytes that this replica must download before it can use the state; see download.h.
std::uint64_t ViewstampedReplication::bytes_lacking(const Transfer& state,
                                                    const Step_& step) const {
  const OpNumber held = std::max(commit_, OpNumber{download_.held()});
  const bool needs_checkpoint = state.checkpoint && state.log.base > held;
  std::uint64_t bytes =
      needs_checkpoint ? config_.data_of(*state.checkpoint, step.value_size()) : 0;
  if (!state.omits_values) return bytes;
  for (OpNumber op = std::max(held, state.log.base).next(); op <= state.log.last();
       op = op.next()) {
    const Request& request = state.log[op];
    if (request.command.carries_value() && (op > log_.last() || log_[op] != request))
      bytes += step.value_size();
  }
  return bytes;
}

// Becomes a backup in `view`, with the log of that view.
void ViewstampedReplication::join(const Transfer& state, Term view, Step_& step) {
  const NodeId primary = primary_of(view, step);
  if (primary == step.self()) return;  // no view starts without its primary
  step_down(step);
  adopt(state, view, step);
  if (!is_backup_in(view)) enter(view, step);
  pending_transfer_.reset();
  step.send(primary, viewstamped_replication::PrepareOk{view_, log_.last()});
  commit_up_to(std::min(state.commit, log_.last()), step);
}

// The checkpoint includes the client table, so that retries are still recognised.
void ViewstampedReplication::restore(const StateMachine& checkpoint) { machine_ = checkpoint; }

// Replaces the local log with the given one, keeping their common prefix.
void ViewstampedReplication::adopt(const Transfer& state, Term view, Step_& step) {
  if (state.checkpoint && state.log.base > commit_) {
    step.reach(Goal::given_checkpoint);
    restore(*state.checkpoint);
    checkpoint_ = machine_;
    commit_ = state.log.base;
    log_ = {commit_, {}};
    trailing_.clear();
    step.observe(LogCut{commit_, view, true});
    step.observe(Checkpointed{commit_, digest(machine_), true});
    step.observe(CommitAdvanced{commit_, view});
  }
  ensure(state.log.base <= log_.last(), "a replica is given a log that continues its own");
  OpNumber same = std::max(commit_, state.log.base);
  const OpNumber shorter = std::min(log_.last(), state.log.last());
  while (same < shorter && log_[same.next()] == state.log[same.next()]) same = same.next();
  if (same < log_.last()) {
    step.reach(Goal::log_shortened);
    log_.cut(same);
    step.observe(LogCut{same, view, false});
  }
  while (log_.last() < state.log.last()) log(state.log[log_.last().next()], view, step);
}

}  // namespace ballast
