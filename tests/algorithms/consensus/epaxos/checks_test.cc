#include <doctest/doctest.h>

#include "algorithms/consensus/epaxos/facts.h"
#include "tests/support/claims.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"
#include "tests/support/sentences.h"

namespace ballast::epaxos_checks_test {

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};
const Group trio{"server", {n1, n2, n3}};
constexpr Instance first{n1, 1};
constexpr Instance second{n2, 1};
constexpr Ballot later{1, n3};
constexpr Ballot latest{2, n2};

InstanceCommitted committed(Instance instance, std::uint64_t value, std::uint64_t attributes = 5,
                            Ballot ballot = {}) {
  return {instance, ballot, {value}, attributes};
}
InstanceAccepted accepted(Instance instance, std::uint64_t value, std::uint64_t attributes = 5,
                          Ballot ballot = {}) {
  return {instance, ballot, {value}, attributes};
}
InstanceExecuted changed(Instance instance, std::uint64_t value, std::uint64_t key = 1) {
  return {instance, {value}, key, false};
}
InstanceExecuted read(Instance instance, std::uint64_t value, std::uint64_t key = 1) {
  return {instance, {value}, key, true};
}

// n1 commits its first instance on the fast path and crashes. n3 recovers the instance of n2 with
// the value that n2 had accepted. All nodes execute both, and n1 does so again after its crash.
void tell_correct_run(Claims& claims) {
  claims.state(n1, Proposed{{10}});
  claims.state(n2, Proposed{{20}});
  claims.state(n1, committed(first, 10));
  claims.state(n1, changed(first, 10));
  claims.crash(n1);
  claims.state(n2, accepted(second, 20));
  claims.state(n2, BallotJoined{second, later});
  claims.state(n3, BallotJoined{second, later});
  claims.state(n3, accepted(second, 20, 5, later));
  claims.state(n2, accepted(second, 20, 5, later));
  claims.state(n3, committed(second, 20, 5, later));
  claims.state(n3, committed({n1, 2}, 0, 6, later));
  for (const NodeId node : {n2, n3, n1}) {
    claims.state(node, committed(first, 10));
    claims.state(node, changed(first, 10));
    claims.state(node, committed(second, 20, 5, later));
    claims.state(node, changed(second, 20));
  }
}

TEST_CASE("a correct run violates no check of EPaxos") {
  for (const char* property : {"validity", "integrity", "agreement", "execution_consistency",
                               "promise_never_lowered", "committed_is_final"}) {
    Claims claims(property, trio);
    tell_correct_run(claims);
    CHECK(claims.accepted());
  }
}

TEST_CASE("nontriviality: a command that nobody proposed; a no-op is none") {
  Claims claims("validity", trio);
  claims.state(n1, Proposed{{10}});
  claims.state(n2, committed(first, 10));
  claims.state(n2, committed(second, 0));
  CHECK(claims.accepted());
  claims.state(n2, committed({n3, 1}, 11));
  CHECK(claims.figures() == "n2: 11 in n3.1 at 0.004");
  check_golden("algorithms/consensus/epaxos_not_proposed", claims.violation().sentence.text());
}

TEST_CASE("stability: a replica commits something else, or accepts again, after a crash") {
  Claims claims("integrity", trio);
  const EventId before = claims.state(n1, committed(first, 10));
  claims.state(n2, accepted(first, 10));
  claims.crash(n1);
  claims.state(n1, committed(first, 10));
  CHECK(claims.accepted());
  const EventId after = claims.state(n1, accepted(first, 10, 5, later));
  CHECK(claims.violation().witnesses == std::vector{before, after});
  Claims others("integrity", trio);
  others.state(n1, committed(first, 10));
  others.state(n1, committed(first, 10, 6));
  CHECK_FALSE(others.accepted());
}

TEST_CASE("consistency: two commands in an instance, or two sets of attributes") {
  Claims claims("agreement", trio);
  claims.state(n1, committed(first, 10));
  claims.state(n2, committed(second, 20));
  claims.state(n3, committed(first, 10));
  CHECK(claims.accepted());
  claims.state(n2, committed(first, 0));
  CHECK(claims.violation().code == "commands_differ");
  CHECK(claims.figures() == "instance n1.1; n1: 10 at 0.001; n2: no-op at 0.004");
  Claims attributes("agreement", trio);
  attributes.state(n1, committed(first, 10, 5));
  attributes.state(n2, committed(first, 10, 6));
  CHECK_FALSE(attributes.accepted());
}

