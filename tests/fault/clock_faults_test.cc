// Each fault of clocks and timers takes effect and ends as clock_faults.h describes.
#include <doctest/doctest.h>

#include "tests/fault/fixture.h"
#include "tests/support/print.h"

using namespace ballast;

namespace {

// How far n1's clock is from the truth, in milliseconds, at each multiple of `every` until `end`.
std::vector<std::int64_t> offsets(FaultFixture& fixture, Duration every, Duration end) {
  std::vector<std::int64_t> all;
  for (Duration at = every; at <= end; at = at + every) {
    fixture.run_until(at);
    all.push_back((fixture.world().local_time(n1) - fixture.world().now()).ns / 1'000'000);
  }
  return all;
}

// n1 counts the firings of a 10 ms timer.
std::vector<StubNode::Config> ringers() {
  std::vector<StubNode::Config> stubs(6);
  stubs[0].start = [](StubNode&, Step<StubNode>& step) { step.set_timer(Bell::first, 10_ms); };
  stubs[0].bell = [](StubNode& self, Bell, Step<StubNode>& step) {
    ++self.count;
    step.set_timer(Bell::first, 10_ms);
  };
  return stubs;
}

}  // namespace

TEST_CASE("a strobe moves the clock back and forth and leaves no offset") {
  FaultFixture even({fault(15_ms, ClockStrobe{only({n1}), 7_s, 10_ms}, 40_ms)});
  CHECK(offsets(even, 10_ms, 70_ms) == std::vector<std::int64_t>{0, 7000, 0, 7000, 0, 0, 0});
  FaultFixture odd({fault(15_ms, ClockStrobe{only({n1}), -7_s, 10_ms}, 25_ms)});
  CHECK(offsets(odd, 10_ms, 50_ms) == std::vector<std::int64_t>{0, -7000, 0, 0, 0});
  CHECK(odd.world().counters().node_faults.clocks_set == 4);
  CHECK(odd.world().local_time(n2) == odd.world().now());
}

TEST_CASE("a frozen clock stops, then catches up or stays behind; timers keep running") {
  for (const bool catch_up : {true, false}) {
    FaultFixture fixture({fault(15_ms, ClockFreeze{only({n1}), catch_up}, 30_ms)}, 1, ringers());
    fixture.run_until(40_ms);
    CHECK(fixture.world().local_time(n1) == Time{} + 15_ms);
    CHECK(fixture.sim.stub(n1).count == 4);
    CHECK(fixture.world().counters().node_faults.clocks_frozen == 3);
    fixture.run_until(100_ms);
    CHECK(fixture.world().local_time(n1) == Time{} + (catch_up ? 100_ms : 70_ms));
    CHECK(fixture.sim.stub(n1).count == 10);
  }
}

TEST_CASE("a jump of a frozen clock shows when the freeze ends") {
  FaultFixture fixture({fault(10_ms, ClockFreeze{only({n1})}, 40_ms),
                        fault(20_ms, ClockJump{only({n1}), 5_s}),
                        fault(30_ms, ClockFreeze{only({n1})}, 50_ms)});
  fixture.run_until(60_ms);
  CHECK(fixture.world().local_time(n1) == Time{} + 10_ms);  // until the second freeze is over
  fixture.run_until(80_ms);
  CHECK(fixture.world().local_time(n1) == Time{} + 5080_ms);
}

TEST_CASE("late timers fire late, never early, and only those that are set meanwhile") {
  FaultFixture late({fault(15_ms, LateTimers{only({n1}), Distribution::constant(25_ms)}, 100_ms)},
                    1, ringers());
  late.run_until(19_ms);
  CHECK(late.sim.stub(n1).count == 1);
  late.run_until(20_ms);
  CHECK(late.sim.stub(n1).count == 2);  // set before
  late.run_until(54_ms);
  CHECK(late.sim.stub(n1).count == 2);
  late.run_until(55_ms);
  CHECK(late.sim.stub(n1).count == 3);
  late.run_until(125_ms);
  CHECK(late.sim.stub(n1).count == 5);  // 90 and 125 ms, set before the end
  late.run_until(135_ms);
  CHECK(late.sim.stub(n1).count == 6);
  CHECK(late.world().counters().node_faults.timers_late == 3);

  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    FaultFixture drawn({fault(1_ms, LateTimers{only({n1}), Distribution::uniform({}, 90_ms)})},
                       seed, ringers());
    drawn.run_until(5_s);
    const std::uint64_t rung = drawn.sim.stub(n1).count;
    CHECK(rung > 75);  // 500 without, 90 with the mean delay
    CHECK(rung < 110);
  }
}

TEST_CASE("whether a pause shows in the clock is up to the fault") {
  for (const bool jump : {true, false}) {
    FaultFixture fixture(
        {fault(10_ms, ClockJump{only({n1}), 1_s}), fault(20_ms, Pause{only({n1}), jump}, 30_ms)});
    fixture.run_until(100_ms);
    CHECK(fixture.world().local_time(n1) == Time{} + (jump ? 1100_ms : 1070_ms));
  }
  // A node that crashed meanwhile is not set back.
  FaultFixture crashed(
      {fault(20_ms, Pause{only({n1}), false}, 30_ms), fault(30_ms, Crash{only({n1})})});
  crashed.run_until(100_ms);
  CHECK(crashed.world().local_time(n1) == Time{} + 100_ms);
}

TEST_CASE("disturb fires a timer early") {
  std::vector<StubNode::Config> stubs(6);
  stubs[0].start = [](StubNode&, Step<StubNode>& step) {
    step.set_timer(Bell::first, 1_s);
    step.set_timer(Bell::second, 2_s);
  };
  const std::string commanded = "10ms n1 imposed fire_timer\n10ms n1 lifted fire_timer\n";
  FaultFixture by_name({fault(10_ms, FireTimer{only({n1, n2}), "first"})}, 1, stubs);
  by_name.run_until(3_s);
  CHECK(by_name.seen() == commanded + "10ms n1 fired first\n2s n1 fired second\n");
  CHECK(by_name.world().counters().node_faults.timers_forced == 1);
  CHECK(by_name.injector.history().front().fault.action.get<FireTimer>().nodes == only({n1}));

  FaultFixture last({fault(10_ms, FireTimer{only({n1})})}, 1, stubs);
  last.run_until(3_s);
  CHECK(last.seen() == commanded + "10ms n1 fired second\n1s n1 fired first\n");

  FaultFixture nobody({fault(10_ms, FireTimer{only({n2})})}, 1, stubs);
  nobody.run_until(6_s);
  REQUIRE(nobody.injector.history().size() == 1);
  CHECK(!nobody.injector.history().front().fired);
}
