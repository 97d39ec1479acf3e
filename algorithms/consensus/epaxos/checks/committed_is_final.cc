#include <vector>

#include "algorithms/consensus/epaxos/by_instance.h"
#include "algorithms/consensus/epaxos/facts.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

class CommittedIsFinal final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<InstanceCommitted, InstanceAccepted>(this);
  }

  void on(const InstanceCommitted& f, const StatedFact& heard) {
    Known& known = known_[f.instance];
    if (known.commit.node && known.commit.ballot <= f.ballot) return;
    known.commit = {f.ballot, f.value, f.attributes, heard.event, heard.at, heard.node};
    for (const Action& vote : known.votes) judge(f.instance, known.commit, vote, heard);
  }

  void on(const InstanceAccepted& f, const StatedFact& heard) {
    Known& known = known_[f.instance];
    const Action vote{f.ballot, f.value, f.attributes, heard.event, heard.at, heard.node};
    if (known.commit.node) judge(f.instance, known.commit, vote, heard);
    for (const Action& before : known.votes) {
      if (before.ballot == vote.ballot && agree(before, vote)) return;
    }
    known.votes.push_back(vote);
  }

 private:
  // A commit or a vote.
  struct Action {
    Ballot ballot;
    ValueDigest value;
    std::uint64_t attributes = 0;
    EventId event;
    Time at;
    NodeId node;
  };
  struct Known {
    Action commit;  // of the lowest ballot; without a node if there is none
    std::vector<Action> votes;
  };

  static bool agree(const Action& a, const Action& b) {
    return a.value == b.value && a.attributes == b.attributes;
  }

  void judge(const Instance& instance, const Action& commit, const Action& vote,
             const StatedFact& heard) const {
    if (vote.ballot < commit.ballot || agree(commit, vote)) return;
    raise(heard,
          Sentence("{} committed {} for {}, but {} accepted {}", commit.node, claim(commit),
                   instance, vote.node, claim(vote)),
          {commit.event == heard.event ? vote.event : commit.event});
  }
  static Sentence claim(const Action& action) {
    return {"{} in ballot {} at {}", command_words(action.value, action.attributes), action.ballot,
            action.at};
  }

  ByInstance<Known> known_;
};

const RegisterCheck<CommittedIsFinal> committed_is_final_check({
    .name = "committed_is_final",
    .summary = "After a ballot commits a command, no replica accepts another in it or above it.",
    .source = "Lamport, \"Paxos Made Simple\", 2001, P2b, for each instance",
    .rank = 400,
});

}  // namespace
}  // namespace ballast
