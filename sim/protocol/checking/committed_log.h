// Tracks which entries are committed, and by which term.
#pragma once

#include <algorithm>
#include <vector>

#include "sim/protocol/checking/node_logs.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {

// The committed entries of a group, gathered from what its nodes state. A commitment binds the
// leaders of later terms only (Raft 5.4: "if a log entry is committed in a given term, then that
// entry will be present in the logs of the leaders for all higher-numbered terms"). So each
// commitment carries an upper bound for its term: the term of the first node that stated it.
class CommittedLog {
 public:
  // Up to `index` everything was committed by the end of `term`, as `node` stated in `event`.
  struct Mark {
    Term term;
    LogIndex index;
    EventId event;
    Time at;
    NodeId node;
  };

  const ShadowLog& log() const { return log_; }
  // Holds no redundant marks: both terms and indexes rise strictly.
  const std::vector<Mark>& marks() const { return marks_; }

  // Takes in a Committed and the log of its node. Returns whether the committed log has grown.
  bool learn(const StatedFact& heard, const ShadowLog& log_of_node) {
    const Committed& committed = heard.fact->unchecked<Committed>();
    const LogIndex index = std::min(committed.index, log_of_node.last_index());
    // Usually another node has already stated this much.
    if (!marks_.empty() && marks_.back().term <= committed.term && marks_.back().index >= index) {
      return false;
    }
    return put({committed.term, index, heard.event, heard.at, heard.node}, log_of_node);
  }

  // The commitment that reaches furthest among those of terms below, or up to, `term`; null if
  // there is none.
  const Mark* before(Term term) const;
  const Mark* up_to(Term term) const { return before(term.next()); }

 private:
  bool put(const Mark& mark, const ShadowLog& log_of_node);
  void insert(const Mark& mark);

  ShadowLog log_;
  std::vector<Mark> marks_;
};

// The tracker that keeps the CommittedLog of a group, and the commit index of each node.
class Commitments final : public FactListener {
 public:
  // A node's latest Committed. The commit index is volatile, so a crash resets it to 0.
  struct Latest {
    LogIndex index;
    EventId event;
    Time at;
  };

  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    to.subscribe<Committed, SnapshotInstalled, Elected>(this);
  }

  // A Committed is notable if the committed log grows, or if the node's commit index falls.
  Notable on(const Committed& committed, const StatedFact& heard) {
    grew_ = known_.learn(heard, log_with(committed, heard.node));
    Latest& latest = latest_[heard.node];
    fell_ = committed.index < latest.index;
    if (fell_) previous_ = latest;
    latest = {committed.index, heard.event, heard.at};
    return Notable{grew_ || fell_};
  }
  void on(const SnapshotInstalled& installed, const StatedFact& heard) {
    logs_->fill_snapshot(heard.node, installed, known_.log());
  }
  void on(const Elected& elected, const StatedFact& heard) {
    elected_in_[heard.node] = elected.term;
  }
  void crashed(NodeId node, Time /*at*/) override { latest_[node] = {}; }

  // Whether this is the term of the node's last election.
  bool leads(NodeId node, Term term) { return term && elected_in_[node] == term; }
  // Whether the node, as the leader, commits entries that its own disk still lacks (Ongaro 2014,
  // 10.2.1). Its earlier log was durable when it asked for votes, so they are of its own term.
  bool is_ahead_of_disk(const Committed& committed, NodeId node) {
    return committed.index > logs_->of(node).last_index() && leads(node, committed.term);
  }
  const CommittedLog& known() const { return known_; }
  LogIndex commit_index(NodeId node) { return latest_[node].index; }
  // Whether the Committed that is being heard made the committed log grow.
  bool grew() const { return grew_; }
  // The node's Committed before the one that is being heard. Null unless the commit index fell.
  const Latest* fell_from() const { return fell_ ? &previous_ : nullptr; }

 private:
  const ShadowLog& log_with(const Committed& committed, NodeId node) {
    const ShadowLog* of_follower =
        is_ahead_of_disk(committed, node) ? logs_->find(committed.index, committed.term) : nullptr;
    return of_follower != nullptr ? *of_follower : logs_->of(node);
  }

  NodeLogs* logs_ = nullptr;
  PerNode<Latest> latest_;
  PerNode<Term> elected_in_;
  bool grew_ = false;
  bool fell_ = false;
  CommittedLog known_;
  Latest previous_;
};

}  // namespace ballast
