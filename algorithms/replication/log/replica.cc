// Copies and commits the log.
#include "algorithms/replication/log/replica.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "algorithms/replication/facts.h"
#include "sim/base/assert.h"

namespace ballast::replication {

Replica::Replica(const Config& config) : config_(config) {}
Replica::Replica(const Replica&) = default;

void Replica::on_recover(const Record& record) {
  if (const auto* view = std::get_if<View>(&record)) view_ = *view;
  if (const auto* entry = std::get_if<Entry>(&record)) extend_log(*entry);
  if (const auto* cut = std::get_if<Truncation>(&record))
    log_.resize(std::min(cut->last_kept, last()).value);
}

void Replica::on_message(NodeId from, const Message& message, Step<Replica>& step) {
  if (const auto* view = std::get_if<View>(&message)) {
    if (is_news(*view)) enter(*view, step);
    return;
  }
  if (const auto* early = std::get_if<Fetch>(&message); early && early->epoch > end().epoch) {
    early_fetches_[from] = *early;
    return;
  }
  const auto deliver = [&](const auto* typed) {
    if (typed == nullptr || resigned_) return;
    if (is_current(typed->epoch)) return receive(from, *typed, step);
    if (typed->epoch < view_.epoch) step.reach(ReplicaGoal::fenced);
  };
  deliver(std::get_if<Fetch>(&message));
  deliver(std::get_if<Diverged>(&message));
  deliver(std::get_if<Append>(&message));
  deliver(std::get_if<Forward>(&message));
  deliver(std::get_if<VersionQuery>(&message));
}

// --- The log ------------------------------------------------------------------------------------

Position Replica::end_of(Epoch epoch) const {
  const auto after = std::partition_point(log_.begin(), log_.end(),
                                          [&](const Entry& entry) { return entry.epoch <= epoch; });
  return position_at({static_cast<std::uint64_t>(after - log_.begin())});
}

void Replica::propose(const Request& request, Step<Replica>& step) {
  // A retry uses its first entry, of whatever epoch. Copies would stall each new primary's disk
  // until it is deposed too.
  const LogIndex first = proposed_[session_of(request.id)];
  if (request.id.client && position_at(first).index &&
      log_[first.value - 1].request.id == request.id) {
    if (answers_before_commit(request)) return acknowledge(first, {}, step);
    if (first <= commit_ && in_this_epoch(commit_)) apply(first, true, step);
    return;
  }
  step.observe(Proposed{{digest(request)}});
  append({view_.epoch, request}, step);
  if (answers_before_commit(request)) acknowledge(last(), {}, step);
  advance(step);
}

void Replica::extend_log(const Entry& entry) {
  log_.push_back(entry);
  proposed_[session_of(entry.request.id)] = last();
}

void Replica::append(const Entry& entry, Step<Replica>& step) {
  extend_log(entry);
  if (!config_.flush_interval) flush(step);
  step.observe(Appended{last(), entry.epoch, {digest(entry.request)}});
}

void Replica::flush(Step<Replica>& step) {
  ensure(flushed_ <= last(), "the flushed entries are a prefix of the log");
  for (; flushed_ < last(); flushed_ = flushed_.next()) step.persist(log_[flushed_.value]);
  since_flush_ = {};
}

void Replica::truncate(LogIndex last_kept, Step<Replica>& step) {
  if (last_kept >= last()) return;
  log_.resize(last_kept.value);
  step.persist(Truncation{last_kept});
  step.observe(Truncated{last_kept});
  for (LogIndex* mark : {&flushed_, &stated_, &recovered_}) *mark = std::min(*mark, last_kept);
  if (commit_ <= last_kept) return;
  // A lossy failover has undone applied writes, so the state is rebuilt.
  commit_ = last_kept;
  machine_ = StateMachine();
  for (const Entry& entry : log_) machine_.apply(entry.request);
}

// --- The follower -------------------------------------------------------------------------------

void Replica::fetch(Step<Replica>& step) {
  Fetch request{view_.epoch, end(), commit_};
  for (const Append& early : early_batches_) {
    if (!request.gap_end.value || early.after < request.gap_end) request.gap_end = early.after;
  }
  if (const NodeId source = source_of(self_)) step.send(source, request);
}

// KIP-279: finding the common prefix may take one round for each epoch that only one side has.
void Replica::receive(NodeId, const Diverged& diverged, Step<Replica>& step) {
  if (diverged.rejected != end()) return;
  step.reach(ReplicaGoal::diverged);
  truncate(std::min(diverged.end.index, end_of(diverged.end.epoch).index), step);
  fetch(step);
}

void Replica::receive(NodeId, const Append& batch, Step<Replica>& step) {
  const bool was_behind = !in_this_epoch(last());
  if (batch.after <= last()) {
    take(batch, step);
  } else if (early_batches_.size() < config_.max_in_flight) {
    early_batches_.push_back(batch);
  }
  const auto is_next = [&](const Append& early) { return early.after <= last(); };
  for (auto next = std::find_if(early_batches_.begin(), early_batches_.end(), is_next);
       next != early_batches_.end();
       next = std::find_if(early_batches_.begin(), early_batches_.end(), is_next)) {
    take(*next, step);
    early_batches_.erase(next);
  }
  if (was_behind && in_this_epoch(last())) serve_early_fetches(step);
  advance(step);
  // The middle of a chain acknowledges when the tail has. Nothing commits while it catches up.
  const bool in_middle = config_.is_chain() && view_.has(self_) && self_ != committer();
  if (!in_middle || !in_this_epoch(last()) || !early_batches_.empty()) fetch(step);
}

void Replica::take(const Append& batch, Step<Replica>& step) {
  LogIndex index = batch.after;
  for (const Entry& entry : batch.entries) {
    if (index == last()) append(entry, step);
    index = index.next();
  }
  commit(std::min(batch.commit, last()), step);
}

// --- The source ---------------------------------------------------------------------------------

void Replica::serve_early_fetches(Step<Replica>& step) {
  for (const auto& [from, early] : early_fetches_) {
    if (early.epoch == view_.epoch) receive(from, early, step);
  }
}

void Replica::receive(NodeId from, const Fetch& fetched, Step<Replica>& step) {
  const auto follower = std::find_if(followers_.begin(), followers_.end(),
                                     [&](const Follower& each) { return each.node == from; });
  if (follower == followers_.end()) return;
  if (!holds(fetched.end)) {
    return step.send(from, Diverged{view_.epoch, fetched.end, end_of(fetched.end.epoch)});
  }
  follower->matched = true;
  follower->stored = std::max(follower->stored, fetched.end.index);
  if (in_this_epoch(follower->stored) && follower->lag < config_.max_lag &&
      follower->stored.value + config_.max_batch * config_.max_in_flight >= last().value) {
    follower->awaited = true;
  }
  fill_gap(*follower, std::min(fetched.gap_end, last()), step);
  const LogIndex before = commit_;
  commit(fetched.commit, step);
  advance(step);
  if (commit_ > before) fetch(step);
}

void Replica::advance(Step<Replica>& step) {
  if (self_ == committer()) {
    commit(committable(), step);
    if (!config_.is_lossless()) state_committed(survives_failover(), step);
  }
  for (Follower& follower : followers_) ship(follower, step);
}

// Each entry is sent once, unless the follower reports a gap or lags.
void Replica::ship(Follower& follower, Step<Replica>& step) {
  follower.sent = std::max(follower.sent, follower.stored);
  while (follower.matched && follower.sent < last() &&
         follower.in_flight.has_room(follower.stored, config_)) {
    // Kafka's followers pull: each fetch gets one response. The other schemes stream.
    if (config_.scheme == Scheme::in_sync_replicas && follower.sent > follower.stored) return;
    const LogIndex after = follower.sent;
    if (!follower.awaited && after < commit_ &&
        !config_.may_catch_up_further(follower.node, after.value - follower.stored.value, step))
      return;
    follower.sent =
        std::min(last(), LogIndex{after.value + config_.commands_per_batch(step.value_size())});
    follower.in_flight.add(follower.sent);
    step.send(follower.node, batch_of(after, follower.sent));
  }
}

// Repeats a batch that a later one has overtaken, once.
void Replica::fill_gap(Follower& follower, LogIndex gap_end, Step<Replica>& step) const {
  if (gap_end <= follower.stored || follower.repeated > follower.stored) return;
  follower.repeated = std::min(
      gap_end, LogIndex{follower.stored.value + config_.commands_per_batch(step.value_size())});
  step.send(follower.node, batch_of(follower.stored, follower.repeated));
}

Append Replica::batch_of(LogIndex after, LogIndex until) const {
  return {view_.epoch, after, {log_.data() + after.value, log_.data() + until.value}, commit_};
}

LogIndex Replica::committable() const {
  if (config_.scheme == Scheme::asynchronous || fell_back_) return last();
  LogIndex on_one;
  LogIndex on_all = last();
  for (const Follower& follower : followers_) {
    on_one = std::max(on_one, follower.stored);
    if (delays_commit(follower)) on_all = std::min(on_all, follower.stored);
  }
  if (config_.scheme == Scheme::semi_synchronous) return on_one;
  return view_.members.size() >= config_.fewest_members() ? on_all : LogIndex{};
}

void Replica::commit(LogIndex index, Step<Replica>& step) {
  if (index <= commit_ || !in_this_epoch(index)) return;
  if (config_.is_lossless()) state_committed(index, step);
  while (commit_ < index) {
    commit_ = commit_.next();
    forwarded_ -= forwarded_ > 0 ? 1 : 0;
    apply(commit_, self_ == committer() && commit_ > recovered_, step);
  }
}

// Lossy options keep some entries too: those that every possible successor has on disk.
LogIndex Replica::survives_failover() const {
  if (config_.flush_interval) return {};
  LogIndex on_one;
  LogIndex on_all = commit_;
  for (const Follower& follower : followers_) {
    on_one = std::max(on_one, follower.stored);
    on_all = std::min(on_all, follower.stored);
  }
  return config_.scheme == Scheme::semi_synchronous ? on_one : on_all;
}

// Promises the checks of Raft's log that these entries stay.
void Replica::state_committed(LogIndex index, Step<Replica>& step) {
  if (index <= stated_ || !in_this_epoch(index)) return;
  step.observe(Committed{index, view_.epoch});
  for (; stated_ < index; stated_ = stated_.next()) {
    step.observe(Decided{{stated_.value + 1}, {digest(log_[stated_.value].request)}});
  }
}

}  // namespace ballast::replication
