// The lock service in whole runs. The cases 'oracle*' print rows of results/theory-locks.csv.
#include <doctest/doctest.h>

#include <algorithm>
#include <iostream>
#include <numeric>
#include <string>
#include <vector>

#include "algorithms/locks/database.h"
#include "sim/base/text.h"
#include "sim/nemesis/random_faults.h"
#include "sim/sweep/bug_catalogue.h"
#include "tests/support/effort.h"
#include "tests/support/errors.h"
#include "tests/support/run.h"
#include "tests/support/shipped.h"

namespace ballast::locks {
namespace {

using namespace literals;
using Settings = std::vector<std::string>;
using Values = std::vector<std::int64_t>;

Scenario example(const std::string& name, const Settings& settings = {}) {
  return load_file("scenarios/locks/" + name + ".json", settings);
}

// Empty if the scenario is valid.
Problems errors_of(const std::string& name, const Settings& settings) {
  Problems problems;
  const auto path = root / "scenarios/locks" / (name + ".json");
  Value value = *parse_json(read_file(path.string()).text, "test", problems);
  for (const std::string& setting : settings) set_value(value, setting, problems);
  read_scenario(value, problems);
  return problems;
}

bool refuses(const std::string& name, const std::string& setting,
             std::initializer_list<std::string_view> tokens) {
  return std::ranges::any_of(errors_of(name, {setting}).sorted(), [&](const Problem& problem) {
    return problem.code == ErrorCode::invalid_config && has_tokens(problem.sentence, tokens);
  });
}

std::string broken(const RunOutcome& outcome) {
  return outcome.violations.empty() ? "" : outcome.violations.front().property;
}

std::int64_t metric(const RunOutcome& outcome, std::string_view name) {
  REQUIRE(broken(outcome) == "");
  REQUIRE(outcome.metrics.others.of(name).is_observed());
  return static_cast<std::int64_t>(outcome.metrics.others.of(name).value);
}

// Runs a scenario, and keeps the answers and the number of KeepAlives after the first 20 s.
struct Recording final : Recorder {
  explicit Recording(const Scenario& scenario) {
    RunOptions options;
    options.recorder = this;
    REQUIRE(broken(run(scenario, options)) == "");
  }
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::received); }
  void see(const Occurrence& seen, const World& world) override {
    if (seen.at < Time{} + 20_s) return;
    keep_alives += world.pools()[seen.payload].message_name(seen.payload.slot) == "KeepAlive";
  }
  void line(const HistoryLine& line) override {
    if (line.invocation) return;
    results.push_back(line.operation->succeeded() ? line.operation->result : -1);
    last_latency = line.operation->returned - line.operation->invoked;
  }

  std::int64_t keep_alives = 0;
  Values results;  // -1 for a failure
  Duration last_latency;
};

// The workload's client c talks to node 6 + c.
Recording scripted_run(const std::string& script, Settings settings = {}) {
  settings.push_back(R"(workload={"target": "app", "clients": 3, "retry_after": null,
                         "timeout": "50s", "script": [)" +
                     script + "]}");
  settings.push_back(
      R"(check=["lock_grant", "lock_held", "cache_consistency", "ephemeral_files"])");
  return Recording(example("chubby", settings));
}

// Checks that the values stay within the range of the theory, and come close to both of its ends.
void check_range(const std::string& what, const Values& values, Duration least, Duration most) {
  const Duration low{*std::min_element(values.begin(), values.end())};
  const Duration high{*std::max_element(values.begin(), values.end())};
  std::cout << what << ": theory " << least / 1_ms << " to " << most / 1_ms << " ms, measured "
            << low / 1_ms << " to " << high / 1_ms << " ms\n";
  CHECK(low >= least - 50_ms);
  CHECK(low <= least + 300_ms);
  CHECK(high >= most - 300_ms);
  CHECK(high <= most + 100_ms);
}

}  // namespace

