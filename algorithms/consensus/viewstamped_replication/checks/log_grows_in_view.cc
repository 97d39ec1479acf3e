#include <algorithm>

#include "algorithms/consensus/viewstamped_replication/checks/replica_logs.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// After a recovery, "its state is at least as recent as when it failed" (section 8.2).
class LogGrowsInView final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<ReplicaLogs>();
    to.subscribe<Logged, LogCut, ViewEntered>(this);
  }

  void on(const Logged& logged, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    if (logged.view == node.view) node.furthest = std::max(node.furthest, logged.slot);
  }

  void on(const ViewEntered& entered, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    const Slot last = logs_->of(heard.node).last();
    if (entered.view == node.view && last < node.furthest) {
      raise(heard, "shorter_after_restart",
            Sentence("{} is back in view {} at {} with a log that ends at slot {}, but had "
                     "one up to slot {} in this view",
                     heard.node, node.view, heard.at, last, node.furthest));
    }
    node = {entered.view, last};
  }

  void on(const LogCut& cut, const StatedFact& heard) {
    if (!cut.view || cut.taken_over) return;
    const Term view = nodes_[heard.node].view;
    const auto action = [&] {
      return Sentence("{} in view {} removed everything after slot {} at {}", heard.node, view,
                      cut.last_kept, heard.at);
    };
    if (cut.view == view) {
      return raise(heard, "shrank_in_view",
                   Sentence("{}, although the view is still the same", action()));
    }
    const Slot first = cut.last_kept.next();
    const ReplicaLogs::Mark* mark = logs_->committed_by(view);
    if (mark == nullptr || first > mark->slot) return;
    const std::uint64_t removed = logs_->change().first_removed;
    if (removed == 0 || removed != logs_->committed().digest(first)) return;
    raise(heard, "committed_slot_dropped",
          Sentence("{}, although everything up to slot {} was committed in view {} ({} at {})",
                   action(), mark->slot, mark->view, mark->node, mark->at),
          {mark->event});
  }

 private:
  struct Node {
    Term view;      // the last one that it entered
    Slot furthest;  // the greatest length of its log in that view
  };

  ReplicaLogs* logs_ = nullptr;
  PerNode<Node> nodes_;
};

const RegisterCheck<LogGrowsInView> log_grows_in_view_check({
    .name = "log_grows_in_view",
    .summary = "Within a view the log of a replica only grows, across crashes too; for another "
               "view it removes nothing that is committed.",
    .source = "Liskov and Cowling 2012, sections 8.1 and 8.2; CCF, CommittedLogAppendOnlyProp",
    .rank = 310,
});

}  // namespace
}  // namespace ballast
