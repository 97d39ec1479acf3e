#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/proposals.h"

namespace ballast {
namespace {

class Nontriviality final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    proposals_ = to.tracker<Proposals>();
    to.subscribe<InstanceCommitted>(this);
  }

  void on(const InstanceCommitted& committed, const StatedFact& heard) {
    const bool is_no_op = !committed.value;
    if (is_no_op || proposals_->contains(committed.value)) return;
    raise(heard, Sentence("{} committed {} in {} at {}, which nobody had proposed", heard.node,
                          committed.value, committed.instance, heard.at));
  }

 private:
  Proposals* proposals_ = nullptr;
};

// Any command that a replica commits was proposed by a client (Moraru, Andersen and Kaminsky 2013,
// section 4.2).
const ExtendCheck<Nontriviality> nontriviality_check("validity", "epaxos");

}  // namespace
}  // namespace ballast
