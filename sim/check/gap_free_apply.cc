#include <algorithm>

#include "sim/check/first_decisions.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

class GapFreeApply final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    decisions_ = to.tracker<FirstDecisions>();
    to.subscribe<Executed, Checkpointed>(this);
  }

  void on(const Executed& executed, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    const ValueDigest decided = decisions_->of(executed.slot).value;
    if (!is_next(node, executed.slot)) {
      const Sentence before = node.last ? Sentence("the slot before was {}", node.last)
                                        : Sentence("it had executed none beyond {}", node.furthest);
      raise(heard, "out_of_order",
            Sentence("{} executed slot {} at {}, although {}", heard.node, executed.slot, heard.at,
                     before));
    } else if (decided != executed.value && !decisions_->has_forgotten(executed.slot)) {
      raise(heard, "wrong_value",
            Sentence("{} executed slot {} at {} as {}, although {} is decided there", heard.node,
                     executed.slot, heard.at, executed.value,
                     decided ? Sentence("{}", decided) : "nothing"));
    }
    advance(node, executed.slot);
  }
  void on(const Checkpointed& checkpoint, const StatedFact& heard) {
    if (checkpoint.taken_over) advance(nodes_[heard.node], checkpoint.slot);
  }
  void crashed(NodeId node, Time /*at*/) override { nodes_[node].last = {}; }

 private:
  struct Node {
    Slot last;      // executed in this incarnation
    Slot furthest;  // in any incarnation
  };

  // A restarted node may resume from a checkpoint, but not beyond what it had executed.
  static bool is_next(const Node& node, Slot slot) {
    return node.last ? slot == node.last.next() : slot <= node.furthest.next();
  }
  static void advance(Node& node, Slot slot) { node = {slot, std::max(node.furthest, slot)}; }

  FirstDecisions* decisions_ = nullptr;
  PerNode<Node> nodes_;
};

const RegisterCheck<GapFreeApply> gap_free_apply_check({
    .name = "gap_free_apply",
    .summary = "A node executes slots in order, leaves none out, and executes what is decided.",
    .source = "van Renesse and Altinbuken 2015, R2 and R3",
    .rank = 280,
});

}  // namespace
}  // namespace ballast
