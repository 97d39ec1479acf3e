#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/committed_log.h"

namespace ballast {
namespace {

// The commit index "increases monotonically" (Raft, Figure 2), but is volatile.
class CommitMonotonic final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    commitments_ = to.tracker<Commitments, Committed>();
    to.subscribe_notable<Committed>(this);
  }

  void on(const Committed& committed, const StatedFact& heard) {
    if (const auto* before = commitments_->fell_from()) report(*before, committed, heard);
  }

 private:
  [[gnu::cold]] void report(const Commitments::Latest& before, const Committed& committed,
                            const StatedFact& heard) const {
    raise(heard,
          Sentence("the commit index of {} fell from {} (at {}) to {} (at {})", heard.node,
                   before.index, before.at, committed.index, heard.at),
          {before.event});
  }

  Commitments* commitments_ = nullptr;
};

const RegisterCheck<CommitMonotonic> commit_monotonic_check({
    .name = "commit_monotonic",
    .summary = "A node's commit index never decreases while it is up.",
    .source = "Ongaro and Ousterhout 2014, Figure 2",
    .rank = 110,
});

}  // namespace
}  // namespace ballast
