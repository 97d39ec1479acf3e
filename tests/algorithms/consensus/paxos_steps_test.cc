// The conditions that published specifications of Paxos set for each step.
#include <doctest/doctest.h>

#include "algorithms/consensus/epaxos/facts.h"
#include "tests/support/claims.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"
#include "tests/support/sentences.h"

namespace ballast::paxos_steps_test {
namespace {

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};
constexpr NodeId n4{4};
constexpr NodeId n5{5};
const Group three{"server", {n1, n2, n3}};
const Group four{"server", {n1, n2, n3, n4}};
const Group five{"server", {n1, n2, n3, n4, n5}};

constexpr Ballot b1{1, n1};
constexpr Ballot b2{2, n2};
constexpr Ballot b3{3, n3};

Promised promise(Ballot b) { return {b, {}, {}}; }
AcceptAsked ask(Ballot b, std::uint64_t value) { return {b, {value}}; }
Accepted accept(Ballot b, std::uint64_t value) { return {b, {value}}; }

}  // namespace

// --- Phase 1b ------------------------------------------------------------------------------------

TEST_CASE("promise reports vote: the highest ballot and its value") {
  Claims claims("promise_reports_vote", three);
  claims.state(n1, promise(b1));
  claims.state(n1, accept(b1, 5));
  claims.state(n1, Promised{b2, b1, {5}});
  claims.state(n1, accept(b2, 7));
  claims.crash(n1);
  claims.state(n2, promise(b3));
  REQUIRE(claims.accepted());
  SUBCASE("as it was cast") {
    claims.state(n1, Promised{b3, b2, {7}});
    CHECK(claims.accepted());
  }
  SUBCASE("reporting no vote is a violation") {
    claims.state(n1, promise(b3));
    CHECK(claims.figures() == "n1: promise 3.n3 at 0.006, vote 7 in 2.n2 at 0.004");
    CHECK(claims.violation().witnesses == std::vector<EventId>{{4}, {6}});
  }
  SUBCASE("reporting another vote is a violation") {
    const Promised wrong[] = {{b3, b1, {5}}, {b3, b1, {7}}, {b3, b2, {5}}};
    for (const Promised& each : wrong) {
      Claims of_this("promise_reports_vote", three);
      of_this.state(n1, accept(b1, 5));
      of_this.state(n1, accept(b2, 7));
      of_this.state(n1, each);
      CHECK_FALSE(of_this.accepted());
    }
  }
}

// --- Phase 2a ------------------------------------------------------------------------------------

TEST_CASE("asked as promised: the value of the highest vote that the promises report") {
  Claims claims("asked_as_promised", three);
  for (const NodeId node : {n1, n2}) claims.state(node, promise(b1));
  claims.state(n1, ask(b1, 5));
  claims.state(n1, accept(b1, 5));
  // n3 alone has promised what keeps 5 from being chosen. The proposer of ballot 3 does not know.
  claims.state(n3, promise(b2));
  for (const NodeId node : {n1, n2}) claims.state(node, promise(b3));
  REQUIRE(claims.accepted());
  SUBCASE("that value") { claims.state(n3, ask(b3, 5)); }
  SUBCASE("any value once a quorum reports none") {
    claims.state(n3, promise(b3));
    claims.state(n3, ask(b3, 9));
  }
  SUBCASE("no other") {
    claims.state(n3, ask(b3, 9));
    REQUIRE_FALSE(claims.accepted());
    CHECK(claims.violation().property == "asked_as_promised");
    CHECK(claims.figures() == "n3: 9 in 3.n3 at 0.008; promises n1, n2; n1: 5 in 1.n1");
    return;
  }
  CHECK(claims.accepted());
}

TEST_CASE("asked as promised: the highest ballot counts, not the first or the largest value") {
  for (const std::uint64_t value : {9u, 5u}) {
    CAPTURE(value);
    Claims claims("asked_as_promised", five);
    claims.state(n1, accept(b1, 9));
    claims.state(n2, accept(b2, 5));
    for (const NodeId node : {n1, n2, n3}) claims.state(node, promise(b3));
    claims.state(n3, ask(b3, value));
    CHECK(claims.accepted() == (value == 5));
  }
}

TEST_CASE("asked as promised: a ballot that is over is not checked by later votes") {
  Claims claims("asked_as_promised", three);
  for (const NodeId node : {n1, n2}) claims.state(node, promise(b1));
  for (const NodeId node : {n1, n2}) claims.state(node, promise(b2));
  claims.state(n2, ask(b2, 7));
  claims.state(n2, accept(b2, 7));
  claims.state(n1, ask(b1, 5));  // its disk was slow
  CHECK(claims.accepted());
}

