#include <doctest/doctest.h>

#include "algorithms/consensus/viewstamped_replication/facts.h"
#include "tests/support/claims.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"

namespace ballast::elected_by_quorum_test {
namespace {

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};
constexpr NodeId n4{4};
const Group trio{"server", {n1, n2, n3}};
const Group quartet{"server", {n1, n2, n3, n4}};

}  // namespace

TEST_CASE("elected by quorum: only votes for the leader in its own term count") {
  Claims claims("elected_by_quorum", trio);
  claims.state(n1, VoteGranted{{1}, n1});
  claims.state(n2, VoteGranted{{1}, n1});
  claims.state(n1, VoteGranted{{2}, n1});
  SUBCASE("not of an earlier term") {
    claims.state(n1, Elected{{2}});
    CHECK(claims.figures() == "n1: term 2 at 0.004, voters n1");
    check_golden("algorithms/consensus/elected_without_quorum", claims.violation().sentence.text());
    CHECK(claims.violation().witnesses == std::vector<EventId>{{3}, {4}});
  }
  SUBCASE("not those that another candidate got") {
    claims.state(n3, VoteGranted{{2}, n3});
    claims.state(n2, VoteGranted{{2}, n3});
    claims.state(n1, Elected{{2}});
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("one more is enough") {
    claims.state(n3, VoteGranted{{2}, n1});
    claims.state(n1, Elected{{2}});
    CHECK(claims.accepted());
  }
}

TEST_CASE("elected by quorum: only the voters that the leader knows count") {
  Claims claims("elected_by_quorum", quartet);
  claims.state(n1, Reconfigured{{5}, 0b0111, 0, 0b1000});
  for (const NodeId node : {n1, n4}) claims.state(node, VoteGranted{{1}, n1});
  SUBCASE("a learner does not count") {
    claims.state(n1, Elected{{1}});
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("two of three are a quorum") {
    claims.state(n2, VoteGranted{{1}, n1});
    claims.state(n1, Elected{{1}});
    CHECK(claims.accepted());
  }
}

TEST_CASE("elected by quorum: promises of Multi-Paxos, and views") {
  SUBCASE("promises") {
    Claims claims("elected_by_quorum", trio);
    claims.state(n1, Promised{{4, n1}, {}, {}});
    claims.state(n2, Promised{{5, n2}, {}, {}});
    claims.state(n1, Elected{{4}});
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("promises of a ballot that names no proposer") {
    Claims claims("elected_by_quorum", trio);
    for (const NodeId node : {n1, n2}) claims.state(node, Promised{{4, {}}, {}, {}});
    claims.state(n1, Elected{{4}});
    CHECK(claims.accepted());
  }
  SUBCASE("views: the first view needs no votes") {
    Claims claims("elected_by_quorum", trio);
    claims.state(n1, ViewEntered{{1}, true});
    claims.state(n1, Elected{{1}});
    for (const NodeId node : {n2, n3}) claims.state(node, ViewChangeBegun{{2}});
    claims.state(n2, Elected{{2}});
    CHECK(claims.accepted());
    claims.state(n3, ViewChangeBegun{{3}});
    claims.state(n3, Elected{{3}});
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("an algorithm that states no votes is left alone") {
    Claims claims("elected_by_quorum", trio);
    claims.state(n1, Elected{{4}});
    CHECK(claims.accepted());
  }
}

}  // namespace ballast::elected_by_quorum_test
