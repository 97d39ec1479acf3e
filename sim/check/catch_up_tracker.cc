#include "sim/check/catch_up_tracker.h"

#include <algorithm>

#include "sim/check/memberships.h"

namespace ballast {

CatchUpTracker::CatchUpTracker(const std::vector<NodeId>& nodes, Duration round_trip)
    : round_trip_(round_trip) {
  replicas_.reserve(nodes.size());
  for (const NodeId node : nodes) replicas_.push_back({node});
}

FactSet CatchUpTracker::interests() {
  FactSet all = facts<Appended, Truncated, Committed, Executed, SnapshotInstalled, Checkpointed,
                      Downloaded, Reconfigured, VotersChanged, WriteAcknowledged, Elected>();
  for (const FactKind* kind : fact_kinds()) {
    if (kind->executes_command) all.insert(*kind);
  }
  return all;
}

inline bool CatchUpTracker::is_behind(const Replica& replica) const {
  return !commits_.empty() && !replica.has(commits_.back()) && replica.is_running &&
         replica.is_member;
}

auto CatchUpTracker::first_missing(const Replica& replica) const
    -> std::vector<Commit>::const_iterator {
  return std::ranges::partition_point(commits_,
                                      [&](const Commit& each) { return replica.has(each); });
}

bool CatchUpTracker::lags_beyond_round_trip(const Replica& replica, Time now) const {
  if (!is_behind(replica)) return false;
  const auto oldest = first_missing(replica);
  return (oldest == commits_.begin() && has_forgotten_commits_) || now - oldest->at > round_trip_;
}

// REQUIRES is_behind(replica).
Time CatchUpTracker::behind_since(const Replica& replica) const {
  if (replica.snapshots > 0 || replica.still_lags) return replica.waits_since;
  return std::max(first_missing(replica)->at, replica.started_at);
}

inline void CatchUpTracker::record_wait(const Replica& replica, Time now) {
  if (!is_behind(replica)) return;
  if (const Time since = behind_since(replica); since <= end_)
    longest_ = std::max(longest_, now - since);
}

[[gnu::always_inline]] inline void CatchUpTracker::move(Replica& replica, Position stored,
                                                        std::uint64_t applied, Time now) {
  const bool was_behind = is_behind(replica);
  if (was_behind) {
    replica.waits_since = behind_since(replica);
    if (replica.waits_since <= end_) longest_ = std::max(longest_, now - replica.waits_since);
  }
  replica.stored = stored;
  replica.applied = applied;
  replica.still_lags = was_behind && lags_beyond_round_trip(replica, now);
  replica.has_moved = true;
  replica.is_downloading = false;
  // Entries that come along with a snapshot do not show that the replica can follow the log.
  if (replica.snapshots > 0 && (now > replica.installed_at || !is_behind(replica)))
    replica.snapshots = 0;
}

[[gnu::always_inline]] inline void CatchUpTracker::store(Replica& replica, Position stored,
                                                         Time now) {
  if (is_unordered()) {
    replica.stored = stored;  // It counts only if the group states a commit later.
  } else {
    // A leader may have committed beyond its own disk, so only a shorter log takes entries away.
    const bool has_grown = stored.second > replica.stored.second;
    move(replica, stored, has_grown ? replica.applied : std::min(replica.applied, stored.second),
         now);
  }
}

void CatchUpTracker::hear(NodeId node, const Fact& fact, Time now) {
  Replica& replica = replica_of(node);
  if (const auto* appended = fact.get_if<Appended>()) {
    store(replica, {appended->term, appended->index.value}, now);
  } else if (const auto* committed = fact.get_if<Committed>()) {
    apply(replica, committed->index.value, now);
  } else if (const auto* executed = fact.get_if<Executed>()) {
    apply(replica, executed->slot.value, now);
  } else {
    hear_other(replica, fact, now);
  }
  if (replica.stated_members != members_ && node == committer_) update_members(replica, now);
}

// This is kept out of hear(), which runs for every entry of every replica.
[[gnu::noinline]] void CatchUpTracker::hear_other(Replica& replica, const Fact& fact, Time now) {
  if (const auto* decided = fact.get_if<Decided>()) {
    learn(replica, Source::slots, decided->slot.value, now);
  } else if (fact.kind().executes_command) {
    learn(replica, Source::commands, fact.kind().executed(fact).value, now);
  } else if (const auto* write = fact.get_if<WriteAcknowledged>()) {
    acknowledge(*write, now);
  } else if (const auto* elected = fact.get_if<Elected>()) {
    if (elected->term > leader_term_) drop_lost_writes(replica, now);
    leader_term_ = std::max(leader_term_, elected->term);
  } else if (const auto* truncated = fact.get_if<Truncated>()) {
    store(replica, {replica.stored.first, truncated->last_kept.value}, now);
  } else if (const auto* snapshot = fact.get_if<SnapshotInstalled>()) {
    install(replica, {snapshot->term, snapshot->index.value}, snapshot->index.value, now);
  } else if (const auto* checkpoint = fact.get_if<Checkpointed>()) {
    if (checkpoint->taken_over) install(replica, replica.stored, checkpoint->slot.value, now);
  } else if (fact.is<Downloaded>()) {
    // No fact tells what a crash has destroyed, but a node that begins with a download lacks it.
    if (!replica.has_moved && !is_unordered()) move(replica, {}, 0, now);
    replica.is_downloading = true;
  } else if (const auto* change = fact.get_if<Reconfigured>()) {
    replica.stated_members =
        change->voters == 0 ? 0 : change->voters | change->outgoing | change->learners;
  } else if (const auto* voters = fact.get_if<VotersChanged>()) {
    replica.stated_members = voters->voters;
  }
}

// Discards what the facts of the previous source have shown.
[[gnu::noinline]] void CatchUpTracker::switch_to(Source source) {
  if (is_unordered() || source != Source::indexes) {
    for (Replica& each : replicas_) each.applied = each.snapshots = 0;
  }
  for (Replica& each : replicas_) each.still_lags = false;
  has_forgotten_commits_ = false;
  source_ = source;
  unordered_ = UnorderedLog(is_unordered() ? replicas_.size() : 0);
  commits_.clear();
  commit_index_ = 0;
  longest_ = longest_in_doubt_ = {};
}

[[gnu::always_inline]] inline void CatchUpTracker::add_commit(Position position, Time now) {
  const auto [term, highest] = commits_.empty() ? Position{} : commits_.back().position;
  if (position.second <= highest) return;
  commits_.push_back({{std::max(term, position.first), position.second}, now});
  if (commits_.size() >= next_cleanup_size_) forget_old_commits();
}

void CatchUpTracker::apply(Replica& replica, std::uint64_t index, Time now) {
  if (source_ != Source::indexes) switch_to(Source::indexes);
  move(replica, replica.stored, index, now);
  if (index <= commit_index_) return;
  commit_index_ = index;
  committer_ = replica.node;
  add_commit({replica.stored.first, index}, now);
}

void CatchUpTracker::learn(Replica& replica, Source source, std::uint64_t key, Time now) {
  if (source < source_) return;
  if (source > source_) switch_to(source);
  unordered_.learn(index_of(replica.node), key);
  if (const std::uint64_t prefix = unordered_.prefix(index_of(replica.node));
      prefix > replica.applied)
    move(replica, replica.stored, prefix, now);
  if (unordered_.size() == commit_index_) return;
  commit_index_ = unordered_.size();
  committer_ = replica.node;
  // These numbers are no log indexes, so no stored position may count as reaching them.
  constexpr Term beyond_all_terms{~std::uint64_t{0}};
  add_commit({beyond_all_terms, commit_index_}, now);
}

// The writes that a deposed leader goes on acknowledging are lost from the start.
void CatchUpTracker::acknowledge(const WriteAcknowledged& write, Time now) {
  if (source_ != Source::indexes) switch_to(Source::indexes);
  if (write.epoch >= leader_term_) add_commit({write.written_in, write.index.value}, now);
}

// No replica will ever get the writes that a new leader lacks, so the waits for them end here.
void CatchUpTracker::drop_lost_writes(const Replica& leader, Time now) {
  const auto is_lost = [&](const Commit& commit) {
    const std::uint64_t index = commit.position.second;
    return index > commit_index_ && (index > leader.stored.second || !leader.has(commit));
  };
  if (commits_.empty() || !is_lost(commits_.back())) return;
  for (const Replica& each : replicas_) record_wait(each, now);
  std::erase_if(commits_, is_lost);
  for (Replica& each : replicas_) each.still_lags &= is_behind(each);
}

// REQUIRES that the node is behind.
bool CatchUpTracker::may_have_skipped(NodeId node) const {
  return source_ == Source::slots && unordered_.may_have_skipped(index_of(node));
}

// Ends a wait without the entry, because the node stops or leaves the group.
void CatchUpTracker::interrupt_wait(const Replica& replica, Time now) {
  if (!is_behind(replica) || !may_have_skipped(replica.node)) return record_wait(replica, now);
  if (const Time since = behind_since(replica); since <= end_)
    longest_in_doubt_ = std::max(longest_in_doubt_, now - since);
}

void CatchUpTracker::install(Replica& replica, Position stored, std::uint64_t index, Time now) {
  if (source_ == Source::commands) return;  // An index does not tell which commands it covers.
  if (source_ == Source::slots) {
    unordered_.learn_up_to(index_of(replica.node), index);
    index = unordered_.prefix(index_of(replica.node));
  }
  if (is_behind(replica)) {
    replica.waits_since = behind_since(replica);
    replica.installed_at = now;
    ++replica.snapshots;
  }
  move(replica, stored, index, now);
}

void CatchUpTracker::set_running(NodeId node, bool is_running, Time now) {
  Replica& replica = replica_of(node);
  interrupt_wait(replica, now);
  replica.is_running = is_running;
  replica.has_moved = replica.is_downloading = replica.still_lags = false;
  replica.started_at = now;
  replica.snapshots = 0;
}

void CatchUpTracker::forget_log(NodeId node) {
  replica_of(node).stored = {};
  replica_of(node).applied = 0;
  if (is_unordered()) unordered_.forget(index_of(node));
}

void CatchUpTracker::update_members(const Replica& source, Time now) {
  members_ = source.stated_members;
  for (Replica& each : replicas_) {
    const bool is_member = members_ == 0 || Memberships::has(members_, each.node);
    if (is_member == each.is_member) continue;
    interrupt_wait(each, now);
    each.is_member = is_member;
    each.started_at = now;
    each.still_lags = false;
    each.snapshots = 0;
  }
}

// Keeps the memory of a long run flat. A node that starts later waits from its start, and so needs
// only one commit from before that, which must be one that cannot be lost.
void CatchUpTracker::forget_old_commits() {
  Time needed_from = commits_.back().at;
  for (const Replica& each : replicas_) {
    if (is_behind(each))
      needed_from = std::min(needed_from, std::max(first_missing(each)->at, each.started_at));
  }
  const auto needed = std::ranges::partition_point(commits_, [&](const Commit& each) {
    return each.at < needed_from && each.position.second <= commit_index_;
  });
  if (needed - commits_.begin() > 1) {
    commits_.erase(commits_.begin(), needed - 1);
    has_forgotten_commits_ = true;
  }
  next_cleanup_size_ = 2 * (commits_.size() + replicas_.size());  // This amortises both scans.
}

std::optional<Duration> CatchUpTracker::longest(Time now) const {
  if (!has_log()) return std::nullopt;
  Duration result = std::max(longest_, longest_in_doubt_);
  for (const Lag& each : lags()) result = std::max(result, now - each.since);
  return result;
}

bool CatchUpTracker::is_in_doubt(Time now) const {
  if (source_ != Source::slots) return false;
  Duration certain = longest_;
  for (const Lag& each : lags()) {
    if (!may_have_skipped(each.node)) certain = std::max(certain, now - each.since);
  }
  return longest(now) > certain;
}

std::vector<CatchUpTracker::Lag> CatchUpTracker::lags() const {
  std::vector<Lag> all;
  if (!has_log()) return all;
  for (const Replica& each : replicas_) {
    if (!is_behind(each)) continue;
    const Time since = behind_since(each);
    const bool is_recovering =
        each.is_downloading || each.snapshots > 0 || since == each.started_at;
    if (since <= end_) all.push_back({each.node, since, each.snapshots, is_recovering});
  }
  return all;
}

bool CatchUpTracker::has_caught_up(NodeId node, Time now) const {
  const Replica& replica = replicas_[index_of(node)];
  const bool needs_snapshot =
      is_behind(replica) && (replica.is_downloading || replica.snapshots > 0);
  return has_log() && !needs_snapshot && !lags_beyond_round_trip(replica, now);
}

std::uint64_t CatchUpTracker::bytes_held() const {
  return commits_.size() * sizeof(Commit) + unordered_.bytes_held();
}

}  // namespace ballast
