#include "algorithms/consensus/viewstamped_replication/checks/replica_logs.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

class CommitNumberNeverHigher final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<ReplicaLogs>();
    to.subscribe<CommitAdvanced>(this);
  }

  void on(const CommitAdvanced& advanced, const StatedFact& heard) {
    const ReplicaLog& log = logs_->of(heard.node);
    const bool beyond = advanced.slot > log.last();
    if (!beyond && log.digest(advanced.slot) == logs_->committed().digest(advanced.slot)) return;
    raise(heard, Sentence("{} committed everything up to slot {} at {}, but its log {}", heard.node,
                          advanced.slot, heard.at,
                          beyond ? Sentence("ends at slot {}", log.last())
                                 : "differs from what is committed"));
  }

 private:
  ReplicaLogs* logs_ = nullptr;
};

const RegisterCheck<CommitNumberNeverHigher> commit_number_never_higher_check({
    .name = "commit_number_never_higher_than_op_number",
    .summary = "A replica's log holds the committed operations up to its commit-number.",
    .source = "Vanlightly, vsr-tlaplus, CommitNumberNeverHigherThanOpNumber",
    .rank = 340,
});

}  // namespace
}  // namespace ballast
