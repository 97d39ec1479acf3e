#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Keeps only the vote of each node's highest term. A later vote in a lower term violates
// term_monotonic.
class VoteOncePerTerm final : public Checker {
 public:
  void subscribe(Subscriptions& to) override { to.subscribe<VoteGranted>(this); }

  void on(const VoteGranted& granted, const StatedFact& heard) {
    Vote& vote = votes_[heard.node];
    if (granted.term > vote.term || vote.event == EventId{}) {
      vote = {granted.term, granted.candidate, heard.event, heard.at, heard.incarnation};
    } else if (granted.term == vote.term && granted.candidate != vote.candidate) {
      const char* restarted = heard.incarnation == vote.incarnation ? "" : ", after a restart,";
      raise(heard,
            Sentence("{} voted twice in term {}: for {} at {} and{} for {} at {}", heard.node,
                     granted.term, vote.candidate, vote.at, restarted, granted.candidate, heard.at),
            {vote.event});
    }
  }

 private:
  struct Vote {
    Term term;
    NodeId candidate;
    EventId event;
    Time at;
    Incarnation incarnation;
  };
  PerNode<Vote> votes_;
};

const RegisterCheck<VoteOncePerTerm> vote_once_per_term_check({
    .name = "vote_once_per_term",
    .summary = "A node votes for one candidate in a term, across restarts too.",
    .source = "Ongaro and Ousterhout 2014, section 5.2",
    .rank = 120,
});

}  // namespace
}  // namespace ballast
