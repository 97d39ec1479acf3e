// A run passes only if it did some work, and a run without a leader explains why.
#include "sim/run/work.h"

#include "sim/run/no_leader.h"
#include "tests/support/needs.h"
#include "tests/support/notes.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;

namespace {

// Raft with these election timeouts, and more members of the scenario.
Scenario raft(const std::string& timeouts, const std::string& more = "",
              const std::string& group = R"("count": 5)") {
  return scenario_from(R"({ "name": "five", "duration": "2s", "nodes": { "server": { )" + group +
                       R"(, "algorithm": "raft", "config": { "election_timeout": )" + timeouts +
                       " } } }" + more + " }");
}
const std::string asked = R"(, "workload": { "arrivals": { "poisson": "50/s" } })";

std::string verdict_of(const Scenario& scenario) {
  const RunOutcome outcome = run(scenario);
  std::string text(name_of(outcome.verdict));
  for (const Note& reason : outcome.reasons) text += "; " + data_of(reason);
  return text;
}
bool says(const Scenario& scenario, std::string_view reason) {
  return verdict_of(scenario).find(reason) != std::string::npos;
}
std::string why_votes_split(const Scenario& scenario) {
  const std::optional<Note> why = split_votes(scenario);
  return why ? data_of(*why) : "";
}

}  // namespace

TEST_CASE("a run without a leader says why") {
  CHECK(verdict_of(raft(R"(["300ms", "300ms"])", asked)) ==
        "inconclusive; equal_timeouts nodes=5 timeout_ns=300000000; no_success");
  const std::string usual = R"(["150ms", "300ms"])";
  CHECK(says(raft(usual, asked + R"(, "network": { "latency": "200ms" })"),
             "timeouts_below_round_trip timeout_ns=300000000 round_trip_ns=400000000"));
  Scenario early = raft(usual, asked);
  early.end_at({100'000'000});
  CHECK(says(early, "ended_before_election timeout_ns=150000000"));
  CHECK(
      says(raft(usual, asked + R"(, "faults": [{ "at": "0s", "crash": { "nodes": [1, 2, 3] } }])"),
           "too_few_up_to_elect nodes=2"));
}

TEST_CASE("timeouts that split most votes are known beforehand") {
  const std::string equal = R"(["300ms", "300ms"])";
  CHECK(why_votes_split(raft(equal)) == "equal_timeouts nodes=5 timeout_ns=300000000");
  CHECK(why_votes_split(raft(R"(["150ms", "300ms"])")).empty());
  CHECK(why_votes_split(raft(equal, "", R"("count": 1)")).empty());
  CHECK(why_votes_split(raft(R"(["150ms", "151ms"])", R"(, "network": { "latency": "10ms" })")) ==
        "timeouts_too_close spread_ns=1000000 latency_ns=10000000");
  // A node that always times out first is elected; four nodes with equal timeouts split the vote.
  const auto with = [&](const std::string& nodes) {
    return raft(equal, "",
                R"("count": 5, "variants": [{ "nodes": )" + nodes +
                    R"(, "config": { "election_timeout": ["200ms", "200ms"] } }])");
  };
  CHECK(why_votes_split(raft(equal, "", R"("count": 2)")) ==
        "equal_timeouts nodes=2 timeout_ns=300000000");
  CHECK(why_votes_split(with("[1]")).empty());
  CHECK(why_votes_split(with("[1, 2, 3, 4]")) == "equal_timeouts nodes=4 timeout_ns=200000000");
}

TEST_CASE("a warning comes only where a trial finds no leader either" * needs({"multi_paxos"})) {
  Scenario scenario = raft(R"(["300ms", "300ms"])", asked);
  CHECK(votes_will_split(scenario) == split_votes(scenario).value().message);
  // Multi-Paxos breaks ties by the owner of a ballot.
  Scenario paxos = scenario_from(R"({ "name": "five", "nodes": { "server": { "count": 5,
      "algorithm": "multi_paxos", "config": { "election_timeout": ["300ms", "300ms"] } } } })");
  CHECK_FALSE(why_votes_split(paxos).empty());
  CHECK(votes_will_split(paxos).empty());
  // A mean latency of 1.2 ms can separate timeouts within a range of 1 ms.
  Scenario narrow = raft(R"(["150ms", "151ms"])");
  int warnings = 0;
  for (narrow.seed = 1; narrow.seed <= 40; ++narrow.seed)
    warnings += !votes_will_split(narrow).empty();
  CHECK(warnings < 20);
}

TEST_CASE("a run without requests is inconclusive") {
  const std::string usual = R"(["150ms", "300ms"])";
  CHECK(says(raft(usual), "inconclusive; no_workload"));
  // A scenario that checks only elections needs no clients.
  CHECK(verdict_of(raft(usual, R"(, "check": ["election_safety"])")) == "held");
  CHECK(verdict_of(raft(usual, R"(, "check": ["election_safety", "promise_never_lowered"])")) ==
        "inconclusive; check_needs_workload check=promise_never_lowered");
  CHECK(verdict_of(
            raft(usual, R"(, "workload": { "arrivals": { "poisson": "50/s" }, "start": "9s" })")) ==
        "inconclusive; ended_before_workload start=9000000000");
}

TEST_CASE("the checks of the whole run report how much they checked") {
  Scenario scenario = raft(R"(["150ms", "300ms"])",
                           asked + R"(, "check": ["agreement", { "linearizable": "register" },
      { "liveness": { "heal": "scheduled", "within": "1s" } }, { "quorum_liveness": {} }])");
  const auto heard = [&](std::string_view property) {
    for (const CheckTally& tally : run(scenario).checks) {
      if (tally.property == property) return tally.decided;
    }
    FAIL("not among the checks");
    return std::uint64_t{0};
  };
  CHECK(heard("agreement") > 0);
  CHECK(heard("linearizable") > 10);
  CHECK(heard("liveness") > 0);
  CHECK(heard("quorum_liveness") > 0);
  scenario.workload->start = {1'900'000'000};
  scenario.workload->stop = Duration{1'900'000'001};
  CHECK(heard("linearizable") == 0);
  CHECK(heard("quorum_liveness") == 0);
}
