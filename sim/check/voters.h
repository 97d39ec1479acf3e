// The voters of a group, and whether a set of nodes can make progress without the others. Both
// safety and liveness checks ask here.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/check/memberships.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {

// Whether these nodes are a majority of the voters. `voters` has a bit for each node, n1 the
// lowest.
bool has_majority(std::uint64_t voters, const std::vector<NodeId>& nodes);

// Follows the membership as each node states it. After a boot or an installed snapshot, a node
// starts with the quorums of the whole group and states any difference.
//
// The nodes of a BlackBox do not tell what each of them knows. So one set of voters stands for all
// of them: the latest that a log has listed, or else the first voters with the accepted commands.
class Voters {
 public:
  explicit Voters(Group group);

  // All nodes of the group, whether or not they vote.
  const std::vector<NodeId>& members() const { return group_.nodes; }

  static FactSet interests() {
    return facts<Reconfigured, SnapshotInstalled, VotersChanged, Executed, Checkpointed>();
  }
  // Returns whether the fact has changed the voters that its node knows.
  bool hear(const StatedFact& heard);
  // Follows the answer to a command for this group. Returns whether it has changed the voters.
  bool hear(const CommandAnswered& answer);
  // Makes this node the one whose word counts for present(). Returns whether that has changed.
  bool note_election(NodeId leader);
  // Whether any node has ever stated the voters, or the scenario names those of a black box.
  bool are_stated() const { return are_stated_; }
  // Whether a black box has had other voters than at first.
  bool have_changed() const { return have_changed_; }
  // Resets a node that has crashed or boots. Returns whether it knew of a membership change.
  bool forget(NodeId node);

  // Whether `node` counts these as a quorum of that phase. While a change is under way they have to
  // be one before and after it.
  bool is_quorum(Phase phase, const std::vector<NodeId>& some, NodeId node) const;
  // Whether the node counts all members of its group.
  bool counts_all(NodeId node) const {
    return known_.find(node) == nullptr || known_.find(node)->sets.empty();
  }

  // Returns the voters as the latest leader has known them, or before any election as they were
  // last stated, in ascending order. During a change, both the old and the new ones count.
  std::vector<NodeId> present() const;

  // Whether some of these nodes can elect and decide without the others, each by the membership
  // that it knows. A removed node that has not heard of its removal may rely on members that are
  // gone, and does not count then. Nodes of other groups are ignored.
  bool can_go_on(std::vector<NodeId> nodes) const;
  // A lower bound for the number of nodes that can go on.
  std::size_t fewest() const;

 private:
  // The voters from slot `from` on.
  struct VoterSet {
    std::uint64_t from = 0;
    std::uint64_t voters = 0;
    std::uint64_t outgoing = 0;  // joint consensus: the voters before; else none
    friend bool operator==(const VoterSet&, const VoterSet&) = default;
  };
  struct Known {
    std::vector<VoterSet> sets;  // by `from`; none for all members
    std::uint64_t executed = 0;  // up to this slot, since it booted
  };

  bool set_for_all(std::uint64_t voters);
  bool take(const StatedFact& heard);
  bool take(const Reconfigured& reconfigured, NodeId node);
  static bool take(const VotersChanged& changed, Known& known);
  static bool pass(std::uint64_t executed, Known& known);

  Group group_;
  bool are_stated_ = false;
  bool have_changed_ = false;
  std::uint64_t voters_of_black_box_ = 0;
  PerNode<Known> known_;
  std::vector<NodeId> removed_;  // They have stated their own removal; see Group.
  // If removed nodes leave, this is the newest membership that any node has stated. A node that it
  // leaves out may be told so at any time, and never states that.
  Memberships::Stated newest_;
  std::vector<VoterSet> present_;
  std::optional<NodeId> leader_;  // This is 0 once the latest leader has crashed.
};

}  // namespace ballast
