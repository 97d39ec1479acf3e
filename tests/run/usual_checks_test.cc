// Every run checks its client history, unless the scenario lists its own checks.
#include <filesystem>

#include "sim/nemesis/random_faults.h"
#include "sim/scenario/json.h"
#include "sim/scenario/minimal.h"
#include "sim/scenario/stores.h"
#include "tests/support/needs.h"
#include "tests/support/print.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"

using namespace ballast;

namespace {

std::string asking(const std::string& machine, const std::string& operations,
                   const std::string& check) {
  return R"({"name": "usual", "duration": "1s",
    "nodes": {"server": {"count": 3, "algorithm": "raft", "config": {"machine": ")" +
         machine + R"("}}},
    "workload": {"operations": {)" +
         operations + "}}" + check + "}";
}

std::optional<ModelOption> judged_by(const std::string& text) {
  const Scenario scenario = scenario_of(text);
  if (!scenario.check.linearizable) return std::nullopt;
  return scenario.check.linearizable->model;
}

}  // namespace

TEST_CASE("the operations of a workload select the history model" * needs({"paxos"})) {
  CHECK(judged_by(asking("register", R"("read": 1)", "")) == ModelOption::register_);
  CHECK(judged_by(asking("register", R"("write": 1, "cas": 1)", "")) == ModelOption::register_);
  CHECK(judged_by(asking("kv", R"("read": 1, "delete": 1)", "")) == ModelOption::kv);
  CHECK(judged_by(asking("counter", R"("read": 1, "add": 1)", "")) == ModelOption::counter);
  CHECK(judged_by(asking("queue", R"("dequeue": 1)", "")) == ModelOption::queue);
  CHECK(judged_by(R"({"name": "usual", "duration": "1s",
    "nodes": {"server": {"count": 3, "algorithm": "paxos"}}, "workload": {}})") ==
        ModelOption::consensus);
  CHECK(judged_by(asking("lock", R"("acquire": 1, "release": 2)", "")) == ModelOption::lock);
}

TEST_CASE("listed safety checks replace the defaults; other listed checks add to them") {
  const std::string reads = R"("read": 1)";
  CHECK(!judged_by(asking("register", reads, R"(, "check": ["agreement"])")));
  CHECK(
      judged_by(asking("register", reads, R"(, "check": [{"liveness": {"heal": "scheduled"}}])")));
}

TEST_CASE("a written scenario reads back with the same checks") {
  for (const char* check :
       {"", R"(, "check": ["agreement"])", R"(, "check": [{"liveness": {"heal": "scheduled"}}])",
        R"(, "check": [{"linearizable": {"budget": 7}}])"}) {
    const Scenario scenario = scenario_of(asking("register", R"("read": 1)", check));
    CAPTURE(check);
    CHECK(resolved_json(scenario_of(minimal_json(scenario, {}))) == resolved_json(scenario));
    CHECK(resolved_json(scenario_of(resolved_json(scenario))) == resolved_json(scenario));
    // A scenario from which shrinking removed the check reads back too.
    Scenario bare = scenario;
    bare.check.linearizable.reset();
    CHECK(!scenario_of(minimal_json(bare, {})).check.linearizable);
    CHECK(!scenario_of(resolved_json(bare)).check.linearizable);
  }
}

TEST_CASE("linearizability is a default check only where the options promise it" *
          needs({"locks"})) {
  const auto judged = [](const char* file, const std::vector<std::string>& settings) {
    return shipped(file, settings).check.linearizable.has_value();
  };
  const std::string files = R"(workload.operations={"read": 1, "write": 1})";
  const std::string uncached = "nodes.cell.config.cache=none";
  CHECK(judged("locks/chubby.json", {files, uncached}));
  CHECK(!judged("locks/chubby.json", {files}));
  CHECK(!judged("locks/chubby.json", {files, "nodes.cell.config.cache=watch"}));
  CHECK(!judged("locks/chubby.json",
                {uncached, R"(workload.operations={"acquire": 1, "release": 1})"}));
  CHECK(judged("replication/primary_backup.json", {}));
  CHECK(!judged("replication/primary_backup.json", {"nodes.replica.config.scheme=asynchronous"}));
}

