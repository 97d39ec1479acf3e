// A lack of progress is diagnosed, told as a story, and shrunk without changing its cause.
#include "sim/run/liveness/stall.h"

#include <doctest/doctest.h>

#include "sim/base/cancellation.h"
#include "sim/base/work_meter.h"
#include "sim/output/story/story.h"
#include "sim/scenario/minimal.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"
#include "tests/support/shrinking.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

const std::string cut_off = R"({ "at": "1s", "partition": [[1], [2]] })";
const std::string slow_disk = R"({ "at": "1s", "slow_disk": { "nodes": 2, "flush": "1h" } })";
const std::string participant_down = R"({ "at": "1s", "crash": 2 })";
const std::string harmless_drift = R"({ "at": "1s", "clock_drift": { "nodes": 2, "ppm": 10 } })";

// Clients call n1, which forwards their requests to the coordinator n2.
Scenario coordinated(const std::string& faults) {
  return scenario_from(R"({ "name": "coordinator", "duration": "4s",
    "nodes": { "front": { "count": 1, "algorithm": "balancer", "members": ["coordinator"],
                          "config": { "mode": "direct", "probe_failures": 1000 } },
               "coordinator": { "count": 1, "algorithm": "raft" } },
    "workload": { "clients": 1, "start": "0s", "arrivals": { "poisson": "20/s" },
                  "operations": { "write": 1 } },
    "check": [ { "quorum_liveness": { "timeout_multiple": 2 } } ], "faults": [)" +
                       faults + "]}");
}

// Two-phase commit blocks without n2, although a quorum is left. A repair does not always end the
// stall in time, so the scenario gets the first seed with which it does.
Scenario blocking(const std::string& faults) {
  Scenario scenario = scenario_from(R"({ "name": "blocking", "duration": "6s",
    "nodes": { "server": { "count": 3, "algorithm": "two_phase_commit" } },
    "workload": { "clients": 1, "arrivals": { "poisson": "20/s" } },
    "check": [ { "quorum_liveness": { "timeout_multiple": 2 } } ], "faults": [)" +
                                    faults + "]}");
  for (;; ++scenario.seed) {
    REQUIRE(scenario.seed < 100);
    const RunOutcome outcome = run(scenario);
    if (outcome.evidence.stall &&
        outcome.evidence.stall->diagnosis.kind == StallCause::Kind::blocked)
      return scenario;
  }
}

// The balancer n1 forwards all requests to n2, and the other endpoints are idle.
Scenario pinned(const std::string& faults) {
  return scenario_from(R"({ "name": "pinned", "duration": "8s",
    "nodes": { "front": { "algorithm": "balancer", "members": ["e"], "config": {
                 "mode": "direct", "policy": "first", "probe_failures": 1000 } },
               "e": { "count": 3, "algorithm": "endpoint" } },
    "workload": { "clients": 1, "arrivals": { "poisson": "20/s" }, "attempts": 100 },
    "check": [ { "quorum_liveness": { "timeout_multiple": 2 } } ], "faults": [)" +
                       faults + "]}");
}

StallCause diagnosis_of(const Scenario& scenario) {
  const RunOutcome outcome = run(scenario);
  REQUIRE(outcome.evidence.stall.has_value());
  return outcome.evidence.stall->diagnosis;
}

StallCause blocked_by(Obstacle obstacle) { return {StallCause::Kind::blocked, {obstacle}}; }

StallCause after_fault(std::string_view kind) {
  return {StallCause::Kind::after_faults, {}, {kind}};
}

std::string stall_story_of(const Scenario& scenario) {
  Story story = story_of(scenario).value();
  story.rows.clear();  // Other tests check the timeline.
  return violation_md(scenario, story);
}

// The sentences of the story, without its timeline and the states of the nodes.
std::string stall_causes_of(const Scenario& scenario) {
  const Story story = story_of(scenario).value();
  std::string text;
  for (const StoryLine& cause : story.diagnosis) text += cause.text + "\n";
  return text;
}

TEST_CASE("stall: the diagnosis names the blocking fault and ignores a harmless one") {
  const auto with = [](const std::string& fault) {
    return diagnosis_of(blocking(fault + "," + harmless_drift));
  };
  CHECK(with(cut_off) == blocked_by(Obstacle::cut));
  CHECK(with(slow_disk) == blocked_by(Obstacle::disk));
  CHECK(with(participant_down) == blocked_by(Obstacle::crash));
  CHECK(with(R"({ "at": "1s", "pause": 2 })") == blocked_by(Obstacle::pause));
  CHECK(with(R"({ "at": "1s", "loss": "100%" })") == blocked_by(Obstacle::link));
}

