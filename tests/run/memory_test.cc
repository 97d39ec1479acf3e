// Algorithms without a disk: a node that crashes recovers its state from a majority.
#include <doctest/doctest.h>

#include <string>

#include "sim/fault/fault.h"
#include "sim/nemesis/random_faults.h"
#include "sim/scenario/json.h"
#include "tests/support/needs.h"
#include "tests/support/notes.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;
using namespace literals;

namespace {

Scenario crashing(const std::string& faults, const std::string& algorithm) {
  const std::string text = R"({ "name": "memory", "duration": "4s",
    "nodes": { "server": { "count": 5, "algorithm": ")" +
                           algorithm + R"(" } },
    "workload": { "clients": 2, "arrivals": { "poisson": "20/s" } },
    "check": [ "agreement", "liveness" ], "faults": [)" +
                           faults + "]}";
  return scenario_from(text);
}

const std::string without_disk = "viewstamped_replication";

}  // namespace

TEST_CASE("liveness is inconclusive if too many nodes have lost their state" *
          needs({"viewstamped_replication"})) {
  const std::string three = R"({ "at": "1s", "crash": [1, 2, 3], "for": "100ms" })";
  const RunOutcome outcome = run(crashing(three, without_disk));
  CHECK(outcome.verdict == Verdict::inconclusive);
  REQUIRE(outcome.reasons.size() == 1);
  CHECK(data_of(outcome.reasons[0]) == "too_few_kept_state group=server nodes=2 check=liveness");
  CHECK(run(crashing(three, "raft")).verdict == Verdict::held);
}

TEST_CASE("the core of a diskless group has a majority with intact state" *
          needs({"viewstamped_replication"})) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    Scenario s = crashing(R"({ "at": "3900ms", "crash": "minority" })", without_disk);
    s.seed = seed;
    CAPTURE(seed);
    CHECK(run(s).verdict == Verdict::held);
  }
}

TEST_CASE("a state-preserving crash spares the nodes that the group needs for recovery" *
          needs({"viewstamped_replication"})) {
  const std::string all = R"({ "at": "1s", "crash": { "nodes": "all", "keep_memory": true } })";
  const RunOutcome outcome = run(crashing(all, without_disk));
  CHECK(outcome.counters.crashes == 2);
  CHECK(outcome.verdict == Verdict::held);
  const std::string loop = R"({ "at": "1s", "crash_loop": { "nodes": "all", "times": 2, "down":
    "1s", "up": "1ms", "keep_memory": true } })";
  CHECK(run(crashing(loop, without_disk)).counters.crashes == 4);
  // A node with a disk keeps its state.
  CHECK(run(crashing(all, "raft")).counters.crashes == 5);
}

TEST_CASE("random crashes preserve a majority only for algorithms without a disk" *
          needs({"viewstamped_replication"})) {
  for (const std::string& algorithm : {without_disk, std::string("raft")}) {
    std::size_t crashes = 0;
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
      const Scenario s = with_random_faults(crashing("", algorithm), *find_profile("default"), seed,
                                            baseline_runs);
      for (const Fault& fault : s.faults) {
        const auto* crash = fault.action.get_if<Crash>();
        if (crash == nullptr) continue;
        ++crashes;
        CHECK(crash->keep_memory == (algorithm == without_disk));
      }
    }
    CHECK(crashes > 30);
  }
}
