#include "sim/run/catch_up.h"

#include <algorithm>

#include "sim/check/memberships.h"

namespace ballast {

CatchUpTracker::CatchUpTracker(const std::vector<NodeId>& nodes) {
  replicas_.reserve(nodes.size());
  for (const NodeId node : nodes) replicas_.push_back({node});
}

FactSet CatchUpTracker::interests() {
  return facts<Appended, Truncated, Committed, Executed, SnapshotInstalled, Checkpointed,
               Downloaded, Reconfigured, VotersChanged>();
}

inline bool CatchUpTracker::is_behind(const Replica& replica) const {
  return !commits_.empty() && !replica.has(commits_.back()) && replica.is_running &&
         replica.is_member;
}

// REQUIRES is_behind(replica).
Time CatchUpTracker::behind_since(const Replica& replica) const {
  if (replica.snapshots > 0) return replica.waits_since;
  const auto first_missing =
      std::ranges::partition_point(commits_, [&](const Commit& each) { return replica.has(each); });
  return std::max(first_missing->at, replica.started_at);
}

inline void CatchUpTracker::record_wait(const Replica& replica, Time now) {
  if (!is_behind(replica)) return;
  if (const Time since = behind_since(replica); since <= end_)
    longest_ = std::max(longest_, now - since);
}

inline void CatchUpTracker::move(Replica& replica, Position stored, std::uint64_t applied,
                                 Time now) {
  record_wait(replica, now);
  replica.stored = stored;
  replica.applied = applied;
  replica.has_moved = true;
  replica.is_downloading = false;
  // Entries that come along with a snapshot do not show that the replica can follow the log.
  if (replica.snapshots > 0 && (now > replica.installed_at || !is_behind(replica)))
    replica.snapshots = 0;
}

void CatchUpTracker::hear(NodeId node, const Fact& fact, Time now) {
  Replica& replica = replica_of(node);
  const auto store = [&](Term term, LogIndex last) {
    move(replica, {term, last.value}, std::min(replica.applied, last.value), now);
  };
  if (const auto* appended = fact.get_if<Appended>()) {
    store(appended->term, appended->index);
  } else if (const auto* committed = fact.get_if<Committed>()) {
    apply(replica, committed->index.value, now);
  } else if (const auto* executed = fact.get_if<Executed>()) {
    apply(replica, executed->slot.value, now);
  } else if (const auto* truncated = fact.get_if<Truncated>()) {
    store(replica.stored.first, truncated->last_kept);
  } else if (const auto* snapshot = fact.get_if<SnapshotInstalled>()) {
    install(replica, {snapshot->term, snapshot->index.value}, snapshot->index.value, now);
  } else if (const auto* checkpoint = fact.get_if<Checkpointed>()) {
    if (checkpoint->taken_over) install(replica, replica.stored, checkpoint->slot.value, now);
  } else if (fact.is<Downloaded>()) {
    // No fact tells what a crash has destroyed, but a node that begins with a download lacks it.
    if (!replica.has_moved) move(replica, {}, 0, now);
    replica.is_downloading = true;
  } else if (const auto* change = fact.get_if<Reconfigured>()) {
    replica.stated_members =
        change->voters == 0 ? 0 : change->voters | change->outgoing | change->learners;
  } else if (const auto* voters = fact.get_if<VotersChanged>()) {
    replica.stated_members = voters->voters;
  }
  if (replica.stated_members != members_ && node == committer_) update_members(replica, now);
}

void CatchUpTracker::apply(Replica& replica, std::uint64_t index, Time now) {
  move(replica, replica.stored, index, now);
  const auto [term, highest] = commits_.empty() ? Position{} : commits_.back().position;
  if (index <= highest) return;
  commits_.push_back({{std::max(term, replica.stored.first), index}, now});
  committer_ = replica.node;
  if (commits_.size() >= next_cleanup_size_) forget_old_commits();
}

void CatchUpTracker::install(Replica& replica, Position stored, std::uint64_t index, Time now) {
  if (is_behind(replica)) {
    replica.waits_since = behind_since(replica);
    replica.installed_at = now;
    ++replica.snapshots;
  }
  move(replica, stored, index, now);
}

void CatchUpTracker::set_running(NodeId node, bool is_running, Time now) {
  Replica& replica = replica_of(node);
  record_wait(replica, now);
  replica.is_running = is_running;
  replica.has_moved = replica.is_downloading = false;
  replica.started_at = now;
  replica.snapshots = 0;
}

void CatchUpTracker::forget_log(NodeId node) {
  replica_of(node).stored = {};
  replica_of(node).applied = 0;
}

void CatchUpTracker::update_members(const Replica& source, Time now) {
  members_ = source.stated_members;
  for (Replica& each : replicas_) {
    const bool is_member = members_ == 0 || Memberships::has(members_, each.node);
    if (is_member == each.is_member) continue;
    record_wait(each, now);
    each.is_member = is_member;
    each.started_at = now;
    each.snapshots = 0;
  }
}

// Keeps the memory of a long run flat. A node that starts later waits from its start, and so needs
// only one commit from before that.
void CatchUpTracker::forget_old_commits() {
  Time needed_from = commits_.back().at;
  for (const Replica& each : replicas_) {
    if (is_behind(each)) needed_from = std::min(needed_from, behind_since(each));
  }
  const auto needed = std::ranges::lower_bound(commits_, needed_from, {}, &Commit::at);
  if (needed != commits_.begin()) commits_.erase(commits_.begin(), needed - 1);
  next_cleanup_size_ = 2 * (commits_.size() + replicas_.size());  // This amortises both scans.
}

std::optional<Duration> CatchUpTracker::longest(Time now) const {
  if (commits_.empty()) return std::nullopt;
  Duration result = longest_;
  for (const Lag& each : lags()) result = std::max(result, now - each.since);
  return result;
}

std::vector<CatchUpTracker::Lag> CatchUpTracker::lags() const {
  std::vector<Lag> all;
  for (const Replica& each : replicas_) {
    if (!is_behind(each)) continue;
    const Time since = behind_since(each);
    const bool is_recovering =
        each.is_downloading || each.snapshots > 0 || since == each.started_at;
    if (since <= end_) all.push_back({each.node, since, each.snapshots, is_recovering});
  }
  return all;
}

bool CatchUpTracker::has_recovered(NodeId node) const {
  const auto is_recovering = [&](const Lag& lag) { return lag.node == node && lag.is_recovering; };
  return !commits_.empty() && std::ranges::none_of(lags(), is_recovering);
}

}  // namespace ballast
