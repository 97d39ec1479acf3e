#include <algorithm>

#include "sim/check/first_decisions.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// "If a server has applied a log entry at a given index to its state machine, no other server will
// ever apply a different log entry for the same index" (Raft, 5.4.3). A node that states a commit
// index must also apply entries in order, without gaps, and only once they are committed.
class StateMachineSafety final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    decisions_ = to.tracker<FirstDecisions>();
    to.subscribe<Decided, Committed, SnapshotInstalled>(this);
  }

  void on(const Decided& decided, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    const std::uint64_t index = decided.slot.value;
    const bool in_order = node.committed == 0 || (is_next(node, index) && index <= node.committed);
    if (decisions_->conflicts() || !in_order) return report(node, in_order, decided, heard);
    apply(node, index);
  }
  void on(const Committed& committed, const StatedFact& heard) {
    nodes_[heard.node].committed = committed.index.value;
  }
  void on(const SnapshotInstalled& installed, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    node.committed = std::max(node.committed, installed.index.value);
    node.applied = std::max(node.applied, installed.index.value);
    node.furthest = std::max(node.furthest, node.applied);
  }
  void crashed(NodeId node, Time /*at*/) override {
    nodes_[node].committed = 0;
    nodes_[node].applied = 0;
  }

 private:
  struct Node {
    std::uint64_t committed = 0;  // in this incarnation
    std::uint64_t applied = 0;    // last in this incarnation
    std::uint64_t furthest = 0;   // in any incarnation
  };

  // A restarted node may resume from saved state, but not beyond what it had applied.
  static bool is_next(const Node& node, std::uint64_t index) {
    return node.applied > 0 ? index == node.applied + 1 : index <= node.furthest + 1;
  }
  static void apply(Node& node, std::uint64_t index) {
    node.applied = index;
    node.furthest = std::max(node.furthest, index);
  }

  [[gnu::cold, gnu::noinline]] void report(Node& node, bool in_order, const Decided& decided,
                                           const StatedFact& heard) const {
    if (decisions_->conflicts()) report_conflict(decided, heard);
    if (!in_order) report_order(node, decided.slot, heard);
    apply(node, decided.slot.value);
  }

  void report_conflict(const Decided& decided, const StatedFact& heard) const {
    const FirstDecisions::Decision& first = decisions_->current();
    raise(heard, "entries_differ",
          Sentence("two entries are applied at index {}: {} applied {} at {}, {} applied {} at {}",
                   decided.slot, first.node, first.value, first.at, heard.node, decided.value,
                   heard.at),
          {first.event});
  }

  void report_order(const Node& node, Slot slot, const StatedFact& heard) const {
    Sentence sentence("{} applied entry {} at {}, although ", heard.node, slot, heard.at);
    if (is_next(node, slot.value)) {
      sentence += Sentence("its commit index is {}", node.committed);
    } else if (node.applied > 0) {
      sentence += Sentence("the last entry it applied is {}", node.applied);
    } else {
      sentence += Sentence("it has applied none in this incarnation and none beyond {} before",
                           node.furthest);
    }
    raise(heard, "out_of_order", sentence);
  }

  FirstDecisions* decisions_ = nullptr;
  PerNode<Node> nodes_;
};

const RegisterCheck<StateMachineSafety> state_machine_safety_check({
    .name = "state_machine_safety",
    .summary = "No two nodes apply different entries at one index, and each applies in order.",
    .source = "Ongaro and Ousterhout 2014, Figure 3",
    .rank = 90,
});

}  // namespace
}  // namespace ballast
