// The world: timers, pauses, time and memory.
#include <doctest/doctest.h>

#include "sim/kernel/world.h"
#include "tests/support/print.h"
#include "tests/support/test_world.h"

namespace timers_and_pauses_test {

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr NodeId n1{1}, n2{2};
using Steps = Step<StubNode>;

StubNode::Config starting(std::function<void(StubNode&, Steps&)> start) {
  StubNode::Config config;
  config.start = std::move(start);
  return config;
}

// A disk that takes ten milliseconds for each step that writes.
const Distribution slow = Distribution::constant(10_ms);

Fact fact(std::uint64_t number) { return Proposed{{number}}; }

}  // namespace

// --- Timers --------------------------------------------------------------------------------------

TEST_CASE("timers with keys are set, postponed, cancelled and lost one by one") {
  std::vector<std::pair<std::int64_t, std::uint64_t>> fired;  // milliseconds and key
  StubNode::Config stub = starting([](StubNode& node, Steps& step) {
    if (!node.recovered.empty()) return step.set_timer({Bell::second, 9}, 100_ms);
    step.persist(Kept{});
    for (std::uint64_t key = 0; key <= 5; ++key) {
      step.set_timer({Bell::first, key}, 10_ms * static_cast<std::int64_t>(key + 1));
    }
    step.set_timer({Bell::first, 1}, 35_ms);
    step.cancel_timer({Bell::first, 2});
    step.cancel_timer({Bell::second, 3});     // was never set
    step.set_timer({Bell::second, 2}, 5_ms);  // takes the slot of the cancelled one
  });
  stub.bell = [&](StubNode&, Bell, Steps& step) {
    fired.emplace_back((step.now() - Time{}) / 1_ms, step.timer_key());
  };
  TestWorld sim({.stubs = {stub}});
  sim.run_until(42_ms);
  CHECK(sim.world.timer_due(n1, 0) == Time{} + 50_ms);
  CHECK(sim.world.fire_now(n1, 0));
  sim.run_until(55_ms);
  sim.world.crash(n1);
  sim.world.restart(n1);
  sim.run_until(1_s);
  CHECK(fired == decltype(fired){{5, 2}, {10, 0}, {35, 1}, {40, 3}, {42, 4}, {155, 9}});
}

TEST_CASE("the monotonic clock drifts, but neither jumps nor stops nor is negative") {
  std::vector<Time> readings;
  StubNode::Config stub =
      starting([](StubNode&, Steps& step) { step.set_timer(Bell::first, 1_s); });
  stub.bell = [&](StubNode&, Bell, Steps& step) {
    readings.push_back(step.monotonic());
    step.set_timer(Bell::first, 1_s);
  };
  TestWorld sim({.stubs = {stub}, .clocks = {Clock(Duration{} - 5_s, 1'000'000'000)}});
  sim.run_until(600_ms);
  sim.world.jump_clock(n1, Duration{} - 60_s);
  sim.run_until(1100_ms);
  sim.world.impose(n1, condition::FrozenClock{});
  sim.run_until(1600_ms);
  CHECK(readings == std::vector{Time{} + 1_s, Time{} + 2_s, Time{} + 3_s});
}

TEST_CASE("a timer fires once, after a span that the host draws from the range") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    TestWorld sim({.stubs = {starting(
                       [](StubNode&, Steps& step) { step.set_timer(Bell::first, 3_ns, 5_ns); })},
                   .seed = seed});
    sim.run_until(1_s);
    REQUIRE(sim.world.counters().timers == 1);
    const Time at = sim.log.all.back().at;
    CHECK(at >= Time{3});
    CHECK(at <= Time{5});
  }
}

TEST_CASE("setting a timer again replaces it, later or earlier, and cancelling ends it") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.set_timer(Bell::first, 10_ms);
    step.set_timer(Bell::second, 2_ms);
  });
  stub.bell = [](StubNode& self, Bell bell, Steps& step) {
    if (bell == Bell::first) return;
    switch (++self.count) {
      case 1:  // at 2 ms: later
        step.set_timer(Bell::first, 20_ms);
        step.set_timer(Bell::second, 10_ms);
        break;
      case 2:  // at 12 ms: earlier
        step.set_timer(Bell::first, 1_ms);
        step.set_timer(Bell::second, 18_ms);
        break;
      case 3:  // at 30 ms: set, and taken back in the same step
        step.set_timer(Bell::first, 1_ms);
        step.cancel_timer(Bell::first);
        break;
    }
  };
  TestWorld sim({.stubs = {stub}});
  sim.run_until(1_s);
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "2ms n1 fired second\n"
        "12ms n1 fired second\n"
        "13ms n1 fired first\n"
        "30ms n1 fired second\n");
}

