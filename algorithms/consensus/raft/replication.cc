// Log replication (5.3) and commitment (5.4.2).
#include <algorithm>
#include <utility>

#include "algorithms/consensus/raft/raft.h"

namespace ballast {

using raft::AppendEntries;
using raft::AppendReply;
using raft::AppendResult;
using raft::Entry;
using raft::Goal;
using raft::Leader;

// --- 5.3: log replication, the follower's side -------------------------------------------------

void Raft::receive(NodeId from, const AppendEntries& request, Step<Raft>& step) {
  recognize_leader(from, step);

  AppendReply reply{term_, AppendResult::matched, request.previous_index, {}, {}, {}};
  const LogIndex previous = request.previous_index;
  if (previous < commit_index_) {
    // Not in the paper, but as in etcd. Committed entries agree with those of every later leader
    // (5.4), and a snapshot may have replaced them. The follower reports its commit index, and the
    // leader sends any later entries of this request again.
    step.reach(Goal::late_append_ignored);
    reply.match_index = commit_index_;
    step.send(from, reply);
    return;
  }
  if (!passes_consistency_check(request)) {
    step.send(from, conflict_at(previous));
    return;
  }
  reply.match_index = take_entries(previous, request.entries, step);
  learn_commit(request, reply.match_index, step);
  acknowledge(from, reply, step);
}

// The reply waits until the entries are durable (Figure 2). It covers the log only up to the last
// entry of the request: later entries may be left over from another leader.
void Raft::acknowledge(NodeId leader, const AppendReply& reply, Step<Raft>& step) const {
  step.send(leader, reply);
}

// 5.3: "If the follower does not find an entry in its log with the same index and term, then it
// refuses the new entries." By induction equal entries mean equal logs before them.
bool Raft::passes_consistency_check(const AppendEntries& request) const {
  return log_.contains(request.previous_index, request.previous_term);
}

// Figure 2: "If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new
// entry)."
void Raft::learn_commit(const AppendEntries& request, LogIndex last_new, Step<Raft>& step) {
  const LogIndex committed = std::min(request.commit_index, last_new);
  if (committed > commit_index_) commit(committed, step);
}

// Figure 2: "If an existing entry conflicts with a new one (same index but different terms), delete
// the existing entry and all that follow it. Append any new entries not already in the log." Only a
// real conflict deletes: a delayed request must not undo the work of later ones. Returns the index
// of the last new entry.
LogIndex Raft::take_entries(LogIndex previous, const std::vector<Entry>& entries,
                            Step<Raft>& step) {
  LogIndex index = previous;
  for (const Entry& entry : entries) {
    index = index.next();
    if (log_.contains(index, entry.term)) continue;
    if (index <= log_.last_index()) {
      overwrite(index, entry, step);
    } else {
      append(entry, step);
    }
  }
  return index;
}

// 5.3: "conflicting entries in follower logs will be overwritten with entries from the leader's
// log."
void Raft::overwrite(LogIndex index, const Entry& entry, Step<Raft>& step) {
  step.reach(Goal::entries_overwritten);
  truncate(index.previous(), step);
  append(entry, step);
}

// 5.3: "When rejecting an AppendEntries request, the follower can include the term of the
// conflicting entry and the first index it stores for that term."
AppendReply Raft::conflict_at(LogIndex previous) const {
  AppendReply reply{term_, AppendResult::conflict, previous, {}, {}, log_.last_index().next()};
  if (previous <= log_.last_index()) {
    reply.conflict_term = log_.term_at(previous);
    reply.conflict_index = log_.begin_of(reply.conflict_term);
  }
  return reply;
}

void Raft::append(Entry entry, Step<Raft>& step) {
  log_.append(entry);
  const LogIndex index = log_.last_index();
  const bool configures = raft::is_configuration(entry);
  const bool was_applied = configured_at() <= applied_change_;
  if (configures) configure(index, entry);
  const Appended appended{index, entry.term, raft::value_of(entry)};
  step.persist(raft::Append{index, std::move(entry)});
  step.observe(appended);
  if (configures && !(config_.has_rules_of_etcd() && was_applied)) observe_configuration(step);
}

void Raft::truncate(LogIndex last_kept, Step<Raft>& step) {
  log_.truncate(last_kept);
  step.persist(raft::Truncate{last_kept});
  step.observe(Truncated{last_kept});
  if (configured_at() > last_kept) {
    step.reach(Goal::change_rolled_back);
    forget_changes_after(last_kept);
    observe_configuration(step);
  }
}

// --- 5.3: log replication, the leader's side ---------------------------------------------------

// 5.3: "The leader appends the command to its log as a new entry, then issues AppendEntries RPCs in
// parallel to each of the other servers to replicate the entry."
void Raft::propose(Entry entry, Leader& leader, Step<Raft>& step) {
  const Proposed proposed{raft::value_of(entry)};
  if (config_.parallel_writes) {
    step.observe_ahead(proposed);
  } else {
    step.observe(proposed);
  }
  append(std::move(entry), step);
  if (leader.progress[position_of(step.self(), step.members())].match_index >= leader.last_in_write)
    leader.last_in_write = log_.last_index();
  for (std::size_t i = 0; i < leader.progress.size(); ++i) {
    Leader::Progress& member = leader.progress[i];
    if (step.members()[i] == step.self()) {
      member.next_index = log_.last_index().next();
      // If messages can overtake the disk, the leader counts itself only when Written arrives.
      if (!config_.overtakes_disk()) member.match_index = log_.last_index();
    } else if (last_sendable() == log_.last_index() && has_room(step.members()[i], member, step) &&
               replicates_to(step.members()[i], leader)) {
      send_entries(step.members()[i], member, step);
    }
  }
  if (config_.overtakes_disk()) step.send(step.self(), raft::Written{term_, log_.last_index()});
  recount_after_append(leader, step);
}

// An append can commit entries without any reply: the leader may be the only voter, or the new
// entry may be a configuration with a smaller quorum.
void Raft::recount_after_append(Leader& leader, Step<Raft>& step) { advance_commit(leader, step); }

// Flow control: one message with entries at a time, or a window of them.
bool Raft::has_room(NodeId to, const Leader::Progress& follower, const Step<Raft>& step) const {
  if (!follower.pipelined) return !follower.waiting;
  const std::uint64_t unacknowledged =
      follower.next_index.previous().value - follower.match_index.value;
  return follower.in_flight.size() < config_.max_in_flight &&
         (follower.next_index > commit_index_ ||
          config_.may_catch_up_further(to, unacknowledged, step));
}

void Raft::send_more(NodeId to, Leader::Progress& follower, Step<Raft>& step) const {
  while (follower.next_index <= last_sendable() && has_room(to, follower, step)) {
    send_entries(to, follower, step);
  }
}

void Raft::send_heartbeats(Leader& leader, Step<Raft>& step) const {
  if (last_released(step) < last_sendable()) step.reach(Goal::heartbeat_overtook_disk);
  for (std::size_t i = 0; i < leader.progress.size(); ++i) {
    const NodeId member = step.members()[i];
    if (member == step.self() || !replicates_to(member, leader)) continue;
    send_heartbeat(member, leader.progress[i], step);
  }
}

// A heartbeat carries the unacknowledged entries, unless heartbeats are empty or the pipeline is
// full. Nor does it repeat values that have a size, because their copies for a dead follower would
// fill the NIC. The consistency check of an empty heartbeat then reveals whether entries were lost.
void Raft::send_heartbeat(NodeId to, Leader::Progress& follower, Step<Raft>& step) const {
  const bool repeats =
      !config_.heartbeats_are_empty() &&
      (has_room(to, follower, step) || (!follower.pipelined && step.value_size() == 0));
  send_entries(to, follower, step, repeats ? Carry::entries : Carry::none);
}

void Raft::send_entries(NodeId to, Leader::Progress& follower, Step<Raft>& step,
                        Carry carry) const {
  if (follower.next_index <= log_.base_index()) {
    send_snapshot(to, follower, step);
    return;
  }
  AppendEntries request = request_for(follower, carry, step);
  const LogIndex last_sent{request.previous_index.value + request.entries.size()};
  if (carry == Carry::entries) follower.waiting = !request.entries.empty();
  if (follower.pipelined && !request.entries.empty()) {
    if (!follower.in_flight.empty()) step.reach(Goal::pipelined);
    follower.next_index = last_sent.next();
    follower.in_flight.push_back(last_sent);
  }
  // Dissertation 10.2.1: "the leader can write to its disk in parallel with replicating to the
  // followers": the entries are valid even if the leader's write is lost. An empty heartbeat
  // depends only on the term and on committed entries.
  const bool rests_on_disk = request.entries.empty()
                                 ? !config_.overtakes_disk() || config_.waits_for_each_write()
                                 : !config_.parallel_writes;
  if (rests_on_disk || !std::get<Leader>(role_).term_written) {
    step.send(to, std::move(request));
  } else {
    step.send_ahead(to, std::move(request));
  }
}

// 5.3: "the leader includes the index and term of the entry in its log that immediately precedes
// the new entries."
AppendEntries Raft::request_for(const Leader::Progress& follower, Carry carry,
                                Step<Raft>& step) const {
  AppendEntries request;
  request.term = term_;
  request.previous_index = follower.next_index.previous();
  if (carry == Carry::none) {
    request.previous_index = std::min(request.previous_index, last_released(step));
  }
  request.previous_term = log_.term_at(request.previous_index);
  if (follower.next_index <= last_sendable() && carry == Carry::entries) {
    const std::uint64_t count =
        std::min<std::uint64_t>(config_.commands_per_batch(step.value_size()),
                                last_sendable().value - request.previous_index.value);
    request.entries = log_.from(follower.next_index, count);
  }
  const LogIndex last_sent{request.previous_index.value + request.entries.size()};
  request.commit_index = commit_index_to_send(last_sent);
  return request;
}

// A request proves that the logs match only up to its last entry, so it announces no commitment
// beyond that entry. The paper leaves this limit to the follower alone, see learn_commit().
LogIndex Raft::commit_index_to_send(LogIndex last_sent) const {
  return std::min(commit_index_, last_sent);
}

// A leader that waits for each write holds later entries back until the present one is durable.
LogIndex Raft::last_sendable() const {
  return config_.waits_for_each_write() ? std::get<Leader>(role_).last_in_write : log_.last_index();
}

// The last entry that may have left this leader; later entries wait for its disk. A heartbeat that
// overtakes them must not name them as previous entry, or the follower would reject it.
LogIndex Raft::last_released(const Step<Raft>& step) const {
  const Leader& leader = std::get<Leader>(role_);
  if (!config_.heartbeats_are_independent() || config_.parallel_writes || !leader.term_written) {
    return last_sendable();
  }
  const LogIndex written = leader.progress[position_of(step.self(), step.members())].match_index;
  return std::max(written, log_.base_index());
}

// Sends the entries that were proposed during the last write.
void Raft::begin_next_write(Leader& leader, Step<Raft>& step) const {
  if (std::exchange(leader.last_in_write, log_.last_index()) == log_.last_index()) return;
  for (std::size_t i = 0; i < leader.progress.size(); ++i) {
    const NodeId member = step.members()[i];
    if (member != step.self() && replicates_to(member, leader))
      send_more(member, leader.progress[i], step);
  }
}

// The leader sends Written to itself. By the write-ahead rule the message arrives only after all
// earlier records are durable.
void Raft::receive(NodeId from, const raft::Written& written, Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || from != step.self()) return;
  leader->term_written = true;
  LogIndex& match = leader->progress[position_of(from, step.members())].match_index;
  match = std::max(match, written.index);
  if (config_.parallel_writes && written.index <= commit_index_) {
    step.reach(Goal::committed_before_own_write);
  }
  if (config_.waits_for_each_write() && match >= leader->last_in_write)
    begin_next_write(*leader, step);
  advance_commit(*leader, step);
}