TEST_CASE("the log holds the largest write, and discards a write that a failover cuts short") {
  constexpr std::int64_t largest = (std::int64_t{1} << 40) - 1;
  const RequestId id{{9}, 65'535, 16'777'215};
  CHECK(fits_log({id, {Operation::write, 1'048'575, largest}}));
  CHECK_FALSE(fits_log({id, {Operation::write, 0, largest + 1}}));
  CHECK_FALSE(fits_log({id, {Operation::write, 0, -1}}));
  const auto words = encode({ChangeKind::write, {1'048'575}, {7}, largest, id});
  Database database;
  database.apply(words.at(0));
  database.apply(words.at(1));
  database.apply(encode({ChangeKind::elect, {4}}).front());
  for (const auto word : encode({ChangeKind::write, {1}, {}, 5, {{8}, 0, 1}})) database.apply(word);
  CHECK_FALSE(database.has_applied(id));
  CHECK(database.files[{1}].owner.value == 0);
  for (const auto word : words) database.apply(word);
  CHECK(database.has_applied(id));
  CHECK(database.files[{1'048'575}].value == largest);
  CHECK(database.files[{1'048'575}].owner.value == 7);
}

TEST_CASE("a reference to the wrong group is an error that names the option") {
  for (const std::string option :
       {"nodes.cell.config.store", "nodes.app.config.cell", "nodes.app.config.job.resource"}) {
    for (const char* group : {"=app", "=missing"}) {
      CHECK(refuses("chubby", option + group, {option}));
    }
  }
}

TEST_CASE("a scenario in which correct code would break its promises is an error") {
  CHECK(refuses("zookeeper", "workload.target=store", {"config.store", "workload.target"}));
  CHECK(refuses("zookeeper", "workload={}", {"config.store", "workload.target"}));
  CHECK(refuses("two_cells", "nodes.west.config.store=east_store",
                {"west.config.store", "\"east\""}));
  CHECK(refuses("two_cells", "nodes.app.config.job.resource=west_storage",
                {"config.job.resource", "\"app\""}));
  CHECK(refuses("chubby", "nodes.cell.config.max_drift=1", {"max_drift", "50%"}));
  for (const char* name : {"chubby", "redlock_pause"}) {
    CHECK(errors_of(name, {"clock.drift_ppm=5025"}).empty());
    CHECK(refuses(name, "clock.drift_ppm=5026", {"max_drift", "5026"}));
    CHECK(refuses(name, "nodes.app.clock.drift_ppm=10001", {"max_drift", "10001"}));
  }
  CHECK(errors_of("clock_drift", {"clock.drift_ppm=50000"}).empty());
}

TEST_CASE("readers work side by side, and do not starve a writer") {
  const auto with = [](const std::string& readers) {
    return run(example("shared_locks", {"faults=[]", "nodes.app.config.readers=" + readers}));
  };
  CHECK(metric(with("0"), "shared_holders") == 0);
  CHECK(metric(with("0.8"), "shared_holders") > 10);
  CHECK(metric(with("0.8"), "double_holders") == 0);
  CHECK(with("1").operations.ok > with("0").operations.ok * 3 / 2);
  // A job takes 1.5 s. The last reader waits for the first reader and for the writer.
  const std::string script = R"({"at": "10s", "client": 1, "work": {"key": 0}},
    {"at": "10100ms", "client": 2, "work": {"key": 0}},
    {"at": "10200ms", "client": 3, "work": {"key": 0}})";
  const Settings readers{R"(nodes.app.variants=[{"nodes": [7, 9], "config": {"readers": 1}}])"};
  CHECK(scripted_run(script, readers).last_latency > 4300_ms);
}

TEST_CASE("each detector can end the session of a crashed holder before its TTL does") {
  Settings detectors{"failure_detector=swim"};
  for (const std::string method : {"fixed_timeout", "phi_akka", "phi_cassandra", "nfd_e"}) {
    detectors.push_back(R"(failure_detector={"heartbeat": {"detector": {"method": ")" + method +
                        R"(", "threshold": 3}}})");
  }
  for (const std::string& detector : detectors) {
    CAPTURE(detector);
    const RunOutcome outcome = run(example("health_check", {detector}));
    CHECK(metric(outcome, "revoked_sessions") == 1);
    CHECK(metric(outcome, "lock_recovery") > (15_s).ns);
    CHECK(metric(outcome, "lock_recovery") < (30_s).ns);
  }
  const RunOutcome by_ttl = run(example("health_check", {"nodes.cell.config.health_check=false"}));
  CHECK(metric(by_ttl, "lock_recovery") >= (30_s).ns);
}

TEST_CASE("each of two cells is checked and counted") {
  const RunOutcome outcome = run(example("two_cells"));
  CHECK(metric(outcome, "masters") == 3);
  CHECK(metric(outcome, "jeopardies") == 2);
  CHECK(metric(outcome, "double_holders") == 0);
  for (const std::string cell : {"east", "west"}) {
    Settings settings{"nodes.app.config.job.steps=1000",
                      "nodes.app.variants.0.config.job.steps=1000",
                      R"(faults=[{"at": "20s", "pause": "app", "for": "30s"}])"};
    CHECK(broken(run(example("two_cells", settings))) == "");
    settings.push_back("nodes." + cell + ".config.bug=lock_delay_skipped");
    CHECK(broken(run(example("two_cells", settings))) == "lock_grant");
  }
}

