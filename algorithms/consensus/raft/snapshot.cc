// Log compaction (7).
#include <algorithm>
#include <utility>

#include "algorithms/consensus/raft/raft.h"
#include "sim/base/pack.h"

namespace ballast {

using raft::Goal;
using raft::InstallReply;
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
  commit_index_ = applied_index_ = snapshot.last_index;
}

// "Each server takes snapshots independently, covering just the committed entries in its log. ...
// Once a server completes writing a snapshot, it may delete all log entries up through the last
// included index, as well as any prior snapshot."
void Raft::compact(Step<Raft>& step) {
  const std::uint64_t applied = applied_index_.value - log_.base_index().value;
  // Not in the paper: a new snapshot restarts a transfer in progress, so the leader postpones it.
  if (applied < config_.snapshot_after * (is_sending_snapshot() ? 4 : 1)) return;
  if (download_.keeps_log(step.monotonic())) return;
  // Dissertation 5.1: a snapshot includes the configuration as of its last entry.
  base_configuration_ = configuration_at(applied_index_);
  std::erase_if(changes_, [&](const Change& change) { return change.index <= applied_index_; });
  image_ = image_of(machine_);
  log_.compact(applied_index_);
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

bool Raft::is_sending_snapshot() const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  return std::any_of(leader->progress.begin(), leader->progress.end(), [&](const auto& follower) {
    return follower.snapshot == log_.base_index() && follower.offset > 0;
  });
}

// "The leader must occasionally send snapshots to followers that lag behind. This happens when the
// leader has already discarded the next log entry that it needs to send to a follower." Each reply
// triggers the next chunk, and each heartbeat repeats the current chunk.
void Raft::send_snapshot(NodeId to, Leader::Progress& follower, Step<Raft>& step) const {
  if (follower.snapshot != log_.base_index()) {
    if (follower.offset > 0) step.reach(Goal::snapshot_send_began_anew);
    follower.snapshot = log_.base_index();
    follower.offset = 0;
  }
  InstallSnapshot request;
  request.term = term_;
  request.last_index = log_.base_index();
  request.last_term = log_.term_at(log_.base_index());
  request.offset = follower.offset;
  const std::uint64_t end =
      std::min<std::uint64_t>(image_.size(), follower.offset + config_.snapshot_chunk);
  request.data.assign(image_.begin() + static_cast<std::ptrdiff_t>(follower.offset),
                      image_.begin() + static_cast<std::ptrdiff_t>(end));
  request.done = end == image_.size();
  follower.waiting = true;
  follower.pipelined = false;
  follower.in_flight.clear();
  step.send(to, std::move(request));
}

// Figure 13, the receiver.
void Raft::receive(NodeId from, const InstallSnapshot& request, Step<Raft>& step) {
  recognize_leader(from, step);
  InstallReply reply{term_, request.last_index, 0, false};
  if (is_obsolete(request)) {
    step.reach(Goal::snapshot_superfluous);
    reply.installed = true;
  } else {
    reply.offset = take_chunk(request);
    // Install only when the last chunk and all chunks before it have arrived.
    if (request.done && reply.offset == request.offset + request.data.size() &&
        has_data(from, request, step)) {
      install(request.last_index, request.last_term, step);
      reply.installed = true;
    }
  }
  step.send(from, reply);
}

// For a complete image; see download.h.
bool Raft::has_data(NodeId from, const InstallSnapshot& request, Step<Raft>& step) {
  if (!config_.has_data(step.value_size())) return true;
  raft::Configuration skipped;
  StateMachine machine;
  Unpacker unpacker(incoming_.image);
  unpacker.take(skipped);
  unpacker.take(machine);
  return download_.has_data(from, request, request.last_index.value,
                            config_.data_of(machine, step.value_size()), config_, step);
}

void Raft::receive(NodeId from, const GetChunk& request, Step<Raft>& step) {
  download_.serve(from, request, step);
}

void Raft::receive(NodeId from, const SnapshotChunk& chunk, Step<Raft>& step) {
  if (const auto offer = download_.take(from, chunk, step)) on_message(from, *offer, step);
}

// Committed entries match the log of every later leader, so a snapshot of them adds nothing.
bool Raft::is_obsolete(const InstallSnapshot& request) const {
  return request.last_index <= commit_index_;
}

// Appends the chunk if it is the next one, and returns the offset that the leader should send next.
// If earlier chunks were lost, to a crash or to another snapshot, the result is 0: the leader would
// take any other lower offset for a delayed reply.
std::uint64_t Raft::take_chunk(const InstallSnapshot& request) {
  std::vector<std::uint64_t>& image = incoming_.image;
  if (incoming_.term != request.term || incoming_.last_index != request.last_index) {
    const bool late = incoming_.term == request.term && request.last_index < incoming_.last_index;
    if (request.offset > 0 || late) return 0;
    incoming_ = {request.term, request.last_index, {}};
  }
  if (request.offset > image.size()) return 0;
  if (request.offset == image.size()) {
    image.insert(image.end(), request.data.begin(), request.data.end());
  }
  return image.size();
}

// "If existing log entry has same index and term as snapshot's last included entry, retain log
// entries following it and reply": the earlier entries match too, and are committed.
void Raft::install(LogIndex last_index, Term last_term, Step<Raft>& step) {
  if (log_.contains(last_index, last_term)) {
    step.reach(Goal::snapshot_superfluous);
    incoming_ = {};
    commit(last_index, step);
  } else {
    reset_to_snapshot(last_index, last_term, step);
  }
}

// Figure 13: "discard the entire log; reset state machine using snapshot contents". Term and vote
// do not change.
void Raft::reset_to_snapshot(LogIndex last_index, Term last_term, Step<Raft>& step) {
  step.reach(Goal::snapshot_installed);
  std::vector<std::uint64_t> image = std::exchange(incoming_, {}).image;
  recover(Snapshot{term_, voted_for_, last_index, last_term, std::move(image), {}});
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
  if (follower.snapshot != reply.last_index) return;  // that transfer has ended
  if (reply.installed) {
    const LogIndex match = std::max(follower.match_index, reply.last_index);
    follower = {match.next(), match};
    if (from == leader->transfer.target) send_timeout_now(*leader, step);
    if (follower.next_index <= log_.last_index()) send_entries(from, follower, step);
    return;
  }
  // Ignore a duplicated or delayed reply. Offset 0 means that the follower has lost its chunks.
  if (reply.offset <= follower.offset && (reply.offset > 0 || follower.offset == 0)) return;
  if (reply.offset == 0) step.reach(Goal::snapshot_send_began_anew);
  follower.offset = std::min<std::uint64_t>(reply.offset, image_.size());
  send_snapshot(from, follower, step);
}

}  // namespace ballast
