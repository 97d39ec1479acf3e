// Common errors in balancer settings. Each is rejected before the run, or behaves as in the product
// that the option comes from.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>

#include "sim/scenario/json.h"
#include "tests/support/errors.h"
#include "tests/support/print.h"
#include "tests/support/run.h"

using namespace ballast;

namespace {

struct Balanced {
  std::string balancer = R"("policy": "random")";
  std::string endpoint = {};
  std::string members = R"(["endpoint"])";
  std::string count = "3";
  std::string workload = R"("arrivals": { "poisson": "100/s" })";
  std::string faults = {};
};
std::string balanced_json(const Balanced& b) {
  return R"({ "name": "input", "duration": "5s", "nodes": {
    "balancer": { "algorithm": "balancer", "members": )" +
         b.members + R"(, "config": { )" + b.balancer + R"( } },
    "endpoint": { "algorithm": "endpoint", "count": )" +
         b.count + R"(, "config": { )" + b.endpoint + R"( } } },
    "network": { "latency": "100us" }, "workload": { )" +
         b.workload + R"( }, "faults": [)" + b.faults + "] }";
}
Problems balanced_problems(const Balanced& b) {
  Problems problems;
  if (const auto value = parse_json(balanced_json(b), "input.json", problems)) {
    read_scenario(*value, problems);
  }
  return problems;
}
void check_refused(const Balanced& b, ErrorCode code,
                   std::initializer_list<std::string_view> tokens) {
  const Problems problems = balanced_problems(b);
  INFO(codes_of(problems), "\n", problems.to_text());
  CHECK(std::ranges::any_of(problems.sorted(), [&](const Problem& problem) {
    return problem.code == code && has_tokens(problem.sentence, tokens);
  }));
}
RunOutcome balanced_run(const Balanced& b) {
  Problems problems;
  const auto value = parse_json(balanced_json(b), "input.json", problems);
  REQUIRE(value);
  const auto scenario = read_scenario(*value, problems);
  REQUIRE_MESSAGE(scenario.has_value(), problems.to_text());
  return run(*scenario);
}

}  // namespace

TEST_CASE("weights that are zero, and weights that are not one for each endpoint, are errors") {
  check_refused({R"("policy": "weighted_random", "weights": [0, 0, 0])"}, ErrorCode::wrong_value,
                {"weights[2]", "1000000"});
  check_refused({R"("policy": "weighted_random", "weights": [1, 1])"}, ErrorCode::invalid_config,
                {"nodes.balancer.config.weights", "2", "3"});
  check_refused({R"("policy": "weighted_random", "weights": [1, 1, 1, 1])"},
                ErrorCode::invalid_config, {"config.weights", "4", "3"});
  CHECK(balanced_problems({R"("policy": "weighted_random", "weights": [1, 2, 3])"}).empty());
}

TEST_CASE("a pool without endpoints is an error") {
  check_refused({R"("policy": "random")", "", "[]"}, ErrorCode::invalid_config, {"config.policy"});
  check_refused({R"("policy": "random")", "", R"(["endpoint"])", "0"}, ErrorCode::wrong_value,
                {"endpoint.count", "0", "1"});
}

TEST_CASE("hash tables of size zero, or too small, are errors") {
  check_refused({R"("policy": {"ring_hash": {"dialect": "nginx"}}, "weights": [1000000, 1, 1])"},
                ErrorCode::invalid_config, {"nodes.balancer.config.policy.ring_hash", "160"});
  check_refused({R"("policy": {"ring_hash": {"min_ring_size": 0}})"}, ErrorCode::wrong_value,
                {"ring_hash.min_ring_size", "0", "1"});
  check_refused({R"("policy": {"ring_hash": {"max_ring_size": 0}})"}, ErrorCode::wrong_value,
                {"ring_hash.max_ring_size", "0", "1"});
  check_refused({R"("policy": {"ring_hash": {"min_ring_size": 9, "max_ring_size": 3}})"},
                ErrorCode::invalid_config, {"min_ring_size", "max_ring_size"});
  check_refused({R"("policy": {"bounded_load": {"min_ring_size": 0}})"}, ErrorCode::wrong_value,
                {"bounded_load.min_ring_size", "0"});
  check_refused({R"("policy": {"maglev": {"table_size": 0}})"}, ErrorCode::wrong_value,
                {"maglev.table_size", "0"});
  check_refused({R"("policy": {"maglev": {"table_size": 100}})"}, ErrorCode::invalid_config,
                {"maglev", "table_size"});
  check_refused({R"("policy": {"maglev": {"table_size": 2}})"}, ErrorCode::invalid_config,
                {"policy.maglev"});
}

