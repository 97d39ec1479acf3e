// An invariant that looks right and is false: etcd's MCetcdraft.tla keeps it under the name
// VotesGrantedInv, to show that it is. "Votes are only ever granted to servers with logs that are
// at least as up to date": so what a voter knows to be committed should be in the log of the
// candidate that it votes for, as long as both are in that term. It is true when the vote is
// granted. But the candidate may lose, and its voter then learns of a commitment of the term's
// leader that the loser knows nothing of. A check that held algorithms to it would accuse correct
// ones, and must not be among the checks.
#include <doctest/doctest.h>

#include "algorithms/consensus/raft/raft.h"
#include "tests/support/cluster.h"

namespace false_invariant_test {

using namespace ballast;

TEST_CASE("VotesGrantedInv is false of correct Raft, and no check") {
  constexpr NodeId winner{1}, n2{2}, n3{3}, voter{4}, loser{5};
  Cluster<Raft> group(5);
  group.fire(winner, raft::Timer::election);
  group.fire(loser, raft::Timer::election);
  group.deliver(loser, voter);
  group.isolate(loser);
  group.settle({winner, n2, n3, voter});
  group.fire(winner, raft::Timer::heartbeat);
  group.settle({winner, n2, n3, voter});

  REQUIRE(group.state(voter).voted_for == loser);
  REQUIRE(group.state(voter).term == group.state(loser).term);
  CHECK(group.state(loser).last_index < group.state(voter).commit_index);
  CHECK(group.broken() == "");
}

}  // namespace false_invariant_test
