// Multi-Paxos under random faults: the correct algorithm violates no property, and the checks catch
// each mutant within a stated number of steps.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "algorithms/consensus/multi_paxos/multi_paxos.h"
#include "tests/support/effort.h"
#include "tests/support/ordeal.h"
#include "tests/support/print.h"

namespace multi_paxos_ordeal_test {

using namespace ballast;
using multi_paxos::Bug;

namespace {

Ordeal<MultiPaxos>::Settings settings(std::uint64_t seed, Bug bug) {
  Ordeal<MultiPaxos>::Settings all;
  all.seed = seed;
  all.nodes = seed % 3 == 0 ? 5 : 3;
  all.config.bug = bug;
  all.config.machine = MachineKind::counter;
  all.config.window = 1 + seed % 4;
  all.config.checkpoint_every = 2 + seed % 5;  // so that some are behind a checkpoint
  all.checkers = {"agreement",
                  "validity",
                  "integrity",
                  "votes_safe",
                  "one_value_per_ballot",
                  "promise_never_lowered",
                  "gap_free_apply",
                  "checkpoints_agree",
                  "election_safety"};
  all.request = some_addition;
  return all;
}

std::string caught(Bug bug, std::uint64_t budget) {
  return first_broken<MultiPaxos>([&](std::uint64_t seed) { return settings(seed, bug); }, budget);
}

}  // namespace

TEST_CASE("multi-paxos: no property is violated, and decisions resume once faults stop") {
  std::uint64_t elections = 0;
  std::uint64_t executions = 0;
  std::uint64_t checkpoints = 0;
  for (std::uint64_t seed = 1; seed <= tries(600); ++seed) {
    CAPTURE(seed);
    Ordeal<MultiPaxos> ordeal(settings(seed, Bug{}));
    ordeal.run(1000);
    elections += ordeal.heard<Elected>();
    executions += ordeal.heard<Executed>();
    checkpoints += ordeal.heard<Checkpointed>();
    // All nodes have executed the same slots, including new ones.
    const std::uint64_t before = ordeal.heard<Executed>();
    const bool recovered = ordeal.recovers(3000, [&](Ordeal<MultiPaxos>& group) {
      for (const NodeId node : group.nodes()) group.ask(node);
      const multi_paxos::State first = group.state(NodeId{1});
      return group.heard<Executed>() > before &&
             std::all_of(group.nodes().begin(), group.nodes().end(),
                         [&](NodeId node) { return group.state(node).executed == first.executed; });
    });
    if (!ordeal.violations().empty()) FAIL(ordeal.violations().all().front().sentence.text());
    CHECK(recovered);
  }
  // The runs must show work.
  CHECK(elections > tries(1000));
  CHECK(executions > tries(3000));
  CHECK(checkpoints > tries(300));
}

TEST_CASE("multi-paxos: every mutant is caught within a stated number of steps" *
          doctest::skip(sanitized)) {
  CHECK_FALSE(caught(Bug{"accept_below_promise"}, 20'000).empty());
  CHECK_FALSE(caught(Bug{"accept_above_accepted"}, 50'000).empty());
  CHECK_FALSE(caught(Bug{"largest_value"}, 2'000'000).empty());
  CHECK_FALSE(caught(Bug{"first_heard_value"}, 2'000'000).empty());
  CHECK_FALSE(caught(Bug{"promise_counted_twice"}, 2'000'000).empty());
  CHECK_FALSE(caught(Bug{"promise_not_persisted"}, 500'000).empty());
  CHECK_FALSE(caught(Bug{"vote_not_persisted"}, 500'000).empty());
  CHECK_FALSE(caught(Bug{"shared_ballots"}, 50'000).empty());
  CHECK_FALSE(caught(Bug{"votes_ignored"}, 50'000).empty());
  CHECK_FALSE(caught(Bug{"gap_skipped"}, 200'000).empty());
  CHECK_FALSE(caught(Bug{"checkpoint_hides_votes"}, 2'000'000).empty());
  CHECK_FALSE(caught(Bug{"decision_of_any_ballot"}, 2'000'000).empty());
  CHECK_FALSE(caught(Bug{"checkpoint_without_sessions"}, 500'000).empty());
  CHECK_FALSE(caught(Bug{"decided_when_asked"}, 50'000).empty());
}

}  // namespace multi_paxos_ordeal_test
