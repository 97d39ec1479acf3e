// Disciplines, draining, reports and cancellation of an endpoint.
#include <doctest/doctest.h>

#include <map>

#include "tests/algorithms/balancing/endpoint_bench.h"
#include "tests/support/read_text.h"

namespace ballast::endpoint_options_test {
namespace {

using namespace literals;
using balancing::AskLoad;
using balancing::Cancel;
using balancing::Draining;
using balancing::EndpointConfig;
using balancing::EndpointTimer;
using balancing::LoadMeter;
using balancing::LoadReport;
using balancing::Probe;
using balancing::ProbeReply;

class EndpointWithOptions : public Bench<Endpoint> {
 public:
  // Requests take 12 ms unless the options say otherwise.
  explicit EndpointWithOptions(std::string_view options)
      : Bench<Endpoint>(n2, {n2}, config(options)) {
    started = start();
  }
  Result started;

  Result take(std::uint64_t ticket, NodeId from = n1) { return ask(job(ticket), {from, {ticket}}); }
  Result urgent(std::uint64_t ticket, std::uint64_t priority) {
    return ask(job(ticket, 0, priority + 10), {n1, {ticket}});
  }
  Result cancel(std::uint64_t ticket) { return receive(n1, Cancel{{ticket}, id(ticket)}); }
  Result finish(Duration clock) {
    set_clock(Time{} + clock);
    return fire(EndpointTimer::done);
  }
  void at(Duration clock) { set_clock(Time{} + clock); }

 private:
  static RequestId id(std::uint64_t sequence) { return {client, 0, sequence}; }
  static EndpointConfig config(std::string_view options) {
    EndpointConfig start;
    start.service = Distribution::constant(12_ms);
    const auto reading = read_text<EndpointConfig>(options, {}, start);
    REQUIRE(reading.problems == "");
    return reading.value;
  }
};

template <class Step>
std::uint64_t done_ticket(const Step& step) {
  REQUIRE(done(step).size() == 1);
  return done(step)[0];
}

// --- Disciplines ---------------------------------------------------------------------------------

TEST_CASE("last in, first out") {
  EndpointWithOptions endpoint(R"({"discipline": "lifo"})");
  for (std::uint64_t i = 1; i <= 3; ++i) endpoint.take(i);
  CHECK(done_ticket(endpoint.finish(12_ms)) == 1);
  CHECK(done_ticket(endpoint.finish(24_ms)) == 3);
  endpoint.take(4);
  CHECK(done_ticket(endpoint.finish(36_ms)) == 2);
  CHECK(done_ticket(endpoint.finish(48_ms)) == 4);
}

TEST_CASE("priority: the lowest number first, in order of arrival among equals") {
  EndpointWithOptions endpoint(R"({"discipline": "priority", "priority_levels": 10})");
  endpoint.urgent(1, 9);
  endpoint.urgent(2, 5);
  endpoint.urgent(3, 0);
  endpoint.urgent(4, 5);
  CHECK(endpoint.state().waiting == 3);
  CHECK(done_ticket(endpoint.finish(12_ms)) == 1);
  CHECK(done_ticket(endpoint.finish(24_ms)) == 3);
  CHECK(done_ticket(endpoint.finish(36_ms)) == 2);
  CHECK(done_ticket(endpoint.finish(48_ms)) == 4);
}

TEST_CASE("processor sharing: all requests advance at the same rate") {
  EndpointWithOptions endpoint(R"({"discipline": "processor_sharing"})");
  CHECK(endpoint.take(1).timer(EndpointTimer::done)->min == 12_ms);
  endpoint.at(6_ms);  // half of 1 is done; from now on each at half speed
  CHECK(endpoint.take(2).timer(EndpointTimer::done)->min == 12_ms);
  const auto first = endpoint.finish(18_ms);
  CHECK(done_ticket(first) == 1);
  CHECK(first.timer(EndpointTimer::done)->min == 6_ms);  // half of 2 is left, at full speed
  CHECK(done_ticket(endpoint.finish(24_ms)) == 2);
  CHECK(endpoint.state().in_progress == 0);
}

TEST_CASE("processor sharing with two servers slows down from the third request on") {
  EndpointWithOptions endpoint(R"({"discipline": "processor_sharing", "concurrency": 2})");
  endpoint.take(1);
  CHECK(!endpoint.take(2).timer_set(EndpointTimer::done));  // nothing changes for the first
  CHECK(endpoint.take(3).timer(EndpointTimer::done)->min == 18_ms);
  CHECK(done(endpoint.finish(18_ms)).size() == 3);
}

TEST_CASE("processor sharing refuses beyond servers and queue limit") {
  EndpointWithOptions endpoint(R"({"discipline": "processor_sharing", "queue_limit": 1})");
  endpoint.take(1);
  endpoint.take(2);
  CHECK(failed(endpoint.take(3)).size() == 1);
}

// --- Cancellation --------------------------------------------------------------------------------

TEST_CASE("a request cancelled in the queue is never served") {
  for (const std::string_view discipline : {"fifo", "lifo"}) {
    EndpointWithOptions endpoint(R"({"queue_limit": 2, "discipline": ")" + std::string(discipline) +
                                 R"("})");
    for (std::uint64_t i = 1; i <= 3; ++i) endpoint.take(i);
    CHECK(endpoint.cancel(2).silent());
    CHECK(endpoint.cancel(2).silent());
    CHECK(endpoint.state().waiting == 1);
    CHECK(endpoint.take(4).silent());  // there is room again
    CHECK(done_ticket(endpoint.finish(12_ms)) == 1);
    const std::uint64_t next = done_ticket(endpoint.finish(24_ms));
    const std::uint64_t last = done_ticket(endpoint.finish(36_ms));
    CHECK(next + last == 7);
    CHECK(endpoint.state().in_progress == 0);
  }
}

