// Log compaction (7).
#include <algorithm>
#include <utility>

#include "algorithms/consensus/raft/raft.h"
#include "sim/base/pack.h"

namespace ballast {

using raft::Goal;
using raft::InstallReply;
using raft::InstallResult;
using raft::InstallSnapshot;
using raft::Leader;
using raft::Snapshot;

void Raft::recover(const Snapshot& snapshot) {
  term_ = snapshot.term;
  voted_for_ = snapshot.voted_for;
  log_.reset(snapshot.last_index, snapshot.last_term);
  for (const raft::Entry& entry : snapshot.rest) log_.append(entry);
  image_ = snapshot.image;
  Unpacker unpacker(image_);
  unpacker.take(base_configuration_);
  unpacker.take(machine_);
  ensure(unpacker.done(), "raft: a snapshot can be read again");
  changes_.clear();
  for (LogIndex index = log_.base_index().next(); index <= log_.last_index();
       index = index.next()) {
    configure(index, log_[index]);
  }
  commit_index_ = applied_index_ = snapshot_index_ = snapshot.last_index;
}

// "Each server takes snapshots independently, covering just the committed entries in its log. ...
// Once a server completes writing a snapshot, it may delete all log entries up through the last
// included index, as well as any prior snapshot."
void Raft::compact(Step<Raft>& step) {
  if (applied_index_.value - snapshot_index_.value < config_.snapshot_after) return;
  // Dissertation 5.1: a snapshot includes the configuration as of its last entry.
  base_configuration_ = configuration_at(applied_index_);
  std::erase_if(changes_, [&](const Change& change) { return change.index <= applied_index_; });
  image_ = image_of(machine_);
  snapshot_index_ = applied_index_;
  // Not in the paper: the options that keep entries for slow followers.
  const bool is_paused =
      chunk_sent_at_ && step.monotonic() - *chunk_sent_at_ < config_.compaction_pause;
  if (!is_paused && snapshot_index_.value - log_.base_index().value > config_.trailing_entries)
    log_.compact(LogIndex{snapshot_index_.value - config_.trailing_entries});
  Snapshot snapshot{term_, durable_vote(), applied_index_, log_.term_at(applied_index_), image_,
                    {}};
  if (log_.last_index() > applied_index_) {
    snapshot.rest = log_.from(applied_index_.next(), log_.last_index().value);
  }
  const SnapshotTaken taken{snapshot.last_index, snapshot.last_term, digest(image_)};
  persist_snapshot(std::move(snapshot), step);
  step.write_data(config_.data_of(machine_, step.value_size()), /*in_background=*/true);
  step.observe(taken);
}

// An image holds the configuration and the whole state machine, client sessions included.
std::vector<std::uint64_t> Raft::image_of(const StateMachine& machine) const {
  Packer packer;
  packer.add(base_configuration_);
  packer.add(machine);
  return packer.take();
}

// A single record replaces the journal atomically, so it must also hold the term, the vote and the
// entries after the snapshot.
void Raft::persist_snapshot(Snapshot snapshot, Step<Raft>& step) const {
  step.replace_journal(std::move(snapshot));
}

// A transfer goes on when the leader takes a newer snapshot, or a slow one would never end.
bool Raft::is_sending_snapshot(const Leader::Progress& follower) const {
  return follower.snapshot != LogIndex{};
}

// "The leader must occasionally send snapshots to followers that lag behind. This happens when the
// leader has already discarded the next log entry that it needs to send to a follower." An image
// can be large, so heartbeats do not repeat it.
void Raft::send_snapshot(NodeId to, Leader::Progress& follower, Step<Raft>& step) const {
  follower.waiting = true;
  follower.pipelined = false;
  follower.in_flight.clear();
  if (is_sending_snapshot(follower))
    return step.send(to, InstallSnapshot{term_, follower.snapshot, {}, follower.attempt, {}});
  follower.snapshot = snapshot_index_;
  ++follower.attempt;
  step.send(to, InstallSnapshot{term_, snapshot_index_, log_.term_at(snapshot_index_),
                                follower.attempt, image_});
}

// Figure 13, the receiver.
void Raft::receive(NodeId from, const InstallSnapshot& request, Step<Raft>& step) {
  recognize_leader(from, step);
  const InstallResult result = take_snapshot_from(from, request, step);
  step.send(from, InstallReply{request.term, result, request.last_index, request.attempt});
}

InstallResult Raft::take_snapshot_from(NodeId leader, const InstallSnapshot& request,
                                       Step<Raft>& step) {
  if (is_obsolete(request)) {
    if (!request.image.empty()) step.reach(Goal::snapshot_superfluous);
    return InstallResult::installed;
  }
  if (request.image.empty())
    return download_.resume(leader, step) ? InstallResult::downloading : InstallResult::missing;
  if (!has_data(leader, request, step)) return InstallResult::downloading;
  install(request, step);
  return InstallResult::installed;
}

// Starts the download if the data is missing; see download.h.
bool Raft::has_data(NodeId from, const InstallSnapshot& request, Step<Raft>& step) {
  if (!config_.has_data(step.value_size())) return true;
  raft::Configuration skipped;
  StateMachine machine;
  Unpacker unpacker(request.image);
  unpacker.take(skipped);
  unpacker.take(machine);
  return download_.has_data(from, request, request.last_index.value,
                            config_.data_of(machine, step.value_size()), config_, step);
}

void Raft::receive(NodeId from, const GetChunk& request, Step<Raft>& step) {
  chunk_sent_at_ = step.monotonic();
  download_.serve(from, request, step);
}

void Raft::receive(NodeId from, const SnapshotChunk& chunk, Step<Raft>& step) {
  if (const auto offer = download_.take(from, chunk, step)) on_message(from, *offer, step);
}

// Committed entries match the log of every later leader, so a snapshot of them adds nothing.
bool Raft::is_obsolete(const InstallSnapshot& request) const {
  return request.last_index <= commit_index_;
}

// "If existing log entry has same index and term as snapshot's last included entry, retain log
// entries following it and reply": the earlier entries match too, and are committed.
void Raft::install(const InstallSnapshot& request, Step<Raft>& step) {
  if (log_.contains(request.last_index, request.last_term)) {
    step.reach(Goal::snapshot_superfluous);
    commit(request.last_index, step);
  } else {
    reset_to_snapshot(request, step);
  }
}

// Figure 13: "discard the entire log; reset state machine using snapshot contents". Term and vote
// do not change.
void Raft::reset_to_snapshot(const InstallSnapshot& request, Step<Raft>& step) {
  step.reach(Goal::snapshot_installed);
  const LogIndex last_index = request.last_index;
  const Term last_term = request.last_term;
  recover(Snapshot{term_, voted_for_, last_index, last_term, request.image, {}});
  persist_snapshot({term_, durable_vote(), last_index, last_term, image_, {}}, step);
  step.write_data(config_.data_of(machine_, step.value_size()), /*in_background=*/false);
  step.observe(SnapshotInstalled{last_index, last_term, digest(image_)});
  step.observe(Committed{last_index, term_});
  if (configuration() != raft::Configuration{}) observe_configuration(step);
  if (config_.reads != raft::Reads::log) serve_reads(step);
}

void Raft::receive(NodeId from, const InstallReply& reply, Step<Raft>& step) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  hear_from(from, step);
  Leader::Progress& follower = leader->progress[position_of(from, step.members())];
  if (!follower.snapshot) return;  // The transfer has ended.
  if (reply.result == InstallResult::installed && reply.last_index > follower.match_index) {
    follower = {reply.last_index.next(), reply.last_index};
    if (from == leader->transfer.target) send_timeout_now(*leader, step);
    // If the log has been compacted beyond that snapshot meanwhile, this sends the next one.
    if (follower.next_index <= last_sendable()) send_entries(from, follower, step);
  } else if (reply.result == InstallResult::missing && reply.last_index == follower.snapshot &&
             reply.attempt == follower.attempt) {
    step.reach(Goal::snapshot_send_began_anew);
    follower.snapshot = {};
    send_snapshot(from, follower, step);
  }
}

}  // namespace ballast
