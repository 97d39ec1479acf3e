// Paxos under random faults: the correct algorithm violates no property, and the checks catch each
// mutant within a stated number of runs.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "algorithms/consensus/paxos/paxos.h"
#include "tests/support/effort.h"
#include "tests/support/ordeal.h"
#include "tests/support/print.h"

namespace paxos_ordeal_test {

using namespace ballast;
using paxos::Bug;

namespace {

// Each client proposes once; many propose the same value.
Request some_request(std::uint64_t number, Stream& random) {
  const auto session = static_cast<std::uint32_t>(number);
  const auto value = static_cast<std::int64_t>(1 + random.below(9));
  return {{NodeId{99}, session, 1}, {Operation::propose, 0, value, 0, 0}};
}

enum class Checked { all, agreement_only };

Ordeal<Paxos>::Settings settings(std::uint64_t seed, Bug bug, Checked checked) {
  Ordeal<Paxos>::Settings all;
  all.seed = seed;
  all.nodes = static_cast<std::uint32_t>(seed % 3 == 0 ? 4 + seed / 3 % 2 : 3);
  all.config.bug = bug;
  all.request = some_request;
  if (checked == Checked::agreement_only) {
    all.checkers = {"agreement"};
  } else {
    all.checkers = {
        "agreement", "validity", "integrity", "one_value_per_ballot", "promise_never_lowered",
        "votes_safe"};
  }
  return all;
}

// The first property that is violated in runs of 1,000 steps over a range of seeds; empty if none.
std::string caught(Bug bug, Checked checked, std::uint64_t first, std::uint64_t last) {
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    Ordeal<Paxos> ordeal(settings(seed, bug, checked));
    ordeal.run(1000);
    if (!ordeal.violations().empty()) return ordeal.violations().all().front().property;
  }
  return {};
}

}  // namespace

TEST_CASE("paxos: no property is violated, and every node learns the decision once faults stop" *
          doctest::test_suite("long")) {
  std::uint64_t refused = 0;
  std::uint64_t decisions = 0;
  for (std::uint64_t seed = 1; seed <= tries(3000); ++seed) {
    CAPTURE(seed);
    Ordeal<Paxos> ordeal(settings(seed, Bug{}, Checked::all));
    ordeal.run(1000);
    const bool recovered = ordeal.recovers(2000, [](Ordeal<Paxos>& group) {
      // A node that missed the votes learns the decision with the next proposal (section 2.3).
      const auto knows = [&](NodeId node) { return group.state(node).learner.decided.has_value(); };
      const auto busy = [&](NodeId node) { return group.state(node).proposer.own.has_value(); };
      const auto& nodes = group.nodes();
      if (std::none_of(nodes.begin(), nodes.end(), busy)) group.ask(nodes.front());
      return std::all_of(nodes.begin(), nodes.end(), knows);
    });
    if (!ordeal.violations().empty()) FAIL(ordeal.violations().all().front().sentence.text());
    CHECK(recovered);
    refused += ordeal.heard<Prepared>() > ordeal.heard<Proposed>() ? 1 : 0;
    decisions += ordeal.heard<Decided>();
  }
  // The runs must show work: proposers preempted each other, and nodes decided again after
  // restarts.
  CHECK(refused > tries(500));
  CHECK(decisions > tries(15'000));
}

TEST_CASE("paxos: every mutant is caught within a stated number of runs" *
          doctest::skip(sanitized)) {
  CHECK(caught(Bug{"accept_above_accepted"}, Checked::all, 1, 5) == "promise_never_lowered");
  CHECK(caught(Bug{"promise_overwritten"}, Checked::all, 1, 5) == "promise_never_lowered");
  CHECK(caught(Bug{"largest_value"}, Checked::all, 1, 1000) == "votes_safe");
  CHECK(caught(Bug{"promise_not_persisted"}, Checked::all, 1, 20) == "promise_never_lowered");
  CHECK(caught(Bug{"no_ballots"}, Checked::all, 1, 5) == "one_value_per_ballot");
  CHECK_FALSE(caught(Bug{"accept_below_promise"}, Checked::all, 1, 5).empty());
  CHECK_FALSE(caught(Bug{"own_value_kept"}, Checked::all, 1, 100).empty());
  CHECK_FALSE(caught(Bug{"first_heard_value"}, Checked::all, 1, 3000).empty());
  CHECK_FALSE(caught(Bug{"promise_counted_twice"}, Checked::all, 1, 3000).empty());
  CHECK_FALSE(caught(Bug{"votes_counted_twice"}, Checked::all, 1, 3000).empty());
  CHECK_FALSE(caught(Bug{"vote_not_persisted"}, Checked::all, 1, 3000).empty());
  CHECK_FALSE(caught(Bug{"round_not_persisted"}, Checked::all, 1, 1000).empty());
  CHECK_FALSE(caught(Bug{"shared_ballots"}, Checked::all, 1, 100).empty());
}

TEST_CASE("paxos: the harmless mutant violates no property") {
  CHECK(caught(Bug{"shared_ballots_once"}, Checked::all, 1, 300).empty());
}

// The invariants of Paxos catch a mutant long before it does harm. The harm itself, two different
// decisions, occurs in far fewer runs.
TEST_CASE("paxos: every mutant lets two nodes decide differently" * doctest::test_suite("long") *
          doctest::skip(sanitized)) {
  CHECK(caught(Bug{"accept_above_accepted"}, Checked::agreement_only, 1, 1000) == "agreement");
  CHECK(caught(Bug{"promise_overwritten"}, Checked::agreement_only, 1, 1000) == "agreement");
  CHECK(caught(Bug{"largest_value"}, Checked::agreement_only, 1, 3000) == "agreement");
  CHECK(caught(Bug{"promise_not_persisted"}, Checked::agreement_only, 1, 30'000) == "agreement");
  CHECK(caught(Bug{"no_ballots"}, Checked::agreement_only, 1, 10) == "agreement");
}

}  // namespace paxos_ordeal_test
