// Tracks the memberships that a group has committed, one after the other. A membership in a log is
// committed once a node that uses it has committed its index, and a change in a slot once a node
// states it.
#pragma once

#include <algorithm>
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
    std::vector<Reconfigured>& pending = nodes_[heard.node].pending;
    std::erase_if(pending, [&](const Reconfigured& each) { return each.index >= fact.index; });
    pending.push_back(fact);
    add_committed(heard);
    if (!states_commits_ && fact.index) add(fact, heard.at);
  }
  void on(const VotersChanged& fact, const StatedFact& heard) {
    states_commits_ = true;
    add({LogIndex{fact.from.value}, fact.voters}, heard.at);
  }
  void on(const Committed& fact, const StatedFact& heard) {
    // Until now, each change was taken for committed when it was stated.
    if (!std::exchange(states_commits_, true))
      std::erase_if(entries_, [](const Entry& each) { return each.index != LogIndex{}; });
    nodes_[heard.node].commit_index = fact.index;
    add_committed(heard);
  }
  // The snapshot may cover other entries at the indexes of the node's own changes.
  void on(const SnapshotInstalled&, const StatedFact& heard) { nodes_[heard.node].pending.clear(); }
  void crashed(NodeId node, Time) override { nodes_[node] = {}; }

  // This is false if the group states no commits, or its changes have no index. all() may then have
  // a membership that was rolled back, or that only a lagging node has.
  bool is_certain() const { return states_commits_ && !lacks_indexes_; }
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
    // The node has stated these, but not yet committed them. Their indexes ascend.
    std::vector<Reconfigured> pending;
  };

  void add_committed(const StatedFact& heard) {
    NodeState& node = nodes_[heard.node];
    while (!node.pending.empty() && node.pending.front().index <= node.commit_index) {
      add(node.pending.front(), heard.at);
      node.pending.erase(node.pending.begin());
    }
  }

  void add(const Reconfigured& membership, Time at) {
    if (!entries_.empty() && membership.index <= entries_.back().index) {
      const Entry& last = entries_.back();
      // A node that lags or restarts states an older membership again, or the same.
      if (last.index || (membership.voters == last.voters && membership.learners == last.learners))
        return;
      lacks_indexes_ = true;
    }
    entries_.push_back({{membership}, at});
  }

  bool states_commits_ = false;
  bool lacks_indexes_ = false;
  PerNode<NodeState> nodes_;
  std::vector<Entry> entries_;
};

}  // namespace ballast
