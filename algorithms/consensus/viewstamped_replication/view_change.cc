// View changes (4.2).
#include <algorithm>
#include <utility>

#include "algorithms/consensus/replica.h"
#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"

namespace ballast {

using viewstamped_replication::Backup;
using viewstamped_replication::DoViewChange;
using viewstamped_replication::OpNumber;
using viewstamped_replication::Primary;
using viewstamped_replication::StartView;
using viewstamped_replication::StartViewChange;
using viewstamped_replication::ViewChange;

// "A replica i that notices the need for a view change advances its view-number, sets its status to
// view-change, and sends a STARTVIEWCHANGE message to all other replicas."
void ViewstampedReplication::begin_view_change(Term view, Step_& step) {
  step_down(step);
  if (pending_transfer_) step.reach(Goal::transfer_overtaken);
  pending_transfer_.reset();
  view_ = view;
  role_ = ViewChange{};
  step.observe(ViewChangeBegun{view});
  step.broadcast(StartViewChange{view});
  step.set_timer(Timer::view_change, config_.view_change_timeout);
  step.set_timer(Timer::resend, config_.commit_interval);
}

// "A replica notices the need for a view change either based on its own timer, or because it
// receives a STARTVIEWCHANGE or DOVIEWCHANGE message for a view with a larger number than its own
// view-number." A lease that it has granted must expire first (6.3). Returns true if the replica is
// now changing to `view`.
bool ViewstampedReplication::joins_view_change(Term view, Step_& step) {
  if (view < view_) return false;
  if (view > view_) {
    if (config_.lease && step.now() < leased_until_) return false;
    begin_view_change(view, step);
  }
  return std::holds_alternative<ViewChange>(role_);
}

void ViewstampedReplication::receive(NodeId from, const StartViewChange& start, Step_& step) {
  if (joins_view_change(start.view, step)) agree_to_view_change(from, step);
}

// "When replica i receives STARTVIEWCHANGE messages for its view-number from f other replicas, it
// sends a DOVIEWCHANGE message to the node that will be the primary in the new view."
void ViewstampedReplication::agree_to_view_change(NodeId from, Step_& step) {
  ViewChange& change = std::get<ViewChange>(role_);
  std::vector<NodeId>& agreed = change.agreed;
  if (std::find(agreed.begin(), agreed.end(), from) == agreed.end()) agreed.push_back(from);
  if (change.told || agreed.size() + 1 < majority(step.members().size())) return;
  change.told = true;
  do_view_change(step);
}

void ViewstampedReplication::do_view_change(Step_& step) {
  const NodeId primary = primary_of(view_, step);
  DoViewChange change{view_, last_normal_, full_state(step), incarnations_};
  if (primary == step.self()) return receive(primary, change, step);
  step.send(primary, std::move(change));
}

// "When the new primary receives f + 1 DOVIEWCHANGE messages from different replicas (including
// itself), it sets its view-number to that in the messages" and starts the view.
void ViewstampedReplication::receive(NodeId from, const DoViewChange& change, Step_& step) {
  if (!joins_view_change(change.view, step) || primary_of(view_, step) != step.self()) return;
  if (!has_data(from, change, change.state, step)) return;
  const std::size_t senders = collect(from, change, step);
  // A DoViewChange implies a StartViewChange. The primary may answer that with a DoViewChange to
  // itself, which is handled at once and may start the view.
  if (from != step.self()) agree_to_view_change(from, step);
  const auto* changing = std::get_if<ViewChange>(&role_);
  if (changing == nullptr || !changing->changes.contains(step.self())) return;
  if (senders >= view_change_quorum(step)) start_view(step);
}

// Stores a DoViewChange and returns the number of different replicas that have sent one.
std::size_t ViewstampedReplication::collect(NodeId from, const DoViewChange& change, Step_& step) {
  auto& changes = std::get<ViewChange>(role_).changes;
  changes[from] = change;
  merge(change.incarnations);
  drop_earlier_incarnations(changes, step);
  return changes.size();
}

std::size_t ViewstampedReplication::view_change_quorum(const Step_& step) const {
  return majority(step.members().size());
}

// The new primary "selects as the new log the one contained in the message with the largest v'; if
// several messages have the same v' it selects the one among them with the largest n."
bool ViewstampedReplication::is_better_log(const DoViewChange& a, const DoViewChange& b) const {
  if (a.last_normal != b.last_normal) return a.last_normal > b.last_normal;
  return a.state.log.last() > b.state.log.last();
}

DoViewChange ViewstampedReplication::best_log(Step_& step) const {
  const auto& changes = std::get<ViewChange>(role_).changes;
  const DoViewChange* best = nullptr;
  OpNumber longest;
  for (const auto& [from, change] : changes) {
    longest = std::max(longest, change.state.log.last());
    if (best == nullptr || is_better_log(change, *best)) best = &change;
  }
  if (best->state.log.last() < longest) step.reach(Goal::longer_log_passed_over);
  if (changes.count(step.self()) != 0 && best != &changes.at(step.self())) {
    step.reach(Goal::log_taken_from_other);
  }
  return *best;
}

// The new primary sets "its commit-number to the largest such number it received in the
// DOVIEWCHANGE messages".
OpNumber ViewstampedReplication::new_commit_number() const {
  OpNumber largest = commit_;
  for (const auto& [from, change] : std::get<ViewChange>(role_).changes) {
    largest = std::max(largest, change.state.commit);
  }
  return largest;
}

// The new primary "changes its status to normal, and informs the other replicas of the completion
// of the view change by sending STARTVIEW messages." It also executes the committed requests that
// it had not executed before, and replies to their clients.
void ViewstampedReplication::start_view(Step_& step) {
  const DoViewChange best = best_log(step);
  const OpNumber committed = new_commit_number();
  adopt(best.state, view_, step);
  enter(view_, step);
  commit_up_to(std::min(committed, log_.last()), step);
  if (commit_ < log_.last()) step.reach(Goal::uncommitted_taken_over);
  step.broadcast(StartView{view_, full_state(step)});
  advance_commit(step);
}

// "When other replicas receive the STARTVIEW message, they replace their log with the one in the
// message ... If there are non-committed operations in the log, they send a PREPAREOK message to
// the primary."
void ViewstampedReplication::receive(NodeId from, const StartView& start, Step_& step) {
  if (start.view < view_) return;
  if (has_entered(start.view)) return step.reach(Goal::late_start_view);
  if (has_data(from, start, start.state, step)) join(start.state, start.view, step);
}

// Once a replica has entered a view, its log is at least as recent as that of the StartView.
bool ViewstampedReplication::has_entered(Term view) const {
  return view == view_ && !std::holds_alternative<ViewChange>(role_);
}

}  // namespace ballast