TEST_CASE("a master that was stuck on its disk ends no session, unlike that of etcd 15247") {
  const RunOutcome outcome = run(example("stalled_master"));
  CHECK(metric(outcome, "masters") == 2);
  CHECK(metric(outcome, "expired_sessions") == 0);
  CHECK(broken(run(example("stalled_master", {"nodes.cell.config.bug=deposed_master_expires"}))) ==
        "lease_order");
}

TEST_CASE("a new master waits for a reader that is cut off, unlike that of section 4.4") {
  Settings settings{
      "nodes.cell.config.lease=30s",
      R"(faults=[{"at": "10s", "partition": [[7], "cell"]},
               {"at": "10s", "when": {"what": "sent", "of": "Reply"}, "crash": "trigger"}])",
      R"(workload={"target": "app", "clients": 2, "retry_after": null, "timeout": "50s", "script": [
         {"at": "9s", "client": 1, "read": 0}, {"at": "11s", "client": 2, "read": 0},
         {"at": "20s", "client": 2, "write": 5}, {"at": "33500ms", "client": 1, "read": 0}]})"};
  CHECK(metric(run(example("cache_invalidation", settings)), "masters") == 2);
  settings.push_back("nodes.cell.config.bug=readers_forgotten");
  CHECK(broken(run(example("cache_invalidation", settings))) == "cache_consistency");
}

TEST_CASE("acquire keeps its token across a failover, and the next holder gets a higher one") {
  const std::string script = R"(
    {"at": "10s", "client": 1, "acquire": 0}, {"at": "11s", "client": 2, "acquire": 0},
    {"at": "12s", "client": 2, "release": 0}, {"at": "40s", "client": 1, "acquire": 0},
    {"at": "41s", "client": 1, "release": 0}, {"at": "42s", "client": 2, "acquire": 0})";
  const Values got =
      scripted_run(script, {R"(faults=[{"at": "15s", "crash": "cell", "for": "15s"}])"}).results;
  REQUIRE(got.size() == 6);
  CHECK(got == Values{got[0], 0, 0, got[0], 1, got[5]});
  CHECK(got[0] > 0);
  CHECK(got[5] > got[0]);
}

TEST_CASE("hold_limit frees the lock of a caller that has stopped asking") {
  const std::string script = R"(
    {"at": "10s", "client": 1, "acquire": 0}, {"at": "14s", "client": 1, "acquire": 0},
    {"at": "18s", "client": 2, "acquire": 0}, {"at": "20s", "client": 2, "acquire": 0})";
  const Values got = scripted_run(script, {"nodes.app.config.hold_limit=5s"}).results;
  CHECK(got.at(2) == 0);
  CHECK(got.at(3) > got.at(0));
}

TEST_CASE("only an ephemeral file disappears with its session, also from caches") {
  const std::string script = R"({"at": "10s", "client": 1, "write": 5},
    {"at": "13s", "client": 2, "read": 0}, {"at": "50s", "client": 2, "read": 0})";
  for (const std::string style : {"chubby", "zookeeper", "consul"}) {
    Settings settings{"nodes.cell.config.style=" + style, R"(faults=[{"at": "12s", "crash": 7}])"};
    CHECK(scripted_run(script, settings).results == Values{0, 5, 5});
    settings.push_back("nodes.app.config.ephemeral=true");
    CHECK(scripted_run(script, settings).results == Values{0, 5, 0});
  }
}

TEST_CASE("a paused holder is counted, and only the resource stops it") {
  const RunOutcome outcome = run(example("paused_holder"));
  CHECK(metric(outcome, "double_holders") > 0);
  CHECK(metric(outcome, "fenced_writes") == 1);
  CHECK(metric(run(example("paused_holder", {"faults=[]"})), "double_holders") == 0);
  CHECK(broken(run(example("paused_holder", {"nodes.storage.config.bug=tokens_ignored"}))) ==
        "fencing");
  CHECK(broken(run(example("redlock_pause"))) == "exclusive_writes");
  CHECK(run(example("redlock_pause", {"faults=[]"})).verdict == Verdict::held);
}

