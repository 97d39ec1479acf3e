// The rules of leaders and logs that published specifications of Raft state beside Figure 3.
#include <doctest/doctest.h>

#include "tests/support/claims.h"
#include "tests/support/print.h"

namespace leader_rules_test {

using namespace ballast;

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};
const Group group{"server", {n1, n2, n3, n4, n5}};

Appended appended(std::uint64_t index, std::uint64_t term) {
  return {LogIndex{index}, Term{term}, ValueDigest{100 * term + index}};
}
Committed committed(std::uint64_t index, std::uint64_t term) {
  return {LogIndex{index}, Term{term}};
}
Elected elected(std::uint64_t term) { return {Term{term}}; }
Truncated truncated(std::uint64_t last_kept) { return {LogIndex{last_kept}}; }

// Each of the nodes appends the same entries, of these terms.
void append_on(Claims& claims, const std::vector<NodeId>& nodes, std::uint64_t first_index,
               const std::vector<std::uint64_t>& terms) {
  for (const NodeId node : nodes) {
    std::uint64_t index = first_index;
    for (const std::uint64_t term : terms) claims.state(node, appended(index++, term));
  }
}

}  // namespace

TEST_CASE("never commit entries of earlier terms: a leader commits by one of its own term") {
  Claims claims("never_commit_entry_prev_terms", group);
  append_on(claims, {n1, n2}, 1, {1, 2});
  claims.state(n2, committed(2, 2));  // a follower learns of it
  claims.state(n1, elected(4));
  claims.state(n1, appended(3, 4));
  REQUIRE(claims.accepted());
  SUBCASE("by the one before it") {
    claims.state(n1, committed(2, 4));
    CHECK(claims.violation().property == "never_commit_entry_prev_terms");
    CHECK(claims.figures().include("n1 term 4: entry 2 term 2"));
  }
  SUBCASE("by its own") {
    claims.state(n1, committed(3, 4));
    CHECK(claims.accepted());
  }
  SUBCASE("it does not lead any more") {
    claims.state(n1, SteppedDown{Term{4}});
    claims.state(n1, committed(2, 5));
    CHECK(claims.accepted());
  }
}

