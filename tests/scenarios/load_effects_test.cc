// Tests each effect that scenarios/guide/explanation/balancing.md describes.
#include <cstdint>
#include <map>
#include <numeric>
#include <string>
#include <vector>

#include "sim/output/record/recording.h"
#include "tests/support/run.h"
#include "tests/support/shipped.h"

namespace curves_test {

using namespace ballast;

namespace {

const std::string curves = "scenarios/curves/";
using Settings = std::vector<std::string>;

RunOutcome run_with(const std::string& file, Settings settings) {
  return run(load_file(file, settings));
}
Duration p99(const std::string& file, const Settings& settings) {
  const RunOutcome outcome = run_with(file, settings);
  CHECK(outcome.violations.empty());
  REQUIRE(outcome.metrics.requests.answered.count() > 0);
  return outcome.metrics.requests.answered.quantile({99, 100});
}
// The share of invoked operations that succeeded, in thousandths.
std::uint64_t answered_milli(const RunOutcome& outcome) {
  return outcome.operations.ok * 1'000 / outcome.operations.invoked;
}

// How often each node was chosen, and how often a key moved to another node.
struct Routing {
  std::map<std::string, std::uint64_t> by_node;
  std::uint64_t moved = 0;
  std::uint64_t all() const {
    std::uint64_t sum = 0;
    for (const auto& [node, count] : by_node) sum += count;
    return sum;
  }
  // The busiest node's requests, in percent of the mean.
  std::uint64_t peak_percent() const {
    std::uint64_t most = 0;
    for (const auto& [node, count] : by_node) most = std::max(most, count);
    return most * 100 * by_node.size() / all();
  }
};
std::vector<std::string> cells(const std::string& line) {
  std::vector<std::string> all(1);
  for (const char c : line) {
    if (c == ',') {
      all.emplace_back();
    } else {
      all.back() += c;
    }
  }
  return all;
}
Routing routing(const std::string& file, const Settings& settings) {
  Recording recording({TraceLevel::none, 0});
  const RunOutcome outcome = run(load_file(file, settings), {.recorder = &recording});
  CHECK(outcome.violations.empty());
  Routing routing;
  const auto each_row = [](const std::string& csv, auto&& visit) {
    std::size_t begin = csv.find('\n') + 1;  // after the header
    for (std::size_t end; (end = csv.find('\n', begin)) != std::string::npos; begin = end + 1) {
      visit(cells(csv.substr(begin, end - begin)));
    }
  };
  each_row(recording.spread().endpoints_csv(outcome.ended),
           [&](const auto& row) { routing.by_node[row[0]] = std::stoull(row[1]); });
  each_row(recording.metrics_csv(),
           [&](const auto& row) { routing.moved += std::stoull(row.back()); });
  return routing;
}

}  // namespace

TEST_CASE("two choices: most of the gain, and the least harm when load information is old") {
  const auto at = [](const std::string& interval, int choices, const char* load = "reported") {
    const std::string policy = "nodes.balancer.config.policy.power_of_d_choices.";
    return p99(curves + "stale_choices.json",
               {policy + "choices=" + std::to_string(choices), policy + "load=" + load,
                "nodes.endpoint.config.reports.interval=" + interval});
  };
  const Duration chance = at("1s", 1);
  // With the balancer's own counts, two choices give most of the gain of all ten.
  const Duration two = at("1s", 2, "own");
  const Duration all = at("1s", 10, "own");
  CHECK(all < two);
  CHECK((chance - two).ns * 10 > (chance - all).ns * 8);
  // With reports up to ten jobs old, herding makes ten choices worse than random, but not two.
  CHECK(at("1ms", 10) < at("1ms", 2));
  CHECK(at("100ms", 2) < at("100ms", 10));
  CHECK(at("100ms", 2) < chance);
  CHECK(chance * 2 < at("100ms", 10));
  // Very stale reports are worse than none.
  CHECK(chance < at("1s", 2));
  CHECK(at("1s", 2) * 5 < at("1s", 10));
}

TEST_CASE("independent balancers do worse the more of them there are") {
  const auto with = [](const char* load, int balancers) {
    const std::string policy = "nodes.balancer.config.policy.power_of_d_choices.";
    return p99(curves + "stale_choices.json",
               {policy + "choices=10", policy + "load=" + load, "workload.clients=16",
                "nodes.endpoint.config.reports.interval=5ms",
                "nodes.balancer.count=" + std::to_string(balancers)});
  };
  CHECK(with("own", 1) < with("own", 4));
  CHECK(with("own", 4) * 5 < with("own", 16) * 4);
  // Endpoint reports include all balancers' requests, so sixteen balancers do as well as one.
  const Duration one = with("reported", 1);
  const Duration sixteen = with("reported", 16);
  CHECK(sixteen * 10 < one * 11);
  CHECK(one * 10 < sixteen * 11);
  CHECK(sixteen < with("own", 16));
}

TEST_CASE("variance hurts round robin more than least loaded, but constant jobs do not") {
  const auto at = [](const char* policy, const std::string& service) {
    return p99(curves + "round_robin_variance.json",
               {std::string("nodes.balancer.config.policy=") + policy,
                "nodes.endpoint.config.service=" + service});
  };
  const std::string exponential = R"({"exponential": "10ms"})";
  const std::string variable = R"({"hyperexponential": {"mean": "10ms", "scv": 10}})";
  // With constant jobs, round robin equals a central queue, which is optimal.
  CHECK(at("round_robin", "10ms") <= at("least_loaded", "10ms"));
  CHECK(at("least_loaded", exponential) * 3 < at("round_robin", exponential) * 2);
  CHECK(at("least_loaded", variable) * 3 < at("round_robin", variable));
  CHECK(at("round_robin", exponential) * 5 < at("round_robin", variable));
}

TEST_CASE("bursts have another tail than the same mean load without them") {
  const Duration without_bursts =
      p99(curves + "bursts.json", {R"(workload.arrivals={"poisson": "600/s"})"});
  CHECK(p99(curves + "bursts.json", {}) > without_bursts * 2);
}

TEST_CASE("a hundred servers make 1 % slow answers 63 %, and hedging makes them 1 % again") {
  const auto slow_percent = [](const RunOutcome& outcome) {
    // Find from the quantiles the percentage of requests over 100 ms.
    std::uint64_t fast = 0;
    for (std::uint64_t percent = 1; percent <= 100; ++percent) {
      if (outcome.metrics.requests.answered.quantile({percent, 100}) < Duration{100'000'000})
        fast = percent;
    }
    return 100 - fast;
  };
  const RunOutcome plain = run_with(curves + "tail_at_scale.json", {});
  const RunOutcome hedged = run_with(curves + "tail_hedged.json", {});
  const std::uint64_t slow = slow_percent(plain);
  CHECK((59 <= slow && slow <= 68));
  CHECK(slow_percent(hedged) <= 2);
  // Hedging costs one percent more requests.
  CHECK(hedged.activity.routed > hedged.operations.invoked * 100);
  CHECK(hedged.activity.routed < hedged.operations.invoked * 100 * 102 / 100);
  const std::uint64_t one =
      slow_percent(run_with(curves + "tail_at_scale.json", {"workload.fan_out=1"}));
  CHECK(one <= 2);
}

TEST_CASE("hot keys: hashing alone overloads their owners, bounded loads do not") {
  const std::string file = "scenarios/balancing/hot_key.json";
  const std::string policy = "nodes.balancer.config.policy=";
  CHECK(answered_milli(run_with(file, {policy + "ring_hash"})) < 500);
  CHECK(answered_milli(run_with(file, {policy + "maglev"})) < 500);
  CHECK(answered_milli(run_with(file, {})) > 980);
  CHECK(routing(file, {policy + "ring_hash"}).peak_percent() > 190);
  CHECK(routing(file, {}).peak_percent() < 175);
}

TEST_CASE(
    "an endpoint is removed: a ring moves its keys only, Maglev some more, modulo nearly all") {
  const auto with = [](const std::string& policy) {
    return routing(curves + "removal.json", {"nodes.balancer.config.policy=" + policy});
  };
  const Routing maglev = routing(curves + "removal.json", {});
  const Routing ring = with("ring_hash");
  const Routing rendezvous = with("rendezvous");
  // Of 2,000 keys on 50 endpoints, 40 have to move. Those on the way when it crashes are retried,
  // and move once more on their way back if they must.
  CHECK(ring.moved < 60);
  CHECK(rendezvous.moved < 60);
  CHECK(maglev.moved > 60);
  CHECK(maglev.moved < 120);
  CHECK(with("map_hash").moved > 1'900);
  // The price of the ring: with twenty points for each, one endpoint has twice its share.
  CHECK(ring.peak_percent() > 180);
  CHECK(maglev.peak_percent() < 150);
}

TEST_CASE("servers that slow down: Prequal notices at once, weights from reports later or never") {
  const auto with = [](const std::string& policy) {
    return p99(curves + "uneven_servers.json", {"nodes.balancer.config.policy=" + policy});
  };
  const Duration prequal = p99(curves + "uneven_servers.json", {});
  const Duration weighted =
      with(R"({"client_weighted_round_robin": {"blackout": "0s", "update": "100ms"}})");
  const Duration turns = with("round_robin");
  CHECK(prequal * 3 < weighted);
  CHECK(weighted * 2 < turns);
}

TEST_CASE("slow start protects a cold server from overload") {
  const RunOutcome spared = run_with(curves + "slow_start.json", {});
  const RunOutcome overloaded =
      run_with(curves + "slow_start.json", {"nodes.balancer.config.slow_start=null"});
  CHECK(spared.operations.fail < 40);  // Only those in flight at the crash fail.
  CHECK(overloaded.operations.fail > 20 * spared.operations.fail);
}

TEST_CASE("a black hole attracts the least loaded, and is ejected as an outlier") {
  const std::string file = curves + "black_hole.json";
  const RunOutcome attracted = run_with(file, {});
  const RunOutcome even = run_with(file, {"nodes.balancer.config.policy=round_robin"});
  const RunOutcome ejected = run_with(file, {"nodes.balancer.config.outlier={}"});
  CHECK(attracted.operations.fail * 5 > attracted.operations.invoked);  // more than a fifth
  CHECK(even.operations.fail * 9 < even.operations.invoked);            // a tenth
  CHECK(even.operations.fail * 11 > even.operations.invoked);
  CHECK(ejected.operations.fail < 10);
  CHECK(run_with("scenarios/balancing/black_hole.json", {}).operations.fail == 5);
}

TEST_CASE("a retry storm stays down; a budget, a breaker, or a single attempt ends it") {
  const auto answered = [](const std::string& file, const Settings& settings = {}) {
    return answered_milli(run_with(curves + file, settings));
  };
  CHECK(answered("retry_storm.json") < 200);
  CHECK(answered("retry_budget.json") > 850);
  CHECK(answered("retry_breaker.json") > 850);
  CHECK(answered("retry_storm.json", {"workload.attempts=1", "expect={\"verdict\": \"held\"}"}) >
        850);
  // Without its trigger there is no storm: the server is vulnerable but healthy.
  CHECK(answered("retry_storm.json", {"faults=[]"}) > 990);
}

TEST_CASE("the map of the retry storm: stable below the threshold, above it down after a trigger") {
  // With three attempts the threshold is 1,000 / 3 jobs a second.
  const auto recovers = [](const std::string& rate, const std::string& pause) {
    return run_with(curves + "retry_storm.json",
                    {"workload.arrivals.poisson=" + rate, "faults.0.for=" + pause, "duration=70s",
                     "check.0.liveness.within=60s"})
        .violations.empty();
  };
  CHECK(recovers("300/s", "2s"));
  CHECK(recovers("500/s", "100ms"));
  CHECK_FALSE(recovers("400/s", "2s"));
  CHECK_FALSE(recovers("700/s", "1s"));
  CHECK_FALSE(recovers("1100/s", "100ms"));
}

TEST_CASE("a leader change causes a spike, and a storm if retries have no budget") {
  const RunOutcome spike = run_with(curves + "store_behind_balancers.json", {});
  CHECK(spike.verdict == Verdict::held);
  CHECK(spike.metrics.requests.answered.max() >
        spike.metrics.requests.answered.quantile({1, 2}) * 20);
  const std::string storm = curves + "leader_change_storm.json";
  for (const char* seed : {"seed=1", "seed=2", "seed=3"}) {
    CAPTURE(seed);
    const RunOutcome down = run_with(storm, {seed});
    REQUIRE(down.violations.size() == 1);
    CHECK(down.violations.front().property == "quorum_liveness");
    const RunOutcome cured = run_with(curves + "leader_change_budget.json", {seed});
    CHECK(cured.verdict == Verdict::held);
    CHECK(answered_milli(cured) > 970);
  }
  // The crash is only the trigger: the storm needs both the crash and the eager retries.
  CHECK(answered_milli(run_with(storm, {"faults=[]"})) > 990);
  CHECK(answered_milli(run_with(storm, {"workload.retry_after=200ms"})) > 990);
}

TEST_CASE("an overloaded leader works for clients that have left, unless it refuses the excess") {
  const std::string file = curves + "overload_collapse.json";
  CHECK(answered_milli(run_with(file, {})) < 100);
  CHECK(answered_milli(run_with(file, {"nodes.server.config.max_pending=100"})) > 350);
}

}  // namespace curves_test
