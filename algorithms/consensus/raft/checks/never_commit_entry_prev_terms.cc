#include "algorithms/consensus/raft/checks/leaders.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/node_logs.h"

namespace ballast {
namespace {

// Section 5.4.2. Figure 8 needs several elections to lose an entry; this check objects in the step
// that makes the mistake.
class NeverCommitEntryPrevTerms final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    leaders_ = to.tracker<Leaders>();
    logs_ = to.tracker<NodeLogs>();
    to.subscribe<Committed>(this);
  }

  void on(const Committed& committed, const StatedFact& heard) {
    if (const Term leads = leaders_->term_of(heard)) check(leads, committed, heard);
  }

 private:
  [[gnu::noinline]] void check(Term leads, const Committed& committed, const StatedFact& heard) {
    const Term term = logs_->stated_term(heard.node, committed.index);
    if (!term || term == leads) return;
    raise(heard, Sentence("{}, leader of term {}, committed entry {} of term {} at {}, and no "
                          "entry of its own term with it",
                          heard.node, leads, committed.index, entry_term(term), heard.at));
  }

  Leaders* leaders_ = nullptr;
  NodeLogs* logs_ = nullptr;
};

const RegisterCheck<NeverCommitEntryPrevTerms> never_commit_entry_prev_terms_check({
    .name = "never_commit_entry_prev_terms",
    .summary = "A leader's commit index moves to entries of its own term only.",
    .source = "CCF, ccfraft.tla, NeverCommitEntryPrevTermsProp",
    .rank = 160,
});

}  // namespace
}  // namespace ballast