TEST_CASE("never commit entries of earlier terms: the term of the election counts") {
  Claims claims("never_commit_entry_prev_terms", group);
  append_on(claims, {n1, n2}, 1, {1});
  claims.state(n2, committed(1, 1));
  claims.state(n1, elected(3));
  claims.state(n1, committed(1, 1));
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("a check has checked only its own facts, not all that its trackers hear") {
  Checks checks = checks_for(group, {"commit_monotonic", "leader_term_durable"});
  const auto heard_after = [&](const Fact& fact) {
    checks.hear(0, {&fact, {1}, {}, {}, n1, {1}});
    return std::pair(checks.decided(checks.active()[0]), checks.decided(checks.active()[1]));
  };
  using Counts = std::pair<std::uint64_t, std::uint64_t>;
  CHECK(heard_after(appended(1, 1)) == Counts{0, 0});
  CHECK(heard_after(committed(1, 1)) == Counts{1, 0});
  CHECK(heard_after(VoteGranted{Term{2}, n2}) == Counts{1, 0});
  CHECK(heard_after(TermStarted{Term{2}}) == Counts{1, 0});
  CHECK(heard_after(appended(2, 2)) == Counts{1, 1});
}

TEST_CASE("max one reconfiguration: a change begins only after the previous one is committed") {
  Claims claims("max_one_reconfiguration", group);
  claims.state(n1, Reconfigured{LogIndex{}, 7, 0, 0});
  claims.state(n1, elected(1));
  claims.state(n1, Reconfigured{LogIndex{2}, 15, 0, 0});
  REQUIRE(claims.accepted());
  SUBCASE("before") {
    claims.state(n1, Reconfigured{LogIndex{3}, 31, 0, 0});
    CHECK(claims.violation().property == "max_one_reconfiguration");
    CHECK(claims.figures().include("n1: entry 3, open entry 2"));
  }
  SUBCASE("after") {
    claims.state(n1, committed(2, 1));
    claims.state(n1, Reconfigured{LogIndex{3}, 31, 0, 0});
    CHECK(claims.accepted());
  }
  SUBCASE("a follower takes what it is sent") {
    claims.state(n1, SteppedDown{Term{1}});
    claims.state(n1, Reconfigured{LogIndex{3}, 31, 0, 0});
    CHECK(claims.accepted());
  }
}

TEST_CASE("mono log: terms never fall along a log") {
  Claims claims("mono_log", group);
  append_on(claims, {n1}, 1, {1, 3});
  claims.state(n1, truncated(1));
  claims.state(n1, appended(2, 2));  // in the place of the one of term 3
  REQUIRE(claims.accepted());
  claims.state(n1, appended(3, 1));
  CHECK(claims.violation().property == "mono_log");
  CHECK(claims.figures() == "n1 at 0.005: entry 3 term 1, after term 2");
}

TEST_CASE("candidate term not in log: a new leader has never held an entry of its term") {
  Claims claims("candidate_term_not_in_log", group);
  append_on(claims, {n2}, 1, {2});  // the facts of n1 may arrive late
  claims.state(n1, elected(2));
  append_on(claims, {n1}, 1, {2});
  claims.state(n3, elected(3));
  REQUIRE(claims.accepted());
  claims.state(n2, elected(2));
  CHECK(claims.violation().property == "candidate_term_not_in_log");
  CHECK(claims.figures().include("n2 term 2"));
}

TEST_CASE("candidate term not in log: the entry may directly follow a snapshot of its term") {
  Claims claims("candidate_term_not_in_log", group);
  claims.state(n1, SnapshotInstalled{LogIndex{5}, Term{2}, 0});
  claims.state(n1, appended(6, 2));
  claims.state(n1, elected(2));
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("leader term durable: followers may append before Elected, but not before the term") {
  Claims claims("leader_term_durable", group);
  append_on(claims, {n2}, 1, {1});  // an initial log, whose term had no election
  claims.state(n1, TermStarted{Term{1}});
  claims.state(n2, VoteGranted{Term{2}, n1});
  SUBCASE("the candidate's term is durable") {
    claims.state(n1, TermStarted{Term{2}});
    append_on(claims, {n2}, 2, {2});
    CHECK(claims.accepted());
  }
  SUBCASE("the candidate's term is not") {
    claims.state(n3, VoteGranted{Term{2}, n3});  // a rival without votes is no excuse
    append_on(claims, {n2}, 2, {2});
    CHECK(claims.figures().include("n1 term 1"));
  }
}

TEST_CASE("quorum log: a committed entry is on the disks of a majority") {
  Claims claims("quorum_log", group);
  append_on(claims, {n1, n2, n3}, 1, {1});
  claims.state(n1, committed(1, 1));
  append_on(claims, {n1, n2}, 2, {1});
  append_on(claims, {n3}, 2, {2});
  REQUIRE(claims.accepted());
  SUBCASE("a minority is not enough") {
    claims.state(n1, committed(2, 1));
    CHECK(claims.figures() == "n1 at 0.008: entry 2 term 1, holders n1 n2 of 5");
  }
  SUBCASE("nodes that have removed the entry do not count") {
    append_on(claims, {n4}, 1, {1, 1});
    claims.state(n2, truncated(1));
    claims.state(n1, committed(2, 1));
    CHECK(claims.figures() == "n1 at 0.011: entry 2 term 1, holders n1 n4 of 5");
  }
  SUBCASE("the committing node must hold the entry") {
    claims.state(n4, committed(2, 1));
    CHECK(claims.figures() == "n4 at 0.008: entry 2 term 0, no holder of 5");
  }
  SUBCASE("nodes that all lack the entry are not a quorum for it") {
    claims.state(n1, committed(9, 1));
    CHECK(claims.figures() == "n1 at 0.008: entry 9 term 0, no holder of 5");
  }
  SUBCASE("a late fact about an old commitment is not checked again") {
    append_on(claims, {n4}, 1, {1, 1});
    claims.state(n1, committed(2, 1));
    claims.state(n5, committed(1, 1));
    CHECK(claims.accepted());
  }
}

// Regression, found by a sweep with parallel_writes and set_voters. The leader counts by a change
// that is not yet on its own disk, and a follower is the first to state the commitment.
TEST_CASE("quorum log: a leader may count by a change that no follower has heard of") {
  const Reconfigured both = {LogIndex{1}, 0b011, 0, 0};
  Claims claims("quorum_log", Group{"server", {n1, n2, n3}});
  append_on(claims, {n1, n2, n3}, 1, {1});
  for (const NodeId node : {n1, n2, n3}) claims.state(node, both);
  claims.state(n2, elected(1));
  append_on(claims, {n1, n3}, 2, {1});
  SUBCASE("n2 has added n3, so that n1 and n3 are a majority") {
    claims.state(n3, committed(2, 1));
    claims.state(n2, Reconfigured{LogIndex{3}, 0b111, 0, 0});
    append_on(claims, {n2}, 2, {1});
    claims.state(n2, committed(2, 1));
    CHECK(claims.accepted());
  }
  SUBCASE("the leader's own fact is checked by the voters that it has stated") {
    claims.state(n3, committed(2, 1));
    append_on(claims, {n2}, 2, {1});
    claims.state(n1, truncated(1));
    claims.state(n2, committed(2, 1));
    CHECK(claims.figures() == "n2 at 0.013: entry 2 term 1, holders n2 n3 of 3");
  }
  SUBCASE("every quorum of the follower's configuration must include a holder") {
    claims.state(n1, truncated(1));
    claims.state(n3, committed(2, 1));
    CHECK(claims.figures() == "n3 at 0.011: entry 2 term 1, holder n3 of 3");
  }
}

// Regression, found by a sweep. A later leader's snapshot undid an uncommitted removal. All members
// were voters again, which a node does not state.
TEST_CASE("quorum log: a snapshot undoes a change of the voters that was not committed") {
  Claims claims("quorum_log", Group{"server", {n1, n2, n3}});
  append_on(claims, {n1, n2, n3}, 1, {1, 1});
  claims.state(n1, committed(2, 1));
  append_on(claims, {n3}, 3, {1});
  claims.state(n3, Reconfigured{LogIndex{3}, 0b001, 0, 0});  // n2 and n3 are removed
  SUBCASE("by a snapshot") { claims.state(n3, SnapshotInstalled{LogIndex{2}, Term{1}, 0}); }
  SUBCASE("by a crash between the record that removed it and the fact") { claims.crash(n3); }
  claims.state(n3, truncated(2));
  claims.state(n3, elected(3));
  append_on(claims, {n2, n3}, 3, {3});
  claims.state(n3, committed(3, 3));
  CHECK(claims.accepted());
  append_on(claims, {n3}, 4, {3});
  claims.state(n3, committed(4, 3));
  CHECK(claims.figures() ==
        formatted("n3 at {}: entry 4 term 3, holder n3 of 3", claims.violation().at));
}

TEST_CASE("max one reconfiguration: a snapshot undoes a change that was not committed") {
  Claims claims("max_one_reconfiguration", group);
  claims.state(n1, Reconfigured{LogIndex{9}, 15, 0, 0});
  claims.state(n1, SnapshotInstalled{LogIndex{5}, Term{2}, 0});
  claims.state(n1, committed(5, 2));
  claims.state(n1, elected(3));
  claims.state(n1, committed(8, 3));
  claims.state(n1, Reconfigured{LogIndex{10}, 15, 0, 0});
  CHECK(claims.accepted());
}

}  // namespace leader_rules_test