void Raft::receive(NodeId from, const AppendReply& reply, Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  hear_from(from, step);
  Leader::Progress& follower = leader->progress[position_of(from, step.members())];
  switch (reply.result) {
    case AppendResult::matched:
      if (lacks_entries(follower, reply, step)) {
        step.reach(Goal::entries_asked_for);
        follower.waiting = false;
      } else if (!record_match(from, reply, *leader, step)) {
        return;
      }
      break;
    case AppendResult::conflict:
      if (!take_conflict(follower, reply, step)) return;
      break;
    case AppendResult::stale_term:
      return;  // the request was sent in an earlier term
  }
  send_more(from, follower, step);
}

// Whether the reply to an empty heartbeat shows that entries in flight have not arrived. Entries
// that still wait for the leader's disk do not count.
bool Raft::lacks_entries(const Leader::Progress& follower, const AppendReply& reply,
                         const Step<Raft>& step) const {
  return (config_.heartbeats_are_empty() || (!follower.pipelined && step.value_size() > 0)) &&
         follower.waiting && reply.match_index == reply.previous_index &&
         reply.match_index == follower.match_index && follower.match_index < last_released(step);
}

// 5.3: "After a rejection, the leader decrements nextIndex and retries the AppendEntries RPC."
// Returns whether to retry. A rejection is out of date if it answers no request in flight, or if
// the entry has matched since.
bool Raft::take_conflict(Leader::Progress& follower, const AppendReply& reply,
                         Step<Raft>& step) const {
  const LogIndex last_sent = follower.next_index.previous();
  const bool is_latest = reply.previous_index == last_sent;
  if (!is_latest && !(follower.pipelined && reply.previous_index < last_sent)) return false;
  if (reply.previous_index <= follower.match_index) return false;
  ensure(reply.conflict_index > LogIndex{}, "a follower's log and ours agree before entry 1");
  if (reply.conflict_term) step.reach(Goal::conflict_skipped_a_term);
  back_up(follower, reply);
  if (follower.pipelined) {
    // A message was lost or reordered. Send one message at a time until the logs match again.
    step.reach(Goal::pipeline_broken);
    follower.pipelined = false;
    follower.in_flight.clear();
  }
  follower.waiting = false;
  return true;
}

