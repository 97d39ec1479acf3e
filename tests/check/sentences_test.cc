// Pins the sentences of the checks of consensus. The other tests compare only codes and figures,
// which do not show the role of a number, or whether a crash is mentioned.
#include "tests/support/sentences.h"

#include <doctest/doctest.h>

#include <optional>

#include "tests/support/golden.h"
#include "tests/support/needs.h"

namespace ballast::sentences_test {
namespace {

constexpr NodeId n1{1}, n2{2}, n3{3};
constexpr Ballot b1{1, n1}, b2{2, n2};
constexpr std::nullopt_t crash = std::nullopt;

using Steps = Sentences::Steps;

TEST_CASE_FIXTURE(Sentences, "a violation says which decisions clash") {
  const Decided five{{1}, {5}}, six{{1}, {6}};
  violate("agreement", {{n1, five}, {n3, six}});
  violate("agreement", {{n1, five}, {n1, crash}, {n1, six}});
  violate("validity", {{n1, Proposed{{5}}}, {n3, six}});
  violate("integrity", {{n2, five}, {n2, five}});
  violate("integrity", {{n2, five}, {n2, crash}, {n2, six}});
  const Steps applied{{n1, Committed{{1}, {1}}}, {n1, five}};
  violate("state_machine_safety", applied, {{n2, six}});
  violate("state_machine_safety", applied, {{n1, five}});
  violate("state_machine_safety", applied, {{n1, Decided{{2}, {6}}}});
  violate("state_machine_safety", applied,
          {{n1, crash}, {n1, Committed{{3}, {1}}}, {n1, Decided{{3}, {6}}}});
  check_golden("check/sentences/decisions", texts);
}

TEST_CASE_FIXTURE(Sentences, "a violation says which promises and votes clash") {
  const Promised low{b1, {}, {}}, high{b2, {}, {}};
  const Accepted five{b1, {5}};
  const AcceptAsked seven{b2, {7}};
  violate("one_value_per_ballot", {{n1, AcceptAsked{b1, {6}}}, {n3, five}});
  violate("promise_never_lowered", {{n1, high}, {n1, low}});
  violate("promise_never_lowered", {{n1, high}, {n1, crash}, {n1, five}});
  violate("votes_safe", {{n2, seven}});
  violate("votes_safe", {{n1, high}, {n2, seven}});
  const Steps one_vote{{n1, low}, {n2, low}, {n1, five}, {n3, high}};
  violate("votes_safe", one_vote, {{n1, high}, {n2, seven}});
  violate("votes_safe", one_vote, {{n2, five}, {n2, high}, {n3, Accepted{b2, {7}}}});
  violate("votes_safe", one_vote, {{n2, high}, {n2, seven}, {n2, five}});
  check_golden("check/sentences/ballots", texts);
}

TEST_CASE_FIXTURE(Sentences, "a violation says which fast votes clash" * needs({"fast_paxos"})) {
  const Steps voted{{n1, RoundOpened{b1, 3}}, {n1, Accepted{b1, {5}}}};
  violate("one_value_per_ballot", voted, {{n1, crash}, {n1, Accepted{b1, {7}}}});
  check_golden("check/sentences/fast_rounds", texts);
}

TEST_CASE_FIXTURE(Sentences, "a violation says which terms and entries clash") {
  const Appended entry{{1}, {3}, {30}};
  const Elected elected{{7}};
  const VoteGranted for_n2{{3}, n2}, for_n3{{3}, n3};
  violate("election_safety", {{n1, elected}, {n2, elected}});
  violate("term_monotonic", {{n1, TermStarted{{3}}}, {n1, crash}, {n1, TermStarted{{2}}}});
  violate("commit_monotonic", {{n1, Committed{{3}, {1}}}, {n1, Committed{{2}, {1}}}});
  violate("vote_once_per_term", {{n1, for_n2}, {n1, for_n3}});
  violate("vote_once_per_term", {{n1, for_n2}, {n1, crash}, {n1, for_n3}});
  violate("log_matching", {{n1, entry}, {n2, Appended{{1}, {3}, {31}}}});
  violate("log_matching", {{n1, entry}, {n1, Appended{{5}, {3}, {31}}}});
  violate("mono_log", {{n1, entry}, {n1, Appended{{2}, {1}, {10}}}});
  violate("candidate_term_not_in_log", {{n1, entry}, {n1, Elected{{3}}}});
  violate("leader_term_durable", {{n2, TermStarted{{2}}}, {n1, for_n2}, {n1, entry}});
  const Steps leader{{n1, entry}, {n1, elected}};
  violate("leader_append_only", leader, {{n1, Truncated{{0}}}});
  violate("leader_append_only", leader, {{n1, entry}});
  violate("never_commit_entry_prev_terms", leader, {{n1, Committed{{1}, {7}}}});
  violate("max_one_reconfiguration", leader,
          {{n1, Reconfigured{{2}, 3, 0, 0}}, {n1, Reconfigured{{3}, 7, 0, 0}}});
  const Steps committed{{n1, entry}, {n1, Committed{{1}, {4}}}};
  violate("quorum_log", committed);
  violate("quorum_log", {{n1, Committed{{1}, {4}}}});
  violate("leader_completeness", committed, {{n2, elected}});
  violate("leader_completeness", committed, {{n2, Appended{{1}, {2}, {20}}}, {n2, elected}});
  violate("committed_truncated", committed, {{n1, TermStarted{{5}}}, {n1, Truncated{{0}}}});
  check_golden("check/sentences/logs", texts);
}

}  // namespace
}  // namespace ballast::sentences_test
