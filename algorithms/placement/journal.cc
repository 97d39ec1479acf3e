#include "algorithms/placement/journal.h"

#include <algorithm>
#include <utility>

#include "algorithms/placement/directory.h"
#include "algorithms/placement/facts.h"

namespace ballast::placement {

// The first append of a ballot holds the whole log. Later ones may overlap.
void Journal::recover(const JournalCall& record) {
  promised_ = record.ballot;
  if (record.kind != JournalKind::append) return;
  if (std::exchange(written_, record.ballot) != record.ballot) edits_.clear();
  for (std::size_t i = 0; i < record.edits.size(); ++i) {
    if (record.position + i == edits_.size()) edits_.push_back(record.edits[i]);
  }
}

void Journal::write(const JournalCall& record, Step<Directory>& step) {
  recover(record);
  step.persist(record);
}

void Journal::activate_alone() {
  role_ = Role::active;
  committed_ = edits_.size();
  stored_.assign(1, committed_);
}

// The ballot is durable before the fences leave, so no later incarnation of this node uses it
// again.
void Journal::take_over(std::uint64_t token, std::size_t quorum, Step<Directory>& step) {
  const Ballot ballot{token, step.self()};
  if (ballot <= promised_) return;
  write({JournalKind::fence, ballot}, step);
  role_ = Role::fencing;
  quorum_ = quorum;
  unfenced_ = nodes_;
  most_recent_ = {};
  retransmit(step);
}

bool Journal::on_call(NodeId from, const JournalCall& call, Step<Directory>& step) {
  if (call.ballot < promised_) {
    if (call.kind == JournalKind::append) step.reach(DirectoryGoal::old_directory_fenced);
    return false;
  }
  if (call.ballot > promised_) role_ = Role::standby;
  committed_ = std::max(committed_, call.committed);
  switch (call.kind) {
    case JournalKind::fence:
      if (call.ballot > promised_) write(call, step);
      step.send(from, JournalCall{JournalKind::fenced, promised_, committed_, 0, edits_, written_});
      break;
    case JournalKind::fenced:
      return role_ == Role::fencing && on_fenced(from, call, step);
    case JournalKind::append:
      if (call.ballot > written_ || call.position + call.edits.size() > edits_.size()) {
        write(call, step);
      }
      step.send(from, JournalCall{JournalKind::appended, promised_, 0, edits_.size()});
      break;
    case JournalKind::appended:
      if (is_active()) on_stored(from, call.position, step);
      break;
  }
  return false;
}

bool Journal::on_fenced(NodeId from, const JournalCall& answer, Step<Directory>& step) {
  const bool is_longer = answer.edits.size() > most_recent_.edits.size();
  if (answer.written > most_recent_.written ||
      (answer.written == most_recent_.written && is_longer)) {
    most_recent_ = answer;
  }
  std::erase(unfenced_, from);
  if (nodes_.size() - unfenced_.size() < quorum_) return false;
  write({JournalKind::append, promised_, 0, 0, std::move(most_recent_.edits)}, step);
  role_ = Role::active;
  stored_.assign(nodes_.size(), 0);
  return true;
}

// The own copy counts at once, because the facts and messages of this step wait for its flush.
void Journal::append(const Edit& edit, Step<Directory>& step) {
  ensure(is_active(), "only the active node adds an edit");
  write({JournalKind::append, promised_, 0, edits_.size(), {edit}}, step);
  has_unsent_ = true;
  on_stored(step.self(), edits_.size(), step);
}

void Journal::ship(Step<Directory>& step) {
  if (has_unsent_) retransmit(step);
}

void Journal::retransmit(Step<Directory>& step) {
  has_unsent_ = false;
  if (role_ == Role::fencing) {
    for (const NodeId node : unfenced_) step.send(node, JournalCall{JournalKind::fence, promised_});
  }
  if (!is_active()) return;
  for (const NodeId node : nodes_) {
    JournalCall call{JournalKind::append, promised_, committed_, stored_at(node)};
    for (std::size_t i = call.position; i < edits_.size(); ++i) call.edits.push_back(edits_[i]);
    if (!call.edits.empty()) step.send(node, std::move(call));
  }
}

void Journal::on_stored(NodeId node, std::uint64_t position, Step<Directory>& step) {
  stored_at(node) = std::max(stored_at(node), position);
  while (committed_ < edits_.size()) {
    std::size_t copies = 0;
    for (const std::uint64_t stored : stored_) copies += stored > committed_;
    if (copies < majority(nodes_.size())) return;
    state_facts(edits_[committed_++], step);
  }
}

void Journal::state_facts(const Edit& edit, Step<Directory>& step) const {
  if (latest_holder())
    step.observe(EditCommitted{committed_, promised_.round, digest(edit), edit.is_takeover()});
  if (const Member& m = edit.member; m.server)
    step.observe(ServerMarked{m.server, m.incarnation, m.up, m.in});
  for (const Shard& s : edit.shards) {
    step.observe(ShardPlaced{s.first, s.last, s.epoch, s.replicas, s.learner, s.weight});
  }
}

}  // namespace ballast::placement
