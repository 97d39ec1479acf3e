// Raft under random faults: correct code violates no check, and the checks catch each mutant within
// a stated number of steps.
#include "tests/algorithms/raft_ordeal.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "algorithms/consensus/raft/raft.h"
#include "tests/support/effort.h"
#include "tests/support/print.h"

namespace raft_ordeal_test {

using namespace ballast;
using raft::Bug;

namespace {

// Four sessions write to three registers; each repeats its last request now and then.
Ordeal<Raft>::Settings core(std::uint64_t seed, Bug bug) {
  Ordeal<Raft>::Settings all;
  all.seed = seed;
  all.nodes = seed % 3 == 0 ? 5 : 3;
  all.config.bug = bug;
  all.config.max_entries_per_message = 2;  // even short logs need several messages
  all.checkers = {
      "agreement",          "validity",         "integrity",           "election_safety",
      "leader_append_only", "log_matching",     "leader_completeness", "state_machine_safety",
      "term_monotonic",     "commit_monotonic", "vote_once_per_term",  "committed_truncated",
      "quorum_log"};
  all.request = some_write;
  return all;
}

}  // namespace

TEST_CASE("raft: correct code violates no check, and commits again once the faults end") {
  std::uint64_t elections = 0;
  std::uint64_t decisions = 0;
  for (std::uint64_t seed = 1; seed <= tries(1000); ++seed) {
    CAPTURE(seed);
    Ordeal<Raft> ordeal(core(seed, Bug{}));
    ordeal.run(1000);
    elections += ordeal.heard<Elected>();
    decisions += ordeal.heard<Decided>();
    // All nodes have applied the same log, and the log has grown since the faults ended.
    const std::uint64_t before = ordeal.heard<Decided>();
    const bool recovered = ordeal.recovers(2000, [&](const Ordeal<Raft>& group) {
      const raft::State first = group.state(NodeId{1});
      return group.heard<Decided>() > before &&
             std::all_of(group.nodes().begin(), group.nodes().end(), [&](NodeId node) {
               const raft::State state = group.state(node);
               return state.applied_index == state.last_index &&
                      state.last_index == first.last_index;
             });
    });
    if (!ordeal.violations().empty()) FAIL(ordeal.violations().all().front().sentence.text());
    CHECK(recovered);
  }
  // Guard against runs in which too little happened.
  CHECK(elections > tries(2000));
  CHECK(decisions > tries(5000));
}

TEST_CASE("raft: every mutant is caught within a stated number of steps" *
          doctest::skip(sanitized)) {
  CHECK(caught(core, Bug{"vote_not_persisted"}, 200'000) == "vote_once_per_term");
  CHECK(caught(core, Bug{"no_up_to_date_check"}, 50'000) == "leader_completeness");
  // Both mutants violate several properties; the seed decides which check fails first.
  CHECK_FALSE(caught(core, Bug{"append_without_previous_check"}, 20'000).empty());
  CHECK_FALSE(caught(core, Bug{"truncate_on_commit"}, 20'000).empty());
}

TEST_CASE("raft: Figure 8 is found, though it takes three elections and an interrupted one" *
          doctest::test_suite("long") * doctest::skip(sanitized)) {
  CHECK(caught(core, Bug{"commit_prior_term"}, 30'000'000) == "leader_completeness");
}

}  // namespace raft_ordeal_test
