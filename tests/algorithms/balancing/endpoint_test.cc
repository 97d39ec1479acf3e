#include "algorithms/balancing/endpoint.h"

#include <doctest/doctest.h>

#include "tests/algorithms/balancing/endpoint_bench.h"
#include "tests/support/errors.h"

namespace ballast::endpoint_test {
namespace {

using namespace literals;
using balancing::EndpointConfig;
using balancing::EndpointTimer;
using balancing::Probe;
using balancing::ProbeReply;

RequestId id(std::uint64_t sequence) { return job(sequence).id; }

class EndpointBench : public Bench<Endpoint> {
 public:
  explicit EndpointBench(EndpointConfig config = {}) : Bench<Endpoint>(n2, {n2}, prepare(config)) {
    start();
  }
  Result take(std::uint64_t ticket) { return ask(job(ticket), {n1, {ticket}}); }
  Result finish() { return fire(EndpointTimer::done); }
  void at(Duration clock) { set_clock(Time{} + clock); }

 private:
  static EndpointConfig prepare(EndpointConfig config) {
    config.service = Distribution::constant(12_ms);
    return config;
  }
};

TEST_CASE("an endpoint serves one request after the other, in order of arrival") {
  EndpointBench endpoint;
  const auto first = endpoint.take(1);
  CHECK(first.replies.empty());
  CHECK(first.timer(EndpointTimer::done)->min == 12_ms);
  endpoint.at(5_ms);
  CHECK(endpoint.take(2).silent());
  CHECK(endpoint.take(3).silent());
  CHECK(endpoint.state().waiting == 2);
  endpoint.at(12_ms);
  auto step = endpoint.finish();
  CHECK(step.reply_paths.at(0).proxy == n1);
  CHECK(done(step) == Tickets{1});
  CHECK(step.timer(EndpointTimer::done)->min == 12_ms);
  endpoint.at(24_ms);
  CHECK(done(endpoint.finish()) == Tickets{2});
  endpoint.at(36_ms);
  step = endpoint.finish();
  CHECK(done(step) == Tickets{3});
  CHECK(!step.timer_set(EndpointTimer::done));
  CHECK(endpoint.take(4).timer(EndpointTimer::done)->min == 12_ms);
}

TEST_CASE("work is a quantile of the service-time distribution, and speed divides it") {
  EndpointConfig config;
  config.service = Distribution::exponential(10_ms);
  for (const Ratio speed : {Ratio{1, 1}, Ratio{4, 1}, Ratio{2, 3}}) {
    config.speed = speed;
    Bench<Endpoint> endpoint(n2, {n2}, config);
    endpoint.start();
    const std::uint64_t work = 0xC000'0000'0000'0000;  // the third quartile
    const Duration whole = config.service.at(work);
    CHECK(whole > 13_ms);
    CHECK(whole < 14_ms);
    const auto step = endpoint.ask(job(1, work), {n1, {1}});
    CHECK(step.timer(EndpointTimer::done)->min.ns ==
          whole.ns * static_cast<std::int64_t>(speed.denominator) /
              static_cast<std::int64_t>(speed.numerator));
  }
  config.speed = {0, 1};
  CHECK(has_tokens(config.problem(), {"speed", "0"}));
}

TEST_CASE("concurrency: requests run in parallel, with one timer for the earliest end") {
  EndpointConfig config;
  config.concurrency = 2;
  EndpointBench endpoint(config);
  CHECK(endpoint.take(1).timer(EndpointTimer::done)->min == 12_ms);
  endpoint.at(5_ms);
  CHECK(!endpoint.take(2).timer_set(EndpointTimer::done));  // it ends later than the first
  endpoint.take(3);
  CHECK(endpoint.state().in_progress == 2);
  CHECK(endpoint.state().waiting == 1);
  endpoint.at(12_ms);
  auto step = endpoint.finish();
  CHECK(done(step) == Tickets{1});
  CHECK(step.timer(EndpointTimer::done)->min == 5_ms);
  endpoint.at(17_ms);
  step = endpoint.finish();
  CHECK(done(step) == Tickets{2});
  CHECK(step.timer(EndpointTimer::done)->min == 7_ms);
}

TEST_CASE("concurrency: a shorter job moves the timer, and equal ends keep their order") {
  EndpointConfig config;
  config.concurrency = 3;
  config.service = Distribution::exponential(10_ms);
  Bench<Endpoint> endpoint(n2, {n2}, config);
  endpoint.start();
  endpoint.ask(job(1, 0xF000'0000'0000'0000), {n1, {1}});
  const auto step = endpoint.ask(job(2, 0x1000'0000'0000'0000), {n1, {2}});
  CHECK(step.timer(EndpointTimer::done)->min == config.service.at(0x1000'0000'0000'0000));
  endpoint.ask(job(3, 0x1000'0000'0000'0000), {n1, {3}});
  endpoint.set_clock(Time{} + config.service.at(0x1000'0000'0000'0000));
  const auto ends = endpoint.fire(EndpointTimer::done);
  CHECK(done(ends) == Tickets{2, 3});
}

TEST_CASE("a clock jump does not change how long work takes") {
  EndpointConfig config;
  config.concurrency = 2;
  EndpointBench endpoint(config);
  endpoint.at(10_s);
  endpoint.take(1);
  endpoint.at(1_s);
  endpoint.take(2);
  endpoint.at(1_s + 12_ms);
  const auto step = endpoint.finish();
  CHECK(done(step) == Tickets{1, 2});
  CHECK(endpoint.state().in_progress == 0);  // both began at the same monotonic time
}

TEST_CASE("a full queue refuses") {
  EndpointConfig config;
  config.queue_limit = 1;
  EndpointBench endpoint(config);
  endpoint.take(1);
  endpoint.take(2);
  const auto step = endpoint.take(3);
  CHECK(failed(step) == Tickets{3});
  CHECK(endpoint.state().waiting == 1);
  endpoint.at(12_ms);
  endpoint.finish();
  CHECK(endpoint.take(3).silent());  // there is room again
}

TEST_CASE("probes are answered at once, however long the queue") {
  EndpointBench endpoint;
  for (std::uint64_t i = 1; i <= 10; ++i) endpoint.take(i);
  const auto step = endpoint.receive(n1, Probe{42});
  CHECK(step.message<ProbeReply>().round == 42);
  CHECK(step.send.at(0).to == n1);
}

TEST_CASE("a crash loses the queue and the work in progress") {
  EndpointBench endpoint;
  endpoint.take(1);
  endpoint.take(2);
  CHECK(endpoint.crash_and_recover().silent());
  CHECK(endpoint.state().waiting == 0);
  CHECK(endpoint.state().in_progress == 0);
}

TEST_CASE("an endpoint serves clients that ask it directly") {
  EndpointConfig config;
  config.queue_limit = 0;
  EndpointBench endpoint(config);
  CHECK(endpoint.ask(job(1)).timer_set(EndpointTimer::done));
  const auto refusal = endpoint.ask(job(2));
  REQUIRE(refusal.replies.size() == 1);
  CHECK(refusal.replies[0].response.outcome == Outcome::failed);
  endpoint.at(12_ms);
  const auto step = endpoint.finish();
  REQUIRE(step.replies.size() == 1);
  CHECK(step.replies[0].request == id(1));
  CHECK(step.replies[0].response.outcome == Outcome::ok);
  CHECK(step.reply_paths[0] == ReturnPath{});
}

}  // namespace
}  // namespace ballast::endpoint_test