TEST_CASE("a request cancelled in service frees its server at once") {
  EndpointWithOptions endpoint("{}");
  endpoint.take(1);
  endpoint.take(2);
  endpoint.at(4_ms);
  CHECK(endpoint.cancel(1).replies.empty());
  CHECK(endpoint.state().waiting == 0);
  const auto early = endpoint.finish(12_ms);  // the timer of the first finds the second
  CHECK(early.replies.empty());
  CHECK(early.timer(EndpointTimer::done)->min == 4_ms);
  CHECK(done_ticket(endpoint.finish(16_ms)) == 2);
}

TEST_CASE("only the balancer that sent a request cancels it") {
  EndpointWithOptions endpoint("{}");
  endpoint.take(1);
  endpoint.receive(n3, Cancel{{1}, {client, 0, 1}});
  CHECK(endpoint.state().in_progress == 1);
}

// --- Draining ------------------------------------------------------------------------------------

TEST_CASE("a draining endpoint says so, and finishes what it has") {
  EndpointWithOptions endpoint(R"({"drain": {"from": "1s", "for": "1s"}})");
  CHECK(endpoint.receive(n1, Probe{1}).messages<ProbeReply>() == 1);
  endpoint.at(1_s);
  endpoint.take(1);
  CHECK(endpoint.receive(n1, Probe{2}).message<Draining>().round == 2);
  CHECK(done_ticket(endpoint.finish(1012_ms)) == 1);
  endpoint.at(2_s);
  CHECK(endpoint.receive(n1, Probe{3}).messages<ProbeReply>() == 1);
}

// --- Reports -------------------------------------------------------------------------------------

TEST_CASE("an endpoint that is asked says how many requests it has") {
  EndpointWithOptions endpoint("{}");
  endpoint.take(1);
  endpoint.take(2);
  CHECK(endpoint.receive(n1, AskLoad{}).message<LoadReport>().in_flight == 2);
  endpoint.take(3);  // from now on it looks at its load
  endpoint.finish(12_ms);
  endpoint.finish(24_ms);
  CHECK(done_ticket(endpoint.finish(36_ms)) == 3);
  CHECK(endpoint.receive(n1, AskLoad{}).message<LoadReport>().latency == 36_ms);
}

