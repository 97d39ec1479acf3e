// Tracks each node's role from the facts that it states: leader, candidate, length of the log.
// Selectors use it to find the node that has a role now.
#pragma once

#include <cstdint>
#include <vector>

#include "sim/fault/selector.h"
#include "sim/kernel/world.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {

class RoleTracker {
 public:
  // Leadership is always tracked. The other facts are frequent, so they are tracked only if needed.
  static FactSet leadership() { return facts<Elected, SteppedDown>(); }
  static FactSet everything();

  void hear(const StatedFact& heard);
  void crashed(NodeId node);
  void booted(NodeId node, Time at);

  // Counts the changes of all roles but "shortest_log", which changes with every entry of a log.
  std::uint64_t changes() const { return changes_; }

  // Whether the node has the role or, for a randomly chosen role, is eligible for it.
  bool has_role(Role role, NodeId node, const std::vector<NodeId>& among) const;

  // The leader with the highest term among these nodes, if any. A node stops being a leader when it
  // crashes or steps down.
  NodeId leader(const std::vector<NodeId>& among) const;
  bool leads(NodeId node) const { return state(node).leading != Term{}; }
  // Whether the node has started an election and has neither won nor stepped down.
  bool is_candidate(NodeId node) const { return state(node).campaigning != Term{}; }
  std::uint64_t log_length(NodeId node) const { return state(node).log; }
  std::uint64_t commit_index(NodeId node) const { return state(node).committed; }
  bool balances(NodeId node) const { return state(node).balances; }
  bool holds_lock(NodeId node) const { return state(node).locks > 0; }
  Time booted_at(NodeId node) const { return state(node).booted; }

 private:
  struct State {
    Term leading;      // the term that it leads, or zero
    Term campaigning;  // the term in which it stands for election, or zero
    std::uint64_t log = 0;
    std::uint64_t committed = 0;
    bool balances = false;
    std::uint32_t locks = 0;  // the number of locks held
    Time booted;
  };
  static bool follow_log(const Fact& fact, State& state);
  State& state_of(NodeId node);
  State state(NodeId node) const {
    return node.value < states_.size() ? states_[node.value] : State{};
  }

  std::vector<State> states_;  // by node
  std::uint64_t changes_ = 0;
};

}  // namespace ballast