TEST_CASE("stall: no fault is blamed if the stall ends by itself, or if no repair ends it" *
          needs({"balancing"})) {
  Scenario slow = coordinated(harmless_drift);
  slow.network.latency = Distribution::constant(700_ms);
  CHECK(diagnosis_of(slow) == StallCause{StallCause::Kind::transient});
  slow.network.latency = Distribution::constant(100_s);
  CHECK(diagnosis_of(slow) == StallCause{StallCause::Kind::stuck});
}

TEST_CASE("stall: a cut-off participant does not shrink into a slow disk") {
  const Scenario both = blocking(cut_off + "," + slow_disk);
  const RunOutcome outcome = run(both);
  // The slow disk alone violates the same property, and the search tries that candidate first.
  const Scenario disk_only = blocking(slow_disk);
  REQUIRE(run(disk_only).violations.at(0).property == outcome.violations.at(0).property);
  const ShrinkResult shrunk = shrink_fully(both);
  REQUIRE(shrunk.scenario.faults.size() == 1);
  CHECK(name_of(shrunk.scenario.faults[0].action) == "partition");
  const std::string id = failure_id(cause_of(both, outcome));
  CHECK(failure_id(cause_of(shrunk.scenario, shrunk.outcome)) == id);
  CHECK(failure_id(cause_of(disk_only, run(disk_only))) != id);
  // The default checks stay implicit.
  CHECK(minimal_json(shrunk.scenario).find("agreement") == std::string::npos);
}

TEST_CASE("stall: a cancelled run ends at once, also within the experiments on its cause") {
  // A run polls every 64 steps, and may boot a world before it polls again.
  constexpr std::uint64_t max_work_after_cancellation = 1000;
  const Scenario scenario = coordinated(participant_down);
  const WorkMeter whole_run;
  const RunOutcome complete = run(scenario);
  const std::uint64_t work = whole_run.units();
  REQUIRE(work > complete.counters.events + 2 * max_work_after_cancellation);
  const auto is_interruption = [](const Note& each) { return each.code == "interrupted"; };
  for (std::uint64_t twentieths = 1; twentieths < 20; ++twentieths) {
    const WorkMeter meter;
    const std::uint64_t limit = work * twentieths / 20;
    const CancelScope scope([&] { return meter.units() >= limit; });
    const RunOutcome outcome = run(scenario, {.keeps_partial_result = true});
    CHECK(meter.units() <= limit + max_work_after_cancellation);
    // Half an experiment must not lead to a diagnosis.
    CHECK(outcome.verdict == Verdict::inconclusive);
    CHECK(std::ranges::count_if(outcome.reasons, is_interruption) == 1);
  }
}

// The second fault alone violates the same property, and the search tries that candidate first.
void check_keeps_first_fault(const Scenario& both) {
  Scenario second = both;
  second.faults.erase(second.faults.begin());
  const RunOutcome outcome = run(both);
  REQUIRE(run(second).violations.at(0).property == outcome.violations.at(0).property);
  CHECK(failure_id(cause_of(second, run(second))) != failure_id(cause_of(both, outcome)));
  const ShrinkResult shrunk = shrink_fully(both, {.explain = false});
  REQUIRE(shrunk.scenario.faults.size() == 1);
  CHECK(name_of(shrunk.scenario.faults[0].action) == name_of(both.faults[0].action));
}

TEST_CASE("stall: slow progress after a crash does not shrink into another fault, or into none" *
          needs({"balancing"})) {
  Scenario s = coordinated(R"({ "at": "1s", "crash": 2, "for": "1s" },
    { "at": "1s", "latency": "500ms", "for": "1s" })");
  s.network.fifo = true;  // later messages queue behind the delayed ones
  s.check.quorum_liveness.reset();
  s.check.liveness = Liveness{.within = 20_ms, .heal = Heal::scheduled};
  check_keeps_first_fault(s);
  CHECK(diagnosis_of(s) == after_fault("crash"));
  check_golden("run/stall_after_crash", stall_causes_of(s));
}

