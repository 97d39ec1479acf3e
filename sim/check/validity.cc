#include "sim/check/first_decisions.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/proposals.h"

namespace ballast {
namespace {

class Validity final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    proposals_ = to.tracker<Proposals>();
    to.tracker<FirstDecisions>();  // a repeated decision needs no second lookup
    to.subscribe_notable<Decided>(this);
  }

  void on(const Decided& decided, const StatedFact& heard) {
    if (proposals_->contains(decided.value)) return;
    raise(heard, Sentence("{} decided {} for slot {} at {}, which nobody had proposed", heard.node,
                          decided.value, decided.slot, heard.at));
  }

 private:
  Proposals* proposals_ = nullptr;
};

const RegisterCheck<Validity> validity_check({
    .name = "validity",
    .summary = "Only a value that was proposed is decided.",
    .source = "Lamport, \"Paxos Made Simple\", 2001, section 2.1; Nontriviality",
    .rank = 20,
});

}  // namespace
}  // namespace ballast