// Figure 2: matchIndex is the "index of highest log entry known to be replicated on server
// (initialized to 0, increases monotonically)". A duplicated or reordered reply must neither lower
// matchIndex nor make the leader send again.
bool Raft::advances_match(const Leader::Progress& follower, LogIndex acknowledged) const {
  return acknowledged > follower.match_index;
}

// Figure 2: "If successful: update nextIndex and matchIndex for follower." Returns whether there
// may be more to send.
bool Raft::record_match(NodeId from, const AppendReply& reply, Leader& leader, Step<Raft>& step) {
  Leader::Progress& follower = leader.progress[position_of(from, step.members())];
  if (!advances_match(follower, reply.match_index)) return false;
  ensure(reply.match_index <= log_.last_index(),
         "raft: no follower has matched more entries than the leader has (5.3)");
  const LogIndex before = follower.match_index;
  std::vector<LogIndex> in_flight = std::move(follower.in_flight);
  std::erase_if(in_flight, [&](LogIndex last) { return last <= reply.match_index; });
  LogIndex next = reply.match_index.next();
  if (follower.pipelined) next = std::max(next, follower.next_index);
  follower = {next, reply.match_index};
  follower.pipelined = config_.max_in_flight > 1;
  follower.in_flight = std::move(in_flight);
  ensure(follower.match_index >= before, "raft: matchIndex increases monotonically (Figure 2)");
  advance_commit(leader, step);
  if (!std::holds_alternative<Leader>(role_)) return false;  // the commit removed this leader
  if (from == leader.transfer.target) send_timeout_now(leader, step);
  return true;
}

