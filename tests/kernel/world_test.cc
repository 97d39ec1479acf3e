// The world: the write-ahead rule, messages, crashes and broken rules.
#include "sim/kernel/world.h"

#include <doctest/doctest.h>

#include "tests/support/print.h"
#include "tests/support/test_world.h"

namespace world_test {

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3};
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

// --- The write-ahead rule ------------------------------------------------------------------------

TEST_CASE("the facts and messages of a step leave when its records are durable") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) {
                             step.send(n2, Memo{7});
                             step.observe(fact(5));
                             step.persist(Kept{1});
                           }),
                           {}},
                 .flush = slow});
  sim.run_until(20_ms);
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "0s n1 persisted 1\n"
        "0s n2 booted\n"
        "10ms n1 flushed\n"
        "10ms n1 stated 5\n"
        "10ms n1 sent 7 to n2\n"
        "11ms n2 received 7 from n1\n");
}

TEST_CASE("a step that writes nothing waits behind earlier writes that are not durable") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.persist(Kept{1});
    step.set_timer(Bell::first, 4_ms);
  });
  stub.bell = [](StubNode&, Bell, Steps& step) { step.send(n2, Memo{8}); };
  TestWorld sim({.stubs = {stub, {}}, .flush = slow});
  sim.run_until(20_ms);
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "0s n1 persisted 1\n"
        "0s n2 booted\n"
        "4ms n1 fired first\n"
        "10ms n1 flushed\n"
        "10ms n1 flushed\n"
        "10ms n1 sent 8 to n2\n"
        "11ms n2 received 8 from n1\n");
}

TEST_CASE("a disk makes one step durable after the other") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.persist(Kept{1});
    step.persist(Kept{2});
    step.set_timer(Bell::first, 4_ms);
  });
  stub.bell = [](StubNode&, Bell, Steps& step) {
    step.persist(Kept{3});
    step.send(n2, Memo{9});
  };
  TestWorld sim({.stubs = {stub, {}}, .flush = slow});
  sim.run_until(30_ms);
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "0s n1 persisted 2\n"
        "0s n2 booted\n"
        "4ms n1 fired first\n"
        "4ms n1 persisted 1\n"
        "10ms n1 flushed\n"
        "20ms n1 flushed\n"
        "20ms n1 sent 9 to n2\n"
        "21ms n2 received 9 from n1\n");
}

TEST_CASE("a disk without latency makes a step durable at once") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) {
                             step.persist(Kept{1});
                             step.send(n2, Memo{7});
                           }),
                           {}}});
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "0s n1 persisted 1\n"
        "0s n1 sent 7 to n2\n"
        "0s n2 booted\n");
  sim.world.crash(n1);
  sim.world.restart(n1);
  CHECK(sim.stub(n1).recovered == std::vector<std::uint64_t>{1});
}

TEST_CASE("a crash before the flush loses the records and the messages") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) {
                             if (step.now() > Time{}) return;
                             step.persist(Kept{1});
                             step.observe(fact(5));
                             step.send(n2, Memo{7});
                           }),
                           {}},
                 .flush = slow});
  sim.run_until(9_ms);
  sim.seen();
  sim.world.crash(n1);
  sim.world.restart(n1);
  sim.run_until(50_ms);
  CHECK(sim.seen() == "9ms n1 crashed 1\n9ms n1 booted\n");
  CHECK(sim.stub(n1).recovered.empty());
  CHECK(sim.world.counters().records_lost == 1);
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a restart recovers the durable records, all of them, in order") {
  StubNode::Config stub = starting([](StubNode& self, Steps& step) {
    if (!self.recovered.empty()) return;
    for (std::uint64_t i = 1; i <= 3; ++i) step.persist(Kept{i});
    step.set_timer(Bell::first, 1_ms);
  });
  stub.bell = [](StubNode& self, Bell, Steps& step) {
    step.persist(Kept{10 + ++self.count});
    step.set_timer(Bell::first, 1_ms);
  };
  TestWorld sim({.stubs = {stub}, .flush = slow});
  sim.run_until(25_ms);  // the second flush began at 10 ms, and ended at 20 ms
  sim.world.crash(n1);
  CHECK(sim.stub(n1).count == 0);  // nothing volatile is left
  sim.world.restart(n1);
  CHECK(sim.stub(n1).recovered ==
        std::vector<std::uint64_t>{1, 2, 3, 11, 12, 13, 14, 15, 16, 17, 18, 19});
  sim.world.crash(n1);
  sim.world.restart(n1);
  CHECK(sim.stub(n1).recovered ==
        std::vector<std::uint64_t>{1, 2, 3, 11, 12, 13, 14, 15, 16, 17, 18, 19});
}

