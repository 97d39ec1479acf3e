#include <utility>

#include "algorithms/consensus/raft/checks/leaders.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/committed_log.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Dissertation, section 4.1.
class MaxOneReconfiguration final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    leaders_ = to.tracker<Leaders>();
    commitments_ = to.tracker<Commitments, Committed>();
    to.subscribe<Reconfigured, SnapshotInstalled>(this);
  }

  void on(const Reconfigured& reconfigured, const StatedFact& heard) {
    const LogIndex before = std::exchange(latest_[heard.node], reconfigured.index);
    // Only a leader begins a change. It has stated those of earlier leaders before its election.
    if (!leaders_->term_of(heard) || reconfigured.index <= before) return;
    if (before <= commitments_->commit_index(heard.node)) return;
    raise(heard, Sentence("{} began another change of the configuration, entry {}, at {}, while "
                          "entry {}, which changes it too, was not committed",
                          heard.node, reconfigured.index, heard.at, before));
  }

  // After a snapshot or a restart the node states its configuration again: the entry that changed
  // it may be gone.
  void on(const SnapshotInstalled&, const StatedFact& heard) { latest_[heard.node] = {}; }
  void crashed(NodeId node, Time /*at*/) override { latest_[node] = {}; }

 private:
  Leaders* leaders_ = nullptr;
  Commitments* commitments_ = nullptr;
  PerNode<LogIndex> latest_;  // the last configuration entry
};

const RegisterCheck<MaxOneReconfiguration> max_one_reconfiguration_check({
    .name = "max_one_reconfiguration",
    .summary = "A leader begins no change of the configuration before the last one is committed.",
    .source = "Vanlightly, raft-tlaplus, MaxOneReconfigurationAtATime",
    .rank = 170,
});

}  // namespace
}  // namespace ballast
