#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "sim/check/voters.h"
#include "sim/protocol/checking/checker.h"

namespace ballast {
namespace {

// A vote is a VoteGranted, or a promise of the leader's ballot. The quorum is one of the voters
// that the elected node knows.
class ElectedByQuorum final : public Checker {
 public:
  explicit ElectedByQuorum(const Group& group) : voters_(group) {}

  void subscribe(Subscriptions& to) override {
    to.subscribe<VoteGranted, Promised, Elected>(this);
    const FactSet membership = Voters::interests();
    for (const FactKind* kind : fact_kinds()) {
      if (membership.contains(*kind)) to.subscribe(this, *kind);
    }
  }

  void on(const VoteGranted& granted, const StatedFact& heard) {
    votes_[{granted.term, granted.candidate}].try_emplace(heard.node, heard.event);
  }
  void on(const Promised& promised, const StatedFact& heard) {
    votes_[{Term{promised.ballot.round}, promised.ballot.proposer}].try_emplace(heard.node,
                                                                                heard.event);
  }
  void on(const Fact& /*membership*/, const StatedFact& heard) { voters_.hear(heard); }
  void crashed(NodeId node, Time /*at*/) override { voters_.forget(node); }

  void on(const Elected& elected, const StatedFact& heard) {
    if (votes_.empty()) return;  // the algorithm elects in another way
    // A promise of a ballot without a proposer counts for every candidate of its round.
    std::map<NodeId, EventId> votes = votes_[{elected.term, heard.node}];
    for (const auto& [voter, event] : votes_[{elected.term, NodeId{}}]) {
      votes.try_emplace(voter, event);
    }
    std::vector<NodeId> voters;
    std::vector<EventId> witnesses;
    for (const auto& [voter, event] : votes) {
      voters.push_back(voter);
      if (event != heard.event) witnesses.push_back(event);
    }
    if (voters_.is_quorum(Phase::one, voters, heard.node)) return;
    std::stable_sort(witnesses.begin(), witnesses.end());
    raise(heard,
          Sentence("{} became leader of term {} at {}, but {} voted for it in that term, which is "
                   "no quorum",
                   heard.node, elected.term, heard.at,
                   voters.empty() ? "nobody" : Sentence("only {}", voters)),
          witnesses);
  }

 private:
  Voters voters_;
  std::map<std::pair<Term, NodeId>, std::map<NodeId, EventId>> votes_;  // by candidacy and voter
};

const RegisterCheck<ElectedByQuorum> elected_by_quorum_check({
    .name = "elected_by_quorum",
    .summary = "A leader is elected by a quorum of votes of its own term.",
    .source = "Ongaro and Ousterhout 2014, section 5.2; etcd, etcdraft.tla, BecomeLeader",
    .rank = 130,
});

}  // namespace
}  // namespace ballast