TEST_CASE("a timer that was cancelled and set again fires at its new time only") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.set_timer(Bell::first, 5_ms);
    step.set_timer(Bell::second, 1_ms);
  });
  stub.bell = [](StubNode&, Bell bell, Steps& step) {
    if (bell == Bell::first) return;
    step.cancel_timer(Bell::first);
    step.set_timer(Bell::first, 8_ms);
  };
  TestWorld sim({.stubs = {stub}});
  sim.run_until(1_s);
  CHECK(sim.seen() == "0s n1 booted\n1ms n1 fired second\n9ms n1 fired first\n");
}

TEST_CASE("timers do not survive a crash, nor do they disturb those of the next incarnation") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.set_timer(Bell::first, step.now() == Time{} ? 5_ms : 20_ms);
  });
  TestWorld sim({.stubs = {stub}});
  sim.run_until(1_ms);
  sim.world.crash(n1);
  sim.run_until(2_ms);
  sim.world.restart(n1);
  sim.seen();
  sim.run_until(1_s);
  CHECK(sim.seen() == "22ms n1 fired first\n");
}

TEST_CASE("resetting a timer does not grow the queue") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.set_timer(Bell::first, 10_us);
    step.set_timer(Bell::second, 150_ms, 300_ms);
  });
  stub.bell = [](StubNode&, Bell, Steps& step) {
    step.set_timer(Bell::first, 10_us);
    step.set_timer(Bell::second, 150_ms, 300_ms);
  };
  TestWorld sim({.stubs = {stub}, .wanted = 0});
  std::uint64_t most = 0;
  for (std::int64_t ms = 1; ms <= 1000; ++ms) {
    sim.run_until({ms * 1'000'000});
    most = std::max(most, sim.world.bytes_held());
  }
  CHECK(sim.world.counters().timers == 100'000);  // the second one never fired
  CHECK(most <= 20 * 64);                         // some 20 entries of the queue
}

TEST_CASE("a timer on a clock that runs fast or slow fires when that clock says so") {
  const auto ring = starting([](StubNode&, Steps& step) { step.set_timer(Bell::first, 100_ms); });
  StubNode::Config waiter = ring;
  // The usual way to wait for a time on one's own clock.
  waiter.bell = [](StubNode& self, Bell, Steps& step) {
    ++self.count;
    if (step.now() >= Time{} + 100_ms) return;
    step.set_timer(Bell::first, Time{} + 100_ms - step.now());
  };
  for (const std::int64_t ppb :
       std::initializer_list<std::int64_t>{-900'000'000, -123'457, -1, 1, 77'777, 10'000'000'000}) {
    TestWorld sim({.stubs = {waiter}, .clocks = {Clock({}, ppb)}});
    sim.run_until(2_s);
    CHECK(sim.stub(n1).count == 1);
    const Time at = sim.log.all.back().at;
    const Clock clock({}, ppb);
    CHECK(clock.local(at) >= Time{} + 100_ms);
    CHECK(clock.local({at.ns - 1}) < Time{} + 100_ms);
  }
}

TEST_CASE("a timer of the maximum duration never fires and does not overflow") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) {
                   step.set_timer(Bell::first, Duration::max());
                   step.set_timer(Bell::second, -5_ms);
                 })},
                 .clocks = {Clock({}, -900'000'000)}});
  sim.run_until(1_s);
  CHECK(sim.seen() == "0s n1 booted\n0s n1 fired second\n");
}

// --- Pauses --------------------------------------------------------------------------------------

// n1 sends a memo each millisecond, five in all. n2 takes 10 ms for each step from 0.5 ms on.
TestWorld slow_world() {
  StubNode::Config sender =
      starting([](StubNode&, Steps& step) { step.set_timer(Bell::first, 1_ms); });
  sender.bell = [](StubNode& self, Bell, Steps& step) {
    step.send(n2, Memo{++self.count});
    if (self.count < 5) step.set_timer(Bell::first, 1_ms);
  };
  StubNode::Config slowed = starting([](StubNode&, Steps& step) {
    step.set_timer(Bell::first, 4500_us);
    step.set_timer(Bell::second, 5500_us);
  });
  slowed.memo = [](StubNode&, NodeId, std::uint64_t number, Steps& step) {
    if (number == 1) step.set_timer(Bell::second, 100_ms);  // at 12 ms, while it waits
  };
  return TestWorld({.stubs = {sender, slowed}, .wanted = mask_of(OccurrenceKind::received)});
}

