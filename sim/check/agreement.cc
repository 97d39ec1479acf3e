#include "sim/check/first_decisions.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

// Holds over all times and all lives of the nodes.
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
    const Decision second{decided.value, heard.event, heard.at, heard.node, heard.life};
    const bool same_node = first.node == second.node;
    raise(heard,
          Sentence("two values are decided for slot {}: {}, {}", decided.slot,
                   claim(first, same_node), claim(second, same_node)),
          {first.event});
  }

  static Sentence claim(const Decision& decision, bool with_life) {
    Sentence words("{} decided {} at {}", decision.node, decision.value, decision.at);
    if (with_life) words += Sentence(" in its life {}", decision.life);
    return words;
  }

  FirstDecisions* decisions_ = nullptr;
};

const RegisterCheck<Agreement> agreement_check({
    .name = "agreement",
    .summary = "No two nodes decide differently for one slot.",
    .source = "Lamport, \"Paxos Made Simple\", 2001, section 2.1; Paxos/Consensus.tla, Consistency",
    .rank = 10,
});

}  // namespace
}  // namespace ballast