TEST_CASE("a flush of an earlier incarnation makes nothing of the next one durable") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) {
                             step.persist(Kept{1});
                             step.send(n2, Memo{7});
                           }),
                           {}},
                 .flush = slow});
  sim.run_until(4_ms);
  sim.world.crash(n1);
  sim.world.restart(n1);
  sim.seen();
  sim.run_until(30_ms);
  CHECK(sim.seen() == "14ms n1 flushed\n14ms n1 sent 7 to n2\n15ms n2 received 7 from n1\n");
}

TEST_CASE("a disk that becomes faster does not let a step overtake an earlier one") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.persist(Kept{1});
    step.set_timer(Bell::first, 2_ms);
  });
  stub.bell = [](StubNode&, Bell, Steps& step) {
    step.persist(Kept{2});
    step.send(n2, Memo{7});
  };
  TestWorld sim({.stubs = {stub, {}}, .flush = slow});
  sim.world.impose(n1, condition::SlowFlush{Distribution::constant({})});
  sim.run_until(20_ms);
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "0s n1 persisted 1\n"
        "0s n2 booted\n"
        "0s n1 imposed slow_flush\n"
        "2ms n1 fired first\n"
        "2ms n1 persisted 1\n"
        "10ms n1 flushed\n"
        "10ms n1 flushed\n"
        "10ms n1 sent 7 to n2\n"
        "11ms n2 received 7 from n1\n");
}

TEST_CASE("pending writes return to normal speed when a slow disk recovers") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.persist(Kept{1});
    step.set_timer(Bell::first, 2_ms);
  });
  stub.bell = [](StubNode&, Bell bell, Steps& step) {
    step.persist(Kept{2});
    step.send(n2, Memo{7});
    if (bell == Bell::first) step.set_timer(Bell::second, 1_ms);
  };
  TestWorld sim({.stubs = {stub, {}}, .flush = slow});
  const ConditionId trouble =
      sim.world.impose(n1, condition::SlowFlush{Distribution::constant(5000_ms)});
  sim.run_until(5_ms);
  sim.seen();
  sim.world.lift(trouble);
  sim.run_until(60_s);
  CHECK(sim.seen() ==
        "5ms n1 lifted slow_flush\n"
        "10ms n1 flushed\n"
        "20ms n1 flushed\n"
        "20ms n1 sent 7 to n2\n"
        "20ms n1 flushed\n"
        "20ms n1 sent 7 to n2\n"
        "21ms n2 received 7 from n1\n"
        "21ms n2 received 7 from n1\n");
}

// --- Messages ------------------------------------------------------------------------------------

