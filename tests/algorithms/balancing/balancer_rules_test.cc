// The rules that a balancer shares with HAProxy, nginx and Envoy, tested on a single node.
#include <doctest/doctest.h>

#include "tests/algorithms/balancing/balancer_bench.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"
#include "tests/support/peers.h"

namespace ballast::balancer_rules_test {
namespace {

using namespace balancer_bench;
using balancing::Probe;
using balancing::ProbeReply;

TEST_CASE("like gives defaults, which other options override and follow") {
  const BalancerConfig haproxy =
      config(R"({"retries": 1, "like": "haproxy", "connect_timeout": "300ms",
    "per_try_timeout": "2s", "probe_interval": "1s", "probe_timeout": "9s"})");
  CHECK(haproxy.policy.text == "haproxy_round_robin");
  CHECK(haproxy.retries == 1);
  CHECK(haproxy.turnaround == 300_ms);
  CHECK(haproxy.probe_connect_timeout == 300_ms);
  CHECK(haproxy.timeout == 5200_ms);
  CHECK(to_json(config(to_json(haproxy))) == to_json(haproxy));
  CHECK(config(R"({"like": "haproxy 3.4"})").policy.text == "random_draws");
  CHECK(config(R"({"like": "nginx"})").max_fails == 1);
  CHECK(config(R"({"like": "envoy", "retries": 1})").backoff.has_value());
}

TEST_CASE("only the failures of retry_on are retried") {
  BalancerBench balancer(R"({"retries": 3, "retry_on": ["connect"]})");
  balancer.ask_for(1);
  CHECK(balancer.error(ConnectionFailure::refused, n2, 1).fact<Routed>().endpoint == n3);
  CHECK(rejected(balancer.failed(n3, 1)));
  balancer.ask_for(2);
  const auto reset = balancer.hear({ConnectionFailure::reset, n4, {}, {}});
  CHECK(reset.fact<Ended>().ending == Ending::lost);
}

TEST_CASE("a retry at the same endpoint waits for the turnaround, and keeps its place") {
  BalancerBench balancer(R"({"like": "haproxy"})");
  balancer.ask_for(1);
  CHECK(balancer.error(ConnectionFailure::refused, n2, 1).timer(BalancerTimer::retry)->min == 1_s);
  CHECK(balancer.active(0) == 1);
  CHECK(balancer.alarm(BalancerTimer::retry, 1_s).fact<Routed>().endpoint == n2);
  CHECK(balancer.active(0) == 1);
  balancer.error(ConnectionFailure::refused, n2, 1);
  balancer.alarm(BalancerTimer::timeout, 100'000_s);
  CHECK(balancer.active(0) == 0);
}

TEST_CASE("a write whose retry finds no room is unknown, since its attempt may have taken effect") {
  BalancerBench balancer(R"({"like": "nginx", "max_connections": [1]})");
  balancer.ask({{client, 0, 1}, {Operation::write, 0, 7, 0, 0}});
  balancer.ask_for(2);
  balancer.ask_for(3);
  const auto step = balancer.alarm(BalancerTimer::per_try, 60_s);
  CHECK(rejected(step));
  CHECK(step.replies.at(0).response.outcome == Outcome::unknown);
}

TEST_CASE("nginx's backups take what finds the others full; a disabled endpoint takes nothing") {
  BalancerBench balancer(R"({"max_connections": [1], "backups": 1, "all_backups": true,
    "retry_to": "untried", "disabled": [2]})");
  CHECK(balancer.ask_for(1).fact<Routed>().endpoint == n3);
  CHECK(balancer.ask_for(2).fact<Routed>().endpoint == n4);
  balancer.done(n3, 1);
  balancer.done(n4, 2);
  for (const std::uint64_t ticket : {3U, 4U}) {
    CHECK(balancer.ask_for(ticket).fact<Routed>().endpoint == n3);
    balancer.done(n3, ticket);
  }
}

TEST_CASE("the interval of probes follows the endpoint's state") {
  BalancerBench balancer(R"({"probe_schedule": "after_each", "probe_interval": "2s",
    "probe_failures": 2, "probe_successes": 2, "probe_fast_interval": "300ms",
    "probe_down_interval": "5s"})");
  const auto miss = [&] {
    balancer.fire(BalancerTimer::check, 1);
    return balancer.hear({ConnectionFailure::refused, n2, {}, {}}).timer(BalancerTimer::check)->min;
  };
  const auto pass = [&] {
    const std::uint64_t round = balancer.fire(BalancerTimer::check, 1).message<Probe>().round;
    return balancer.receive(n2, ProbeReply{round}).timer(BalancerTimer::check)->min;
  };
  CHECK(pass() == 2_s);  // the first probe alone would decide
  CHECK(miss() == 300_ms);
  CHECK(miss() == 5_s);
  CHECK(pass() == 300_ms);
  CHECK(!balancer.up(0));
  CHECK(pass() == 2_s);
  CHECK(balancer.up(0));
}

