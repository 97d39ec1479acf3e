// Whole runs: the scenarios show what they claim, and every scheme recovers from faults.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "algorithms/placement/config.h"
#include "sim/nemesis/random_faults.h"
#include "tests/support/effort.h"
#include "tests/support/errors.h"
#include "tests/support/run.h"
#include "tests/support/shipped.h"

namespace ballast::placement {
namespace {

const std::string option = "nodes.directory.config.";

Scenario shipped(const std::string& name, const std::vector<std::string>& settings) {
  return load_file("scenarios/placement/" + name + ".json", settings);
}

RunOutcome held(const std::string& name, const std::vector<std::string>& settings = {}) {
  RunOutcome outcome = run(shipped(name, settings));
  REQUIRE(outcome.verdict == Verdict::held);
  return outcome;
}

double metric(const RunOutcome& outcome, std::string_view name) {
  const MetricValue found = outcome.metrics.others.of(name);
  REQUIRE(found.is_observed());
  return static_cast<double>(found.value) / static_cast<double>(scale_of(unit_of(name)));
}

}  // namespace

TEST_CASE("a join moves a tenth of the bytes on a ring, and most of them with modulo") {
  const RunOutcome ring = held("consistent_hashing");
  CHECK(metric(ring, "moved_replicas") > 0.07);
  CHECK(metric(ring, "moved_replicas") < 0.13);
  CHECK(metric(ring, "moved_bytes") > 0.06 * 200 * 3 * 1'000);
  CHECK(metric(ring, "moved_bytes") < 0.14 * 200 * 3 * 1'000);
  CHECK(metric(held("consistent_hashing", {option + "placement=modulo"}), "moved_replicas") > 0.6);
  CHECK(metric(held("consistent_hashing", {option + "placement=random"}), "moved_bytes") == 0);
}

TEST_CASE("a dead zone takes one replica of each shard, or whole shards if zones are ignored") {
  const RunOutcome aware = held("zone_outage");
  CHECK(metric(aware, "data_loss") == 0);
  CHECK(metric(aware, "moved_replicas") == doctest::Approx(1.0 / 3));
  const RunOutcome blind =
      held("zone_outage", {option + "zone_aware=false", option + "shards=800"});
  CHECK(metric(blind, "data_loss") == 1);
  CHECK(metric(blind, "lost_shards") < 0.03);
  CHECK(metric(held("copysets"), "copysets") == 6);
}

TEST_CASE("splits relieve a hot shard, but not a hot key") {
  const RunOutcome split = held("hot_shard");
  CHECK(metric(split, "busiest_primary") < 0.4);
  CHECK(metric(split, "unsplittable_hot_keys") == 0);
  CHECK(metric(held("hot_shard", {option + "split_load=null"}), "busiest_primary") > 0.85);
  const RunOutcome key = held("hot_key");
  CHECK(metric(key, "busiest_primary") > 0.8);
  CHECK(metric(key, "unsplittable_hot_keys") == 1);
  CHECK(metric(key, "shards") < 12);
}

TEST_CASE("the backlog after a pause makes no key hot") {
  const std::string pause = R"(faults=[{"at": "2s", "pause": [1, 2, 3, 4, 5, 6, 7], "for": "5s"}])";
  CHECK(metric(held("hot_shard", {pause, "workload.timeout=1m"}), "unsplittable_hot_keys") == 0);
}

TEST_CASE("the directory is measured as a detector, and follows a failure_detector") {
  const std::string cut =
      R"(faults=[{"at": "1s", "partition": [["directory"], [2]], "for": "2s"}])";
  const RunOutcome own = held("consistent_hashing", {cut});
  CHECK(metric(own, "false_failures") > 0);
  CHECK(metric(own, "moved_bytes") > 0);
  // SWIM reaches the server through helpers.
  const std::string swim =
      R"(failure_detector={"swim": {"probe_interval": "20ms", "probe_timeout": "9ms"}})";
  CHECK(metric(held("consistent_hashing", {cut, swim}), "moved_bytes") == 0);
  CHECK(metric(held("zone_outage", {swim}), "moved_replicas") >= 0.33);
}

TEST_CASE("whichever node of the directory is lost, the others repair the shards") {
  for (const std::string node : {"1", "2", "3"}) {
    const RunOutcome outcome =
        held("directory_failover",
             {"workload.stop=5s", "workload.timeout=1m", option + "shards=12",
              R"(faults=[{"at": "2500ms", "crash": 5}, {"at": "2s", "isolate": )" + node + "}]"});
    CHECK(metric(outcome, "moved_replicas") > 0);
    CHECK(outcome.operations.ok == outcome.operations.invoked);
  }
}

TEST_CASE("a directory with standbys violates no check under random faults") {
  const Scenario scenario = shipped("directory_failover", {});
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    CHECK(run(with_random_faults(scenario, *find_profile("default"), seed, baseline_runs))
              .violations.empty());
  }
}

TEST_CASE("requests that meet a stale map are refused, retried and answered") {
  const RunOutcome outcome = held("stale_directory", {"workload.stop=2500ms", "duration=2900ms"});
  CHECK(metric(outcome, "refused_routes") > 0);
  CHECK(outcome.operations.ok == outcome.operations.invoked);
  const RunOutcome unfenced =
      run(shipped("stale_directory", {"nodes.server.config.bug=local_reads"}));
  REQUIRE_FALSE(unfenced.violations.empty());
  CHECK(unfenced.violations.front().property == "shard_fencing");
}

TEST_CASE("a drained server can die without loss, even with a single replica") {
  const std::string crash = R"({"at": "2s", "crash": 2}])";
  const std::string drain =
      R"({"at": "1s", "administer": {"nodes": "directory", "command": "remove", "node": 2}},)";
  const std::string single = option + "replicas=1";
  CHECK(metric(held("consistent_hashing", {single, "faults=[" + crash}), "data_loss") == 1);
  CHECK(metric(held("consistent_hashing", {single, "faults=[" + drain + crash}), "data_loss") == 0);
}

// The liveness check is content if some shards answer. This test asks for all of them.
TEST_CASE("after crashes and loss, every scheme answers every request and ends its rebalancing") {
  for (const std::string_view scheme : enumerators(Scheme{})) {
    CAPTURE(scheme);
    Scenario scenario =
        shipped("sharding", {option + "placement=" + std::string(scheme), "duration=7s",
                             "workload.stop=3s", "workload.timeout=1m", R"(faults=[
        {"at": "0s", "loss": {"rate": "15%"}, "for": "3s"},
        {"at": "500ms", "crash": [2, 3, 4, 5], "for": "800ms"},
        {"at": "1400ms", "crash": "directory", "for": "300ms"},
        {"at": "1800ms", "crash": "server", "for": "100ms"},
        {"at": "2s", "isolate": 6, "for": "1s"}])"});
    for (scenario.seed = 1; scenario.seed <= 10; ++scenario.seed) {
      CAPTURE(scenario.seed);
      const RunOutcome outcome = run(scenario);
      CHECK(outcome.verdict == Verdict::held);
      CHECK(outcome.operations.ok == outcome.operations.invoked);
      CHECK(metric(outcome, "rebalance_time") < 4e9);
    }
  }
}

TEST_CASE("no scheme violates a check under random faults") {
  const Profile profile = *find_profile("default");
  for (const std::string_view scheme : enumerators(Scheme{})) {
    for (std::uint64_t seed = 1; seed <= tries(40); ++seed) {
      CAPTURE(scheme);
      CAPTURE(seed);
      const Scenario scenario =
          shipped("sharding", {option + "placement=" + std::string(scheme),
                               option + "replicas=" + std::to_string(1 + seed % 5),
                               "nodes.server.config.machines=[1, 2, 2, 1]"});
      CHECK(run(with_random_faults(scenario, profile, seed)).violations.empty());
    }
  }
}

TEST_CASE("options that cannot work are errors") {
  const auto error = [](const std::string& setting) {
    Problems problems;
    Value value = *parse_json(resolved_json(shipped("sharding", {})), "sharding", problems);
    set_value(value, setting, problems);
    read_scenario(value, problems);
    REQUIRE(codes_of(problems) == "invalid_config");
    return problems.sorted().front().sentence;
  };
  CHECK(has_tokens(error(option + "spares=4"), {"config.replicas", "4", "6"}));
  CHECK(has_tokens(error(option + "sharding=hash"), {"config.sharding", "\"range\""}));
  CHECK(has_tokens(error(option + "scatter_width=1"), {"config.scatter_width"}));
  CHECK(has_tokens(error("nodes.directory.count=2"), {"config.lock", "lock_client"}));
}

}  // namespace ballast::placement
