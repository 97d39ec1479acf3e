// One SWIM member on a bench.
#include "algorithms/detection/swim/swim.h"

#include "tests/algorithms/detection/fixture.h"
#include "tests/support/bench.h"

namespace ballast::detection::swim {
namespace {

Config without_gossip() {
  Config config;
  config.gossip_nodes = 0;
  return config;
}

// n1 in a group of five. Keeps the packets of the last step, and the last length of each timer.
struct Member {
  explicit Member(const Config& config = without_gossip())
      : bench(n1, {n1, n2, n3, n4, n5}, config) {
    keep(bench.start());
  }
  void receive(NodeId from, const Packet& packet) { keep(bench.receive(from, packet)); }
  void hear(const Update& update) { receive(n5, {.updates = {update}}); }
  void fire(Timer timer, Duration after, std::uint64_t key = 0) {
    bench.set_clock(clock += after);
    keep(bench.fire(timer, key));
  }
  void keep(const Bench<Swim>::Result& step) {
    sent.clear();
    for (const auto& each : step.send) sent.emplace_back(each.to, std::get<Packet>(each.message));
    if (step.timer_set(Timer::period)) period = step.timer(Timer::period)->min;
    if (step.timer_set(Timer::suspicion)) suspicion = step.timer(Timer::suspicion)->min;
    if (step.timer_set(Timer::nack)) nack = step.timer(Timer::nack)->min;
  }

  Bench<Swim> bench;
  std::vector<std::pair<NodeId, Packet>> sent;
  Time clock;
  Duration period, suspicion, nack;
};

TEST_CASE("swim: timeouts and retransmissions scale as in memberlist") {
  Config timer;
  timer.probe_interval = 400_ms;
  timer.suspicion_mult = 5;
  timer.suspicion_max_timeout_mult = 15;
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
  Member member;
  member.hear({n2, {1, Status::suspected}, n3});
  member.hear({n2, {1, Status::suspected}, n3});
  CHECK(member.suspicion == 24_s);
  member.hear({n2, {1, Status::suspected}, n4});
  member.hear({n2, {1, Status::suspected}, n5});
  CHECK(member.suspicion == 4_s);
  member.fire(Timer::suspicion, 3_s, n2.value);  // too early
  CHECK(member.suspicion == 1_s);
  member.fire(Timer::suspicion, 1_s, n2.value);
  CHECK(member.bench.node().belief(n2).status == Status::failed);
}

TEST_CASE("swim: an old alive does not revive a member that has failed again") {
  for (const Bug bug : {Bug{}, Bug{"failed_keeps_incarnation"}}) {
    Config config;
    config.bug = bug;
    Member member(config);
    member.hear({n2, {1, Status::failed}});
    member.hear({n2, {10, Status::failed}});
    member.hear({n2, {2, Status::alive}});
    CHECK((member.bench.node().belief(n2).status == Status::failed) == (bug == Bug{}));
  }
}

TEST_CASE("swim: a refutation exceeds the accusation, and is sent a limited number of times") {
  Member member;
  member.hear({n1, {7, Status::failed}});
  CHECK(member.sent.at(0).second.incarnation == 8);
  for (const std::size_t updates : {1U, 1U, 1U, 0U}) {
    member.receive(n2, {Kind::ping, 1});
    CHECK(member.sent.at(0).second.updates.size() == updates);
  }
}

TEST_CASE("swim: each helper that does not even send a nack stretches the period") {
  Member member;
  member.fire(Timer::period, 1_s);
  member.fire(Timer::probe_timeout, 500_ms);
  REQUIRE(member.sent.size() == 3);
  const auto [helper, request] = member.sent.front();
  member.receive(helper, {Kind::nack, request.sequence});
  member.fire(Timer::period, 500_ms);
  CHECK(member.period == 3_s);
  member.receive(member.sent.front().first, {Kind::ack, member.sent.front().second.sequence});
  member.fire(Timer::period, 3_s);
  CHECK(member.period == 2_s);
}

TEST_CASE("swim: a helper tells a suspect, sends a nack in time, and still relays a late ack") {
  Config config = without_gossip();
  config.retransmit_mult = 1;
  Member member(config);
  member.receive(n3, {.kind = Kind::ping, .updates = {{n2, {1, Status::suspected}, n3}}});
  member.receive(n3, {Kind::ping_req, 7, n2});
  const Packet ping = member.sent.at(0).second;
  CHECK(ping.updates.size() == 1);
  CHECK(member.nack == 400_ms);
  member.fire(Timer::nack, 400_ms, ping.sequence);
  CHECK(member.sent.at(0).second.kind == Kind::nack);
  member.receive(n2, {Kind::ack, ping.sequence});
  CHECK(member.sent.at(0).second.kind == Kind::ack);
  CHECK(member.sent.at(0).second.sequence == 7);
}

}  // namespace
}  // namespace ballast::detection::swim
