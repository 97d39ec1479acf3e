#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Holds across all incarnations of a node (Raft, 5.1).
class TermMonotonic final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<TermStarted, Campaigned, VoteGranted, Elected, Committed>(this);
  }

  // Each of these facts carries the current term of its node.
  template <class F>
  void on(const F& fact, const StatedFact& heard) {
    if (fact.term != highest_[heard.node].term) changed(fact.term, heard);
  }

 private:
  struct Highest {
    Term term;
    EventId event;
    Time at;
    Incarnation incarnation;
  };

  [[gnu::noinline]] void changed(Term term, const StatedFact& heard) {
    Highest& highest = highest_[heard.node];
    if (term > highest.term) {
      highest = {term, heard.event, heard.at, heard.incarnation};
      return;
    }
    const Sentence incarnation = heard.incarnation == highest.incarnation
                                     ? ""
                                     : Sentence(" of its incarnation {}", highest.incarnation);
    raise(heard,
          Sentence("{} was in term {} at {}{}, and is in term {} at {}", heard.node, highest.term,
                   highest.at, incarnation, term, heard.at),
          {highest.event});
  }

  PerNode<Highest> highest_;
};

const RegisterCheck<TermMonotonic> term_monotonic_check({
    .name = "term_monotonic",
    .summary = "A node's current term never decreases.",
    .source = "Ongaro and Ousterhout 2014, Figure 2; CCF, MonotonicTermProp",
    .rank = 100,
});

}  // namespace
}  // namespace ballast
