// Shrinking makes a scenario smaller, keeps its cause, and explains what remains.
#include "sim/sweep/shrink/shrink.h"

#include <filesystem>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/command/arguments.h"
#include "sim/nemesis/random_faults.h"
#include "sim/output/files/repro.h"
#include "sim/scenario/minimal.h"
#include "sim/sweep/results/shrunk.h"
#include "sim/sweep/shrink/random_edit.h"
#include "sim/sweep/shrink/subset.h"
#include "tests/support/effort.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"
#include "tests/support/shrinking.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

// A lost vote among many irrelevant faults.
Scenario noisy_vote() {
  return shipped("bugs/raft_vote_not_persisted.json",
                 {R"(workload={"clients": 2, "script": [{"at": "100ms", "write": 1}]})",
                  R"(faults=[{"at": "0s", "partition": [[1], [2]], "for": "1s"},
                             {"at": "20ms", "slow_disk": 1, "for": "10ms"},
                             {"at": "30ms", "pause": "c1", "for": "10ms"},
                             {"at": "40ms", "cut": {"from": 1, "to": "c2"}, "for": "10ms"},
                             {"at": "187ms", "crash": 3, "for": "4ms"},
                             {"at": "2s", "crash": 1, "for": "4ms"}])"});
}

TEST_CASE("every mutant's scenario shrinks to a few lines that read back to the same run" *
          doctest::test_suite("long")) {
  std::uint64_t number = 0;
  for (const auto& entry : std::filesystem::directory_iterator("scenarios/bugs")) {
    const std::string file = entry.path().filename().string();
    CAPTURE(file);
    if (sanitized && ++number % 5 != 0) continue;
    const Scenario scenario = shipped("bugs/" + file);
    const ShrinkResult shrunk = shrink_fully(scenario);
    REQUIRE(shrunk.reproduced);
    CHECK(shrunk.outcome.violations.front().property == *scenario.expect->property);
    const Scenario read = scenario_of(minimal_json(shrunk.scenario, shrunk_file_comments(shrunk)));
    CHECK(run(read).fingerprint == shrunk.outcome.fingerprint);
    // Figure 8 needs three crashes and a partly replicated log. The EPaxos bug needs three
    // recoveries of one instance.
    const bool is_figure_8 = file == "raft_commit_prior_term.json";
    const bool is_sutra = file == "epaxos_one_ballot_variable.json";
    CHECK(shrunk.after.items() <= (is_figure_8 ? 12 : is_sutra ? 22 : 10));
    CHECK(shrunk.ablation.size() == shrunk.after.items());
    for (const Ablation& need : shrunk.ablation) {
      CHECK_MESSAGE(need.answer != Ablation::Answer::violated, need.item);
    }
    // The option that enables the mutant survives shrinking.
    const std::string text = minimal_json(read);
    const bool planted = text.contains("\"bug\"");
    CHECK((planted || text.contains("\"unsafe_quorums\"")));
  }
}

TEST_CASE("random faults shrink to a few lines, if necessary under another seed") {
  Scenario fault_free = shipped("bugs/raft_vote_not_persisted.json");
  fault_free.faults.clear();
  fault_free.expect.reset();
  const Profile profile = *find_profile("default");
  Scenario drawn;
  RunOutcome outcome;
  for (std::uint64_t seed = 1; outcome.violations.empty(); ++seed) {
    REQUIRE(seed < 1000);
    drawn = with_random_faults(fault_free, profile, seed);
    outcome = run(drawn);
  }
  const ShrinkResult shrunk = shrink_fully(drawn, {.explain = false});
  REQUIRE(shrunk.reproduced);
  CHECK(shrunk.outcome.violations.front().property == outcome.violations.front().property);
  CHECK(run(shrunk.scenario).fingerprint == shrunk.outcome.fingerprint);
  CHECK(shrunk.after.items() <= 10);
}