TEST_CASE("a message to a node that is down is dropped, one in flight when it restarts arrives") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    step.send(n2, Memo{1});
    step.set_timer(Bell::first, 2_ms);
  });
  stub.bell = [](StubNode&, Bell, Steps& step) { step.send(n2, Memo{2}); };
  TestWorld sim({.stubs = {stub, {}}, .link = {Distribution::constant(10_ms), {}, {}, false}});
  sim.world.crash(n2);
  sim.run_until(11_ms);
  sim.world.restart(n2);
  sim.seen();
  sim.run_until(20_ms);
  CHECK(sim.seen() == "12ms n2 received 2 from n1\n");
  CHECK(sim.world.counters().dropped[static_cast<std::size_t>(DropReason::down)] == 1);
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a message is lost if its link is cut at sending or at arrival") {
  StubNode::Config stub;
  stub.start = [](StubNode&, Steps& step) {
    step.send(n2, Memo{1});
    step.set_timer(Bell::first, 5_ms);
  };
  stub.bell = [](StubNode&, Bell bell, Steps& step) {
    step.send(n2, Memo{bell == Bell::first ? 2u : 3u});
    if (bell == Bell::first) step.set_timer(Bell::second, 10_ms);
  };
  TestWorld sim({.stubs = {stub, {}}, .link = {Distribution::constant(10_ms), {}, {}, false}});
  sim.run_until(3_ms);
  sim.world.cut({n1, n2});
  sim.run_until(12_ms);
  sim.world.heal_all({n1, n2});
  sim.seen();
  sim.run_until(30_ms);
  // 1 was to arrive at 10 ms, 2 left at 5 ms, 3 left after the link was healed.
  CHECK(sim.seen() ==
        "15ms n1 fired second\n"
        "15ms n1 sent 3 to n2\n"
        "25ms n2 received 3 from n1\n");
  CHECK(sim.world.counters().dropped[static_cast<std::size_t>(DropReason::cut)] == 2);
}

TEST_CASE("a message that was sent before a cut and arrives after it gets through") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) { step.send(n2, Memo{1}); }), {}},
                 .link = {Distribution::constant(10_ms), {}, {}, false}});
  sim.run_until(3_ms);
  sim.world.cut({n1, n2});
  sim.run_until(7_ms);
  sim.world.heal_all({n1, n2});
  sim.run_until(20_ms);
  CHECK(sim.world.counters().received == 1);
}

TEST_CASE("both copies of a duplicate carry the number of one message") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) { step.send(n2, Memo{7}); }), {}},
                 .link = {Distribution::uniform(1_ms, 9_ms), {}, {1, 1}, false}});
  sim.run_until(20_ms);
  std::vector<std::uint64_t> numbers;
  for (const Occurrence& seen : sim.log.all) {
    if (seen.what == OccurrenceKind::received) numbers.push_back(seen.message);
  }
  CHECK(numbers == std::vector<std::uint64_t>{1, 1});
  CHECK(sim.world.counters().duplicated == 1);
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a message to oneself is an event of its own, at the same instant") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) { step.send(step.self(), Memo{7}); });
  stub.memo = [](StubNode& self, NodeId, std::uint64_t, Steps&) { ++self.count; };
  TestWorld sim({.stubs = {stub}});
  CHECK(sim.stub(n1).count == 0);
  sim.run_until({});
  CHECK(sim.stub(n1).count == 1);
  CHECK(sim.seen() == "0s n1 booted\n0s n1 sent 7 to n1\n0s n1 received 7 from n1\n");
}

