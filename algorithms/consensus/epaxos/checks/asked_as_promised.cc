#include <algorithm>
#include <vector>

#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

// Phase 2a of Paxos, for each instance. The leader of a ballot is the first replica to accept in
// it, and joining a ballot is a promise.
class AskedAsPromised final : public Checker {
 public:
  explicit AskedAsPromised(const Group& group) : group_(group) {}

  void subscribe(Subscriptions& to) override { to.subscribe<BallotJoined, InstanceAccepted>(this); }

  void on(const BallotJoined& joined, const StatedFact& heard) {
    join(instances_[joined.instance], heard.node, joined.ballot);
  }

  void on(const InstanceAccepted& accepted, const StatedFact& heard) {
    Known& known = instances_[accepted.instance];
    Replica& replica = join(known, heard.node, accepted.ballot);
    if (accepted.ballot > known.asked) {
      known.asked = accepted.ballot;
      judge(accepted, known, heard);
    }
    if (accepted.ballot < replica.vote.ballot) return;
    replica.vote = accepted;
    replica.voted_in = heard.event;
  }

 private:
  struct Replica {
    NodeId node;
    Ballot joined = {};          // the highest
    InstanceAccepted vote = {};  // of the highest ballot
    EventId voted_in = {};       // 0 if it has not voted
  };
  struct Known {
    std::vector<Replica> replicas;  // by ascending node
    Ballot asked;                   // the highest
  };

  static Replica& join(Known& known, NodeId node, const Ballot& ballot) {
    auto at = known.replicas.begin();
    while (at != known.replicas.end() && at->node < node) ++at;
    if (at == known.replicas.end() || at->node != node)
      at = known.replicas.insert(at, Replica{node});
    at->joined = std::max(at->joined, ballot);
    return *at;
  }

  void judge(const InstanceAccepted& asked, const Known& known, const StatedFact& heard) const {
    std::vector<NodeId> promised;
    const Replica* highest = nullptr;
    const Replica* agreeing = nullptr;  // with the highest vote for the same command
    for (const Replica& each : known.replicas) {
      if (each.joined < asked.ballot) continue;
      promised.push_back(each.node);
      if (!each.voted_in) continue;
      if (highest == nullptr || each.vote.ballot > highest->vote.ballot) highest = &each;
      if (!agree(each.vote, asked)) continue;
      if (agreeing == nullptr || each.vote.ballot > agreeing->vote.ballot) agreeing = &each;
    }
    if (highest == nullptr) return;
    // The largest set of reports in which the highest vote, if any, is for this command.
    std::vector<NodeId> allowing;
    for (const Replica& each : known.replicas) {
      if (each.joined < asked.ballot) continue;
      const bool outvoted = agreeing != nullptr && each.vote.ballot < agreeing->vote.ballot;
      if (!each.voted_in || outvoted || agree(each.vote, asked)) allowing.push_back(each.node);
    }
    if (group_.is_quorum(Phase::one, allowing)) return;
    raise(heard,
          Sentence("{} accepted {} for {} in ballot {} at {}, but what {} promised does not allow "
                   "it: {} had accepted {} in ballot {}",
                   heard.node, command_words(asked.value, asked.attributes), asked.instance,
                   asked.ballot, heard.at, promised, highest->node,
                   command_words(highest->vote.value, highest->vote.attributes),
                   highest->vote.ballot),
          {highest->voted_in});
  }

  static bool agree(const InstanceAccepted& a, const InstanceAccepted& b) {
    return a.value == b.value && a.attributes == b.attributes;
  }

  Group group_;
  ByInstance<Known> instances_;
};

const ExtendCheck<AskedAsPromised> asked_as_promised_check("asked_as_promised", "epaxos");

}  // namespace
}  // namespace ballast
