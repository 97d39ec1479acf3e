// Tracks the log of each node of a group. A fact leaves its node only when its records are durable,
// so these are the durable logs, and a crash does not change them.
#pragma once

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"
#include "sim/protocol/checking/shadow_log.h"

namespace ballast {

class NodeLogs final : public FactListener {
 public:
  // How the fact that is being heard has changed the log of its node.
  struct Change {
    LogIndex old_last_index;
    Term preceding_term;     // Appended: the term of the entry before the new one
    LogIndex first_removed;  // 0 if nothing was removed
    Term removed_term;       // of that entry
  };

  void subscribe(Subscriptions& to) override;
  // An entry is notable unless it directly follows an appended entry of the same term.
  Notable on(const Appended& appended, const StatedFact& heard);
  void on(const Truncated& truncated, const StatedFact& heard);
  void on(const SnapshotInstalled& installed, const StatedFact& heard);

  const Change& change() const { return change_; }
  // The term of an entry as the node itself has stated it. Returns 0 outside the log, and for the
  // entries that an installed snapshot covers, except its last.
  Term stated_term(NodeId node, LogIndex index) {
    const Node& known = nodes_[node];
    return index < known.first_stated ? Term{} : known.log.term_at(index);
  }

  // The whole log. Entries that a snapshot covers have term 0 until fill_snapshot() supplies them.
  const ShadowLog& of(NodeId node) { return nodes_[node].log; }
  // Returns the log of any node that has this entry, or null.
  const ShadowLog* find(LogIndex index, Term term) const;
  void fill_snapshot(NodeId node, const SnapshotInstalled& installed, const ShadowLog& committed);

 private:
  struct Node {
    ShadowLog log;
    LogIndex first_stated;
  };

  Notable append_notable(const Appended& appended, NodeId id);
  void note_removal(LogIndex first, Node& node);

  PerNode<Node> nodes_;
  Change change_;
};

}  // namespace ballast
