#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/node_logs.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Section 5.2. Only the leader's own log counts. A leader with a slow disk sends entries while its
// fact Elected still waits for the flush, so its followers may hold entries of the new term first.
class CandidateTermNotInLog final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.tracker<NodeLogs, Appended>();  // an entry that continues its term is not notable
    to.subscribe<Elected>(this);
    to.subscribe_notable<Appended>(this);
  }

  void on(const Appended& appended, const StatedFact& heard) {
    Seen& latest = latest_[heard.node];
    if (appended.term > latest.term) latest = {appended.term, heard.event};
  }

  void on(const Elected& elected, const StatedFact& heard) {
    const Seen& latest = latest_[heard.node];
    if (latest.term < elected.term) return;
    raise(heard,
          Sentence("{} was elected in term {} at {}, and had held an entry of term {} before",
                   heard.node, elected.term, heard.at, entry_term(latest.term)),
          {latest.event});
  }

 private:
  struct Seen {
    Term term;
    EventId event;
  };
  PerNode<Seen> latest_;  // the highest term of any entry that the node has held
};

const RegisterCheck<CandidateTermNotInLog> candidate_term_not_in_log_check({
    .name = "candidate_term_not_in_log",
    .summary = "A newly elected leader has never held an entry of its own term.",
    .source = "CCF, ccfraft.tla, CandidateTermNotInLogInv",
    .rank = 190,
});

}  // namespace
}  // namespace ballast