TEST_CASE("reports with answers") {
  EndpointWithOptions endpoint(R"({"reports": {"when": "with_answers"}})");
  endpoint.take(1);
  const auto step = endpoint.finish(12_ms);
  CHECK(step.message<LoadReport>().in_flight == 0);
  CHECK(step.message<LoadReport>().latency == 12_ms);
  CHECK(done_ticket(step) == 1);
}

TEST_CASE("reports every interval, to all balancers that were heard") {
  EndpointWithOptions endpoint(R"({"reports": {"when": "periodic", "interval": "50ms"}})");
  CHECK(endpoint.started.timer(EndpointTimer::report)->min == 50_ms);
  endpoint.receive(n3, Probe{1});
  endpoint.take(1);
  endpoint.at(50_ms);
  const auto step = endpoint.fire(EndpointTimer::report);
  CHECK(step.messages<LoadReport>() == 2);
  CHECK(step.message_to<LoadReport>(n1) != nullptr);
  CHECK(step.message_to<LoadReport>(n3) != nullptr);
  CHECK(step.timer_set(EndpointTimer::report));
}

TEST_CASE("reports when idle, to one of the balancers") {
  EndpointWithOptions endpoint(R"({"reports": {"when": "idle"}})");
  endpoint.receive(n3, Probe{1});
  endpoint.take(1);
  endpoint.take(2);
  CHECK(endpoint.finish(12_ms).messages<LoadReport>() == 0);
  CHECK(endpoint.finish(24_ms).messages<LoadReport>() == 1);
}