TEST_CASE("when a slowdown ends, the backlog is handled at once and in order") {
  TestWorld sim = slow_world();
  sim.run_until(500_us);
  const ConditionId condition =
      sim.world.impose(n2, condition::SlowSteps{Distribution::constant(10_ms)});
  sim.run_until(25_ms);
  CHECK(sim.seen() == "12ms n2 received 1 from n1\n22ms n2 received 2 from n1\n");
  const std::uint64_t timers = sim.world.counters().timers;
  sim.world.lift(condition);
  sim.run_until(25_ms);
  CHECK(sim.seen() ==
        "25ms n2 received 3 from n1\n"
        "25ms n2 received 4 from n1\n"
        "25ms n2 received 5 from n1\n");
  CHECK(sim.world.counters().timers == timers + 1);  // the first one, between 3 and 4
  CHECK(sim.world.pools().in_use() == 0);
  // The second was set anew while it waited, and nothing comes twice.
  sim.run_until(112_ms - 1_ns);
  CHECK(sim.world.counters().timers == timers + 1);
  sim.run_until(1_s);
  CHECK(sim.world.counters().timers == timers + 2);
  CHECK(sim.seen() == "");
}

TEST_CASE("the backlog of a slow node waits during a pause and is handled exactly once") {
  TestWorld sim = slow_world();
  sim.run_until(500_us);
  const ConditionId condition =
      sim.world.impose(n2, condition::SlowSteps{Distribution::constant(10_ms)});
  sim.run_until(15_ms);
  sim.world.pause(n2);
  sim.run_until(35_ms);
  sim.seen();
  sim.world.lift(condition);
  sim.run_until(40_ms);
  CHECK(sim.seen() == "");
  sim.world.resume(n2);
  sim.run_until(1_s);
  CHECK(sim.seen() ==
        "40ms n2 received 2 from n1\n"
        "40ms n2 received 3 from n1\n"
        "40ms n2 received 4 from n1\n"
        "40ms n2 received 5 from n1\n");
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a slow node loses its backlog in a crash") {
  TestWorld sim = slow_world();
  sim.run_until(500_us);
  const ConditionId condition =
      sim.world.impose(n2, condition::SlowSteps{Distribution::constant(10_ms)});
  sim.run_until(15_ms);
  sim.world.crash(n2);
  sim.run_until(16_ms);
  sim.world.restart(n2);
  sim.world.lift(condition);
  sim.seen();
  sim.run_until(1_s);
  CHECK(sim.seen() == "");
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a resumed node handles its queued events first, in order") {
  StubNode::Config sender =
      starting([](StubNode&, Steps& step) { step.set_timer(Bell::first, 1_ms); });
  sender.bell = [](StubNode& self, Bell, Steps& step) {
    step.send(n2, Memo{++self.count});
    step.set_timer(Bell::first, 1_ms);
  };
  StubNode::Config sleeper = starting([](StubNode&, Steps& step) {
    step.persist(Kept{1});
    step.observe(fact(5));
    step.set_timer(Bell::first, 4500_us);
  });
  for (const Ties ties : {Ties::fifo, Ties::shuffled}) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      TestWorld sim({.stubs = {sender, sleeper},
                     .flush = Distribution::constant(3500_us),
                     .seed = seed,
                     .ties = ties,
                     .wanted = all_occurrences & ~mask_of(OccurrenceKind::sent)});
      sim.run_until(1500_us);
      sim.world.pause(n2);
      sim.run_until(5_ms - 1_ns);
      sim.world.advance(Time{} + 5_ms);
      sim.seen();
      sim.world.resume(n2);
      sim.run_until(5_ms);
      // Message 4 is due at the very instant, as is the timer of its sender.
      std::string seen = sim.seen();
      const std::string other = "5ms n1 fired first\n";
      seen.erase(seen.find(other), other.size());
      CHECK(seen ==
            "5ms n2 resumed\n"
            "5ms n2 received 1 from n1\n"
            "5ms n2 received 2 from n1\n"
            "5ms n2 flushed\n"
            "5ms n2 stated 5\n"
            "5ms n2 received 3 from n1\n"
            "5ms n2 fired first\n"
            "5ms n2 received 4 from n1\n");
    }
  }
}

TEST_CASE("a node that was paused twice resumes when both pauses are over") {
  StubNode::Config stub =
      starting([](StubNode&, Steps& step) { step.set_timer(Bell::first, 1_ms); });
  TestWorld sim({.stubs = {stub}});
  sim.world.pause(n1);
  sim.world.pause(n1);
  sim.run_until(5_ms);
  sim.world.resume(n1);
  sim.run_until(6_ms);
  CHECK(sim.world.counters().timers == 0);
  sim.world.resume(n1);
  sim.run_until(7_ms);
  CHECK(sim.world.counters().timers == 1);
}

