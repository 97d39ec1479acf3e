// An invariant that looks right and is false: etcd's MCetcdraft.tla keeps it under the name
// VotesGrantedInv, to show that it is. "Votes are only ever granted to servers with logs that are
// at least as up to date": so what a voter knows to be committed should be in the log of the
// candidate that it votes for, as long as both are in that term. It is true when the vote is
// granted. But the candidate may lose, and its voter then learns of a commitment of the term's
// leader that the loser knows nothing of. A check that held algorithms to it would accuse correct
// ones, and must not be among the checks.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "algorithms/consensus/raft/raft.h"
#include "tests/support/ordeal.h"

namespace false_invariant_test {

using namespace ballast;

namespace {

class VotesGranted final : public Checker {
 public:
  void subscribe(Subscriptions& to) override {
    to.subscribe<TermStarted, VoteGranted, Appended, Truncated, Committed>(this);
  }

  void on(const Fact&, const StatedFact& heard) {
    Node& node = nodes_[heard.node];
    if (const auto* started = heard.fact->get_if<TermStarted>()) {
      node.term = started->term;
    } else if (const auto* vote = heard.fact->get_if<VoteGranted>()) {
      node.voted = *vote;
    } else if (const auto* appended = heard.fact->get_if<Appended>()) {
      node.last_index = appended->index;
    } else if (const auto* truncated = heard.fact->get_if<Truncated>()) {
      node.last_index = truncated->last_kept;
    } else if (const auto* committed = heard.fact->get_if<Committed>()) {
      node.committed = committed->index;
    }
    if (node.voted.term != node.term || node.voted.candidate == heard.node) return;
    const Node& candidate = nodes_[node.voted.candidate];
    if (candidate.term == node.term && candidate.last_index < node.committed) {
      raise(heard, "a voter knows of more than its candidate holds");
    }
  }

 private:
  struct Node {
    Term term;
    VoteGranted voted;
    LogIndex last_index;
    LogIndex committed;
  };
  std::map<NodeId, Node> nodes_;
};

Request some_request(std::uint64_t number, Stream& random) {
  return {{NodeId{99}, 1, number},
          {Operation::write, random.below(3), static_cast<std::int64_t>(number), 0, 0}};
}

Ordeal<Raft>::Settings settings(std::uint64_t seed) {
  Ordeal<Raft>::Settings all;
  all.seed = seed;
  all.nodes = 5;
  all.checkers = {
      CheckInfo{.name = "votes_granted", .summary = "", .factory = &factory_of<VotesGranted>}};
  all.request = some_request;
  return all;
}

}  // namespace

TEST_CASE("VotesGrantedInv is false of correct Raft, and no check") {
  CHECK(first_broken<Raft>(settings, 2'000'000) == "votes_granted");
  CHECK(std::none_of(checks().begin(), checks().end(), [](const CheckInfo& check) {
    return check.name == "votes_granted" || check.name == "votes_granted_inv";
  }));
}

}  // namespace false_invariant_test
