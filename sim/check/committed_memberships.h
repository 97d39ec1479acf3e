// Tracks the memberships that a group has committed, one after the other. A membership in a log is
// committed once a node that uses it has committed its index, and a change in a slot once a node
// states it.
#pragma once

#include <algorithm>
#include <span>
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
    used_[heard.node].push_back({{fact}, heard.at});
    add_committed(heard);
    if (!states_commits_ && fact.index) add(fact, heard.at);
  }
  void on(const VotersChanged& fact, const StatedFact& heard) {
    states_commits_ = true;
    const Reconfigured membership{LogIndex{fact.from.value}, fact.voters};
    used_[heard.node].push_back({{membership}, heard.at});
    add(membership, heard.at);
  }
  void on(const Committed& fact, const StatedFact& heard) {
    // Until now, each change was taken for committed when it was stated.
    if (!std::exchange(states_commits_, true))
      std::erase_if(entries_, [](const Entry& each) { return each.index != LogIndex{}; });
    nodes_[heard.node].commit_index = fact.index;
    add_committed(heard);
  }
  // The snapshot may cover other entries at the indexes of the node's own changes.
  void on(const SnapshotInstalled&, const StatedFact& heard) {
    nodes_[heard.node].pending.clear();
    used_[heard.node].push_back({{}, heard.at});
  }
  void crashed(NodeId node, Time at) override {
    nodes_[node] = {};
    used_[node].push_back({{}, at});
  }

  // This is false if the group states no commits, or its changes have no index. all() may then have
  // a membership that was rolled back, or that only a lagging node has.
  bool is_certain() const { return states_commits_ && !lacks_indexes_; }
  // They are in the order of time.
  const std::vector<Entry>& all() const { return entries_; }
  // Returns the last that was committed before `time`, or else the whole group.
  Memberships::Stated before(Time time) const { return last_before(time, entries_); }
  // Returns the last that the node had stated before `time`, committed or not. That is the whole
  // group at first, and again after a crash or a snapshot.
  Memberships::Stated used_before(Time time, NodeId node) const {
    const std::vector<Entry>* used = used_.find(node);
    return used == nullptr ? Memberships::Stated{} : last_before(time, *used);
  }
  // Whether the node used a membership just before `time` that was committed only later. A command
  // that it gets at `time` follows this change, although before() does not show the change yet.
  bool was_ahead(NodeId node, Time time) const {
    const LogIndex used = used_before(time, node).index;
    return used && std::ranges::count(since(time, entries_), used, &Entry::index) > 0;
  }

  // REQUIRES that `entries` are in the order of time.
  static std::span<const Entry> since(Time start, std::span<const Entry> entries) {
    return {std::ranges::lower_bound(entries, start, {}, &Entry::at), entries.end()};
  }

 private:
  struct NodeState {
    LogIndex commit_index;
    // The node has stated these, but not yet committed them. Their indexes ascend.
    std::vector<Reconfigured> pending;
  };

  static Memberships::Stated last_before(Time time, std::span<const Entry> entries) {
    const std::size_t count = entries.size() - since(time, entries).size();
    if (count == 0) return {};
    return entries[count - 1];
  }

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
  PerNode<std::vector<Entry>> used_;  // in the order of time
  std::vector<Entry> entries_;
};

// Lets the outcome of an operator's command come from the check command_takes_effect.
class CommandJudge {
 public:
  // Whether a node has confirmed this command, and no membership has followed it so far.
  virtual bool lacks_effect(const CommandAnswered& command) const = 0;

 protected:
  ~CommandJudge() = default;
};

}  // namespace ballast