TEST_CASE("a paused node's clock goes on") {
  TestWorld sim({.stubs = {{}}});
  sim.world.pause(n1);
  sim.run_until(5_ms);
  sim.world.resume(n1);
  CHECK(sim.world.local_time(n1) == Time{} + 5_ms);
}

TEST_CASE("a cut stops messages in flight, but not those that wait at a paused node") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.send(n2, Memo{1});
    step.set_timer(Bell::first, 3_ms);
  });
  stub.bell = [](StubNode&, Bell, Steps& step) { step.send(n2, Memo{2}); };
  TestWorld sim({.stubs = {stub, {}}});
  sim.world.pause(n2);
  sim.run_until(3_ms);  // 1 has arrived, 2 is under way
  sim.world.cut({n1, n2});
  sim.run_until(10_ms);
  sim.seen();
  sim.world.resume(n2);
  sim.run_until(20_ms);
  CHECK(sim.seen() == "10ms n2 resumed\n10ms n2 received 1 from n1\n");
  CHECK(sim.world.counters().dropped[static_cast<std::size_t>(DropReason::cut)] == 1);
}

TEST_CASE("a crash ends a pause and discards the queued events") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    if (step.self() == n1) step.send(n2, Memo{1});
    if (step.self() == n2 && step.now() == Time{}) step.set_timer(Bell::first, 2_ms);
  });
  TestWorld sim({.stubs = {stub, stub}});
  sim.world.pause(n2);
  sim.run_until(5_ms);
  sim.seen();
  sim.world.crash(n2);
  CHECK(!sim.world.is_paused(n2));
  sim.world.restart(n2);
  sim.world.resume(n2);  // nothing is left to resume
  sim.run_until(20_ms);
  CHECK(sim.seen() == "5ms n2 crashed 0\n5ms n2 booted\n5ms n1 dropped 1 to n2: down\n");
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("pause has no effect on a crashed node, nor restart on a running one") {
  TestWorld sim({.stubs = {{}}});
  sim.world.restart(n1);
  sim.world.crash(n1);
  sim.world.crash(n1);
  sim.world.pause(n1);
  sim.world.restart(n1);
  CHECK(sim.seen() == "0s n1 booted\n0s n1 crashed 0\n0s n1 booted\n");
  CHECK(!sim.world.is_paused(n1));
  CHECK(sim.world.incarnation(n1) == Incarnation{2});
}

// --- Time and memory -----------------------------------------------------------------------------

TEST_CASE("step() executes nothing after its limit, and now() never passes it") {
  StubNode::Config stub =
      starting([](StubNode&, Steps& step) { step.set_timer(Bell::first, 5_ms); });
  TestWorld sim({.stubs = {stub}});
  CHECK(!sim.world.step(Time{} + 5_ms - 1_ns));
  CHECK(sim.world.now() < Time{} + 5_ms);
  CHECK(sim.world.step(Time{} + 5_ms));
  CHECK(sim.world.now() == Time{} + 5_ms);
  CHECK(!sim.world.step(Time::max()));
}

TEST_CASE("a fault can be applied right after a stale queue entry") {
  // The timer was postponed, so its old entry is popped without effect.
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.set_timer(Bell::first, 5_ms);
    step.send(step.self(), Memo{1});
  });
  stub.memo = [](StubNode&, NodeId, std::uint64_t, Steps& step) {
    step.set_timer(Bell::first, 50_ms);
    step.set_timer(Bell::second, 1_ms);
  };
  TestWorld sim({.stubs = {stub}});
  sim.world.step({});
  sim.world.pause(n1);
  while (sim.world.step(Time{} + 20_ms)) {
  }
  sim.world.resume(n1);
  sim.run_until(1_s);
  CHECK(sim.world.counters().timers == 2);
}

TEST_CASE("bytes_held counts each message once, whether in flight or waiting for a flush") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    if (step.self() != n1) return;
    step.persist(Kept{1});
    step.broadcast(Memo{7});
  });
  TestWorld sim({.stubs = {stub, stub, stub}, .flush = slow, .wanted = 0});
  // Nine links, and a journal record of 2 words (which kind, which number) that counts twice.
  constexpr std::uint64_t lasting = 9 * 80 + 2 * 16;
  // A message of 2 words, a flush to come, and the step that waits for it.
  CHECK(sim.world.bytes_held() == lasting + 16 + 64 + 512);
  sim.run_until(10_ms);
  CHECK(sim.world.bytes_held() == lasting + 16 + 2 * 64);  // one message, two arrivals
  sim.run_until(20_ms);
  CHECK(sim.world.bytes_held() == lasting);
  sim.world.crash(n1);
  CHECK(sim.world.bytes_held() == lasting);
}

}  // namespace timers_and_pauses_test
