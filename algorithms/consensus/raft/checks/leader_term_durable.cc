#include <algorithm>
#include <map>
#include <type_traits>
#include <vector>

#include "sim/protocol/checking/checker.h"
#include "sim/protocol/checking/node_logs.h"
#include "sim/protocol/checking/per_node.h"

namespace ballast {
namespace {

// Figure 2: currentTerm is persistent. A leader that loses its term in a crash can win that term
// again, and create other entries with the same indexes. That needs several coincidences; this
// check objects as soon as a follower holds an entry of such a term.
class LeaderTermDurable final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.tracker<NodeLogs, Appended>();  // the first entry of a term is notable
    to.subscribe<TermStarted, VoteGranted, Elected>(this);
    to.subscribe_notable<Appended>(this);
  }

  // A fact is heard only when the records before it are durable, and so is the term that it names.
  template <class F>
  void on(const F& fact, const StatedFact& heard) {
    durable_[heard.node] = std::max(durable_[heard.node], fact.term);
    if constexpr (std::is_same_v<F, VoteGranted>) {
      if (fact.candidate != heard.node) votes_[fact.term].push_back({fact.candidate, heard.event});
    }
  }

  // The leader may not be known yet, so any candidate that another node has voted for will do.
  void on(const Appended& appended, const StatedFact& heard) {
    const auto votes = votes_.find(appended.term);
    if (votes == votes_.end()) return;  // a single voter
    decided();
    for (const Vote& vote : votes->second) {
      if (durable_[vote.candidate] >= appended.term) return;
    }
    const Vote& vote = votes->second.back();
    raise(heard,
          Sentence("{} appended entry {} of term {} at {}, but the disk of the candidate {} still "
                   "has term {}",
                   heard.node, appended.index, appended.term, heard.at, vote.candidate,
                   durable_[vote.candidate]),
          {vote.event});
  }

 private:
  struct Vote {
    NodeId candidate;
    EventId event;
  };

  PerNode<Term> durable_;
  std::map<Term, std::vector<Vote>> votes_;
};

const RegisterCheck<LeaderTermDurable> leader_term_durable_check({
    .name = "leader_term_durable",
    .summary = "No log holds an entry of a term before that term is on its leader's disk.",
    .source = "Ongaro and Ousterhout 2014, Figure 2, persistent state; sofa-jraft PR 1245",
    .rank = 195,
    .counts_decisions = true,
});

}  // namespace
}  // namespace ballast