TEST_CASE("every replicated log can carry the cell through a failover") {
  for (const std::string log : {"raft", "multi_paxos", "viewstamped_replication", "epaxos"}) {
    CAPTURE(log);
    const RunOutcome outcome = run(
        example("master_failover", {R"(nodes.store={"count": 3, "algorithm": ")" + log + "\"}"}));
    CHECK(metric(outcome, "masters") == 2);
    CHECK(metric(outcome, "jeopardies") == 3);
    CHECK(metric(outcome, "expired_sessions") == 0);
    CHECK(outcome.operations.ok > 25);
  }
}

TEST_CASE("under random faults, cached files are linearizable and watched files are not") {
  const BugCatalogue bugs = built_in_bugs();
  const std::string text =
      resolved_json(bugs.without_mutant(*bugs.find("lock_service.readers_forgotten")));
  Profile profile = *find_profile("default");
  std::erase(profile.families, Family::clock);
  std::erase(profile.families, Family::pause);  // some pauses stop the clock
  // The budget ends the rare run in which bursts of load bury the cell under retries.
  const auto first_broken = [&](const std::string& cache, std::uint64_t seeds) {
    const Scenario scenario = load(text, "cache",
                                   {"nodes.cell.config.cache=" + cache, "budget.events=50000",
                                    R"(check=[{"linearizable": "register"}])"});
    std::string property;
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= seeds && property.empty(); ++seed) {
      property = broken(run(with_random_faults(scenario, profile, seed, baseline_runs)));
    }
    return property;
  };
  CHECK(first_broken("invalidate", tries(200)) == "");
  CHECK(first_broken("none", tries(50)) == "");
  CHECK(first_broken("watch", 200) == "linearizable");
}

