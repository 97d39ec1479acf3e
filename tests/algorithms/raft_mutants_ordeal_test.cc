// Mutants of Raft's core under random faults: the checks catch each within a stated number of
// steps, and report no harmless mutant.
#include <doctest/doctest.h>

#include <string>

#include "algorithms/consensus/raft/raft.h"
#include "tests/algorithms/raft_ordeal.h"
#include "tests/support/effort.h"

namespace raft_mutants_ordeal_test {

using namespace ballast;
using raft::Bug;

namespace {

Ordeal<Raft>::Settings with_mutant(std::uint64_t seed, Bug bug) {
  Ordeal<Raft>::Settings all;
  all.seed = seed;
  all.nodes = seed % 3 == 0 ? 3 : 5;
  all.config.bug = bug;
  all.config.max_entries_per_message = 2;  // even short logs need several messages
  all.checkers = {"agreement",
                  "validity",
                  "integrity",
                  "election_safety",
                  "leader_append_only",
                  "log_matching",
                  "leader_completeness",
                  "state_machine_safety",
                  "term_monotonic",
                  "commit_monotonic",
                  "vote_once_per_term",
                  "committed_truncated",
                  "quorum_log",
                  "never_commit_entry_prev_terms",
                  "mono_log",
                  "candidate_term_not_in_log"};
  all.request = some_write;
  return all;
}

}  // namespace

TEST_CASE("raft: election mutants are caught within a stated number of steps" *
          doctest::skip(sanitized)) {
  CHECK_FALSE(caught(with_mutant, Bug{"term_not_persisted"}, 500'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"up_to_date_by_length"}, 2'000'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"up_to_date_by_term"}, 500'000).empty());
  CHECK(caught(with_mutant, Bug{"vote_cleared_on_step_down"}, 2'000'000) == "vote_once_per_term");
  CHECK(caught(with_mutant, Bug{"second_vote_if_newer"}, 500'000) == "vote_once_per_term");
  CHECK_FALSE(caught(with_mutant, Bug{"votes_counted_twice"}, 5'000'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"elected_by_half"}, 100'000).empty());
}

TEST_CASE("raft: replication mutants are caught within a stated number of steps" *
          doctest::skip(sanitized)) {
  CHECK_FALSE(caught(with_mutant, Bug{"previous_term_not_compared"}, 500'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"conflicting_entries_kept"}, 500'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"truncates_always"}, 2'000'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"suffix_rewritten"}, 100'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"stale_leader_obeyed"}, 500'000).empty());
  CHECK(caught(with_mutant, Bug{"match_index_falls"}, 100'000) == "ensure");
}

TEST_CASE("raft: commitment mutants are caught within a stated number of steps" *
          doctest::skip(sanitized)) {
  CHECK(caught(with_mutant, Bug{"commit_by_half"}, 20'000) == "quorum_log");
  CHECK(caught(with_mutant, Bug{"committed_when_sent"}, 20'000) == "quorum_log");
  CHECK(caught(with_mutant, Bug{"commit_prior_term"}, 100'000) == "never_commit_entry_prev_terms");
  CHECK_FALSE(caught(with_mutant, Bug{"commit_index_falls"}, 100'000).empty());
  CHECK_FALSE(caught(with_mutant, Bug{"tail_truncated_on_election"}, 100'000).empty());
}

TEST_CASE("raft: harmless mutants violate no check") {
  CHECK(caught(with_mutant, Bug{"candidate_not_resigned"}, 500'000).empty());
  CHECK(caught(with_mutant, Bug{"higher_term_in_replies_ignored"}, 500'000).empty());
}

}  // namespace raft_mutants_ordeal_test
