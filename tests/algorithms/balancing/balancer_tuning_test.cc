// The tuning options of budgets, breakers, limiters, outlier detection and slow start. Each test
// gives one option two values.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "algorithms/balancing/admission.h"
#include "algorithms/balancing/balancer.h"
#include "algorithms/balancing/outlier.h"
#include "sim/protocol/retry.h"
#include "tests/support/bench.h"
#include "tests/support/read_text.h"

namespace ballast::balancing::balancer_tuning_test {
namespace {

using namespace literals;

// `members` holds JSON members.
template <class Options>
Options options_of(const std::string& members) {
  const auto reading = read_text<Options>("{" + members + "}");
  REQUIRE(reading.problems == "");
  return reading.value;
}

// Repeats the step until it returns true, and counts the steps. Gives up after 1,000.
template <class F>
int steps_until(F step) {
  int steps = 1;
  while (steps < 1'000 && !step()) ++steps;
  return steps;
}

// --- Retry budgets -------------------------------------------------------------------------------

TEST_CASE("a throttle stops retries when failures have cost half of `max_tokens`") {
  const auto failures = [](const std::string& option) {
    RetryBudget retries(options_of<budgets::Throttle>(option));
    for (int i = 0; i < 100; ++i) retries.record_success();  // a full budget earns nothing
    return steps_until([&] {
      retries.record_failure();
      return !retries.try_spend(1, 0);
    });
  };
  CHECK(failures(R"("max_tokens": 4)") == 2);
  CHECK(failures(R"("max_tokens": 30)") == 15);
}

TEST_CASE("an empty throttle earns `token_ratio` for each success") {
  // A retry needs more than 5 tokens.
  const auto successes = [](const std::string& option) {
    RetryBudget retries(options_of<budgets::Throttle>(option));
    for (int i = 0; i < 10; ++i) retries.record_failure();
    return steps_until([&] {
      retries.record_success();
      return retries.try_spend(1, 0);
    });
  };
  CHECK(successes(R"("token_ratio": 0.5)") == 11);
  CHECK(successes(R"("token_ratio": 2)") == 3);
}

TEST_CASE("an empty budget of tokens earns `per_request` for each request") {
  const auto requests = [](const std::string& option) {
    RetryBudget retries(options_of<budgets::Tokens>(option));
    steps_until([&] { return !retries.try_spend(1, 0); });
    return steps_until([&] {
      retries.record_request();
      return retries.try_spend(1, 0);
    });
  };
  CHECK(requests(R"("per_request": 0.05)") == 20);
  CHECK(requests(R"("per_request": 0.5)") == 2);
}

// --- Circuit breaker -----------------------------------------------------------------------------

int failures_until_open(Breaker& breaker) {
  return steps_until([&] {
    breaker.record_outcome(false, {});
    return !breaker.admit({});
  });
}

TEST_CASE("a breaker opens when `failure_rate` of its window has failed") {
  const auto failures = [](const std::string& option) {
    Breaker breaker(options_of<BreakerOptions>(option));
    for (int i = 0; i < 100; ++i) breaker.record_outcome(true, {});
    return failures_until_open(breaker);
  };
  CHECK(failures(R"("failure_rate": 0.3)") == 30);
  CHECK(failures(R"("failure_rate": 0.8)") == 80);
}

TEST_CASE("a breaker stays closed until it has seen `min_calls` requests") {
  const auto failures = [](const std::string& option) {
    Breaker breaker(options_of<BreakerOptions>(option));
    return failures_until_open(breaker);
  };
  CHECK(failures(R"("min_calls": 3)") == 3);
  CHECK(failures(R"("min_calls": 20)") == 20);
}

TEST_CASE("a half-open breaker admits `half_open_calls` trials, and closes after the last one") {
  for (const int calls : {2, 7}) {
    CAPTURE(calls);
    Breaker breaker(options_of<BreakerOptions>(R"("half_open_calls": )" + std::to_string(calls)));
    failures_until_open(breaker);
    const Time later = Time{} + 60_s;
    CHECK(steps_until([&] { return !breaker.admit(later); }) == calls + 1);
    const int successes = steps_until([&] {
      breaker.record_outcome(true, later);
      return breaker.state() == Breaker::State::closed;
    });
    CHECK(successes == calls);
  }
}

// --- Gradient limiter ----------------------------------------------------------------------------

ConcurrencyLimiter gradient_from_100(const std::string& options) {
  return ConcurrencyLimiter(options_of<limit::Gradient>(R"("initial": 100, )" + options));
}

std::uint64_t limit_after_one_request(const std::string& options) {
  ConcurrencyLimiter limiter = gradient_from_100(options);
  limiter.record_outcome({true, 10_ms, 100});
  return limiter.limit();
}

TEST_CASE("the gradient limiter adds `queue_size` while latency is steady") {
  CHECK(limit_after_one_request(R"("smoothing": 1, "queue_size": 0)") == 100);
  CHECK(limit_after_one_request(R"("smoothing": 1, "queue_size": 9)") == 109);
}

TEST_CASE("the gradient limiter moves by the share `smoothing` towards a new limit") {
  CHECK(limit_after_one_request(R"("queue_size": 40, "smoothing": 0.25)") == 110);
  CHECK(limit_after_one_request(R"("queue_size": 40, "smoothing": 0.75)") == 130);
}

TEST_CASE("the gradient limiter accepts a higher latency sooner with a shorter `long_window`") {
  const auto limit_after_rise = [](const std::string& option) {
    ConcurrencyLimiter limiter = gradient_from_100(R"("smoothing": 1, "queue_size": 0, )" + option);
    // Requests under light load move the average, but not the limit.
    for (int i = 0; i < 10; ++i) limiter.record_outcome({true, 10_ms, 1});
    for (int i = 0; i < 20; ++i) limiter.record_outcome({true, 40_ms, 1});
    limiter.record_outcome({true, 40_ms, 100});
    return limiter.limit();
  };
  CHECK(limit_after_rise(R"("long_window": 10)") == 100);   // the average is 39 ms
  CHECK(limit_after_rise(R"("long_window": 1000)") == 50);  // 11 ms: the largest cut
}

// --- Endpoints -----------------------------------------------------------------------------------

TEST_CASE("repeated ejections grow up to `max_ejection`") {
  const auto seconds_out = [](const std::string& option) {
    OutlierDetector detector(
        options_of<OutlierOptions>(R"("consecutive": 1, "base_ejection": "10s", )" + option), 2);
    Time now;
    std::vector<int> terms;
    for (int i = 0; i < 4; ++i) {
      REQUIRE(detector.record_outcome(0, false, now));
      terms.push_back(steps_until([&] { return detector.sweep(now += 1_s); }));
    }
    return terms;
  };
  CHECK(seconds_out(R"("max_ejection": "15s")") == std::vector{10, 15, 15, 15});
  CHECK(seconds_out(R"("max_ejection": "35s")") == std::vector{10, 20, 30, 35});
}

// The first of two endpoints has been back for `age`; slow start takes 100 s. Returns how many of
// 300 requests the endpoint gets: 300 * w / (w + 1) if it has the share w of its weight.
int picks_in_slow_start(const std::string& option, Duration age) {
  constexpr NodeId self{1}, returned{2}, steady{3}, client{9};
  Bench<Balancer> balancer(self, {self, returned, steady}, options_of<BalancerConfig>(R"(
    "policy": "smooth_weighted_round_robin", "probe_failures": 1,
    "slow_start": {"window": "100s", )" + option + "}"));
  balancer.start();
  balancer.receive(steady, ProbeReply{1});
  balancer.fire(BalancerTimer::probe);
  for (const NodeId node : {returned, steady}) balancer.receive(node, ProbeReply{2});
  balancer.set_clock(Time{} + age);
  balancer.fire(BalancerTimer::probe);
  int picks = 0;
  for (std::uint64_t ticket = 1; ticket <= 300; ++ticket) {
    const RequestId id{client, 0, ticket};
    const NodeId node = balancer.ask({id, {Operation::work, 0, 0, 0, 0}}).fact<Routed>().endpoint;
    picks += node == returned;
    balancer.answer(node, {id, {Outcome::ok, 0, {}}}, {ticket});
  }
  return picks;
}

TEST_CASE("slow start raises the elapsed share of its window to the power of 1 / `aggression`") {
  CHECK(picks_in_slow_start(R"("aggression": 1)", 25_s) == 60);   // w = 0.25
  CHECK(picks_in_slow_start(R"("aggression": 2)", 25_s) == 100);  // w = 0.5
}

TEST_CASE("with `at_start`, an endpoint that has been up from the start ramps up too") {
  CHECK(picks_in_slow_start(R"("at_start": false)", 25_s) == 60);
  CHECK(picks_in_slow_start(R"("at_start": true)", 25_s) == 150);
}

TEST_CASE("slow start begins at `min_weight`") {
  CHECK(picks_in_slow_start(R"("min_weight": 0.2)", 0_s) == 50);
  CHECK(picks_in_slow_start(R"("min_weight": 0.5)", 0_s) == 100);
}

}  // namespace
}  // namespace ballast::balancing::balancer_tuning_test