TEST_CASE("random faults destroy no disk of a group that needs every node" *
          needs({"replication"})) {
  const auto destroyed = [](const char* file) {
    const Scenario scenario = shipped(file);
    const Profile profile = *find_profile("default");
    std::size_t count = 0;
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
      for (const Fault& fault : with_random_faults(scenario, profile, seed, baseline_runs).faults) {
        count += fault.action.is<BitRot>();
      }
    }
    return count;
  };
  CHECK(destroyed("replication/primary_backup.json") == 0);
  CHECK(destroyed("quick/raft_five_nodes.json") > 0);
}

TEST_CASE("every shipped scenario of consensus and locks checks its client history" *
          needs({"paxos"})) {
  namespace fs = std::filesystem;
  std::size_t judged = 0;
  for (const auto& entry : fs::recursive_directory_iterator("scenarios")) {
    const std::string file = fs::relative(entry.path(), "scenarios").string();
    if (entry.path().extension() != ".json" || file == "schema.json") continue;
    if (file.starts_with("external/")) continue;  // see tests/extensions/programs/rafts_test.py
    const Scenario scenario = shipped(file);
    if (!scenario.workload) continue;
    const auto& operations = scenario.workload->operations;
    if (operations.work > 0 && operations.total() == operations.work) continue;  // balancing
    // The scenario of a mutant may list only the check that finds it.
    if (file.starts_with("bugs/") && scenario.check.safety) continue;
    if (!usual_linearizable(scenario)) continue;  // the algorithm promises less
    CAPTURE(file);
    CHECK(scenario.check.linearizable);
    ++judged;
  }
  CHECK(judged > 50);
}

namespace {

// Disables the checks of internal state: conservation hears no facts from a replicated log.
constexpr const char* clients_alone = R"(check=["conservation", {"linearizable": "register"}])";

const char* const loses_writes = R"({"name": "a write is lost", "duration": "4s", "seed": 2,
  "nodes": {"server": {"count": 5, "algorithm": "raft", "config": {"bug": "BUG"}}},
  "workload": {"clients": 4, "arrivals": {"poisson": "80/s"},
               "operations": {"read": 1, "write": 1}},
  "faults": [{"at": "2s", "split": {"sizes": "minority", "with": "leader"}},
             {"at": "2100ms", "crash": "leader"}],
  "check": ["conservation", {"linearizable": "register"}]})";

RunOutcome run_with(const std::string& bug) {
  std::string text = loses_writes;
  text.replace(text.find("BUG"), 3, bug);
  return run(scenario_of(text));
}

}  // namespace

TEST_CASE("the history alone reveals a lost write, and raises no false alarm" *
          needs({"balancing"})) {
  for (const char* bug : {"committed_when_sent", "commit_by_half"}) {
    CAPTURE(bug);
    const RunOutcome outcome = run_with(bug);
    REQUIRE(outcome.verdict == Verdict::violated);
    CHECK(outcome.violations.front().property == Linearizable::name);
  }
  const RunOutcome correct = run_with("none");
  CHECK(correct.violations.empty());
  for (const Claim& each : correct.claims) CHECK(each.is_open() == (each.name == "conservation"));
}

TEST_CASE("the history alone reveals conflicting decisions" * needs({"balancing", "paxos"})) {
  // Each group of clients hears of the decision of its side.
  const RunOutcome outcome = run(shipped(
      "bugs/paxos_no_ballots.json", {R"(check=["conservation", {"linearizable": "consensus"}])"}));
  REQUIRE(outcome.verdict == Verdict::violated);
  CHECK(outcome.violations.front().property == Linearizable::name);
}

TEST_CASE("the history alone reveals a stale read" * needs({"balancing"})) {
  for (const char* checks : {clients_alone, R"(check=[])"}) {
    const Scenario scenario = shipped("bugs/raft_read_without_quorum.json", {checks});
    const RunOutcome outcome = run(scenario);
    REQUIRE(outcome.verdict == Verdict::violated);
    CHECK(outcome.violations.front().property == Linearizable::name);
  }
}
