// Besides faults, a sweep varies the duration of its runs and the network delays.
#include "sim/nemesis/random_faults.h"

#include <doctest/doctest.h>

#include <set>
#include <string>

#include "sim/nemesis/table.h"
#include "sim/scenario/cross_validation.h"
#include "sim/scenario/json.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

using namespace ballast;
using namespace literals;

namespace {

Scenario swept(const std::string& more) {
  const std::string text = R"({ "name": "random faults", "duration": "10s",
    "nodes": { "server": { "count": 3, "algorithm": "raft" } })" +
                           more + "}";
  return scenario_from(text);
}

const std::string with_clients =
    R"(, "workload": { "clients": 2, "arrivals": { "poisson": "20/s" } })";

// Collects the durations that the seeds draw, with all other variation disabled.
std::set<std::int64_t> drawn_lengths(const Scenario& base, Ratio shorter = {1, 1}) {
  Profile profile = *find_profile("default");
  profile.vary_options = profile.network = profile.write_once_share = profile.vary_clients = {0, 1};
  profile.dense_share = profile.episode_share = {0, 1};
  profile.short_run_share = shorter;
  std::set<std::int64_t> all;
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    all.insert(with_random_faults(base, profile, seed, baseline_runs).duration.ns);
  }
  return all;
}

const std::set<std::int64_t> as_the_scenario_says{(10_s).ns};

}  // namespace

TEST_CASE("random variation of the longest durations does not overflow") {
  const Profile profile = *find_profile("default");
  Scenario s = swept(R"(, "network": { "latency": { "uniform": "9223372036854775807ns" } },
    "workload": { "arrivals": { "poisson": "20/s" } })");
  CHECK(inactivity_timeout_of(s) < 1'000'000'000_s);
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const Scenario drawn = with_random_faults(s, profile, seed, baseline_runs);
    CHECK(inactivity_timeout_of(drawn) > Duration{});
    CHECK(inactivity_timeout_of(drawn) < 100'000'000_s);
    for (const Fault& fault : drawn.faults) CHECK(fault.at >= Time{});
  }
}

TEST_CASE("a rotating quorum also waits for messages that a run without faults lacks") {
  Profile profile = *find_profile("default");
  profile.episodes = {"rotating_quorum"};
  const Scenario base = swept(with_clients);
  const BaselineRuns baseline_runs;
  std::set<std::string> awaited;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    for (const Fault& fault : with_random_faults(base, profile, seed, baseline_runs).faults) {
      if (fault.until && fault.id.starts_with("episode")) awaited.insert(fault.until->of);
    }
  }
  CHECK(awaited.contains("AppendEntries"));
  CHECK(awaited.contains("InstallSnapshot"));
}

TEST_CASE("only a group that forms quorums gets a rotating quorum" * needs({"endpoint"})) {
  Profile profile = *find_profile("default");
  profile.episodes = {"rotating_quorum"};
  const auto has_episodes = [&](const std::string& group) {
    const Scenario base =
        scenario_from(R"({ "duration": "10s", "nodes": { "server": { "count": 3, )" + group +
                      "} }" + with_clients + "}");
    const BaselineRuns baseline_runs;
    bool found = false;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      for (const Fault& fault : with_random_faults(base, profile, seed, baseline_runs).faults)
        found |= fault.id.starts_with("episode");
    }
    return found;
  };
  CHECK(has_episodes(R"("algorithm": "raft")"));
  CHECK_FALSE(has_episodes(R"("algorithm": "raft",
    "config": { "quorums": { "sizes": { "phase1": 3, "phase2": 1 } } })"));
  CHECK_FALSE(has_episodes(R"("algorithm": "endpoint")"));
}

TEST_CASE("random delays stay below the clients' timeout" * needs({"epaxos"})) {
  // Seeds 20 and 64 raised false alarms of liveness: no answer was possible within 100 ms.
  const Scenario impatient = scenario_from(R"({ "name": "impatient", "duration": "10s",
    "nodes": { "server": { "count": 3, "algorithm": "epaxos" } },
    "workload": { "clients": 3, "arrivals": { "poisson": "20/s" }, "timeout": "100ms" } })");
  const Profile profile = *find_profile("default");
  std::set<std::int64_t> longest;
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    const Scenario drawn = with_random_faults(impatient, profile, seed, baseline_runs);
    longest.insert(drawn.network.latency.at(~std::uint64_t{0}).ns);
  }
  CHECK(*longest.rbegin() <= (5_ms).ns);
  CHECK(*longest.rbegin() > (4_ms).ns);
  for (const std::uint64_t seed : {20U, 64U}) {
    CHECK(run(with_random_faults(impatient, profile, seed)).verdict == Verdict::held);
  }
}

TEST_CASE("shortened runs last at least two inactivity timeouts, and vary widely") {
  const Scenario base = swept(with_clients);
  const std::set<std::int64_t> all = drawn_lengths(base);
  REQUIRE(all.size() > 100);
  CHECK(*all.begin() >= (600_ms).ns);  // the longest election timeout is 300 ms
  CHECK(*all.begin() < (800_ms).ns);
  CHECK(*all.rbegin() <= (10_s).ns);
  CHECK(*all.rbegin() > (8_s).ns);
  CHECK(drawn_lengths(base, {0, 1}) == as_the_scenario_says);
  CHECK(drawn_lengths(base, {1, 2}).count((10_s).ns) == 1);
}

