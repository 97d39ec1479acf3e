#include "sim/check/first_decisions.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

// Holds over all times and all incarnations of the nodes.
class Agreement final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    decisions_ = to.tracker<FirstDecisions>();
    to.subscribe_notable<Decided>(this);
  }

  void on(const Decided& decided, const StatedFact& heard) {
    if (decisions_->conflicts()) report(decided, heard);
  }

 private:
  using Decision = FirstDecisions::Decision;

  [[gnu::cold]] void report(const Decided& decided, const StatedFact& heard) const {
    const Decision& first = decisions_->current();
    const Decision second{decided.value, heard.event, heard.at, heard.node, heard.incarnation};
    const bool same_node = first.node == second.node;
    raise(heard,
          Sentence("two values are decided for slot {}: {}, {}", decided.slot,
                   claim(first, same_node), claim(second, same_node)),
          {first.event});
  }

  static Sentence claim(const Decision& decision, bool with_incarnation) {
    Sentence words("{} decided {} at {}", decision.node, decision.value, decision.at);
    if (with_incarnation) words += Sentence(" in its incarnation {}", decision.incarnation);
    return words;
  }

  FirstDecisions* decisions_ = nullptr;
};

const RegisterCheck<Agreement> agreement_check({
    .name = "agreement",
    .summary = "No two nodes decide differently for one slot or instance.",
    .source = "Lamport, \"Paxos Made Simple\", 2001, section 2.1; Paxos/Consensus.tla, Consistency",
    .rank = 10,
});

}  // namespace
}  // namespace ballast
