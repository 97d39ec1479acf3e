#include <vector>

#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/vote_tally.h"

namespace ballast {
namespace {

// On the slow path, a commit needs the votes of a majority in one ballot.
class DecidedByQuorum final : public Checker {
 public:
  explicit DecidedByQuorum(const Group& group) : quorum_(majority(group.nodes.size())) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<InstanceAccepted, InstanceCommitted>(this);
  }

  void on(const InstanceAccepted& accepted, const StatedFact& heard) {
    Known& known = instances_[accepted.instance];
    const VoteTally::Vote vote{heard.node, accepted.ballot, accepted.value, accepted.attributes,
                               heard.event};
    if (!known.tally.add(vote, alike_)) return;
    if (accepted.ballot == Ballot{}) known.slow_path = true;
    if (alike_.size() >= quorum_) known.tally.choose(vote);
  }

  void on(const InstanceCommitted& committed, const StatedFact& heard) {
    const Known& known = instances_[committed.instance];
    // The fast path commits in the first ballot, without any vote.
    if (committed.ballot == Ballot{} && !known.slow_path) return;
    if (known.tally.is_chosen(committed.value, committed.attributes)) return;
    raise(
        heard,
        Sentence("{} committed {} for {} at {}, but no quorum has accepted that in one ballot: {}",
                 heard.node, command_words(committed.value), committed.instance, heard.at,
                 known.tally.words()),
        known.tally.witnesses(heard.event));
  }

 private:
  struct Known {
    VoteTally tally;
    bool slow_path = false;  // a replica has voted in the first ballot
  };

  std::size_t quorum_;
  ByInstance<Known> instances_;
  std::vector<NodeId> alike_;  // scratch
};

const ExtendCheck<DecidedByQuorum> decided_by_quorum_check("decided_by_quorum", "epaxos");

}  // namespace
}  // namespace ballast
