// The directory's log of edits, kept on a majority of its nodes like the quorum journal of HDFS.
//
// The lock service picks the active node, but a paused node may act long after it has lost the
// lock. So a new holder first fences a majority with the lock's token, and continues the most
// recent log among them. Its predecessor can then commit nothing more. These are the two phases of
// Paxos.
#pragma once

#include <cstdint>
#include <vector>

#include "algorithms/placement/messages.h"
#include "sim/protocol/step.h"

namespace ballast::placement {

class Directory;

// Invariants:
//   - promised_ never falls, and written_ never exceeds it.
//   - edits_ only grows while written_ stays the same.
//   - promised_, written_ and edits_ change only by a record, so a replay restores them.
//   - A node that fences or is active has seen no ballot above its own.
//   - Only the active node adds new edits, and its stored_ has one entry for each node.
class Journal {
 public:
  explicit Journal(const std::vector<NodeId>& nodes) : nodes_(nodes) {}

  void recover(const JournalCall& record);
  // Activates the only node of a directory without a lock.
  void activate_alone();
  // Begins to fence the nodes, unless the token is an old one. Waits for `quorum` of them.
  void take_over(std::uint64_t token, std::size_t quorum, Step<Directory>& step);
  // Returns true if this node has just become active.
  bool on_call(NodeId from, const JournalCall& call, Step<Directory>& step);

  // States the edit's facts once it is committed. REQUIRES is_active().
  void append(const Edit& edit, Step<Directory>& step);
  // Sends the new edits, if there are any.
  void ship(Step<Directory>& step);
  void retransmit(Step<Directory>& step);

  bool is_active() const { return role_ == Role::active; }
  bool is_committed() const { return committed_ == edits_.size(); }
  NodeId latest_holder() const { return promised_.proposer; }
  const std::vector<Edit>& edits() const { return edits_; }

 private:
  enum class Role : std::uint8_t { standby, fencing, active };

  void write(const JournalCall& record, Step<Directory>& step);
  bool on_fenced(NodeId from, const JournalCall& answer, Step<Directory>& step);
  void on_stored(NodeId node, std::uint64_t position, Step<Directory>& step);
  void state_facts(const Edit& edit, Step<Directory>& step) const;
  std::uint64_t& stored_at(NodeId node) { return stored_.at(node.value - nodes_.front().value); }

  std::vector<NodeId> nodes_;
  Ballot promised_;          // durable
  Ballot written_;           // durable
  std::vector<Edit> edits_;  // durable
  std::uint64_t committed_ = 0;
  Role role_ = Role::standby;

  // While fencing.
  std::size_t quorum_ = 0;
  std::vector<NodeId> unfenced_;
  JournalCall most_recent_;

  // While active.
  std::vector<std::uint64_t> stored_;  // the number of edits on each node
  bool has_unsent_ = false;
};

}  // namespace ballast::placement