TEST_CASE("impossible service times are errors, and huge ones never finish") {
  const auto service = [](const std::string& distribution) {
    return Balanced{R"("policy": "random")", "\"service\": " + distribution};
  };
  check_refused(service(R"("-5ms")"), ErrorCode::wrong_value, {"config.service", "-5ms"});
  check_refused(service(R"({"hyperexponential": {"mean": "10ms", "scv": 0.5}})"),
                ErrorCode::wrong_value, {"scv", "0.5", "1"});
  check_refused(service(R"({"pareto": {"min": "10ms", "max": "1ms", "alpha": 2}})"),
                ErrorCode::invalid_config, {"pareto", "10ms", "1ms"});
  check_refused(service(R"({"empirical": []})"), ErrorCode::invalid_config, {"empirical"});
  check_refused({R"("policy": "random")", R"("speed": 0)"}, ErrorCode::invalid_config,
                {"endpoint.config", "speed", "0"});
  const RunOutcome never = balanced_run(service(R"({"exponential": "2562047h"})"));
  CHECK(never.operations.ok == 0);
  CHECK(never.verdict == Verdict::inconclusive);
}

TEST_CASE("a load at or above capacity is allowed, with a note") {
  // Returns the numbers in the note: the load, the offered rate and the capacity.
  const auto noted = [](const std::string& service, const std::string& workload) {
    const RunOutcome outcome = balanced_run(
        {R"("policy": "random")", "\"service\": " + service, R"(["endpoint"])", "3", workload});
    CHECK(outcome.violations.empty());
    if (outcome.notes.empty()) return std::string();
    CHECK(outcome.notes.back().code == "overload");
    std::string numbers;
    for (const char c : outcome.notes.back().message) {
      if ((c >= '0' && c <= '9') || c == '.') {
        numbers += c;
      } else if (!numbers.empty() && numbers.back() != ' ') {
        numbers += ' ';
      }
    }
    return numbers;
  };
  const std::string hundred = R"("arrivals": { "poisson": "100/s" })";
  CHECK(noted(R"("100ms")", hundred).starts_with("3.33 100.0 30.0"));
  CHECK(noted(R"("30ms")", hundred).starts_with("1.00 100.0"));
  CHECK(noted(R"("29ms")", hundred) == "");
  // The note appears for every distribution and every way to set the rate.
  CHECK(noted(R"({"exponential": "31ms"})", hundred).starts_with("1.03"));
  CHECK(noted(R"({"hyperexponential": {"mean": "31ms", "scv": 20}})", hundred) != "");
  CHECK(noted(R"("10ms")", R"("fan_out": 3, )" + hundred).starts_with("1.00"));
  CHECK(noted(R"("100ms")",
              R"("arrivals": { "bursts": { "rate": "400/s", "on": "1s", "off": "9s" } })")
            .starts_with("1.33 40.0"));
  CHECK(noted(R"("100ms")", R"("arrivals": { "closed": { "sessions": 9, "think": "1ms" } })") ==
        "");
}

TEST_CASE("with all endpoints ejected, requests are rejected unless panic mode routes them") {
  const std::string eject = R"("policy": "random", "outlier": {"max_share": 1})";
  const std::string ill = R"({"at": "1s", "fail_requests": "endpoint"})";
  const RunOutcome nobody = balanced_run({.balancer = eject, .faults = ill});
  CHECK(nobody.violations.empty());
  // Each of the three is ejected after five failures.
  CHECK(nobody.activity.routed == nobody.operations.ok + 15);
  CHECK(nobody.operations.fail > 300);
  const RunOutcome panic =
      balanced_run({.balancer = eject + R"(, "panic_threshold": "50%")", .faults = ill});
  CHECK(panic.activity.routed == panic.operations.ok + panic.operations.fail);
  // Envoy's default limit lets only the first endpoint be ejected.
  const RunOutcome usual =
      balanced_run({.balancer = R"("policy": "random", "outlier": {})", .faults = ill});
  CHECK(usual.activity.routed > usual.operations.ok + 100);
}
