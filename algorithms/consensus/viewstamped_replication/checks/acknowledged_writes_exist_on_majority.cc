#include <vector>

#include "algorithms/consensus/viewstamped_replication/checks/replica_logs.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

class AcknowledgedWritesExistOnMajority final : public Checker {
 public:
  explicit AcknowledgedWritesExistOnMajority(const Group& group) : group_(group) {}

  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<ReplicaLogs>();
    to.subscribe<CommitAdvanced>(this);
  }

  void on(const CommitAdvanced&, const StatedFact& heard) {
    const Slot slot = logs_->committed().last();
    if (slot == judged_) return;
    judged_ = slot;
    const std::uint64_t committed = logs_->committed().digest(slot);
    holders_.clear();
    for (const NodeId node : group_.nodes) {
      if (logs_->of(node).digest(slot) == committed) holders_.push_back(node);
    }
    if (group_.is_quorum(Phase::two, holders_)) return;
    raise(heard, Sentence("{} stated everything up to slot {} to be committed at {}, but only {} "
                          "of {} replicas {} it in the log",
                          heard.node, slot, heard.at, holders_, group_.nodes.size(),
                          holders_.size() > 1 ? "have" : "has"));
  }

 private:
  Group group_;
  ReplicaLogs* logs_ = nullptr;
  Slot judged_;
  std::vector<NodeId> holders_;  // scratch
};

const RegisterCheck<AcknowledgedWritesExistOnMajority> acknowledged_writes_exist_on_majority_check({
    .name = "acknowledged_writes_exist_on_majority",
    .summary = "A committed operation is in the logs of a majority of the replicas.",
    .source = "Vanlightly, vsr-tlaplus, AcknowledgedWritesExistOnMajority",
    .rank = 330,
});

}  // namespace
}  // namespace ballast
