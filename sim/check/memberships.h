// Tracks the membership that each node of a group has stated last. A node forgets it in a crash
// and when it installs a snapshot, and then states any difference from the whole group again.
#pragma once

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {

class Memberships final : public FactListener {
 public:
  struct Stated : Reconfigured {
    EventId event = {};

    // Without any voters in the fact, the whole group votes.
    bool is_voter(NodeId node) const { return voters == 0 || has(voters | outgoing, node); }
    bool is_member(NodeId node) const { return is_voter(node) || has(learners, node); }

    // Whether this is what the command asks for, in the group of the nodes `all`. REQUIRES
    // changes_members(command).
    bool fulfils(Administration command, std::int64_t value, std::uint64_t all) const {
      const std::uint64_t present_voters = voters == 0 ? all : voters;
      const NodeId node{static_cast<std::uint32_t>(value)};
      switch (command) {
        case Administration::add_learner:
          return is_member(node);
        case Administration::add_voter:
          return has(present_voters, node);
        case Administration::remove:
          return !has(present_voters | learners, node);
        default:
          return present_voters == static_cast<std::uint64_t>(value);
      }
    }
  };

  static bool has(std::uint64_t set, NodeId node) {
    return node.value - 1 < 64 && (set >> (node.value - 1) & 1) != 0;
  }

  // Leaves out the nodes beyond n64, which no set can hold.
  static std::uint64_t set_of(const std::vector<NodeId>& nodes) {
    std::uint64_t set = 0;
    for (const NodeId node : nodes) {
      if (node.value - 1 < 64) set |= std::uint64_t{1} << (node.value - 1);
    }
    return set;
  }

  void subscribe(Subscriptions& to) override {
    to.subscribe<Reconfigured, VotersChanged, SnapshotInstalled>(this);
  }
  void on(const Reconfigured& fact, const StatedFact& heard) {
    nodes_[heard.node] = {fact, heard.event};
  }
  // A change in a slot has no index, and never counts as committed.
  void on(const VotersChanged& fact, const StatedFact& heard) {
    nodes_[heard.node] = {{LogIndex{~std::uint64_t{0}}, fact.voters}, heard.event};
  }
  void on(const SnapshotInstalled&, const StatedFact& heard) { nodes_[heard.node] = {}; }
  void crashed(NodeId node, Time) override { nodes_[node] = {}; }

  Stated of(NodeId node) { return nodes_[node]; }

 private:
  PerNode<Stated> nodes_;
};

}  // namespace ballast