TEST_CASE("a shortened run still covers the scenario's own faults and its clients") {
  const Scenario faulty = swept(with_clients + R"(, "faults": [ { "at": "1s", "crash": 1 },
                               { "at": "2s", "isolate": "leader", "for": "3s" } ])");
  CHECK(*drawn_lengths(faulty).begin() >= (5'600_ms).ns);
  Profile profile = *find_profile("default");
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const Scenario drawn = with_random_faults(faulty, profile, seed);
    REQUIRE(drawn.faults.size() >= 2);
    CHECK(drawn.faults[0].at == Time{} + 1_s);
    CHECK(drawn.faults[1].at == Time{} + 2_s);
  }
  const Scenario late =
      swept(R"(, "workload": { "clients": 2, "arrivals": { "poisson": "20/s" }, "start": "4s" })");
  CHECK(*drawn_lengths(late).begin() >= (4'600_ms).ns);
}

TEST_CASE("episodes fit their run to the timeout, within four times the scenario's duration") {
  Profile profile = *find_profile("default");
  profile.vary_options = profile.dense_share = profile.write_once_share = {0, 1};
  profile.episode_share = {1, 1};
  for (const Duration duration : {1_s, 100_s}) {
    Scenario base = swept(with_clients);
    base.duration = duration;
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
      Scenario drawn = with_random_faults(base, profile, seed, baseline_runs);
      CHECK(drawn.duration > inactivity_timeout_of(base) * 3);
      CHECK(drawn.duration <= std::min(duration * 4, inactivity_timeout_of(base) * 30));
      CHECK(is_valid(drawn));
    }
  }
}

TEST_CASE("a scenario that would end before its first episode gets other faults") {
  Scenario base = swept("");
  base.duration = inactivity_timeout_of(base) * 2;
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 20; ++seed)
    CHECK(row_of_seed({base, *find_profile("default"), baseline_runs}, seed).share !=
          WorkShare::episodes);
}

TEST_CASE("a run is not shortened if its duration matters") {
  CHECK(drawn_lengths(swept("")) == as_the_scenario_says);  // without clients
  CHECK(drawn_lengths(swept(with_clients + R"(, "check": [ "quorum_liveness" ])")) ==
        as_the_scenario_says);
  CHECK(drawn_lengths(swept(with_clients + R"(, "statistics": {})")) == as_the_scenario_says);
  CHECK(drawn_lengths(swept(R"(, "workload": { "clients": 1, "arrivals": { "curve": { "points": [
          { "at": "0s", "rate": "10/s" }, { "at": "9s", "rate": "50/s" } ] } } })")) ==
        as_the_scenario_says);
  CHECK(drawn_lengths(swept(R"(, "workload": { "clients": 1, "arrivals": { "poisson": "20/s" },
          "stop": "9s" })")) == as_the_scenario_says);
}

TEST_CASE("random crashes reach a store behind a balancer, but not its independent endpoints" *
          needs({"balancing"})) {
  const auto crashes_members = [](const std::string& algorithm) {
    const Scenario base = scenario_from(R"({ "name": "behind", "duration": "20s", "nodes": {
      "front": { "algorithm": "balancer", "members": ["back"] },
      "back": { "count": 3, "algorithm": ")" +
                                        algorithm + R"(" } } })");
    bool found = false;
    const BaselineRuns baseline_runs;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
      for (const Fault& fault :
           with_random_faults(base, *find_profile("default"), seed, baseline_runs).faults) {
        const auto* crash = fault.action.get_if<Crash>();
        if (crash == nullptr) continue;
        for (const Selector::Part& part : crash->nodes.parts)
          found |= part.node.value > 1 && part.node.value <= 4;
      }
    }
    return found;
  };
  CHECK(crashes_members("raft"));
  CHECK_FALSE(crashes_members("endpoint"));
}

TEST_CASE("even the shortest run has a liveness phase, unless its clients are busy or scripted") {
  Profile profile = *find_profile("default");
  profile.short_run_share = {1, 1};
  profile.dense_share = profile.episode_share = profile.vary_clients = {0, 1};
  std::uint64_t brief = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    const Scenario drawn = with_random_faults(swept(with_clients), profile, seed);
    const RunOutcome outcome = run(drawn);
    CHECK(outcome.violations.empty());
    if (drawn.duration > 2_s || outcome.verdict != Verdict::held) continue;
    ++brief;
    CHECK(outcome.healing.recovery_time.has_value());
    CHECK(outcome.ended - Time{} > drawn.duration);
  }
  CHECK(brief > 5);
}

TEST_CASE("without the liveness check, the clients still meet a system whose faults have ended") {
  Profile profile = *find_profile("default");
  profile.dense_share = {0, 1};
  const Scenario base = swept(with_clients + R"(, "check": [{ "except": "liveness" }])");
  const BaselineRuns baseline_runs;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    const Scenario drawn = with_random_faults(base, profile, seed, baseline_runs);
    const Time quiet_from = Time{} + drawn.duration - inactivity_timeout_of(drawn) * 2;
    for (const Fault& fault : drawn.faults) {
      if (!has_duration(fault.action) || fault.when || fault.at >= quiet_from) continue;
      REQUIRE(fault.lasts);
      CHECK(fault.at + *fault.lasts <= quiet_from);
    }
  }
}

TEST_CASE("a request without a timeout counts only the time that it has waited") {
  const Scenario base = swept(with_clients + R"(, "faults": [ { "at": "1s", "crash": [1, 2] } ])");
  Profile profile = *find_profile("default");
  profile.vary_options = profile.network = profile.short_run_share = {0, 1};
  profile.no_timeout_share = {1, 1};
  profile.liveness = 0;
  Scenario waits = with_random_faults(base, profile, 1);
  waits.faults = base.faults;
  REQUIRE(waits.workload->timeout > waits.duration);
  const RunOutcome outcome = run(waits);
  CHECK(outcome.metrics.requests.failed > 0);
}