TEST_CASE("stall: a retry storm after a pause does not shrink into one after slow links" *
          needs({"balancing"})) {
  Scenario s = scenario_from(R"({ "name": "storm", "duration": "4s",
    "nodes": { "balancer": { "algorithm": "balancer", "members": ["endpoint"],
                 "config": { "policy": "random", "timeout": "750ms", "probe_failures": 1000 } },
               "endpoint": { "algorithm": "endpoint", "config": { "service": "10ms" } } },
    "workload": { "clients": 1, "arrivals": { "periodic": "60/s" }, "timeout": "750ms",
                  "retry_after": "250ms", "attempts": 3 },
    "check": [ { "liveness": { "heal": "all", "timeout_multiple": 4, "share": "90%" } } ],
    "faults": [ { "at": "1s", "pause": 2, "for": "2s" },
                { "at": "1s", "latency": "600ms", "for": "2s" } ] })");
  check_keeps_first_fault(s);
  CHECK(diagnosis_of(s) == after_fault("pause"));
  s.workload->attempts = 1;
  CHECK(run(s).verdict == Verdict::held);
}

TEST_CASE("stall: leaders that slow disks unseat do not shrink into lossy links") {
  const Scenario s = scenario_from(R"({ "name": "unstable", "duration": "6s",
    "nodes": { "server": { "count": 3, "algorithm": "raft" } },
    "workload": { "clients": 1, "arrivals": { "poisson": "5/s" }, "operations": { "write": 1 } },
    "check": [ { "stable_leader": { "min_tenure": 3, "timeout_multiple": 12 } } ],
    "faults": [ { "at": "0s", "slow_disk": { "nodes": "all", "flush": "400ms" } },
                { "at": "0s", "loss": "95%" } ] })");
  check_keeps_first_fault(s);
  CHECK(diagnosis_of(s) == blocked_by(Obstacle::disk));
  // The later sentences depend on which messages the seed loses.
  check_golden("run/stall_of_leaders", story_of(s).value().diagnosis.at(0).text);
}

TEST_CASE("stall: the story says what is broken, since when, and what a request waits for" *
          needs({"balancing"})) {
  std::string text = "> a cut\n" + stall_story_of(pinned(cut_off));
  text += "\n> total loss\n" + stall_story_of(coordinated(R"({ "at": "1s", "loss": "100%" })"));
  text += "\n> a slow disk\n" + stall_causes_of(coordinated(slow_disk));
  const std::string healed_cut = R"({ "at": "500ms", "partition": [[1], [2]], "for": "100ms" })";
  Scenario crashed = pinned(healed_cut + R"(, { "at": "1s", "crash": 2 })");
  crashed.workload->start = 1_s;  // The oldest unanswered request must find n2 down.
  CHECK(diagnosis_of(crashed) == blocked_by(Obstacle::crash));
  const std::string down = stall_causes_of(crashed);
  CHECK_FALSE(figures_in(down).include("the healed cut, from 0.500"));
  text += "\n> a crash after a healed cut\n" + down;
  check_golden("run/stall_stories", text);
}

TEST_CASE("stall: idle clients do not violate quorum_liveness" * needs({"balancing"})) {
  Scenario late = coordinated("");
  late.workload->start = 3_s;
  CHECK(run(late).verdict == Verdict::held);
  Scenario early = coordinated("");
  early.workload->stop = 1_s;
  CHECK(run(early).verdict == Verdict::held);
}

TEST_CASE("stall: the budget also ends a run that checks quorum_liveness" * needs({"balancing"})) {
  Scenario s = coordinated("");
  s.budget.events = 100;
  const RunOutcome outcome = run(s);
  CHECK(outcome.counters.events == 100);
  CHECK(outcome.reasons.size() == 1);
}

TEST_CASE("cause: the code and the quote identify a failure, and the wording does not" *
          needs({"balancing"})) {
  const auto cause_with = [](const char* sentence, const char* code, const char* quote = "") {
    RunOutcome outcome;
    outcome.violations.push_back({"assertion", sentence, {}, {}, {}, {}, code, quote});
    return cause_of(coordinated(""), outcome);
  };
  CHECK(cause_with("it threw", "exception") == cause_with("it has raised", "exception"));
  CHECK(cause_with("it threw", "exception") != cause_with("it threw", "ensure"));
  CHECK(cause_with("", "ensure", "slot 1 differs") == cause_with("", "ensure", "slot 2 differs"));
  CHECK(cause_with("", "ensure", "slot 1 differs") != cause_with("", "ensure", "slot 1 is lost"));
}

}  // namespace
