#include <map>

#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

// "At most one leader can be elected in a given term" (Raft, 5.2).
class ElectionSafety final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<Elected>(this); }

  void on(const Elected& elected, const StatedFact& heard) {
    Election& first = elections_[elected.term];
    if (!first.leader) first = {heard.node, heard.at, heard.event};
    if (first.leader == heard.node) return;
    raise(heard,
          Sentence("two leaders in term {}: {} (elected at {}) and {} (elected at {})",
                   elected.term, first.leader, first.at, heard.node, heard.at),
          {first.event});
  }

 private:
  struct Election {
    NodeId leader;
    Time at;
    EventId event;
  };
  std::map<Term, Election> elections_;
};

const RegisterCheck<ElectionSafety> election_safety_check({
    .name = "election_safety",
    .summary = "At most one leader is elected in a term.",
    .source = "Ongaro and Ousterhout 2014, Figure 3; etcd, MoreThanOneLeaderInv",
    .rank = 50,
});

}  // namespace
}  // namespace ballast