TEST_CASE("asked as promised: each slot is checked separately, by its own voters") {
  Claims claims("asked_as_promised", five);
  claims.state(n1, VotersChanged{Slot{0}, 0b00111});
  claims.state(n1, VotersChanged{Slot{10}, 0b11111});
  for (const std::uint64_t slot : {9u, 10u}) {
    claims.state(n1, SlotAccepted{Slot{slot}, b1, {5}});
  }
  for (const NodeId node : {n1, n2, n3}) claims.state(node, promise(b2));
  claims.state(n2, SlotAsked{Slot{8}, b2, {7}});
  claims.state(n2, SlotAsked{Slot{9}, b2, {7}});
  CHECK(claims.accepted());  // n2 and n3 are a quorum there, and report nothing
  claims.state(n2, SlotAsked{Slot{10}, b2, {7}});
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("asked as promised: Figure 2 of Fast Paxos") {
  Claims claims("asked_as_promised", five);
  for (const NodeId node : five.nodes) claims.state(node, promise(b1));
  claims.state(n1, Prepared{b1});
  claims.state(n1, RoundOpened{b1, 4});
  for (const NodeId node : {n1, n2}) claims.state(node, accept(b1, 7));
  claims.state(n3, accept(b1, 8));
  claims.state(n4, accept(b1, 9));
  SUBCASE("of several values the one that may have been chosen") {
    for (const NodeId node : {n1, n2, n3}) claims.state(node, promise(b2));
    claims.state(n2, ask(b2, 8));
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("that one") {
    for (const NodeId node : {n1, n2, n3}) claims.state(node, promise(b2));
    claims.state(n2, ask(b2, 7));
    CHECK(claims.accepted());
  }
  SUBCASE("any, if none can have been") {
    for (const NodeId node : {n1, n3, n4}) claims.state(node, promise(b2));
    claims.state(n2, ask(b2, 6));
    CHECK(claims.accepted());
  }
  SUBCASE("a round is opened to any value only if no vote is reported") {
    for (const NodeId node : {n1, n2, n3}) claims.state(node, promise(b2));
    claims.state(n2, Prepared{b2});
    claims.state(n2, RoundOpened{b2, 4});
    CHECK_FALSE(claims.accepted());
  }
}

TEST_CASE("asked as promised: an instance of EPaxos") {
  const Instance instance{n1, 1};
  for (const std::uint64_t attributes : {3u, 4u}) {
    CAPTURE(attributes);
    Claims claims("asked_as_promised", three);
    claims.state(n1, InstanceAccepted{instance, {}, {5}, 3});
    for (const NodeId node : {n1, n2}) claims.state(node, BallotJoined{instance, b2});
    claims.state(n2, InstanceAccepted{instance, b2, {5}, attributes});
    CHECK(claims.accepted() == (attributes == 3));
  }
}

// --- Decisions -----------------------------------------------------------------------------------

TEST_CASE("decided by quorum: votes in two ballots choose nothing") {
  Claims claims("decided_by_quorum", three);
  claims.state(n1, Prepared{b1});
  claims.state(n1, accept(b1, 5));
  claims.state(n2, accept(b2, 5));
  SUBCASE("though they are for one value") {
    claims.state(n3, Decided{Slot{1}, {5}});
    CHECK(claims.figures() == "n3: 5 at 0.004; n1: 5 in 1.n1; n2: 5 in 2.n2");
    CHECK(claims.violation().witnesses == std::vector<EventId>{{2}, {3}, {4}});
  }
  SUBCASE("two votes in one ballot choose a value permanently") {
    claims.state(n1, accept(b2, 5));
    claims.state(n1, accept(b3, 5));
    claims.state(n3, Decided{Slot{1}, {5}});
    CHECK(claims.accepted());
    claims.state(n2, Decided{Slot{1}, {6}});
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("a vote that is stated twice counts once") {
    claims.state(n2, accept(b2, 5));
    claims.state(n3, Decided{Slot{1}, {5}});
    CHECK_FALSE(claims.accepted());
  }
}

TEST_CASE("decided by quorum: two of four are no quorum, and a fast round needs more") {
  Claims claims("decided_by_quorum", four);
  claims.state(n1, Prepared{b1});
  SUBCASE("half") {
    for (const NodeId node : {n1, n2}) claims.state(node, SlotAccepted{Slot{3}, b1, {5}});
  }
  SUBCASE("three in a fast round of four") {
    claims.state(n1, RoundOpened{b1, 4});
    for (const NodeId node : {n1, n2, n3}) claims.state(node, SlotAccepted{Slot{3}, b1, {5}});
  }
  claims.state(n1, Decided{Slot{3}, {5}});
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("decided by quorum: logs without ballots are left to their own checks") {
  Claims claims("decided_by_quorum", three);
  claims.state(n1, Decided{Slot{1}, {5}});
  CHECK(claims.accepted());
}

TEST_CASE("decided by quorum: the slow path of EPaxos, and not its fast path") {
  const Instance instance{n1, 1};
  Claims claims("decided_by_quorum", three);
  SUBCASE("fast") {
    claims.state(n1, InstanceCommitted{instance, {}, {5}, 3});
    CHECK(claims.accepted());
  }
  SUBCASE("slow, by one") {
    claims.state(n1, InstanceAccepted{instance, {}, {5}, 3});
    claims.state(n1, InstanceCommitted{instance, {}, {5}, 3});
    CHECK_FALSE(claims.accepted());
  }
  SUBCASE("slow, by two") {
    for (const NodeId node : {n1, n2}) {
      claims.state(node, InstanceAccepted{instance, b2, {5}, 3});
    }
    claims.state(n3, InstanceCommitted{instance, b2, {5}, 3});
    CHECK(claims.accepted());
    claims.state(n1, InstanceCommitted{instance, b2, {5}, 4});
    CHECK_FALSE(claims.accepted());
  }
}

TEST_CASE_FIXTURE(Sentences, "a violation of a step of Paxos gives each figure its role") {
  const Steps voted{{n1, accept(b1, 5)}};
  violate("promise_reports_vote", voted, {{n1, promise(b3)}});
  violate("asked_as_promised", voted,
          {{n1, Promised{b3, b1, {5}}}, {n2, promise(b3)}, {n3, ask(b3, 9)}});
  violate(
      "decided_by_quorum",
      {{n1, Prepared{b1}}, {n1, accept(b1, 5)}, {n2, accept(b2, 5)}, {n3, Decided{Slot{1}, {5}}}});
  check_golden("algorithms/consensus/paxos_sentences", texts);
}

}  // namespace ballast::paxos_steps_test