TEST_CASE("oracle: a lease holds up to its bound of clock drift, and no further") {
  const auto with = [](const std::string& nodes, int ppm, const std::string& excuse = "false") {
    return broken(run(example("clock_drift", {"faults.0.clock_drift.nodes=" + nodes,
                                              "faults.0.clock_drift.ppm=" + std::to_string(ppm),
                                              "nodes.app.config.excuse_clock_faults=" + excuse})));
  };
  CHECK(with("cell", 10'000) == "");
  CHECK(with("cell", 10'101) == "");
  CHECK(with("cell", 10'250) == "lease_order");
  CHECK(with("app", -9'900) == "");
  CHECK(with("app", -10'000) == "");
  CHECK(with("app", -10'150) == "lease_order");
  CHECK(with("cell", 10'250, "true") == "");
  // A fault within the bound hides no bug.
  CHECK(broken(run(example("clock_drift", {"nodes.app.config.excuse_clock_faults=true",
                                           "nodes.app.config.bug=lease_from_disconnect"}))) ==
        "lease_order");
}

TEST_CASE("oracle: each client sends one KeepAlive per renewal interval") {
  const auto check = [](const std::string& setting, Duration interval) {
    const Recording seen =
        scripted_run(R"({"at": "10s", "read": 0})",
                     {"duration=620s", "nodes.app.count=50", "nodes.cell.config." + setting});
    const std::int64_t theory = 50 * (600_s / interval);
    std::cout << "KeepAlives, " << setting << ": theory " << theory << ", measured "
              << seen.keep_alives << "\n";
    CHECK(std::abs(seen.keep_alives - theory) <= 50);
  };
  check("lease=12s", 10_s);
  check("lease=24s", 20_s);
  check("style=zookeeper", 4_s);
  check("style=consul", 6_s);
}

TEST_CASE(
    "oracle: a crashed holder blocks its lock for the rest of its session plus the lock-delay") {
  const auto check = [](const std::string& style, Duration least, Duration most) {
    Values times;
    for (Duration at = 20_s; at <= 20_s + most - least; at += 250_ms) {
      const Settings settings{R"(nodes.cell.config={"style": ")" + style + "\"}", "duration=120s",
                              "nodes.app.config.job.steps=1000", "faults.0.at=" + to_text(at)};
      times.push_back(metric(run(example("holder_crash", settings)), "lock_recovery"));
    }
    check_range("lock recovery, " + style, times, least, most);
  };
  // Chubby's master still answers the KeepAlive that it holds when the client crashes.
  check("chubby", 12_s + 60_s, 22_s + 60_s);
  check("consul", 18_s + 15_s, 24_s + 15_s);
}

// ZooKeeper 3.8.0 took from 4603 to 8950 ms in 120 trials, and 6697 ms in the mean.
TEST_CASE("oracle: a session of ZooKeeper ends at a tick") {
  Values times;
  for (std::int64_t i = 0; i < 60; ++i) {
    // The late start of the clients gives their pings another phase against the ticks.
    const std::string faults = R"(faults=[{"at": "0s", "crash": "app", "for": ")" +
                               to_text(8_s + 100_ms * i) + R"("}, {"at": ")" +
                               to_text(25_s + 737_ms * (i % 19)) + R"(", "crash": "lock_holder"}])";
    const Settings settings{
        R"(nodes.cell.config={"style": "zookeeper", "lease": "6s", "tick": "2s"})",
        "nodes.app.config.job.steps=1000", "duration=50s", "workload.start=17s", faults};
    times.push_back(metric(run(example("holder_crash", settings)), "lock_recovery"));
  }
  const Duration mean{std::accumulate(times.begin(), times.end(), std::int64_t{0}) / 60};
  std::cout << "session of ZooKeeper: measured mean " << mean / 1_ms << " ms\n";
  CHECK(mean > 6'300_ms);
  CHECK(mean < 7'000_ms);
  CHECK(Duration{std::ranges::min(times)} > 4'400_ms);
  CHECK(Duration{std::ranges::max(times)} < 8'600_ms);
}

TEST_CASE("with checkpoints, a session ends although the master keeps changing") {
  std::string faults = R"(faults=[{"at": "20s", "crash": "lock_holder"})";
  for (Duration at = 25_s; at < 70_s; at += 10_s)
    faults += R"(, {"at": ")" + to_text(at) + R"(", "crash": "cell", "for": "100ms"})";
  Settings settings{faults + "]", "nodes.cell.config.master_timeout=1s"};
  CHECK(metric(run(example("holder_crash", settings)), "expired_sessions") == 0);
  settings.emplace_back("nodes.cell.config.lease_checkpoint=2s");
  CHECK(metric(run(example("holder_crash", settings)), "expired_sessions") == 1);
  CHECK(refuses("chubby", "nodes.cell.config.lease_checkpoint=2s", {"config.lease_checkpoint"}));
}

// The first isolation leaves a checkpoint with little time. The clients then renew their leases,
// and still trust them when a new master reads the log.
TEST_CASE("a renewal clears the checkpoint of its session") {
  Settings settings{R"(faults=[{"at": "20s", "isolate": "app", "for": "15s"},
                               {"at": "45s", "isolate": "app"},
                               {"at": "45s", "crash": "cell", "for": "100ms"}])",
                    R"(nodes.cell.config={"style": "zookeeper", "lease": "24s",
                                          "master_timeout": "1s", "lease_checkpoint": "1s"})",
                    "nodes.app.config.job.steps=200"};
  CHECK(run(example("holder_crash", settings)).violations.empty());
  settings.emplace_back("nodes.cell.config.bug=checkpoint_outlives_renewal");
  CHECK(broken(run(example("holder_crash", settings))) == "lease_order");
}

TEST_CASE("oracle: a write waits one lease for a reader that has just crashed") {
  const std::string script =
      R"({"at": "10s", "client": 1, "read": 0}, {"at": "20s", "client": 2, "write": 5})";
  const std::string crash = R"(faults=[{"at": "20s", "crash": 7}])";
  Values waits;
  for (int seed = 1; seed <= 10; ++seed) {
    waits.push_back(scripted_run(script, {crash, "seed=" + std::to_string(seed)}).last_latency.ns);
  }
  check_range("write behind a crashed reader", waits, 12_s, 12_s);
  CHECK(scripted_run(script).last_latency < 100_ms);
  CHECK(scripted_run(script, {crash, "nodes.cell.config.cache=watch"}).last_latency < 100_ms);
}

// A lease has 1.8 to 12 s left when the cell fails. The election adds 4 to 6 s to the downtime,
// because restarted nodes first wait for a master.
TEST_CASE("oracle: sessions survive an outage shorter than their lease plus the grace period") {
  for (int seed = 1; seed <= 10; ++seed) {
    const auto expired = [&](const std::string& down) {
      const Settings settings{"seed=" + std::to_string(seed), "duration=120s",
                              "faults.0.for=" + down};
      return metric(run(example("master_failover", settings)), "expired_sessions");
    };
    CHECK(expired("39s") == 0);
    CHECK(expired("53s") == 3);
  }
}

}  // namespace ballast::locks
