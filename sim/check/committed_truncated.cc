#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/committed_log.h"
#include "sim/protocol/checking/node_logs.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

class CommittedTruncated final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    commitments_ = to.tracker<Commitments>();
    to.subscribe<TermStarted, Truncated, SnapshotInstalled>(this);
    to.subscribe_notable<Appended>(this);
  }

  void on(const TermStarted& started, const StatedFact& heard) {
    terms_[heard.node] = started.term;
  }
  void on(const Appended&, const StatedFact& heard) { check_removal(heard); }
  void on(const Truncated&, const StatedFact& heard) { check_removal(heard); }
  void on(const SnapshotInstalled&, const StatedFact& heard) { check_removal(heard); }

 private:
  // If any of the removed entries is committed, then so is the first of them.
  void check_removal(const StatedFact& heard) {
    const LogIndex first = logs_->change().first_removed;
    const Term term = logs_->change().removed_term;
    const CommittedLog& committed = commitments_->known();
    if (!term || term != committed.log().term_at(first)) return;
    // A node in a term before the commitment may obey a leader of that term, which does not know of
    // the commitment. Such a node was not part of the committing majority (Raft, 5.4).
    const CommittedLog::Mark* mark = committed.up_to(terms_[heard.node]);
    if (mark == nullptr || first > mark->index) return;
    raise(heard,
          Sentence("{} in term {} removed entry {} of term {} at {}, which was committed in term "
                   "{} ({} at {})",
                   heard.node, terms_[heard.node], first, entry_term(term), heard.at, mark->term,
                   mark->node, mark->at),
          {mark->event});
  }

  NodeLogs* logs_ = nullptr;
  Commitments* commitments_ = nullptr;
  PerNode<Term> terms_;
};

const RegisterCheck<CommittedTruncated> committed_truncated_check({
    .name = "committed_truncated",
    .summary = "No node removes an entry that is known to be committed.",
    .source = "Ongaro and Ousterhout 2014, Figure 2; CCF, CommittedLogAppendOnlyProp",
    .rank = 140,
});

}  // namespace
}  // namespace ballast