// 5.3: "With this information, the leader can decrement nextIndex to bypass all of the conflicting
// entries in that term; one AppendEntries RPC will be required for each term with conflicting
// entries, rather than one RPC per entry."
void Raft::back_up(Leader::Progress& follower, const AppendReply& reply) const {
  LogIndex next = reply.conflict_index;
  if (reply.conflict_term) {
    // Where the leader has entries of that term too, the two logs may agree up to its last one.
    const LogIndex end = log_.begin_of(reply.conflict_term.next());
    if (log_.term_at(end.previous()) == reply.conflict_term) next = end;
  }
  // A rejection may be older than the latest acknowledgement. Never resend an acknowledged entry:
  // the reply would not advance matchIndex, and the leader would repeat the entry for ever (etcd:
  // Next is at least Match + 1).
  follower.next_index = std::max(std::min(next, reply.previous_index), follower.match_index.next());
}

// --- 5.3 and 5.4.2: commitment -----------------------------------------------------------------

// The last entry that a quorum holds, but at least commitIndex. Tries the members' matchIndex
// values in ascending order until one lacks a quorum.
LogIndex Raft::held_by_quorum(const Leader& leader, const Step<Raft>& step) const {
  constexpr LogIndex none{~std::uint64_t{0}};
  LogIndex n = commit_index_;
  for (;;) {
    LogIndex next = none;
    for (const Leader::Progress& member : leader.progress) {
      if (member.match_index > n) next = std::min(next, member.match_index);
    }
    const auto holds = [&](std::size_t i) { return leader.progress[i].match_index >= next; };
    if (next == none || !is_quorum(Phase::two, step, holds)) return n;
    if (config_.waits_for_each_write() && !holds(position_of(step.self(), step.members())))
      return n;
    n = next;
  }
}

// Figure 2: "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and
// log[N].term == currentTerm: set commitIndex = N."
void Raft::advance_commit(const Leader& leader, Step<Raft>& step) {
  const LogIndex n = held_by_quorum(leader, step);
  if (n == commit_index_) return;
  if (!may_commit(n)) {
    step.reach(Goal::prior_term_not_counted);
    return;
  }
  if (log_.term_at(commit_index_.next()) != term_) step.reach(Goal::prior_term_committed);
  commit(n, step);
  finish_change(step);
}

// 5.4.2: "Raft never commits log entries from previous terms by counting replicas." A later entry
// of the current term commits them.
bool Raft::may_commit(LogIndex index) const { return log_.term_at(index) == term_; }

void Raft::commit(LogIndex index, Step<Raft>& step) {
  commit_index_ = index;
  observe_with_messages(Committed{index, term_}, step);
  apply_committed(step);
  if (config_.reads != raft::Reads::log) serve_reads(step);
  if (config_.snapshot_after > 0) compact(step);
}

// Figure 2: "If commitIndex > lastApplied: increment lastApplied, apply log[lastApplied] to state
// machine."
void Raft::apply_committed(Step<Raft>& step) {
  while (applied_index_ < commit_index_) {
    applied_index_ = applied_index_.next();
    apply(applied_index_, step);
  }
}

}  // namespace ballast
