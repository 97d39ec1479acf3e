// Tracks the memberships that a group has committed, one after the other. A membership in a log is
// committed once a node that uses it has committed its index, and a change in a slot once a node
// states it. A joint membership is only half a change, and is left out.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "sim/check/memberships.h"

namespace ballast {

class CommittedMemberships final : public FactListener {
 public:
  // The index of a change in a slot is the first slot that it governs.
  struct Entry : Memberships::Stated {
    Time at;
  };

  void subscribe(Subscriptions& to) override {
    to.subscribe<Reconfigured, VotersChanged, Committed, SnapshotInstalled>(this);
  }
  void on(const Reconfigured& fact, const StatedFact& heard) {
    nodes_[heard.node].uncommitted = fact;
    add_if_committed(heard);
  }
  void on(const VotersChanged& fact, const StatedFact& heard) {
    states_commits_ = true;
    add({LogIndex{fact.from.value}, fact.voters}, heard);
  }
  void on(const Committed& fact, const StatedFact& heard) {
    states_commits_ = true;
    nodes_[heard.node].commit_index = fact.index;
    add_if_committed(heard);
  }
  // The snapshot may cover another entry at the index of the node's own membership.
  void on(const SnapshotInstalled&, const StatedFact& heard) {
    nodes_[heard.node].uncommitted.reset();
  }
  void crashed(NodeId node, Time) override { nodes_[node] = {}; }

  // If this is false, all() has every membership that was stated, even one that was rolled back.
  bool states_commits() const { return states_commits_; }
  // They are in the order of time.
  const std::vector<Entry>& all() const { return entries_; }
  // Returns the last that was committed before `time`, or else the whole group.
  Memberships::Stated before(Time time) const {
    const auto later = std::ranges::lower_bound(entries_, time, {}, &Entry::at);
    if (later == entries_.begin()) return {};
    return later[-1];
  }

 private:
  struct NodeState {
    LogIndex commit_index;
    std::optional<Reconfigured> uncommitted;
  };

  void add_if_committed(const StatedFact& heard) {
    NodeState& node = nodes_[heard.node];
    if (node.uncommitted && (node.uncommitted->index <= node.commit_index || !states_commits_))
      add(*std::exchange(node.uncommitted, std::nullopt), heard);
  }

  // A node that lags or restarts states older memberships again.
  void add(const Reconfigured& membership, const StatedFact& heard) {
    const bool is_old =
        !entries_.empty() && entries_.back().index && membership.index <= entries_.back().index;
    if (!is_old && membership.outgoing == 0) entries_.push_back({{membership}, heard.at});
  }

  bool states_commits_ = false;
  PerNode<NodeState> nodes_;
  std::vector<Entry> entries_;
};

}  // namespace ballast
