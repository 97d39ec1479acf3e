#include <doctest/doctest.h>

#include "tests/support/claims.h"
#include "tests/support/needs.h"
#include "tests/support/print.h"

namespace ballast::paxos_checks_test {
namespace {

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};
constexpr NodeId n4{4};
constexpr NodeId n5{5};
const Group trio{"server", {n1, n2, n3}};
const Group quintet{"server", {n1, n2, n3, n4, n5}};

constexpr Ballot ballot(std::uint64_t round, NodeId proposer) { return {round, proposer}; }
constexpr Ballot b1 = ballot(1, n1);
constexpr Ballot b2 = ballot(2, n2);
constexpr Ballot b3 = ballot(3, n3);

Promised promised(Ballot b) { return {b, {}, {}}; }
AcceptAsked asked(Ballot b, std::uint64_t value) { return {b, {value}}; }
Accepted accepted(Ballot b, std::uint64_t value) { return {b, {value}}; }

// The facts of a correct run: only n1 accepts 5, then n2 and n3 choose 7, and n1 has to adopt 7 in
// a third ballot.
void tell_correct_run(Claims& claims) {
  claims.state(n1, promised(b1));
  claims.state(n2, promised(b1));
  claims.state(n1, asked(b1, 5));
  claims.state(n1, accepted(b1, 5));
  claims.state(n3, promised(b2));
  claims.state(n2, promised(b2));
  claims.state(n2, promised(b2));  // again, for a request that came twice
  claims.state(n2, asked(b2, 7));
  claims.state(n2, accepted(b2, 7));
  claims.crash(n2);
  claims.state(n3, accepted(b2, 7));
  claims.state(n1, promised(ballot(3, n1)));
  claims.state(n2, promised(ballot(3, n1)));
  claims.state(n1, asked(ballot(3, n1), 7));
  claims.state(n1, accepted(ballot(3, n1), 7));
  claims.state(n1, accepted(ballot(3, n1), 7));
  claims.state(n3, accepted(ballot(3, n1), 7));  // without having promised it
}

TEST_CASE("a correct run violates no Paxos check") {
  for (const char* property : {"one_value_per_ballot", "votes_safe", "promise_never_lowered"}) {
    Claims claims(property, trio);
    tell_correct_run(claims);
    CHECK(claims.accepted());
  }
}

TEST_CASE("one value per ballot: two values asked for in one ballot") {
  Claims claims("one_value_per_ballot", trio);
  claims.state(n1, asked(b1, 5));
  claims.state(n2, asked(b2, 7));
  claims.state(n1, asked(b1, 6));
  const Violation& violation = claims.violation();
  CHECK(violation.property == "one_value_per_ballot");
  CHECK(claims.figures() == "ballot 1.n1: n1 5 at 0.001, n1 6 at 0.003");
  CHECK(violation.witnesses == std::vector<EventId>{{1}, {3}});
}

TEST_CASE("one value per ballot: accepting what was not asked for") {
  Claims claims("one_value_per_ballot", trio);
  claims.state(n1, asked(b1, 5));
  claims.state(n2, accepted(b1, 5));
  claims.state(n3, accepted(b1, 6));
  CHECK(claims.figures() == "ballot 1.n1: n1 5 at 0.001, n3 6 at 0.003");
}

TEST_CASE("one value per ballot: without ballots all proposals are in ballot 0") {
  Claims claims("one_value_per_ballot", trio);
  claims.state(n1, asked({}, 5));
  claims.state(n2, asked({}, 6));
  CHECK(claims.figures() == "ballot 0: n1 5 at 0.001, n2 6 at 0.002");
}

TEST_CASE("one value per ballot: a fast round may have several") {
  Claims claims("one_value_per_ballot", trio);
  claims.state(n1, RoundOpened{b1, 3});
  claims.state(n1, accepted(b1, 5));
  claims.state(n2, accepted(b1, 6));
  CHECK(claims.accepted());
  claims.state(n1, asked(b2, 5));
  claims.state(n1, asked(b2, 6));
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("one vote per ballot: an acceptor changes its mind in a fast round" *
          needs({"fast_paxos"})) {
  Claims claims("one_value_per_ballot", trio);
  claims.state(n1, accepted(b1, 5));
  claims.state(n1, accepted(b1, 5));
  claims.state(n2, RoundOpened{b2, 3});
  claims.state(n1, accepted(b2, 5));
  claims.state(n2, accepted(b2, 6));
  claims.state(n1, accepted(b2, 5));
  CHECK(claims.accepted());
  claims.crash(n1);
  claims.state(n1, accepted(b2, 7));
  const Violation& violation = claims.violation();
  CHECK(violation.property == "one_value_per_ballot");
  CHECK(claims.figures() == "n1 ballot 2.n2: 5 at 0.004, 7 at 0.007");
  CHECK(violation.witnesses == std::vector<EventId>{{4}, {7}});
}

TEST_CASE("votes safe: in a fast round it takes a fast quorum, and each value may have one") {
  Claims claims("votes_safe", quintet);
  for (const NodeId node : quintet.nodes) claims.state(node, promised(b1));
  claims.state(n1, RoundOpened{b1, 4});
  claims.state(n1, accepted(b1, 5));
  claims.state(n2, accepted(b1, 7));
  claims.state(n3, accepted(b1, 7));
  for (const NodeId node : {n1, n2, n3}) claims.state(node, promised(b2));
  SUBCASE("two of three votes may be part of one") {
    claims.state(n2, asked(b2, 5));
    CHECK(claims.violation().code == "unsafe_vote");
    CHECK(claims.figures() == "n2 5 in 2.n2 at 0.013; 7 in 1.n1: voters n2 n3, free n4 n5");
  }
  SUBCASE("one is not") {
    claims.state(n2, asked(b2, 7));
    CHECK(claims.accepted());
  }
  SUBCASE("nor are two once a fourth has promised") {
    claims.state(n4, promised(b2));
    claims.state(n2, asked(b2, 5));
    CHECK(claims.accepted());
  }
}

TEST_CASE("votes safe: too few promises leave a fast quorum free to vote") {
  const Group sparse{"server", {n1, n2, n3, n4, n5}, quorum::Sizes{1, 5}};
  Claims claims("votes_safe", sparse);
  claims.state(n1, promised(b2));
  claims.state(n2, asked(b2, 5));
  CHECK(claims.accepted());  // classic rounds take all five
  claims.state(n1, RoundOpened{b2, 4});
  claims.state(n1, promised(b3));
  claims.state(n3, asked(b3, 5));
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("promise never lowered: a promise below a promise") {
  Claims claims("promise_never_lowered", trio);
  claims.state(n1, promised(b2));
  claims.state(n3, promised(b1));
  claims.state(n1, promised(b1));
  const Violation& violation = claims.violation();
  CHECK(violation.property == "promise_never_lowered");
  CHECK(claims.figures() == "n1: 2.n2 at 0.001, 1.n1 at 0.003");
  CHECK(violation.witnesses == std::vector<EventId>{{1}, {3}});
}

TEST_CASE("promise never lowered: an acceptance below a promise, and a crash is no excuse") {
  Claims claims("promise_never_lowered", trio);
  claims.state(n1, promised(b2));
  claims.crash(n1);
  claims.state(n1, accepted(b1, 5));
  CHECK(claims.figures() == "n1: 2.n2 at 0.001, 5 in 1.n1 at 0.002");
}

TEST_CASE("promise never lowered: to accept is to promise") {
  Claims claims("promise_never_lowered", trio);
  claims.state(n1, accepted(b2, 5));
  SUBCASE("nothing is accepted below it") { claims.state(n1, accepted(b1, 5)); }
  SUBCASE("nothing is promised below it") { claims.state(n1, promised(b1)); }
  CHECK(!claims.accepted());
}

TEST_CASE("votes safe: a proposal without promises of a majority") {
  Claims claims("votes_safe", trio);
  claims.state(n1, promised(b2));
  SUBCASE("of one acceptor only") {
    claims.state(n2, promised(b1));
    claims.state(n2, asked(b2, 7));
    CHECK(claims.violation().property == "votes_safe");
    CHECK(claims.violation().code == "too_few_promises");
    CHECK(claims.figures() == "n2 7 in 2.n2 at 0.003; promised n1");
  }
  SUBCASE("of none") {
    claims.state(n3, asked(b3, 7));
    CHECK(claims.violation().code == "too_few_promises");
    CHECK(claims.figures() == "n3 7 in 3.n3 at 0.002");
  }
}

TEST_CASE("votes safe: another value is chosen in a lower ballot") {
  Claims claims("votes_safe", trio);
  for (const NodeId node : {n1, n2}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  claims.state(n1, accepted(b1, 5));
  claims.state(n2, accepted(b1, 5));
  for (const NodeId node : {n2, n3}) claims.state(node, promised(b2));
  SUBCASE("the same value is safe") {
    claims.state(n2, asked(b2, 5));
    CHECK(claims.accepted());
  }
  SUBCASE("another one is not") {
    claims.state(n2, asked(b2, 7));
    CHECK(claims.violation().code == "unsafe_vote");
    CHECK(claims.figures() == "n2 7 in 2.n2 at 0.008; 5 in 1.n1: voters n1 n2");
    CHECK(claims.violation().witnesses == std::vector<EventId>{{4}, {5}, {8}});
  }
  SUBCASE("nor if it is accepted without having been asked for") {
    claims.state(n3, accepted(b2, 7));
    CHECK(claims.violation().code == "unsafe_vote");
    CHECK(claims.figures() == "n3 7 in 2.n2 at 0.008; 5 in 1.n1: voters n1 n2");
  }
  SUBCASE("nor in a ballot far above") {
    for (const NodeId node : {n1, n3}) claims.state(node, promised(ballot(9, n3)));
    claims.state(n3, asked(ballot(9, n3), 7));
    CHECK(!claims.accepted());
  }
}

TEST_CASE("votes safe: another value can still be chosen in a lower ballot") {
  Claims claims("votes_safe", trio);
  for (const NodeId node : {n1, n2}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  claims.state(n2, accepted(b1, 5));
  SUBCASE("as long as a majority is free to vote for it") {
    for (const NodeId node : {n2, n3}) claims.state(node, promised(b2));
    claims.state(n2, asked(b2, 7));
    CHECK(claims.violation().code == "unsafe_vote");
    CHECK(claims.figures() == "n2 7 in 2.n2 at 0.007; 5 in 1.n1: voter n2, free n1");
    CHECK(claims.violation().witnesses == std::vector<EventId>{{4}, {7}});
  }
  SUBCASE("and not once the others have promised not to") {
    for (const NodeId node : {n1, n3}) claims.state(node, promised(b2));
    claims.state(n2, asked(b2, 7));
    CHECK(claims.accepted());
  }
}

TEST_CASE("votes safe: the value of the highest ballot counts, not the largest value") {
  // n1 alone accepts 9 in ballot 1, n2 and n3 choose 5 in ballot 2; ballot 3 hears from n1 and n2.
  Claims claims("votes_safe", trio);
  for (const NodeId node : {n1, n2}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 9));
  claims.state(n1, accepted(b1, 9));
  for (const NodeId node : {n2, n3}) claims.state(node, promised(b2));
  claims.state(n2, asked(b2, 5));
  claims.state(n2, accepted(b2, 5));
  claims.state(n3, accepted(b2, 5));
  for (const NodeId node : {n1, n2}) claims.state(node, promised(b3));
  CHECK(claims.accepted());
  claims.state(n3, asked(b3, 9));
  CHECK(claims.violation().code == "unsafe_vote");
  CHECK(claims.figures() == "n3 9 in 3.n3 at 0.012; 5 in 2.n2: voters n2 n3");
}

TEST_CASE("votes safe: a late vote below a promise makes a higher proposal unsafe") {
  Claims claims("votes_safe", trio);
  for (const NodeId node : {n1, n2}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  claims.state(n1, accepted(b1, 5));
  for (const NodeId node : {n2, n3}) claims.state(node, promised(b2));
  claims.state(n2, asked(b2, 7));
  CHECK(claims.accepted());
  claims.state(n2, accepted(b1, 5));
  CHECK(claims.violation().code == "made_unsafe_later");
  CHECK(claims.figures() == "n2 7 in 2.n2 at 0.007; 5 in 1.n1: voters n1 n2");
  CHECK(claims.violation().witnesses == std::vector<EventId>{{4}, {7}, {8}});
}

TEST_CASE("votes safe: an acceptor that took back its promise is still held to it") {
  Claims claims("votes_safe", trio);
  for (const NodeId node : {n1, n2}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  claims.state(n1, accepted(b1, 5));
  for (const NodeId node : {n2, n3}) claims.state(node, promised(b2));
  claims.state(n2, asked(b2, 7));
  claims.state(n2, promised(b1));
  CHECK(claims.accepted());
  claims.state(n2, accepted(b1, 5));
  CHECK(!claims.accepted());
}

TEST_CASE("votes safe: to accept is to promise") {
  Claims claims("votes_safe", quintet);
  for (const NodeId node : {n1, n2, n3}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  claims.state(n1, accepted(b1, 5));
  for (const NodeId node : {n3, n4, n5}) claims.state(node, promised(b2));
  claims.state(n2, asked(b2, 7));
  claims.state(n2, accepted(b2, 7));  // without having promised it
  claims.state(n3, accepted(b1, 5));  // below its promise, but n1 and n3 are no majority
  CHECK(claims.accepted());
  claims.state(n2, accepted(b1, 5));
  CHECK(claims.violation().code == "made_unsafe_later");
  CHECK(claims.figures() == "n2 7 in 2.n2 at 0.009; 5 in 1.n1: voters n1 n2 n3");
}

TEST_CASE("votes safe: all lower ballots count, not only the next one") {
  Claims claims("votes_safe", quintet);
  for (const NodeId node : {n1, n2, n3}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  for (const NodeId node : {n1, n2, n3}) claims.state(node, accepted(b1, 5));
  for (const NodeId node : {n3, n4, n5}) claims.state(node, promised(b2));
  claims.state(n2, asked(b2, 5));
  claims.state(n4, accepted(b2, 5));
  for (const NodeId node : {n1, n2, n3}) claims.state(node, promised(b3));
  claims.state(n3, asked(b3, 7));
  CHECK(claims.violation().code == "unsafe_vote");
  CHECK(claims.figures() == "n3 7 in 3.n3 at 0.016; 5 in 1.n1: voters n1 n2 n3");
}

TEST_CASE("votes safe: facts that come late from slow disks cause no false alarm") {
  // n1 was outside both majorities. Its facts of ballot 1 arrive after phase 2a of ballot 2.
  Claims claims("votes_safe", quintet);
  for (const NodeId node : {n2, n3, n4}) claims.state(node, promised(b1));
  claims.state(n1, asked(b1, 5));
  for (const NodeId node : {n3, n4, n5}) claims.state(node, promised(b2));
  claims.state(n2, asked(b2, 7));
  claims.state(n1, accepted(b1, 5));
  claims.state(n2, accepted(b1, 5));
  claims.state(n5, accepted(b2, 7));
  claims.state(n4, accepted(b2, 7));
  claims.state(n3, accepted(b2, 7));
  for (const NodeId node : {n1, n2, n3}) claims.state(node, promised(b3));
  claims.state(n3, asked(b3, 7));
  CHECK(claims.accepted());
}

TEST_CASE("votes safe: in a group of four two promises bar a lower majority of three") {
  const Group quartet{"server", {n1, n2, n3, n4}};
  Claims claims("votes_safe", quartet);
  claims.state(n1, promised(b2));
  SUBCASE("two are enough") {
    claims.state(n2, promised(b2));
    claims.state(n2, asked(b2, 7));
    CHECK(claims.accepted());
  }
  SUBCASE("one is not") {
    claims.state(n2, asked(b2, 7));
    CHECK(!claims.accepted());
  }
}

TEST_CASE("votes safe: a copy of the checker remembers what the original heard") {
  Claims claims("votes_safe", trio);
  claims.state(n1, promised(b2));
  claims.fork();
  claims.state(n2, promised(b2));
  claims.state(n2, asked(b2, 7));
  CHECK(claims.accepted());
}

TEST_CASE("votes safe: quorums are of the voters of each slot") {
  const auto in_slot = [](std::uint64_t slot, Ballot b, std::uint64_t value) {
    return SlotAccepted{Slot{slot}, b, {value}};
  };
  // n1 and n2 choose 5 if the voters are n1, n2 and n3. All nodes except n1 have promised a higher
  // ballot.
  const auto tell = [&](Claims& claims, std::uint64_t slot) {
    claims.state(n1, VotersChanged{Slot{0}, 0b00111});
    claims.state(n1, VotersChanged{Slot{10}, 0b11111});
    for (const NodeId node : quintet.nodes) claims.state(node, promised(b1));
    claims.state(n1, in_slot(slot, b1, 5));
    claims.state(n2, in_slot(slot, b1, 5));
    for (const NodeId node : {n2, n3, n4, n5}) claims.state(node, promised(b2));
    claims.state(n2, SlotAsked{Slot{slot}, b2, {7}});
  };
  Claims before("votes_safe", quintet);
  tell(before, 9);
  REQUIRE_FALSE(before.accepted());
  CHECK(before.violation().code == "unsafe_vote");
  CHECK(before.figures() == "slot 9: n2 7 in 2.n2 at 0.014; 5 in 1.n1: voters n1 n2");
  Claims after("votes_safe", quintet);
  tell(after, 10);
  CHECK(after.accepted());
}

}  // namespace
}  // namespace ballast::paxos_checks_test