TEST_CASE("a client uses its connections in turn") {
  BalancerBench balancer(R"({"connections": {"per_client": 2}})");
  for (std::uint64_t i = 1; i <= 4; ++i)
    CHECK(balancer.ask_for(i).fact<Routed>().endpoint == (i % 2 == 1 ? n2 : n3));
}

TEST_CASE("an unreachable endpoint is left when the connect timeout has passed") {
  BalancerBench balancer(R"({"retries": 1, "connect_timeout": "300ms"})");
  balancer.ask_for(1);
  CHECK(balancer.error(ConnectionFailure::unreachable, n2, 1).fact<Routed>().endpoint == n3);
}

TEST_CASE("under retry_to untried, a request ends when every endpoint has had it") {
  BalancerBench balancer(R"({"policy": "rendezvous", "retries": 9, "retry_to": "untried"})");
  std::vector<NodeId> asked{balancer.ask_for(1).fact<Routed>().endpoint};
  for (int i = 0; i < 2; ++i)
    asked.push_back(balancer.failed(asked.back(), 1).fact<Routed>().endpoint);
  CHECK(rejected(balancer.failed(asked.back(), 1)));
  CHECK(std::ranges::is_permutation(asked, std::array{n2, n3, n4}));
}

TEST_CASE("the endpoint that becomes free takes the oldest request of the queue") {
  BalancerBench balancer(R"({"max_connections": [1], "queue_timeout": "200ms"})");
  for (std::uint64_t i = 1; i <= 3; ++i) balancer.ask_for(i);
  CHECK(balancer.ask_for(4).stated<Routed>() == 0);
  CHECK(balancer.ask_for(5).timer(BalancerTimer::retry)->min == 200_ms);
  const auto freed = balancer.done(n3, 2);
  CHECK(freed.fact<Routed>().ticket == Ticket{4});
  CHECK(freed.fact<Routed>().endpoint == n3);
  CHECK(rejected(balancer.alarm(BalancerTimer::retry, 200_ms, 5)));
}

TEST_CASE("a connection keeps its endpoint until its maximum age") {
  BalancerBench balancer(R"({"timeout": "9s", "connections": {"max_age": "2s"}})");
  CHECK(balancer.ask_for(1).fact<Routed>().endpoint == n2);
  balancer.set_clock(at(1999_ms));
  CHECK(balancer.ask_for(2).fact<Routed>().endpoint == n2);
  CHECK(balancer.active(0) == 1);
  balancer.set_clock(at(2_s));
  CHECK(balancer.ask_for(3).fact<Routed>().endpoint == n3);
  CHECK(balancer.active(0) == 0);
}

TEST_CASE("max_fails skips an endpoint under any policy, and a trial brings it back") {
  BalancerBench balancer(R"({"policy": "first", "max_fails": 2, "fail_timeout": "3s"})");
  for (const std::uint64_t ticket : {1U, 2U}) {
    CHECK(balancer.up(0));
    balancer.ask_for(ticket);
    balancer.failed(n2, ticket);
  }
  CHECK(!balancer.up(0));
  balancer.alarm(BalancerTimer::skip, 4_s);
  CHECK(balancer.ask_for(3).fact<Routed>().endpoint == n2);
  CHECK(!balancer.up(0));
  balancer.done(n2, 3);
  CHECK(balancer.up(0));
}

TEST_CASE("an endpoint that is marked down keeps its requests, unless on_marked_down ends them") {
  for (const std::string rule : {"leave_requests", "end_requests"}) {
    BalancerBench balancer(R"({"probe_schedule": "after_each", "probe_failures": 1,
      "on_marked_down": ")" +
                           rule + "\"}");
    balancer.ask_for(1);
    balancer.alarm(BalancerTimer::check, 0_s);
    const auto missed = balancer.alarm(BalancerTimer::check, 100_ms);
    CHECK(!balancer.up(0));
    CHECK(missed.stated<Ended>() == (rule == "end_requests" ? 1U : 0U));
  }
}

