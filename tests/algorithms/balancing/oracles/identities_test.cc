// Identities that hold sample path by sample path: not within a tolerance, but to the nanosecond.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "sim/scenario/json.h"
#include "tests/algorithms/balancing/oracles/oracle.h"
#include "tests/support/run.h"

using namespace ballast;
using ballast::oracle::Queue;
using ballast::oracle::scenario_of;

namespace {

// How long each operation took, by its number.
class Latencies final : public Recorder {
 public:
  OccurrenceMask wants() const override { return 0; }
  bool wants_states() const override { return false; }
  void see(const Occurrence&, const World&) override {}
  void line(const HistoryLine& line) override {
    const ClientOperation& op = *line.operation;
    if (line.invocation) {
      all.push_back(-1);
    } else {
      all[op.number] = (op.returned - op.invoked).ns;
    }
  }
  std::vector<std::int64_t> all;
};

std::vector<std::int64_t> latencies(const Queue& queue) {
  Latencies seen;
  const RunOutcome outcome =
      run(scenario_of(queue, R"({ "max_requests": 20000 })"), {.recorder = &seen});
  CHECK(outcome.violations.empty());
  seen.all.resize(20'000);
  return seen.all;
}

}  // namespace

TEST_CASE("round robin with constant service is a central queue, to the nanosecond") {
  Queue q;
  q.service = R"("1ms")";
  q.arrivals = R"({"poisson": "9000/s"})";
  q.policy = "round_robin";
  q.endpoints = 10;
  const std::vector<std::int64_t> split = latencies(q);
  q.endpoints = 1;
  q.concurrency = 10;
  const std::vector<std::int64_t> central = latencies(q);
  REQUIRE(split.size() == central.size());
  CHECK(split == central);
  CHECK(*std::max_element(split.begin(), split.end()) > 1'000'000);  // some do wait
}

TEST_CASE("round robin with exponential service is not a central queue") {
  Queue q;
  q.arrivals = R"({"poisson": "9000/s"})";
  q.policy = "round_robin";
  q.endpoints = 10;
  const std::vector<std::int64_t> split = latencies(q);
  q.endpoints = 1;
  q.concurrency = 10;
  CHECK(split != latencies(q));
}

TEST_CASE("one seed has the same jobs under every policy") {
  Queue q;
  q.arrivals = R"({"poisson": "100/s"})";
  q.endpoints = 4;
  // At this low load no request waits, so the latency is the service time on any server.
  q.service = R"({"uniform": ["1ns", "1000ns"]})";
  q.policy = "random";
  const std::vector<std::int64_t> one = latencies(q);
  q.policy = "least_loaded";
  CHECK(one == latencies(q));
}

TEST_CASE(
    "the least work of all queues is a central queue, to the nanosecond, whatever the "
    "distribution") {
  for (const char* distribution :
       {R"({"exponential": "1ms"})", R"({"hyperexponential": {"mean": "1ms", "scv": 9}})"}) {
    CAPTURE(distribution);
    Queue q;
    q.service = distribution;
    q.arrivals = R"({"poisson": "9000/s"})";
    q.policy = std::string(R"({"least_work": {"choices": 10, "service": )") + distribution + "}}";
    q.endpoints = 10;
    const std::vector<std::int64_t> split = latencies(q);
    q.policy = "round_robin";
    q.endpoints = 1;
    q.concurrency = 10;
    CHECK(split == latencies(q));
  }
}

TEST_CASE("requests of the liveness phase are not measured") {
  const auto text = [](const std::string& check) {
    return R"({ "name": "asked", "duration": "20s",
      "nodes": { "server": { "count": 3, "algorithm": "raft" } },
      "workload": { "arrivals": { "poisson": "100/s" } }, "check": [)" +
           check + R"( "election_safety"], "statistics": {} })";
  };
  const auto report_of = [](const std::string& json) {
    Problems problems;
    const std::optional<Value> value = parse_json(json, "scenario", problems);
    REQUIRE(value);
    const std::optional<Scenario> scenario = read_scenario(*value, problems);
    INFO(problems.to_text());
    REQUIRE(scenario);
    const RunOutcome outcome = run(*scenario);
    CHECK(outcome.verdict == Verdict::held);
    REQUIRE(outcome.statistics);
    return *outcome.statistics;
  };
  const StatisticsReport without = report_of(text(""));
  const StatisticsReport with = report_of(text(R"({ "liveness": { "operations": 300 } },)"));
  CHECK(without.measured > 1'000);
  CHECK(with.began == without.began);
  CHECK(with.measured == without.measured);
  CHECK(with.of(LatencyStatistic::mean)->mean == without.of(LatencyStatistic::mean)->mean);
}