TEST_CASE("execution consistency: two changes of a key in two orders") {
  Claims claims("execution_consistency", trio);
  claims.state(n1, committed(first, 10));
  claims.state(n1, committed(second, 20));
  claims.state(n1, changed(first, 10));
  claims.state(n2, changed(first, 10));
  claims.state(n1, changed(second, 20));
  claims.state(n3, changed(first, 10));
  CHECK(claims.accepted());
  // From the beginning after a crash, and in the same order.
  claims.crash(n1);
  claims.state(n1, changed(first, 10));
  CHECK(claims.accepted());
  claims.state(n1, changed(first, 10));
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("execution consistency: a read among changes, and what does not interfere") {
  Claims claims("execution_consistency", trio);
  for (std::uint64_t i = 1; i <= 3; ++i) claims.state(n1, committed({n1, i}, i));
  claims.state(n1, changed({n1, 1}, 1, 1));
  claims.state(n1, changed({n1, 2}, 2, 2));
  claims.state(n1, read({n1, 3}, 3, 1));
  claims.state(n2, changed({n1, 2}, 2, 2));
  CHECK(claims.accepted());
  claims.state(n2, read({n1, 3}, 3, 1));
  CHECK(claims.violation().code == "two_orders");
  CHECK(claims.figures() == "key 1; n1: n1.3 at 0.006 after 1; n2: n1.3 at 0.008 after 0");
}

TEST_CASE("execution consistency: an executed command is uncommitted, or committed differently") {
  Claims claims("execution_consistency", trio);
  claims.state(n1, changed(first, 10));
  CHECK_FALSE(claims.accepted());
  Claims others("execution_consistency", trio);
  others.state(n1, committed(first, 0));
  others.state(n1, changed(first, 10));
  CHECK_FALSE(others.accepted());
}

TEST_CASE("ballot monotonic: a replica goes back to a lower ballot, for one instance") {
  Claims claims("promise_never_lowered", trio);
  claims.state(n1, BallotJoined{first, latest});
  claims.state(n1, BallotJoined{second, later});
  claims.state(n2, BallotJoined{first, later});
  claims.state(n1, accepted(first, 10, 5, latest));
  CHECK(claims.accepted());
  claims.crash(n1);
  claims.state(n1, accepted(first, 10, 5, later));
  CHECK(claims.figures() == "n1, instance n1.1: 10 in 1.n3 at 0.005, 10 in 2.n2 at 0.004");
}

TEST_CASE(
    "committed is final: something else is accepted above a commitment, whichever is heard "
    "first") {
  Claims claims("committed_is_final", trio);
  claims.state(n1, accepted(first, 11, 5));  // below
  claims.state(n1, committed(first, 10, 5, later));
  claims.state(n2, accepted(first, 10, 5, latest));
  CHECK(claims.accepted());
  claims.state(n2, accepted(first, 10, 6, latest));
  CHECK_FALSE(claims.accepted());
  Claims others("committed_is_final", trio);
  others.state(n2, accepted(first, 11, 5, latest));
  CHECK(others.accepted());
  others.state(n1, committed(first, 10, 5, later));
  CHECK(others.violation().witnesses.size() == 2);
}

TEST_CASE_FIXTURE(Sentences, "a violation of EPaxos gives each figure its role") {
  violate("agreement", {{n1, committed(first, 10)}, {n2, committed(first, 0)}});
  const Steps one_executed{
      {n1, committed(first, 10)}, {n1, committed(second, 20)}, {n1, changed(first, 10)}};
  violate("execution_consistency", one_executed, {{n1, read(second, 20)}, {n2, read(second, 20)}});
  violate("execution_consistency", one_executed, {{n2, changed(second, 20)}});
  violate("promise_never_lowered",
          {{n1, accepted(first, 10, 5, latest)}, {n1, accepted(first, 20, 5, later)}});
  check_golden("algorithms/consensus/epaxos_sentences", texts);
}

}  // namespace ballast::epaxos_checks_test