TEST_CASE("a broadcast reaches every member but the sender") {
  const auto shout = starting([](StubNode&, Steps& step) {
    if (step.self() == n2) step.broadcast(Memo{7});
  });
  TestWorld sim({.stubs = {shout, shout, shout}});
  sim.run_until(5_ms);
  CHECK(sim.seen() ==
        "0s n1 booted\n"
        "0s n2 booted\n"
        "0s n2 sent 7 to n1\n"
        "0s n2 sent 7 to n3\n"
        "0s n3 booted\n"
        "1ms n1 received 7 from n2\n"
        "1ms n3 received 7 from n2\n");
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("every payload is released exactly once, whatever its fate") {
  const auto shout = [](StubNode&, Steps& step) {
    step.broadcast(Memo{1});
    step.persist(Kept{1});
    step.send(n2, Memo{2});
    step.set_timer(Bell::first, 500_us, 3_ms);
  };
  StubNode::Config stub = starting(shout);
  stub.bell = [=](StubNode& self, Bell, Steps& step) { shout(self, step); };
  stub.memo = [](StubNode& self, NodeId from, std::uint64_t number, Steps& step) {
    if (++self.count % 3 == 0) step.send(from, Memo{number});
  };
  TestWorld sim({.stubs = {stub, stub, stub},
                 .flush = Distribution::uniform(1_ms, 6_ms),
                 .link = {Distribution::uniform(100_us, 5_ms), {1, 10}, {1, 5}, false},
                 .wanted = 0});
  World& world = sim.world;
  for (std::int64_t ms = 0; ms < 300; ms += 10) {
    sim.run_until({ms * 1'000'000});
    switch (ms / 10 % 6) {
      case 0:
        world.pause(n2);
        break;
      case 1:
        world.crash(n2);
        world.cut({n1, n3});
        break;
      case 2:
        world.restart(n2);
        world.pause(n3);
        break;
      case 3:
        world.heal_all({n1, n3});
        world.crash(n1);
        break;
      case 4:
        world.resume(n3);
        break;
      case 5:
        world.restart(n1);
        break;
    }
  }
  CHECK(world.pools().in_use() > 0);
  CHECK(world.pools().bytes() > 0);
  for (const NodeId node : {n1, n2, n3}) world.crash(node);
  sim.run_until(1_s);
  CHECK(world.pools().in_use() == 0);
  CHECK(world.pools().bytes() == 0);
}

TEST_CASE("every event records its cause") {
  StubNode::Config stub = starting([](StubNode&, Steps& step) {
    if (step.self() == n1) step.send(n2, Memo{1});
  });
  stub.memo = [](StubNode&, NodeId, std::uint64_t, Steps& step) {
    step.set_timer(Bell::first, 1_ms);
  };
  TestWorld sim({.stubs = {stub, stub}});
  sim.run_until(5_ms);
  std::vector<std::pair<std::uint64_t, std::uint64_t>> causes;
  for (const Occurrence& seen : sim.log.all) {
    causes.emplace_back(seen.event.value, seen.cause.value);
  }
  // n1 boots, and sends in that event; n2 boots; it receives because of event 1; its timer fires
  // because of event 3.
  using Pairs = std::vector<std::pair<std::uint64_t, std::uint64_t>>;
  CHECK(causes == Pairs{{1, 0}, {1, 1}, {2, 0}, {3, 1}, {4, 3}});
}

// --- Broken rules --------------------------------------------------------------------------------

TEST_CASE("a step that breaks a rule sends no messages and states no facts") {
  TestWorld sim({.stubs = {starting([](StubNode&, Steps& step) {
                             step.send(n2, Memo{7});
                             step.set_timer(Bell::first, 1_ms);
                             ensure(false, "stubs are silent");
                           }),
                           {}}});
  sim.run_until(5_ms);
  CHECK(sim.seen() ==
        "0s n1 booted\n0s n1 assertion_failed ensure stubs are silent\n0s n2 booted\n");
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("an exception in a handler breaks a rule, whatever is thrown") {
  const auto seen = [](auto&& handler) {
    TestWorld sim({.stubs = {starting(handler), {}}});
    sim.run_until(5_ms);
    CHECK(sim.world.pools().in_use() == 0);
    return sim.seen();
  };
  CHECK(
      seen([](StubNode&, Steps& step) {
        step.send(n2, Memo{7});
        throw std::out_of_range("no such key");
      }) ==
      "0s n1 booted\n0s n1 assertion_failed exception_in_on_start std::out_of_range: no such key\n"
      "0s n2 booted\n");
  CHECK(seen([](StubNode&, Steps&) { throw 42; }) ==
        "0s n1 booted\n0s n1 assertion_failed exception_in_on_start int\n0s n2 booted\n");
}

TEST_CASE("a message to a node that does not exist breaks a rule") {
  for (const NodeId nobody : {NodeId{}, NodeId{3}, NodeId{4'000'000'000}}) {
    TestWorld sim(
        {.stubs = {starting([=](StubNode&, Steps& step) { step.send(nobody, Memo{7}); }), {}}});
    CHECK(sim.seen() == "0s n1 booted\n0s n1 assertion_failed no_such_receiver\n0s n2 booted\n");
    CHECK(sim.world.pools().in_use() == 0);
  }
}

}  // namespace world_test
