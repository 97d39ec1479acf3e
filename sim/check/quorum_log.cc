#include <vector>

#include "sim/check/voters.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/committed_log.h"
#include "sim/protocol/checking/node_logs.h"

namespace ballast {
namespace {

// When a node states that an entry is committed, a quorum of the voters that it knows holds the
// entry durably (Raft, 5.3).
class QuorumLog final : public Checker {
 public:
  explicit QuorumLog(const Group& group) : group_(group), voters_(group) {}

  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    commitments_ = to.tracker<Commitments>();
    to.subscribe<Committed, SnapshotInstalled, Reconfigured>(this);
  }

  void on(const Committed& committed, const StatedFact& heard) {
    if (committed.index > committed_) check(committed, heard);
  }
  void on(const SnapshotInstalled&, const StatedFact& heard) { voters_.hear(heard); }
  void on(const Reconfigured&, const StatedFact& heard) { voters_.hear(heard); }
  void crashed(NodeId node, Time /*at*/) override { voters_.forget(node); }

 private:
  // By log matching, counting the holders of the last committed entry is enough.
  [[gnu::noinline]] void check(const Committed& committed, const StatedFact& heard) {
    const Term term = commitments_->is_ahead_of_disk(committed, heard.node)
                          ? committed.term
                          : logs_->stated_term(heard.node, committed.index);
    if (by_majority() && voters_.counts_all(heard.node)) {
      std::size_t missing = majority(group_.nodes.size());
      for (const NodeId node : group_.nodes) {
        if (!has_entry(node, committed.index, term) || --missing > 0) continue;
        committed_ = committed.index;
        return;
      }
    }
    check_any_quorum(committed, term, heard);
  }

  [[gnu::noinline]] void check_any_quorum(const Committed& committed, Term term,
                                          const StatedFact& heard) {
    std::vector<NodeId> holders;
    std::vector<NodeId> others;
    for (const NodeId node : group_.nodes) {
      (has_entry(node, committed.index, term) ? holders : others).push_back(node);
    }
    const bool holds = voters_.is_quorum(Phase::two, holders, heard.node);
    // A follower's configuration may be one change behind the one by which the leader has counted.
    // So a follower is wrong only if a whole quorum of its voters lacks the entry (QuorumLogInv).
    // The leader's own fact is judged strictly when it arrives.
    const bool leads = commitments_->leads(heard.node, committed.term);
    const bool others_can = voters_.is_quorum(Phase::two, others, heard.node);
    if (!holds && !leads && by_majority() && !others_can) return;
    committed_ = committed.index;
    if (holds) return;
    raise(
        heard,
        Sentence(
            "{} stated entry {} of term {} to be committed at {}, but {} of {} nodes {} it on disk",
            heard.node, committed.index, entry_term(term), heard.at,
            holders.empty() ? "none" : Sentence("only {}", holders), group_.nodes.size(),
            holders.size() > 1 ? "have" : "has"));
  }

  bool has_entry(NodeId node, LogIndex index, Term term) const {
    return term && logs_->stated_term(node, index) == term;
  }
  bool by_majority() const { return std::holds_alternative<quorum::Majority>(group_.quorums); }

  Group group_;
  Voters voters_;
  NodeLogs* logs_ = nullptr;
  Commitments* commitments_ = nullptr;
  LogIndex committed_;  // judged up to here
};

const RegisterCheck<QuorumLog> quorum_log_check({
    .name = "quorum_log",
    .summary = "A committed entry is in the durable logs of a majority.",
    .source = "etcd, MCetcdraft.tla, QuorumLogInv",
    .rank = 150,
});

}  // namespace
}  // namespace ballast
