#include <doctest/doctest.h>

#include "algorithms/consensus/viewstamped_replication/facts.h"
#include "tests/support/claims.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"

namespace ballast::state_matches_facts_test {
namespace {

constexpr NodeId n1{1};
constexpr NodeId n2{2};
const Group pair{"server", {n1, n2}};

// A voter of Raft in term 2, with three entries of which two are committed.
ReportedState voter() {
  ReportedState held;
  held.term = {2};
  held.voted_for = n2;
  held.last_index = {3};
  held.commit_index = {2};
  return held;
}

void tell_voter(Claims& claims) {
  claims.state(n1, TermStarted{{2}});
  claims.state(n1, VoteGranted{{2}, n2});
  for (const std::uint64_t index : {1u, 2u, 3u}) claims.state(n1, Appended{{index}, {2}, {index}});
  claims.state(n1, Committed{{2}, {2}});
}

}  // namespace

TEST_CASE("state matches facts: a node changes its state without a fact") {
  Claims claims("state_matches_facts", pair);
  tell_voter(claims);
  claims.hold(n1, voter());
  REQUIRE(claims.accepted());
  ReportedState held = voter();
  SUBCASE("its term") {
    held.term = {3};
    claims.hold(n1, held);
    CHECK(claims.violation().code == "while_running");
    CHECK(claims.figures() == "n1: holds 3 at 0.006, stated 2 at 0.001");
    check_golden("algorithms/consensus/unstated_term", claims.violation().sentence.text());
    CHECK(claims.violation().witnesses == std::vector<EventId>{{1}, {6}});
  }
  SUBCASE("its vote") {
    held.voted_for = {};
    claims.hold(n1, held);
    CHECK(claims.violation().code == "while_running");
    CHECK(claims.figures() == "n1: none in term 2 at 0.006, n2 in term 2 at 0.002");
    check_golden("algorithms/consensus/unstated_vote", claims.violation().sentence.text());
  }
  SUBCASE("its log") { held.last_index = {2}; }
  SUBCASE("its commit index") { held.commit_index = {3}; }
  SUBCASE("its leadership") { held.leads = true; }
  claims.hold(n1, held);
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("state matches facts: the state after a restart") {
  Claims claims("state_matches_facts", pair);
  tell_voter(claims);
  claims.state(n1, Elected{{2}});
  SUBCASE("the commit index and the leadership are volatile") {
    claims.crash(n1);
    ReportedState held = voter();
    held.commit_index = {};
    claims.hold(n1, held);
    CHECK(claims.accepted());
  }
  SUBCASE("what a snapshot stands for stays committed") {
    claims.state(n1, SnapshotTaken{{1}, {2}, 0});
    claims.crash(n1);
    ReportedState held = voter();
    held.commit_index = {1};
    claims.hold(n1, held);
    CHECK(claims.accepted());
  }
  SUBCASE("the vote is durable") {
    claims.crash(n1);
    ReportedState held = voter();
    held.commit_index = {};
    held.voted_for = {};
    claims.hold(n1, held);
    CHECK(claims.violation().code == "after_restart");
    CHECK(claims.figures() == "n1: none in term 2 at 0.007, n2 in term 2 at 0.002");
    check_golden("algorithms/consensus/vote_lost_in_restart", claims.violation().sentence.text());
  }
}

TEST_CASE("state matches facts: acceptors") {
  Claims claims("state_matches_facts", pair);
  claims.state(n1, Promised{{1, n1}, {}, {}});
  claims.state(n1, Accepted{{1, n1}, {5}});
  claims.state(n1, Promised{{2, n2}, {1, n1}, {5}});
  ReportedState held;
  held.promised = {2, n2};
  held.accepted = {1, n1};
  held.value = {5};
  claims.crash(n1);
  claims.hold(n1, held);
  REQUIRE(claims.accepted());
  SUBCASE("a promise") { held.promised = {1, n1}; }
  SUBCASE("a vote") { held.accepted = {}; }
  SUBCASE("a value") { held.value = {6}; }
  claims.hold(n1, held);
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("state matches facts: a replica of Viewstamped Replication restarts with nothing") {
  Claims claims("state_matches_facts", pair);
  claims.state(n1, ViewEntered{{1}, true});
  claims.state(n1, Logged{{1}, {5}, {1}});
  claims.crash(n1);
  claims.hold(n1, {});
  CHECK(claims.accepted());
}

}  // namespace ballast::state_matches_facts_test
