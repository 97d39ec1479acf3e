// A balancer before members of any algorithm, tested on a single node.
#include <doctest/doctest.h>

#include "algorithms/balancing/balancer.h"
#include "tests/support/bench.h"
#include "tests/support/print.h"
#include "tests/support/read_text.h"

namespace ballast::request_path_test {
namespace {

using namespace literals;
using balancing::BalancerTimer;

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, edge{8}, client{9};
constexpr RequestId id{client, 0, 1};

// The balancer n1 before a store of three nodes. Its first request has the ticket 1.
class BeforeStore : public Bench<Balancer> {
 public:
  explicit BeforeStore(std::string_view options = "{}")
      : Bench<Balancer>(n1, {n2, n3, n4}, config(options)) {
    start();
  }
  Result write(ReturnPath path = {}) { return ask({id, {Operation::write, 5, 7}}, path); }
  Result read() { return ask({id, {Operation::read, 5}}); }
  Result hear(NodeId from, Response response) { return answer(from, {id, response}, {1}); }
  Result redirect(NodeId from, NodeId leader) { return hear(from, {Outcome::redirect, 0, leader}); }
  Result time_out() {
    set_clock(Time{} + 1_s);
    return fire(BalancerTimer::timeout);
  }

 private:
  static Config config(std::string_view options) {
    auto reading = read_text<Config>(options);
    REQUIRE(reading.problems == "");
    reading.value.sidecar_members = {n2, n3, n4};
    return reading.value;
  }
};

Outcome told(const Bench<Balancer>::Result& step) { return step.replies.at(0).response.outcome; }

TEST_CASE("request path: the client gets the member's response") {
  BeforeStore balancer;
  CHECK(balancer.read().forward.at(0).request.id == id);
  CHECK(balancer.hear(n2, {Outcome::ok, 42, {}}).replies.at(0).response.value == 42);
}

TEST_CASE("request path: a redirect is followed without a retry, but not for ever") {
  BeforeStore balancer;
  const Request sent = balancer.write().forward.at(0).request;
  const auto step = balancer.redirect(n2, n4);
  CHECK(step.fact<Routed>().redirected);
  CHECK(step.forward.at(0).to == n4);
  CHECK(step.forward.at(0).request == sent);
  CHECK(balancer.state().endpoints[0].active == 0);
  for (const auto& [from, to] : {std::pair{n4, n3}, {n3, n4}, {n4, n3}}) {
    CHECK(balancer.redirect(from, to).forward.size() == 1);
  }
  // The client cannot reach the leader, so it only learns that it should try again.
  CHECK(balancer.redirect(n3, n4).replies.at(0).response == Response{Outcome::redirect, 0, {}});
}

TEST_CASE("request path: after a redirect to nobody, or to a stranger, one other member is asked") {
  for (const NodeId leader : {NodeId{}, edge}) {
    BeforeStore balancer;
    balancer.write();
    const NodeId other = balancer.redirect(n2, leader).forward.at(0).to;
    CHECK((other == n3 || other == n4));
    CHECK(told(balancer.redirect(other, leader)) == Outcome::redirect);
  }
}

TEST_CASE("request path: a write that may still take effect is never said to have failed") {
  BeforeStore silent;
  silent.write();
  CHECK(told(silent.time_out()) == Outcome::unknown);

  BeforeStore retrying(R"({"retries": 1, "per_try_timeout": "10ms"})");
  retrying.write();
  retrying.fire(BalancerTimer::per_try, 1);
  CHECK(told(retrying.hear(n3, {Outcome::failed, 0, {}})) == Outcome::unknown);

  BeforeStore full(R"({"max_in_flight": 1})");
  full.write();
  CHECK(told(full.write()) == Outcome::unknown);  // the first copy is under way
  CHECK(told(full.read()) == Outcome::failed);

  BeforeStore refusing;
  refusing.write();
  CHECK(told(refusing.hear(n2, {Outcome::failed, 0, {}})) == Outcome::failed);
}

TEST_CASE("request path: another node of the store may answer") {
  BeforeStore balancer;
  balancer.write();
  CHECK(told(balancer.hear(n4, {Outcome::ok, 0, {}})) == Outcome::ok);
  CHECK(balancer.state().endpoints[0].active == 0);
}

TEST_CASE("request path: an abandoned attempt can bring a success, but no failure") {
  BeforeStore balancer(R"({"retries": 1, "per_try_timeout": "10ms"})");
  balancer.write();
  balancer.fire(BalancerTimer::per_try, 1);
  CHECK(balancer.redirect(n2, n4).silent());
  CHECK(told(balancer.hear(n2, {Outcome::ok, 0, {}})) == Outcome::ok);
}

TEST_CASE("request path: in the mode direct the request ends when it is passed on") {
  BeforeStore balancer(R"({"mode": "direct"})");
  const auto step = balancer.write();
  CHECK(step.forward.at(0).path == ReturnPath{});
  CHECK(step.fact<Ended>().ending == Ending::forwarded);
  CHECK(step.replies.empty());
  CHECK(step.timers.empty());
  CHECK(balancer.write().forward.at(0).to == n3);
}

TEST_CASE("request path: hash_on client keeps a client at one member, whatever its keys") {
  BeforeStore balancer(R"({"policy": "jump_hash", "hash_on": "client"})");
  const NodeId first = balancer.read().forward.at(0).to;
  for (std::uint64_t key = 0; key < 20; ++key) {
    CHECK(balancer.ask({id, {Operation::read, key}}).forward.at(0).to == first);
  }
}

TEST_CASE("request path: a balancer is a member of another balancer") {
  BeforeStore inner(R"({"cancel": true})");
  CHECK(inner.receive(edge, balancing::Probe{3}).message<balancing::ProbeReply>().round == 3);
  inner.write({edge, {77}});
  CHECK(inner.receive(edge, balancing::AskLoad{}).message<balancing::LoadReport>().in_flight == 1);
  SUBCASE("answers") {
    CHECK(inner.hear(n2, {Outcome::ok, 0, {}}).reply_paths.at(0) == ReturnPath{edge, {77}});
  }
  SUBCASE("passes a cancellation on") {
    CHECK(inner.receive(edge, balancing::Cancel{{76}, id}).silent());
    const auto step = inner.receive(edge, balancing::Cancel{{77}, id});
    CHECK(step.message_to<balancing::Cancel>(n2)->ticket == Ticket{1});
    CHECK(step.replies.empty());
  }
  SUBCASE("drains when its own members are down") {
    for (int round = 0; round < 3; ++round) inner.fire(BalancerTimer::probe);
    CHECK(inner.receive(edge, balancing::Probe{4}).messages<balancing::Draining>() == 1);
  }
}

}  // namespace
}  // namespace ballast::request_path_test
