// The first divergence of two runs, a new seed within a run, and the files of a shrunk failure.
#include <filesystem>

#include "sim/output/files/repro.h"
#include "sim/replay/divergence.h"
#include "sim/sweep/results/shrunk.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"
#include "tests/support/shrinking.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

const std::string lost_vote = "bugs/raft_vote_not_persisted.json";

TEST_CASE("equal runs do not diverge; others diverge at the first event that differs") {
  const Scenario a = scenario_of(small_raft);
  CHECK(first_divergence(a, a, 3).same);
  Scenario b = a;
  b.faults.push_back(a.faults.front());
  b.faults.back().at = Time{} + 1600_ms;
  b.faults.back().action = Pause{Selector::of({NodeId{2}})};
  const Divergence late = first_divergence(a, b, 3);
  CHECK_FALSE(late.same);
  CHECK(late.before.size() == 3);
  REQUIRE_FALSE(late.b.empty());
  CHECK(late.b.front().what == OccurrenceKind::paused);
  CHECK(late.b.front().node == NodeId{2});
  CHECK(late.b.front().at == Time{} + 1600_ms);
  CHECK(late.b.front().event.value == late.event);
  CHECK(late.before.back().event.value < late.event);
  // The longer of two runs that are otherwise the same goes on where the other is over.
  Scenario shorter = a;
  shorter.end_at(1500_ms);
  const Divergence end = first_divergence(shorter, a, 2);
  CHECK(end.a.empty());
  CHECK(end.b.size() == 3);
}

TEST_CASE("a run is unchanged until the event at which its seed changes") {
  const Scenario scenario = scenario_of(small_raft, {"duration=6s"});
  const RunOutcome plain = run(scenario);
  const auto reseeded = [&](std::uint64_t after, std::uint64_t seed) {
    return run(scenario, {.reseed = Reseed{after, seed}});
  };
  CHECK(reseeded(plain.counters.events, 77).fingerprint == plain.fingerprint);
  CHECK(reseeded(2000, 77).fingerprint != plain.fingerprint);
  CHECK(reseeded(2000, 77).fingerprint != reseeded(2000, 78).fingerprint);
  CHECK(reseeded(2000, 77).fingerprint == reseeded(2000, 77).fingerprint);
  CHECK(reseeded(0, 77).fingerprint != plain.fingerprint);
  const PrefixHashes kept = reseeded(1100, 77).prefixes;
  REQUIRE(kept.hashes.size() >= 2);
  CHECK(kept.hashes[0] == plain.prefixes.hashes[0]);
  CHECK(kept.hashes[1] != plain.prefixes.hashes[1]);
}

TEST_CASE("a shrunk failure is written beside it: scenario, repro and story") {
  const Scenario scenario = shipped(lost_vote);
  const ShrinkResult shrunk = shrink_fully(scenario);
  const ShrunkFiles files = shrunk_files(shrunk, "here/shrunk");
  CHECK(run(scenario_of(files.scenario)).fingerprint == shrunk.outcome.fingerprint);
  Problems problems;
  const auto repro = read_repro({"shrunk.repro.json", files.repro}, problems);
  REQUIRE_MESSAGE(repro.has_value(), problems.to_text());
  CHECK(compare(*repro, run(repro->scenario)).same_fingerprint);
  CHECK(shrunk.after.faults == 2);
  CHECK(files.story.contains("ballast replay here/shrunk.repro.json"));
  check_golden("replay/shrunk_story", files.story);
  CHECK(files.id == failure_id(cause_of(shrunk.scenario, shrunk.outcome)));
}

TEST_CASE("the ablation of a fault is put into words") {
  check_golden("replay/ablations",
               formatted("holds: {}\nother_cause: {}\nviolated: {}",
                         to_text(Ablation{"x", Ablation::Answer::holds, "", {}}),
                         to_text(Ablation{"x", Ablation::Answer::other_cause, "agreement", {}}),
                         to_text(Ablation{"x", Ablation::Answer::violated, "", {"y", "z"}})));
}

}  // namespace