Request command(Administration what, NodeId endpoint, std::int64_t revision = 0) {
  return {{}, {Operation::administer, static_cast<std::uint64_t>(what), endpoint.value, revision}};
}

TEST_CASE("a late command does not undo a newer one, but the operator's always takes effect") {
  BalancerBench balancer("{}");
  balancer.ask(command(Administration::enable, n2, 8));
  balancer.ask(command(Administration::disable, n2, 7));
  CHECK(balancer.up(0));
  balancer.ask(command(Administration::disable, n3, 7));
  CHECK(!balancer.up(1));
  balancer.ask(command(Administration::disable, n2));
  CHECK(!balancer.up(0));
}

// The client has an idle connection to n2, and one missed probe marks an endpoint down.
struct ConnectedBench : BalancerBench {
  explicit ConnectedBench(const std::string& more = "")
      : BalancerBench(R"({"connections": {}, "probe_schedule": "after_each", "probe_failures": 1)" +
                      more + "}") {
    REQUIRE(ask_for(1).fact<Routed>().endpoint == n2);
    done(n2, 1);
  }
  std::uint64_t probe() { return fire(BalancerTimer::check, 1).message<Probe>().round; }
  void mark_down() {
    receive(n2, balancing::ProbeFailed{probe()});
    REQUIRE(!up(0));
  }
};

TEST_CASE("a connection stays at an endpoint that is marked down, until a request times out") {
  ConnectedBench balancer;
  balancer.mark_down();
  const auto step = balancer.ask_for(2);
  CHECK(step.fact<Routed>().endpoint == n2);
  CHECK(step.stated<StayedBound>() == 1);
  balancer.alarm(BalancerTimer::timeout, 1_s);
  CHECK(balancer.ask_for(3).fact<Routed>().endpoint != n2);
}

TEST_CASE("end_requests closes an idle connection at once") {
  ConnectedBench balancer(R"(, "on_marked_down": "end_requests")");
  balancer.mark_down();
  CHECK(balancer.active(0) == 0);
  CHECK(balancer.ask_for(2).fact<Routed>().endpoint != n2);
}

TEST_CASE("while all endpoints are disabled, only open connections are served") {
  ConnectedBench balancer(R"(, "on_marked_down": "end_requests")");
  for (const NodeId each : {n2, n3, n4}) balancer.ask(command(Administration::disable, each));
  CHECK(balancer.ask_for(2).fact<Routed>().endpoint == n2);
  CHECK(rejected(balancer.ask({{client.next(), 0, 1}, {Operation::work}})));
}

TEST_CASE("a connection stays at an ejected endpoint") {
  ConnectedBench balancer(R"(, "outlier": {"consecutive": 1, "max_share": "100%"})");
  balancer.ask_for(2);
  balancer.failed(n2, 2);
  REQUIRE(!balancer.up(0));
  CHECK(balancer.ask_for(3).fact<Routed>().endpoint == n2);
}

TEST_CASE("a retry leaves a connection whose endpoint is down") {
  ConnectedBench balancer(R"(, "retries": 1)");
  balancer.mark_down();
  balancer.ask_for(2);
  CHECK(balancer.failed(n2, 2).fact<Routed>().endpoint != n2);
}

TEST_CASE("an endpoint that drains itself sends its connections away") {
  ConnectedBench balancer;
  balancer.receive(n2, balancing::Draining{balancer.probe()});
  CHECK(balancer.ask_for(2).fact<Routed>().endpoint != n2);
}

TEST_CASE("options that do not fit the endpoints are known before anything runs") {
  ErrorTable table;
  const auto refuse = [&](const char* options, std::uint32_t endpoints) {
    table.add(formatted("{}, {} endpoints", options, endpoints),
              config(options).validate(with_members(endpoints)));
  };
  refuse(R"({"weights": [1, 2]})", 4);
  refuse(R"({"policy": {"priority": {"levels": [0]}}})", 2);
  refuse(R"({"weights": [1, 2]})", 3);
  refuse("{}", 0);
  check_golden("algorithms/balancing/unfit_options", table.text());
  CHECK(config("{}").validate(with_members(3)) == "");
}

}  // namespace
}  // namespace ballast::balancer_rules_test
