// The order of events at a node whose CPU, NIC or disk is busy.
#include <doctest/doctest.h>

#include "tests/support/test_world.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr NodeId n2{2};
using Steps = Step<StubNode>;

CpuSpec costs(Duration receive, Duration send) {
  CpuSpec cpu;
  cpu.receive = Distribution::constant(receive);
  cpu.send = Distribution::constant(send);
  return cpu;
}

// n1 sends three memos at once, which arrive at 1 ms. n2 writes each down, and answers.
TestWorldSettings echoing(const CpuSpec& cpu, Duration flush = {}) {
  StubNode::Config sender;
  sender.start = [](StubNode&, Steps& step) {
    for (std::uint64_t i = 1; i <= 3; ++i) step.send(n2, Memo{i});
  };
  StubNode::Config echo;
  echo.memo = [](StubNode&, NodeId from, std::uint64_t number, Steps& step) {
    step.persist(Kept{number});
    step.send(from, Memo{number});
  };
  return {.stubs = {sender, echo},
          .flush = Distribution::constant(flush),
          .wanted = mask_of(OccurrenceKind::received) | mask_of(OccurrenceKind::dropped) |
                    mask_of(OccurrenceKind::fired),
          .cpus = {CpuSpec{}, cpu}};
}

}  // namespace

TEST_CASE("steps take turns on a core, and their messages leave when they end") {
  TestWorld sim(echoing(costs(7_ms, 3_ms)));
  sim.run_until(1_s);
  CHECK(sim.seen() ==
        "1ms n2 received 1 from n1\n"
        "11ms n2 received 2 from n1\n"
        "12ms n1 received 1 from n2\n"
        "21ms n2 received 3 from n1\n"
        "22ms n1 received 2 from n2\n"
        "32ms n1 received 3 from n2\n");
  CHECK(sim.world.machine(n2).usage.cpu.total() == 30_ms);
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a flush begins when the step ends, and covers the steps that ended meanwhile") {
  TestWorld sim(echoing(costs(10_ms, {}), 25_ms));
  sim.run_until(35_ms);
  CHECK(sim.world.machine(n2).disk.durable() == 0);
  sim.run_until(36_ms);
  CHECK(sim.world.machine(n2).disk.durable() == 1);
  sim.seen();
  sim.run_until(1_s);
  CHECK(sim.seen() ==
        "37ms n1 received 1 from n2\n"
        "62ms n1 received 2 from n2\n"
        "62ms n1 received 3 from n2\n");
  CHECK(sim.world.counters().flushes == 2);
}

TEST_CASE("no record of an unfinished step survives a crash, and no waiting message") {
  TestWorld sim(echoing(costs(10_ms, {}), 25_ms));
  sim.run_until(15_ms);
  sim.seen();
  sim.world.crash(n2, {Unflushed::all});
  sim.world.restart(n2);
  CHECK(sim.stub(n2).recovered == std::vector<std::uint64_t>{1});
  sim.run_until(1_s);
  CHECK(sim.world.counters().received == 2);
  CHECK(sim.world.counters().all_dropped() == 1);
  CHECK(sim.world.pools().in_use() == 0);
}

TEST_CASE("a full queue drops messages, and a timer waits behind those that it holds") {
  CpuSpec cpu = costs(10_ms, {});
  cpu.queue = 1;
  TestWorldSettings settings = echoing(cpu);
  settings.stubs[1].start = [](StubNode&, Steps& step) { step.set_timer(Bell::first, 2_ms); };
  TestWorld sim(settings);
  sim.run_until(20_ms);
  CHECK(sim.world.counters().dropped[static_cast<std::size_t>(DropReason::overflow)] == 1);
  CHECK(sim.world.counters().timers == 0);
  sim.run_until(21_ms);
  CHECK(sim.world.counters().timers == 1);
}

TEST_CASE("a pause holds the step in progress and the queue, and a copy goes on alike") {
  TestWorld sim(echoing(costs(10_ms, {})));
  sim.run_until(5_ms);
  sim.world.pause(n2);
  sim.run_until(100_ms);
  CHECK(sim.world.counters().sent == 3);
  sim.world.resume(n2);
  World copy = sim.world;
  sim.run_until(1_s);
  while (copy.step(Time{} + 1_s)) continue;
  CHECK(sim.world.counters().received == 6);
  CHECK(copy.fingerprint() == sim.world.fingerprint());
}

TEST_CASE("the facts of a step that writes nothing bear the time at which its handler ran") {
  TestWorldSettings settings = echoing(costs(10_ms, {}));
  settings.stubs[1].memo = [](StubNode&, NodeId, std::uint64_t number, Steps& step) {
    step.observe(Decided{{number}, {number}});
  };
  TestWorld sim(settings);
  sim.run_until(1_ms);
  CHECK(sim.world.counters().facts == 1);
  sim.run_until(1_s);
  CHECK(sim.world.counters().facts == 3);
}

TEST_CASE("a power loss, but no kill, loses the messages that have not left the NIC") {
  for (const bool kills : {false, true}) {
    TestWorldSettings settings = echoing({});
    settings.nics = {NicSpec{ByteRate{12'800}}};  // 10 ms for each memo
    TestWorld sim(settings);
    sim.run_until(15_ms);
    sim.world.crash(NodeId{1}, {.refuses = kills});
    sim.run_until(1_s);
    CHECK(sim.world.machine(n2).disk.durable() == (kills ? 3 : 1));
    CHECK(sim.world.pools().in_use() == 0);
  }
}

TEST_CASE("a slow node's factor multiplies the costs, and its service time adds to them") {
  TestWorld sim(echoing(costs(10_ms, {})));
  sim.world.impose(n2, condition::SlowSteps{Distribution::constant(5_ms), {3, 1}});
  sim.run_until(106_ms);  // 1 ms on the way, and three times 5 ms and 30 ms
  CHECK(sim.world.counters().sent == 6);
  CHECK(sim.world.counters().received == 5);
  CHECK(sim.world.machine(n2).usage.cpu.total() == 90_ms);
}
