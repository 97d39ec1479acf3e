#include "algorithms/consensus/viewstamped_replication/checks/replica_logs.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

class AcknowledgedWriteNotLost final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<ReplicaLogs>();
    to.subscribe<ViewEntered>(this);
  }

  void on(const ViewEntered& entered, const StatedFact& heard) {
    if (!entered.leads) return;
    // The primary of a stale view need not know what later views have committed.
    const ReplicaLogs::Mark* mark = logs_->committed_by(entered.view.previous());
    if (mark == nullptr) return;
    const std::uint64_t committed = logs_->committed().digest(mark->slot);
    if (committed == 0 || logs_->of(heard.node).digest(mark->slot) == committed) return;
    raise(
        heard,
        Sentence("{} became the primary of view {} at {} without all that was committed up to slot "
                 "{} in view {} ({} at {})",
                 heard.node, entered.view, heard.at, mark->slot, mark->view, mark->node, mark->at),
        {mark->event});
  }

 private:
  ReplicaLogs* logs_ = nullptr;
};

const RegisterCheck<AcknowledgedWriteNotLost> acknowledged_write_not_lost_check({
    .name = "acknowledged_write_not_lost",
    .summary = "The primary of a view has in its log what was committed in the views before.",
    .source = "Vanlightly, vsr-tlaplus, AcknowledgedWriteNotLost; Liskov and Cowling 2012, "
              "section 8.1",
    .rank = 320,
});

}  // namespace
}  // namespace ballast