TEST_CASE("utilization and rates are those of the last whole window") {
  LoadMeter meter(1_s, 2);
  const auto at = [](Duration since) { return Time{} + since; };
  meter.set_busy_servers(1, at(0_s));
  meter.set_busy_servers(2, at(500_ms));
  for (int i = 0; i < 30; ++i) meter.record_outcome(i >= 10, 5_ms, 1, at(600_ms));
  const LoadReport report = meter.report(4, at(1200_ms));
  CHECK(report.utilization == 750'000);  // of two servers
  CHECK(report.rate == 20'000);
  CHECK(report.errors == 10'000);
  CHECK(meter.report(0, at(3600_s)).utilization == 1'000'000);
  CHECK(meter.report(0, at(3600_s)).rate == 0);
}

TEST_CASE("reported latency is the median at a similar load") {
  LoadMeter meter;
  for (const Duration latency : {1_ms, 2_ms, 3_ms}) meter.record_outcome(true, latency, 1, {});
  for (const Duration latency : {50_ms, 60_ms, 70_ms}) meter.record_outcome(true, latency, 20, {});
  CHECK(meter.report(1, {}).latency == 2_ms);
  CHECK(meter.report(16, {}).latency == 60_ms);
  CHECK(meter.report(1'000, {}).latency > 0_ms);  // of all, for want of better ones
}

// --- Waiting, kinds and the middle of a request --------------------------------------------------

TEST_CASE("a request that has waited for max_wait is refused, and the one in service stays") {
  for (const std::string discipline : {"fifo", "lifo"}) {
    CAPTURE(discipline);
    EndpointWithOptions endpoint(R"({"max_wait": "5ms", "discipline": ")" + discipline + "\"}");
    endpoint.take(1);
    CHECK(endpoint.take(2).timers.size() == 1);
    endpoint.at(3_ms);
    CHECK(endpoint.take(3).timers.empty());  // one timer is enough
    endpoint.at(5_ms);
    const auto first = endpoint.fire(EndpointTimer::expire);
    CHECK(failed(first) == Tickets{2});
    CHECK(endpoint.state().waiting == 1);
    CHECK(endpoint.state().in_progress == 1);
    endpoint.at(8_ms);
    const auto second = endpoint.fire(EndpointTimer::expire);
    CHECK(failed(second) == Tickets{3});
    CHECK(second.timers.empty());
    const auto last = endpoint.finish(12_ms);
    CHECK(done(last) == Tickets{1});
  }
}

TEST_CASE("kinds of requests have service times of their own, in proportion to their shares") {
  const auto reading = read_text<EndpointConfig>(
      R"({"kinds": [{"share": 3, "service": "2ms"}, {"service": {"uniform": ["10ms", "20ms"]}}]})");
  REQUIRE(reading.problems == "");
  const EndpointConfig& config = reading.value;
  constexpr std::uint64_t quarter = std::uint64_t{1} << 62;
  CHECK(config.service_time_of(0) == 2_ms);
  CHECK(config.service_time_of(3 * quarter - 1) == 2_ms);
  CHECK(config.service_time_of(3 * quarter) == 10_ms);
  CHECK(config.service_time_of(3 * quarter + quarter / 2) == 15_ms);
  CHECK(config.service_time_of(~std::uint64_t{0}) == 20_ms);
  // 3 / 4 * 2 ms + 1 / 4 * 15 ms: 190 a second.
  CHECK(config.capacity() / 1'000 == 190);
}

TEST_CASE("shared_resource: requests take a lock one at a time, and keep their servers meanwhile") {
  // 6 ms, 4 ms with the lock, and 6 ms; two servers.
  EndpointWithOptions endpoint(R"({"concurrency": 2, "shared_resource": {"hold_time": "4ms"}})");
  endpoint.take(1);
  endpoint.take(2);
  endpoint.take(3);
  const auto busy = [&] { return endpoint.state().in_progress; };
  CHECK(endpoint.finish(6_ms).replies.empty());  // 1 has the lock, 2 waits for it
  CHECK(busy() == 2);
  CHECK(endpoint.state().waiting == 1);
  CHECK(endpoint.finish(10_ms).replies.empty());  // 1 goes on, 2 has the lock
  CHECK(endpoint.finish(14_ms).replies.empty());
  const auto first = endpoint.finish(16_ms);
  CHECK(done(first) == Tickets{1});
  CHECK(endpoint.state().waiting == 0);  // 3 has begun
  const auto second = endpoint.finish(20_ms);
  CHECK(done(second) == Tickets{2});
  CHECK(endpoint.finish(22_ms).replies.empty());
  CHECK(endpoint.finish(26_ms).replies.empty());
  CHECK(endpoint.finish(32_ms).replies.size() == 1);
  CHECK(busy() == 0);
}

TEST_CASE("shared_resource: a cancelled request releases the lock or leaves its queue") {
  EndpointWithOptions endpoint(R"({"concurrency": 3, "shared_resource": {"hold_time": "4ms"}})");
  for (std::uint64_t ticket = 1; ticket <= 3; ++ticket) endpoint.take(ticket);
  endpoint.finish(6_ms);  // 1 has the lock, 2 and 3 wait for it
  endpoint.cancel(2);
  CHECK(endpoint.state().in_progress == 2);
  endpoint.at(7_ms);
  endpoint.cancel(1);  // 3 has it now, until 11 ms
  endpoint.finish(10_ms);
  endpoint.finish(11_ms);
  const auto last = endpoint.finish(17_ms);
  CHECK(done(last) == Tickets{3});
}

TEST_CASE("shared_resource: the lock's throughput bounds the capacity") {
  const auto capacity = [](std::string_view options) {
    const auto reading = read_text<EndpointConfig>(options);
    REQUIRE(reading.problems == "");
    return reading.value.capacity() / 1'000;
  };
  CHECK(capacity(R"({"service": "6ms", "shared_resource": {"hold_time": "4ms"}})") == 100);
  CHECK(capacity(
            R"({"service": "6ms", "concurrency": 9, "shared_resource": {"hold_time": "4ms"}})") ==
        250);
}

}  // namespace
}  // namespace ballast::endpoint_options_test
