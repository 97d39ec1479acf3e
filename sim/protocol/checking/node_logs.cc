#include "sim/protocol/checking/node_logs.h"

#include <algorithm>

namespace ballast {

void NodeLogs::subscribe(Subscriptions& to) {
  to.subscribe<Appended, Truncated, SnapshotInstalled>(this);
}

Notable NodeLogs::on(const Appended& appended, const StatedFact& heard) {
  Node& node = nodes_[heard.node];
  // The first entry after a snapshot is notable, even if its term is that of the snapshot.
  const bool follows_entry = appended.index > node.first_stated.next();
  if (follows_entry && node.log.try_continue(appended.index, appended.term)) {
    change_ = {appended.index.previous(), appended.term, {}, {}};
    return Notable::no;
  }
  return append_notable(appended, heard.node);
}

[[gnu::noinline]] Notable NodeLogs::append_notable(const Appended& appended, NodeId id) {
  Node& node = nodes_[id];
  // An entry that replaces another one removes it and all that follow.
  note_removal(appended.index, node);
  change_.preceding_term = stated_term(id, appended.index.previous());
  node.log.append(appended.index, appended.term);
  return Notable::yes;
}

void NodeLogs::on(const Truncated& truncated, const StatedFact& heard) {
  Node& node = nodes_[heard.node];
  note_removal(truncated.last_kept.next(), node);
  node.log.truncate(truncated.last_kept);
}

void NodeLogs::on(const SnapshotInstalled& installed, const StatedFact& heard) {
  Node& node = nodes_[heard.node];
  note_removal(installed.index.next(), node);
  node.log.install(installed.index, installed.term);
  node.first_stated = installed.index;
}

const ShadowLog* NodeLogs::find(LogIndex index, Term term) const {
  for (const Node& node : nodes_) {
    if (node.log.term_at(index) == term) return &node.log;
  }
  return nullptr;
}

void NodeLogs::fill_snapshot(NodeId node, const SnapshotInstalled& installed,
                             const ShadowLog& committed) {
  nodes_[node].log.install(installed.index, installed.term, committed);
}

void NodeLogs::note_removal(LogIndex first, Node& node) {
  const LogIndex last = node.log.last_index();
  change_ = {last, {}, first <= last ? first : LogIndex{}, node.log.term_at(first)};
  node.first_stated = std::min(node.first_stated, first);
}

}  // namespace ballast
