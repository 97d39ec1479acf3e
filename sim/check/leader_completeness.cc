#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/committed_log.h"
#include "sim/protocol/checking/node_logs.h"

namespace ballast {
namespace {

// "If a log entry is committed in a given term, then that entry will be present in the logs of the
// leaders for all higher-numbered terms" (Raft, 5.4).
class LeaderCompleteness final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    logs_ = to.tracker<NodeLogs>();
    commitments_ = to.tracker<Commitments>();
    to.subscribe<Elected, Truncated, SnapshotInstalled>(this);
    to.subscribe_notable<Appended, Committed>(this);
  }

  void on(const Elected& elected, const StatedFact& heard) {
    const Leader leader{elected.term, heard.node, heard.event, true};
    if (leader.term > latest_.term) latest_ = leader;
    check(leader, heard);
  }

  // A commitment of an earlier term may come to light after the election. If the leader's log has
  // only grown since then, an entry that it lacks now was also missing at the election.
  void on(const Committed&, const StatedFact& heard) {
    if (commitments_->grew() && latest_.log_only_grew) check(latest_, heard);
  }

  void on(const Appended&, const StatedFact& heard) {
    if (logs_->change().first_removed) rewritten(heard.node);
  }
  void on(const Truncated&, const StatedFact& heard) { rewritten(heard.node); }
  void on(const SnapshotInstalled&, const StatedFact& heard) { rewritten(heard.node); }

 private:
  struct Leader {
    Term term;
    NodeId node;
    EventId elected_in;
    bool log_only_grew = false;  // since the election
  };

  void rewritten(NodeId node) {
    if (node == latest_.node) latest_.log_only_grew = false;
  }

  void check(const Leader& leader, const StatedFact& heard) {
    const CommittedLog::Mark* mark = commitments_->known().before(leader.term);
    if (mark == nullptr) return;
    const ShadowLog& committed = commitments_->known().log();
    const ShadowLog& log = logs_->of(leader.node);
    // By log matching, comparing the last committed entry is enough.
    if (log.term_at(mark->index) == committed.term_at(mark->index)) return;
    const LogIndex missing = log.first_difference(committed, mark->index);
    const Term other = log.term_at(missing);
    const Sentence instead = other ? Sentence("holds an entry of term {} there", entry_term(other))
                                   : Sentence("ends at entry {}", log.last_index());
    raise(heard,
          Sentence("{}, leader of term {}, lacks entry {} of term {}, which was committed in term "
                   "{} ({} at {}): its log {}",
                   leader.node, leader.term, missing, entry_term(committed.term_at(missing)),
                   mark->term, mark->node, mark->at, instead),
          {heard.event == mark->event ? leader.elected_in : mark->event});
  }

  NodeLogs* logs_ = nullptr;
  Commitments* commitments_ = nullptr;
  Leader latest_;  // of the highest term so far
};

const RegisterCheck<LeaderCompleteness> leader_completeness_check({
    .name = "leader_completeness",
    .summary = "An entry committed in a term is in the logs of the leaders of all higher terms.",
    .source = "Ongaro and Ousterhout 2014, Figure 3",
    .rank = 80,
});

}  // namespace
}  // namespace ballast
