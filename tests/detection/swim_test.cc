// One SWIM member, embedded in a host that only records what it is asked to do.
#include "algorithms/detection/swim/membership.h"
#include "tests/detection/fixture.h"

namespace ballast::detection::swim {
namespace {

// n1 in a group of five.
struct Embedded final : Host {
  explicit Embedded(const Config& config = {.gossip_nodes = 0}) : node(Membership::make(config)) {
    node->start(n1, std::array{n1, n2, n3, n4, n5}, *this);
  }
  Time now() const override { return clock; }
  std::uint64_t choose(std::uint64_t n) override { return n - 1; }
  void send(NodeId to, Packet packet) override { sent.emplace_back(to, std::move(packet)); }
  void set_timer(Timer timer, Duration after) override {
    (timer == Timer::period ? period : deadline) = after;
  }

  void receive(NodeId from, const Packet& packet) {
    sent.clear();
    node->on_packet(from, packet, *this);
  }
  void hear(const Update& update) { receive(n5, {.updates = {update}}); }
  void fire(Timer timer, Duration after) {
    sent.clear();
    clock += after;
    node->on_timer(timer, *this);
  }

  std::unique_ptr<Membership> node;
  std::vector<std::pair<NodeId, Packet>> sent;
  Time clock;
  Duration period, deadline;
};

TEST_CASE("swim: timeouts and retransmissions scale as in memberlist") {
  const Config timer{
      .probe_interval = 400_ms, .suspicion_mult = 5, .suspicion_max_timeout_mult = 15};
  CHECK(timer.suspicion_timeout(10, 0) == 30_s);
  CHECK(timer.suspicion_timeout(10, 1) == 16_s);
  CHECK(timer.suspicion_timeout(10, 2) / 1_ms == 7810);
  CHECK(timer.suspicion_timeout(10, 3) == 2_s);
  CHECK(timer.suspicion_timeout(4, 0) == 2_s);
  const Config lan;
  CHECK(lan.suspicion_timeout(100, 2) == 8_s);
  CHECK(lan.suspicion_timeout(1000, 2) == 12_s);
  CHECK(lan.transmissions(9) == 4);
  CHECK(lan.transmissions(10) == 8);
  CHECK(lan.push_pull_period(32) == 30_s);
  CHECK(lan.push_pull_period(65) == 90_s);
}

TEST_CASE("swim: only independent accusers shorten a suspicion") {
  Embedded host;
  host.hear({n2, {1, Status::suspected}, n3});
  host.hear({n2, {1, Status::suspected}, n3});
  CHECK(host.deadline == 24_s);
  host.hear({n2, {1, Status::suspected}, n4});
  host.hear({n2, {1, Status::suspected}, n5});
  CHECK(host.deadline == 4_s);
  host.fire(Timer::deadline, 4_s);
  CHECK(host.node->belief(n2).status == Status::failed);
}

TEST_CASE("swim: an old alive does not revive a member that has failed again") {
  for (const Bug bug : {Bug{}, Bug{"failed_keeps_incarnation"}}) {
    Embedded host({.bug = bug});
    host.hear({n2, {1, Status::failed}});
    host.hear({n2, {10, Status::failed}});
    host.hear({n2, {2, Status::alive}});
    CHECK((host.node->belief(n2).status == Status::failed) == (bug == Bug{}));
  }
}

TEST_CASE("swim: a refutation exceeds the accusation, and is sent a limited number of times") {
  Embedded host;
  host.hear({n1, {7, Status::failed}});
  CHECK(host.sent.at(0).second.incarnation == 8);
  for (const std::size_t updates : {1U, 1U, 1U, 0U}) {
    host.receive(n2, {Kind::ping, 1});
    CHECK(host.sent.at(0).second.updates.size() == updates);
  }
}

TEST_CASE("swim: each helper that does not even send a nack stretches the period") {
  Embedded host;
  host.fire(Timer::period, 1_s);
  host.fire(Timer::deadline, 500_ms);
  REQUIRE(host.sent.size() == 3);
  const auto [helper, request] = host.sent.front();
  host.receive(helper, {Kind::nack, request.sequence});
  host.fire(Timer::period, 500_ms);
  CHECK(host.period == 3_s);
  host.receive(host.sent.front().first, {Kind::ack, host.sent.front().second.sequence});
  host.fire(Timer::period, 3_s);
  CHECK(host.period == 2_s);
}

TEST_CASE("swim: a helper tells a suspect, sends a nack in time, and still relays a late ack") {
  Embedded host({.gossip_nodes = 0, .retransmit_mult = 1});
  host.receive(n3, {.kind = Kind::ping, .updates = {{n2, {1, Status::suspected}, n3}}});
  host.receive(n3, {Kind::ping_req, 7, n2});
  const Packet ping = host.sent.at(0).second;
  CHECK(ping.updates.size() == 1);
  host.fire(Timer::deadline, 400_ms);
  CHECK(host.sent.at(0).second.kind == Kind::nack);
  host.receive(n2, {Kind::ack, ping.sequence});
  CHECK(host.sent.at(0).second.kind == Kind::ack);
  CHECK(host.sent.at(0).second.sequence == 7);
}

}  // namespace
}  // namespace ballast::detection::swim
