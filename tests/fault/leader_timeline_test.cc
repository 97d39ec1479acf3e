// Measures the time without a leader, and the time until all followers know the new one.
#include "sim/fault/leader_timeline.h"

#include <doctest/doctest.h>

#include "tests/support/print.h"

namespace ballast::leaders_test {

using namespace literals;

namespace {

constexpr NodeId leader_a{1};
constexpr NodeId leader_b{2};
constexpr NodeId third{3};

Time at(std::int64_t ms) { return Time{} + Duration{ms * 1'000'000}; }

struct LedGroup : LeaderTimeline {
  void state(const Fact& fact, NodeId node, Time when, EventId event = {}) {
    hear({&fact, event, event, when, node, {}});
  }
  void elected(Term term, NodeId node, Time when, EventId event, std::vector<NodeId> followers) {
    state(Elected{term}, node, when, event);
    await_followers(node, std::move(followers));
  }
  void stepped_down(Term term, NodeId node, Time when) { state(SteppedDown{term}, node, when); }

  std::vector<Duration> failovers_in_first_second() const {
    std::vector<Duration> lengths;
    for (const Failover& each : failovers(at(1000))) lengths.push_back(each.length());
    return lengths;
  }
};

// Node 1 leads in term 1 from 10 ms on, and all have heard from it at 12 ms.
LedGroup led_by_the_first() {
  LedGroup group;
  group.elected(Term{1}, leader_a, at(10), EventId{100}, {leader_b, third});
  group.received(leader_b, leader_a, EventId{100}, at(11));
  group.received(third, leader_a, EventId{100}, at(12));
  return group;
}

}  // namespace

TEST_CASE("leaders: the first leader_change counts from the start of the run") {
  const LedGroup group = led_by_the_first();
  REQUIRE(group.longest_change());
  CHECK(group.longest_change()->elected == 10_ms);
  CHECK(group.longest_change()->followed == 12_ms);
  CHECK(group.longest_change()->term == Term{1});
  CHECK_FALSE(group.has_unaware_followers());
}

TEST_CASE("leaders: after a crash it counts from the crash") {
  LedGroup group = led_by_the_first();
  group.crashed(leader_a, at(100));
  CHECK(group.in_office_since() == Time::max());
  group.elected(Term{2}, leader_b, at(250), EventId{200}, {third});
  CHECK(group.has_unaware_followers());
  group.received(third, leader_b, EventId{200}, at(253));
  CHECK(group.longest_change()->elected == 150_ms);
  CHECK(group.longest_change()->followed == 153_ms);
  CHECK(group.longest_change()->term == Term{2});
}

TEST_CASE("leaders: messages sent before the election do not announce the leader") {
  LedGroup group = led_by_the_first();
  group.stepped_down(Term{1}, leader_a, at(100));
  group.elected(Term{2}, leader_b, at(250), EventId{200}, {third});
  group.received(third, leader_b, EventId{199}, at(251));
  group.received(third, leader_a, EventId{201}, at(252));
  CHECK(group.has_unaware_followers());
}

TEST_CASE("leaders: a leader that is deposed before all follow it completes no leader_change") {
  LedGroup group = led_by_the_first();
  group.crashed(leader_a, at(100));
  group.elected(Term{2}, leader_b, at(250), EventId{200}, {third});
  group.stepped_down(Term{2}, leader_b, at(251));
  CHECK_FALSE(group.has_unaware_followers());
  group.elected(Term{3}, third, at(400), EventId{300}, {leader_b});
  group.received(leader_b, third, EventId{300}, at(402));
  CHECK(group.longest_change()->elected == 300_ms);
  CHECK(group.longest_change()->followed == 302_ms);
}

TEST_CASE("leaders: of several changes the longest is kept") {
  LedGroup group = led_by_the_first();
  group.stepped_down(Term{1}, leader_a, at(100));
  group.elected(Term{2}, leader_b, at(105), EventId{200}, {third});
  group.received(third, leader_b, EventId{200}, at(106));
  CHECK(group.longest_change()->term == Term{1});
  CHECK(group.in_office_since() == at(105));
}

TEST_CASE("leaders: a crashed follower need not hear from the leader") {
  LedGroup group = led_by_the_first();
  group.crashed(leader_a, at(100));
  group.elected(Term{2}, leader_b, at(250), EventId{200}, {third});
  group.crashed(third, at(260));
  CHECK(group.longest_change()->followed == 160_ms);
}

TEST_CASE("leaders: replacing a leader that is still in office is not measured") {
  LedGroup group = led_by_the_first();
  group.elected(Term{2}, leader_b, at(250), EventId{200}, {third});
  CHECK(group.in_office_since() == at(250));
  CHECK_FALSE(group.has_unaware_followers());
  group.stepped_down(Term{1}, leader_a, at(300));
  CHECK(group.in_office_since() == at(250));
  CHECK(group.longest_change()->term == Term{1});
}

TEST_CASE("leaders: an election in an earlier term is ignored") {
  LedGroup group = led_by_the_first();
  group.elected(Term{1}, leader_b, at(20), EventId{120}, {third});
  CHECK(group.in_office_since() == at(10));
}

TEST_CASE("leaders: a single node completes its leader_change at once") {
  LedGroup group;
  group.elected(Term{1}, leader_a, at(10), EventId{100}, {});
  CHECK(group.longest_change()->followed == 10_ms);
}

TEST_CASE("leaders: a frozen leader is lost until it thaws or has a successor") {
  LedGroup group = led_by_the_first();
  group.set_unreachable(leader_a, true, at(100));
  group.set_unreachable(leader_a, false, at(130));
  group.set_unreachable(leader_a, true, at(200));
  group.elected(Term{2}, leader_b, at(450), EventId{200}, {third});
  group.crashed(leader_b, at(600));
  group.set_unreachable(leader_a, false, at(700));  // Its term is over, although it does not know.
  CHECK(group.failovers_in_first_second() == std::vector{30_ms, 250_ms, 400_ms});
  CHECK_FALSE(group.failovers(at(1000)).back().is_complete);
}

TEST_CASE("leaders: a working leader is lost when its successor stands for election") {
  LedGroup group = led_by_the_first();
  group.state(Campaigned{Term{2}}, leader_b, at(240));
  group.elected(Term{2}, leader_b, at(250), EventId{200}, {third});
  CHECK(group.failovers_in_first_second() == std::vector{10_ms});
}

TEST_CASE("leaders: roles count as elections until the group states one") {
  const Standing leads{true, {}}, follows{false, {}};
  LedGroup group;
  for (const int ms : {10, 20}) group.see(leader_a, leads, at(ms), {});
  group.see(leader_a, follows, at(100), {});
  group.see(leader_b, leads, at(170), {});
  CHECK(group.tenures().size() == 2);
  CHECK(group.failovers_in_first_second() == std::vector{70_ms});
  group.elected(Term{1}, leader_b, at(171), {}, {});
  group.see(third, leads, at(200), {});
  CHECK(group.tenures().size() == 2);
  CHECK(group.failovers_in_first_second() == std::vector{70_ms});
}

}  // namespace ballast::leaders_test
