// Follows the views that the monitors choose, and asks for new ones.
#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "algorithms/replication/facts.h"
#include "algorithms/replication/log/replica.h"

namespace ballast::replication {

void Replica::on_start(Step<Replica>& step) {
  self_ = step.self();
  flushed_ = recovered_ = last();
  lock_call_ = {self_, static_cast<std::uint32_t>(step.choose(std::uint64_t{1} << 32)), 1};
  step.set_timer(Timer::tick, Duration{}, config_.detector.interval);
  if (!view_.epoch) return enter({{1}, config_.replicas}, step);
  if (config_.flush_interval) {
    step.observe(UnflushedLost{last()});
    step.observe(Truncated{last()});
  }
  ineligible_ = may_have_lost_entries();
  if (ineligible_ && view_.has(self_)) step.reach(ReplicaGoal::ineligible);
  // The crash has erased which replicas were joining, so this epoch cannot go on (rule 4).
  resigned_ = ineligible_ || self_ == view_.primary() || self_ == committer();
  if (!resigned_) assume_role();
}

void Replica::enter(const View& view, Step<Replica>& step) {
  if (view_.epoch && view_.primary() != self_ && view.primary() == self_)
    step.reach(ReplicaGoal::promoted);
  if (view_.primary() && !view_.has(self_) && view.has(self_)) step.reach(ReplicaGoal::rejoined);
  if (view.primary() && view.primary() != view_.primary()) {
    has_lock_ = false;
    lock_pause_ = {};
    if (view.primary() != self_ && !config_.lock_clients.empty()) leave_lock(step);
  }
  view_ = view;
  step.persist(view);
  step.observe(TermStarted{view.epoch});
  if (view.primary() && !view.has(self_)) has_lock_ = false;
  fell_back_ = false;
  successor_ = {};
  early_batches_.clear();
  forwarded_ = 0;
  resigned_ = ineligible_ = ineligible_ && view.has(self_);
  assume_role();
  if (resigned_ || !view.primary()) return send_heartbeat(step);
  if (self_ != view.primary()) return fetch(step);
  step.observe(Elected{view.epoch});
  propose({}, step);
  serve_early_fetches(step);
}

void Replica::assume_role() {
  followers_.clear();
  for (const NodeId node : config_.replicas) {
    if (source_of(node) == self_) followers_.push_back({node, view_.has(node)});
  }
}

NodeId Replica::committer() const {
  return config_.is_chain() ? view_.members.back() : view_.primary();
}

// A replica outside a chain copies from the tail, behind which it will join.
NodeId Replica::source_of(NodeId node) const {
  if (node == view_.primary()) return {};
  if (!config_.is_chain()) return view_.primary();
  return *std::prev(std::find(view_.members.begin(), view_.members.end(), node));
}

void Replica::on_timer(Timer, Step<Replica>& step) {
  step.set_timer(Timer::tick, config_.detector.interval);
  if (!resigned_) {
    watch_followers(step);
    advance(step);
    fetch(step);
  }
  // A forwarded request may have been lost or refused.
  if (std::exchange(commit_at_tick_, commit_) == commit_) forwarded_ = 0;
  send_heartbeat(step);
  poll_lock(step);
  since_flush_ += config_.detector.interval;
  if (config_.flush_interval && since_flush_ >= *config_.flush_interval) flush(step);
}

void Replica::watch_followers(Step<Replica>& step) {
  // A node of a chain that still waits for its own source cannot blame its followers.
  if (!in_this_epoch(last())) return;
  for (Follower& follower : followers_) {
    if (follower.matched && follower.stored >= follower.target) {
      follower.target = last();
      follower.lag = {};
    } else {
      follower.lag += config_.detector.interval;
      // While acknowledgements arrive, the remaining batches are queued and not lost.
      if (follower.stored == follower.watched) {
        follower.sent = follower.stored;  // makes ship() retransmit
        follower.in_flight.clear();
      }
    }
    follower.watched = follower.stored;
  }
  if (config_.scheme != Scheme::semi_synchronous || !config_.semi_sync_timeout ||
      followers_.empty())
    return;
  const bool timed_out =
      std::all_of(followers_.begin(), followers_.end(),
                  [&](const Follower& each) { return each.lag > *config_.semi_sync_timeout; });
  if (timed_out == fell_back_) return;
  fell_back_ = timed_out;
  step.reach(ReplicaGoal::fell_back);
  step.observe(SemiSyncSwitched{!timed_out});
}

// Each source evicts and admits its own followers. Empty if the present view should stay.
std::vector<NodeId> Replica::wanted_members() const {
  if (resigned_) return view_.members;
  if (!config_.waits_for_all()) return {};
  View next = view_;
  bool joiner_failed = false;
  for (const Follower& follower : followers_) {
    const bool joins = follower.awaited && !view_.has(follower.node);
    if (follower.lag >= config_.max_lag) {
      std::erase(next.members, follower.node);
      joiner_failed |= joins;
    } else if (joins && follower.stored >= commit_) {
      next.members.push_back(follower.node);
    }
  }
  // KIP-966: below the minimum nothing is committed, so the last members stay eligible.
  next.fill_from(view_, config_.fewest_members());
  if (const auto place = std::ranges::find(next.members, successor_); place != next.members.end()) {
    std::iter_swap(next.members.begin(), place);
    return next.members;
  }
  const bool same = std::is_permutation(next.members.begin(), next.members.end(),
                                        view_.members.begin(), view_.members.end());
  if (same && !joiner_failed) return {};
  return next.members;
}

// As Kafka's election of a preferred leader: any member of the in-sync set may lead. The answer
// says only that the primary will ask the monitors.
void Replica::move_primary(const Request& request, Step<Replica>& step) {
  const Command& command = request.command;
  const bool is_transfer =
      command.key == static_cast<std::uint64_t>(Administration::transfer_leadership);
  if (is_transfer && self_ != view_.primary())
    return step.reply(request.id, {Outcome::redirect, 0, view_.primary()});
  const auto is_wanted = [&](NodeId node) {
    return node != self_ && (command.value == 0 || command.value == node.value);
  };
  const auto successor = std::ranges::find_if(view_.members, is_wanted);
  if (!is_transfer || !config_.can_move_primary())
    return step.refuse(request.id, "it takes only transfer_leadership, within an in-sync set");
  if (resigned_) return step.refuse(request.id, "it has resigned already");
  if (successor == view_.members.end())
    return step.refuse(request.id, "the successor is not in the in-sync set");
  successor_ = *successor;
  send_heartbeat(step);
  step.reply(request.id, {});
}

void Replica::send_heartbeat(Step<Replica>& step) {
  const Heartbeat heartbeat{view_, reported_end(), wanted_members(), has_lock_, ineligible_};
  for (const NodeId monitor : config_.monitors) step.send(monitor, heartbeat);
}

// As in Patroni, the primary renews a lock, and the backups try to take it. A primary without the
// lock serves no client, but only epochs fence it.
void Replica::poll_lock(Step<Replica>& step) {
  lock_pause_ = std::max(lock_pause_ - config_.detector.interval, Duration{});
  has_lapsed_ |= lock_lapses_ != Time{} && !holds_lock(step.monotonic());
  if (config_.lock_clients.empty() || !view_.has(self_) || ineligible_ || lock_pause_ > Duration{})
    return;
  if (!lock_asked_) lock_asked_ = step.monotonic();
  step.call(lock_client(), {lock_call_, {Operation::acquire, config_.lock_key}});
}

NodeId Replica::lock_client() const {
  const std::size_t rank = self_.value - config_.replicas.front().value;
  return config_.lock_clients[rank % config_.lock_clients.size()];
}

// A new primary need not be the holder: it may be the first, or have a more recent log. The others
// leave the lock to it for about as long as it would keep it after a crash. The new session keeps a
// late copy of the release from freeing a later lock.
void Replica::leave_lock(Step<Replica>& step) {
  constexpr Duration grace{500'000'000};
  lock_pause_ = config_.lock_hold_limit + std::max(grace, config_.detector.interval * 2);
  ++lock_call_.sequence;
  if (view_.epoch) step.call(lock_client(), {lock_call_, {Operation::release, config_.lock_key}});
  lock_call_ = {self_, lock_call_.session + 1, 1};
  lock_asked_.reset();
  lock_lapses_ = {};
}

// The lock is held for the hold limit from the arrival of some copy of the call.
void Replica::on_answer(NodeId, const Answer& answer, Step<Replica>& step) {
  if (answer.request != lock_call_ || !lock_asked_) return;
  ++lock_call_.sequence;
  const Time asked = *std::exchange(lock_asked_, std::nullopt);
  if (answer.response.outcome != Outcome::ok) return;  // The lock lasts until it lapses.
  const bool is_held = answer.response.value != 0;
  has_lock_ = is_held;
  has_lapsed_ = !is_held;
  lock_lapses_ = is_held ? asked + config_.lock_hold_limit : Time{};
  if (is_held) step.observe(LockRenewed{asked, config_.lock_hold_limit});
}

}  // namespace ballast::replication