TEST_CASE("shrinking removes irrelevant items") {
  const ShrinkResult shrunk = shrink_fully(noisy_vote());
  CHECK(shrunk.before.faults == 6);
  CHECK(shrunk.after.faults == 2);
  CHECK(shrunk.after.operations == 0);
  CHECK(shrunk.after.clients == 0);
  CHECK(shrunk.after.duration < 300_ms);
  CHECK(shrunk.scenario.seed == 5);
  CHECK(figures_in(to_text(shrunk.after, shrunk.before)).include("faults 2/6, operations 0/1"));
  check_golden("sweep/shrunk_size", to_text(shrunk.after, shrunk.before));
}

TEST_CASE("shrinking handles the longest possible durations") {
  const Scenario silent = scenario_from(R"({ "name": "silent", "duration": "1s",
    "nodes": { "server": { "count": 3, "algorithm": "raft" } },
    "network": { "latency": "9223372036854775807ns" },
    "workload": { "clients": 1, "arrivals": { "poisson": "20/s" } }, "check": ["liveness"] })");
  const ShrinkResult shrunk = shrink_fully(silent);
  CHECK(shrunk.outcome.verdict == Verdict::violated);
  CHECK(shrunk.scenario.network.latency.min() > 1'000'000_s);
}

TEST_CASE("the result does not depend on the number of jobs, wherever the budget ends") {
  const Scenario scenario = shipped("bugs/raft_append_without_previous_check.json");
  const RunOutcome outcome = run(scenario);
  WorkerPool one_job(1), many_jobs(7);
  std::uint64_t runs_with_less_work = 0;
  for (const std::uint64_t work : {3'000U, 10'000U, 20'000U, 0U}) {
    const ShrinkResult one = shrink(scenario, outcome, {{.work = work}}, one_job);
    const ShrinkResult many = shrink(scenario, outcome, {{.work = work}}, many_jobs);
    CHECK(one.ended == (work == 0 ? ShrinkEnd::complete : ShrinkEnd::work_spent));
    CHECK(one.runs > std::exchange(runs_with_less_work, one.runs));
    CHECK(one.ended == many.ended);
    CHECK(one.runs == many.runs);
    CHECK(resolved_json(one.scenario) == resolved_json(many.scenario));
    CHECK(
        std::ranges::equal(one.ablation, many.ablation, {}, &Ablation::answer, &Ablation::answer));
  }
}

TEST_CASE("an ablation that has spent its budget says which items it has not tried") {
  const Scenario scenario = noisy_vote();
  WorkerPool pool(3);
  const std::vector<Ablation> needs = ablation(scenario, run(scenario), {{.work = 1}}, pool);
  REQUIRE(needs.size() >= scenario.faults.size());
  for (std::size_t i = 0; i < needs.size(); ++i)
    CHECK((needs[i].answer == Ablation::Answer::not_tried) == (i > 0));
}

TEST_CASE("a search that is cancelled at any point returns a scenario that fails") {
  const Scenario scenario = noisy_vote();
  const RunOutcome outcome = run(scenario);
  WorkerPool pool(1);
  for (const int polls : {0, 3, 10, 30, 100}) {
    int polled = 0;
    std::optional<CancelScope> scope(std::in_place, [&] { return polled++ >= polls; });
    const ShrinkResult shrunk = shrink(scenario, outcome, {}, pool);
    scope.reset();
    CHECK(shrunk.ended == ShrinkEnd::interrupted);
    CHECK(run(shrunk.scenario).fingerprint == shrunk.outcome.fingerprint);
    CHECK(shrunk.outcome.verdict == Verdict::violated);
  }
}

TEST_CASE("a trial holds without an item only if its verdict is `held`") {
  const Scenario scenario = shipped("bugs/raft_read_without_quorum.json");
  const ShrinkResult shrunk = shrink_fully(scenario);
  const shrinking::ScheduleItems items(shrunk.scenario);
  REQUIRE(shrunk.ablation.size() == items.size());
  for (std::size_t i = 0; i < items.size(); ++i) {
    const Verdict verdict = run(items.without({i})).verdict;
    CHECK((shrunk.ablation[i].answer == Ablation::Answer::holds) == (verdict == Verdict::held));
  }
  // Without its read, the run tests nothing.
  CHECK(std::ranges::count(shrunk.ablation, Ablation::Answer::inconclusive, &Ablation::answer) > 0);
}

TEST_CASE("no edit changes the length or the kind of the user's own faults, or narrows a gap") {
  Scenario scenario = noisy_vote();
  RunOutcome outcome = run(scenario);
  const Fault crash = scenario.faults.back();
  scenario.faults.assign(12, crash);
  for (std::size_t i = 0; i < scenario.faults.size(); ++i)
    scenario.faults[i].at = Time{} + 200_ms * static_cast<std::int64_t>(i + 1);
  outcome.faults = run(scenario).faults;  // The spacing is that of the faults as they fired.
  WorkerPool pool(1);
  const shrinking::Search search(scenario, outcome, {}, pool);
  const shrinking::EditLimits limits(search);
  std::uint64_t shorter = 0;
  for (std::uint64_t i = 0; i < 2000; ++i) {
    const auto edited =
        shrinking::randomly_edited(scenario, 0, limits, Stream(1, Purpose::choice, i));
    if (!edited) continue;
    shorter += edited->duration < scenario.duration - 400_ms;
    Time earliest = Time{} + 200_ms;
    for (const Fault& fault : edited->faults) {
      REQUIRE((fault.action.is<Crash>() && fault.lasts == crash.lasts && fault.at >= earliest));
      earliest = fault.at + *fault.lasts + (200_ms - *crash.lasts);
    }
  }
  CHECK(shorter > 50);
}

TEST_CASE("two redundant faults are reported as jointly necessary") {
  // A single crash of n3 between its two votes suffices; this scenario has two.
  Scenario scenario = noisy_vote();
  scenario.workload.reset();
  std::erase_if(scenario.faults, [](const Fault& fault) {
    return !fault.action.is<Partition>() && fault.at != Time{} + 187_ms;
  });
  scenario.faults.push_back(scenario.faults.back());
  scenario.faults.back().at = Time{} + 192_ms;
  const RunOutcome outcome = run(scenario);
  REQUIRE(outcome.verdict == Verdict::violated);
  WorkerPool pool(2);
  const std::vector<Ablation> needs = ablation(scenario, outcome, {}, pool);
  REQUIRE(needs.size() == 3);
  CHECK(needs[0].answer == Ablation::Answer::holds);
  for (const std::size_t i : {std::size_t{1}, std::size_t{2}}) {
    CHECK(needs[i].answer == Ablation::Answer::violated);
    REQUIRE(needs[i].redundant_with.size() == 1);
    CHECK(needs[i].redundant_with[0] == needs[3 - i].item);
  }
}

TEST_CASE("a failure keeps its id through shrinking; another failure has another id") {
  const auto id_of = [](const Scenario& s) { return failure_id(cause_of(s, run(s))); };
  const std::string id = id_of(noisy_vote());
  CHECK(id.size() == 12);
  CHECK(id_of(shipped("bugs/raft_vote_not_persisted.json")) == id);
  CHECK(id_of(shrink_fully(noisy_vote()).scenario) == id);
  const Scenario other_mutant = shipped("bugs/raft_append_without_previous_check.json");
  CHECK(failure_id(cause_of(other_mutant, run(noisy_vote()))) != id);
  CHECK(failure_id(cause_of(noisy_vote(), run(other_mutant))) != id);
}

TEST_CASE("a simpler run may break the property in another way, but an assertion keeps its name") {
  const Cause lost{"copies", "linearizable", "lost_write"};
  CHECK(is_same_failure({"copies", "linearizable", "stale_read"}, lost));
  CHECK_FALSE(is_same_failure({"copies", "agreement", "lost_write"}, lost));
  const Cause exit{"bank", "assertion", "program_ended", "out of range"};
  CHECK(is_same_failure(exit, exit));
  CHECK_FALSE(is_same_failure({"bank", "assertion", "program_ended", "no such file"}, exit));
  CHECK_FALSE(is_same_failure({"bank", "assertion", "always", "out of range"}, exit));
}

TEST_CASE("only a scenario with a mutant is meant to fail") {
  CHECK_FALSE(is_meant_to_fail(shipped("quick/raft_leader_crash.json")));
  Scenario planted = noisy_vote();
  planted.expect.reset();
  CHECK(is_meant_to_fail(planted));
}

TEST_CASE("removing nodes updates every reference to a node") {
  const Scenario scenario = scenario_of(R"({
    "name": "many",
    "nodes": { "a": { "count": 3, "algorithm": "raft" }, "b": { "count": 2, "algorithm": "raft" } },
    "network": { "messages": [ { "from": 5, "to": "c2", "message": "X", "lost": true },
                               { "from": 2, "to": 1, "message": "X", "lost": true } ],
                 "links": [ { "from": [2, 3], "to": "c1" } ] },
    "workload": { "clients": 2, "script": [ { "at": "1s", "client": 2, "read": 0 },
                                            { "at": "1s", "client": 1, "read": 0 } ] },
    "faults": [ { "at": "1s", "partition": [[1, 2], [3], [4]] },
                { "at": "1s", "partition": [[2], [3]] },
                { "at": "1s", "crash": "c2" }, { "at": "1s", "crash": 2 } ] })");
  // Without n2 and c1.
  const auto fewer = with_only_nodes(scenario, {true, false, true, true, true, false, true});
  REQUIRE(fewer.has_value());
  CHECK(fewer->groups[0].count == 2);
  CHECK(fewer->groups[1].count == 2);
  REQUIRE(fewer->faults.size() == 2);
  CHECK(fewer->faults[0].action.get<Partition>().groups ==
        std::vector<Selector>{Selector::of({NodeId{1}}), Selector::of({NodeId{2}}),
                              Selector::of({NodeId{3}})});
  CHECK(fewer->faults[1].action.get<Crash>().nodes == Selector::of({NodeId{5}}));
  REQUIRE(fewer->network.messages.size() == 1);
  CHECK(fewer->network.messages[0].from == Selector::of({NodeId{4}}));
  CHECK(fewer->network.messages[0].to == Selector::of({NodeId{5}}));
  CHECK(fewer->network.links.empty());
  REQUIRE(fewer->workload->script->size() == 1);
  CHECK(fewer->workload->script->front().client == 1);
  CHECK_FALSE(with_only_nodes(scenario, {true, true, true, false, false, true, true}).has_value());
  CHECK_FALSE(with_only_nodes(scenario, {true, true, true, true, true, false, false}).has_value());
}

TEST_CASE("a crash at a late write does not keep the writes before it") {
  std::string schedules;
  for (const char* kind : {"crash_at_write", "write_error"}) {
    const ShrinkResult shrunk = shrink_fully(scenario_of(replaced(R"({
      "duration": "3s",
      "nodes": { "server": { "algorithm": "raft", "config": { "bug": "vote_not_persisted" } } },
      "workload": { "start": "1s", "arrivals": { "periodic": "50/s" } },
      "faults": [ { "at": "1s", "KIND": { "nodes": 1, "nth": 16, "down": "1ms" } } ] })",
                                                                  "KIND", kind)));
    const FaultAction& action = shrunk.scenario.faults.at(0).action;
    REQUIRE(name_of(action) == kind);
    const auto* crash = action.get_if<CrashAtWrite>();
    CHECK((crash != nullptr ? crash->nth : action.get<WriteError>().nth) == 1);
    CHECK(shrunk.after.operations <= 2);
    schedules += formatted("> {}\n{}\n", kind, schedule_text(shrunk));
  }
  check_golden("sweep/first_write_schedules", schedules);
}

}  // namespace
