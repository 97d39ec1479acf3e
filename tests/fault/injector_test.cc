// The injector applies each fault, ends it, and records it as it happened.
#include <doctest/doctest.h>

#include "tests/fault/fixture.h"
#include "tests/support/print.h"

using namespace ballast;

// --- Links ---------------------------------------------------------------------------------------

TEST_CASE("a partition cuts the links between its groups, both ways, and no others") {
  FaultFixture fixture({fault(1_s, Partition{{only({n1, n2}), only({n3}), only({n4})}}, 2_s)});
  fixture.run_until(1_s - 1_ns);
  CHECK(fixture.cuts().empty());
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1-3 1-4 2-3 2-4 3-4");  // n5 and the client keep all their links
  fixture.run_until(3_s - 1_ns);
  CHECK(fixture.cuts() == "1-3 1-4 2-3 2-4 3-4");
  fixture.run_until(3_s);
  CHECK(fixture.cuts().empty());
}

TEST_CASE("in a partition of roles a node belongs to the first group that selects it") {
  FaultFixture fixture({fault(1_s, Partition{{by_role({Role::leader}), by_role({Role::all})}})});
  fixture.elect(n3, 1);
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1-3 2-3 3-4 3-5");
}

TEST_CASE("an isolated node reaches nobody, another isolated node and clients included") {
  FaultFixture fixture({fault(1_s, Isolate{only({n2, n4})}, 1_s)});
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1-2 1-4 2-3 2-4 2-5 2-6 3-4 4-5 4-6");
  fixture.run_until(2_s);
  CHECK(fixture.cuts().empty());
}

TEST_CASE("a cut works in one direction") {
  FaultFixture fixture({fault(1_s, Cut{only({n3}), only({n1, n4})}, 1_s)});
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1<3 3>4");
  fixture.run_until(2_s);
  CHECK(fixture.cuts().empty());
}

TEST_CASE("a bridge is the only way between the halves of its group") {
  FaultFixture fixture({fault(1_s, Bridge{only({n2})}, 1_s)});
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1-4 1-5 3-4 3-5");  // 1 and 3; 2; 4 and 5
  fixture.run_until(2_s);
  CHECK(fixture.cuts().empty());
}

TEST_CASE("a flapping link alternates between cut and working until the fault ends") {
  for (const bool ends_cut : {true, false}) {
    FaultFixture fixture(
        {fault(1_s, Flap{{only({n1}), only({n2})}, 30_ms, 20_ms}, ends_cut ? 120_ms : 100_ms)});
    std::string states;
    for (std::int64_t ms = 995; ms < 1200; ms += 10) {
      fixture.run_until(ms * 1_ms);
      states += fixture.cuts() == "1-2" ? 'x' : '.';
    }
    CHECK(states == (ends_cut ? ".xxx..xxx..xx........" : ".xxx..xxx............"));
    CHECK(fixture.cuts().empty());
  }
}

TEST_CASE("a link under two faults heals when both have ended") {
  FaultFixture fixture({fault(1_s, Partition{{only({n1}), only({n2})}}, 4_s),
                        fault(2_s, Isolate{only({n1})}, 1_s),
                        fault(4_s, Cut{only({n1}), only({n2})}, 4_s)});
  fixture.run_until(3_s);
  CHECK(fixture.cuts() == "1-2");
  fixture.run_until(5_s);
  CHECK(fixture.cuts() == "1>2");
  fixture.run_until(8_s);
  CHECK(fixture.cuts().empty());
}

// --- Nodes ---------------------------------------------------------------------------------------

TEST_CASE("a crash lasts as long as it says, or until a restart") {
  FaultFixture fixture({fault(1_s, Crash{only({n1})}, 500_ms), fault(1_s, Crash{only({n2, n3})}),
                        fault(3_s, Restart{only({n2, n4})})});
  fixture.run_until(1_s);
  CHECK(!fixture.world().is_up(n1));
  CHECK(!fixture.world().is_up(n3));
  fixture.run_until(1500_ms);
  CHECK(fixture.world().is_up(n1));
  CHECK(!fixture.world().is_up(n2));
  fixture.run_until(10_s);
  CHECK(fixture.world().is_up(n2));
  CHECK(!fixture.world().is_up(n3));
  CHECK(fixture.world().incarnation(n4) == Incarnation{1});
}

TEST_CASE("a node that two crashes hold down restarts when the later one ends") {
  FaultFixture fixture({fault(1_s, Crash{only({n1})}, 2_s), fault(2_s, Crash{only({n1, n2})}, 2_s),
                        fault(4_s, Crash{only({n1})}, 1_s)});
  fixture.run_until(3_s);
  CHECK(!fixture.world().is_up(n1));
  // At 4 s the second one ends and the third begins: n1 boots and is down again.
  fixture.seen();
  fixture.run_until(4_s);
  CHECK(fixture.seen() == "4s n1 crashed 0\n");
  CHECK(fixture.world().incarnation(n1) == Incarnation{2});
  CHECK(fixture.world().is_up(n2));
  fixture.run_until(5_s);
  CHECK(fixture.world().is_up(n1));
}

TEST_CASE("a restart undoes a crash for good") {
  FaultFixture fixture({fault(1_s, Crash{only({n1})}, 5_s), fault(2_s, Restart{only({n1})}),
                        fault(3_s, Crash{only({n1})}, 2_s)});
  fixture.run_until(2_s);
  CHECK(fixture.world().is_up(n1));
  fixture.run_until(5_s);
  CHECK(fixture.world().is_up(n1));  // the second crash is over, the first was undone
  fixture.run_until(10_s);
  CHECK(fixture.world().incarnation(n1) == Incarnation{3});
}

TEST_CASE("a pause lasts for its duration") {
  FaultFixture fixture(
      {fault(1_s, Pause{only({n1})}, 1_s), fault(1500_ms, Pause{only({n1})}, 2_s)});
  fixture.run_until(1_s);
  CHECK(fixture.world().is_paused(n1));
  fixture.run_until(2_s);
  CHECK(fixture.world().is_paused(n1));
  fixture.run_until(3500_ms);
  CHECK(!fixture.world().is_paused(n1));
}

TEST_CASE("the end of a pause that a crash cut short does not end another one") {
  FaultFixture fixture({fault(1_s, Pause{only({n1})}, 4_s), fault(2_s, Crash{only({n1})}, 1_s),
                        fault(2500_ms, Pause{only({n1})}, 4_s),  // while it is down: of no effect
                        fault(4_s, Pause{only({n1})}, 6_s)});
  fixture.run_until(4_s);
  CHECK(fixture.world().is_paused(n1));
  fixture.run_until(9_s);
  CHECK(fixture.world().is_paused(n1));
  fixture.run_until(10_s);
  CHECK(!fixture.world().is_paused(n1));
}

// --- Disks and clocks ----------------------------------------------------------------------------

TEST_CASE("a slow disk takes the given time until the fault ends") {
  StubNode::Config writer;
  writer.start = [](StubNode&, Step<StubNode>& step) { step.set_timer(Bell::first, 1_s); };
  writer.bell = [](StubNode&, Bell, Step<StubNode>& step) {
    step.persist(Kept{1});
    step.observe(Proposed{{1}});
    step.set_timer(Bell::first, 1_s);
  };
  FaultFixture fixture({fault(1500_ms, SlowDisk{only({n1}), Distribution::constant(40_ms)}, 1_s)},
                       1, {writer, {}, {}, {}, {}, {}});
  fixture.run_until(3_s);
  CHECK(fixture.seen() ==
        "1s n1 fired first\n1s n1 persisted 1\n1s n1 stated 1\n"
        "1.5s n1 imposed slow_flush\n"
        "2s n1 fired first\n2s n1 persisted 1\n2040ms n1 flushed\n2040ms n1 stated 1\n"
        "2.5s n1 lifted slow_flush\n"
        "3s n1 fired first\n3s n1 persisted 1\n3s n1 stated 1\n");
}

TEST_CASE("of overlapping slow disks or drifts the newest applies, and none outlasts its end") {
  const auto slow = [](std::int64_t ms) { return Distribution::constant({ms * 1'000'000}); };
  // 1 to 5, 2 to 10 and 3 to 4; the other way round for drift.
  FaultFixture fixture({fault(1_s, SlowDisk{only({n1, n2}), slow(10)}, 4_s),
                        fault(2_s, SlowDisk{only({n1}), slow(20)}, 8_s),
                        fault(3_s, SlowDisk{only({n2, n1}), slow(30)}, 1_s),
                        fault(1_s, ClockDrift{only({n1}), 100}, 9_s),
                        fault(2_s, ClockDrift{only({n1}), 200}, 1_s)});
  World& world = fixture.world();
  const auto flush = [&](NodeId node) { return world.machine(node).flush_time().at(0); };
  fixture.run_until(3_s);
  CHECK(flush(n1) == 30_ms);
  CHECK(flush(n2) == 30_ms);
  CHECK(world.machine(n1).clock.drift_ppb() == 100'000);
  fixture.run_until(4_s);
  CHECK(flush(n1) == 20_ms);
  CHECK(flush(n2) == 10_ms);
  fixture.run_until(5_s);
  CHECK(flush(n1) == 20_ms);
  CHECK(flush(n2) == Duration{});
  fixture.run_until(10_s);
  CHECK(flush(n1) == Duration{});
  CHECK(world.machine(n1).clock.drift_ppb() == 0);
}

TEST_CASE("clocks jump once, forward or back, and drift for as long as the fault lasts") {
  FaultFixture fixture({fault(1_s, ClockJump{only({n1}), 5_s}),
                        fault(2_s, ClockJump{only({n1, n2}), -3_s}),
                        fault(4_s, ClockDrift{only({n3}), -1000}, 2_s)});
  fixture.run_until(3_s);
  CHECK(fixture.world().local_time(n1) == Time{} + 5_s);
  CHECK(fixture.world().local_time(n2) == Time{});
  fixture.run_until(8_s);
  CHECK(fixture.world().local_time(n3) == Time{} + 8_s - 2_ms);
}

// --- Targets -------------------------------------------------------------------------------------

TEST_CASE("the leader is the live node with the highest term that has not stepped down") {
  FaultFixture fixture({});
  const Nodes servers{n1, n2, n3, n4, n5};
  const auto leader = [&] { return fixture.injector.roles().leader(servers); };
  CHECK(leader() == NodeId{});
  fixture.elect(n1, 3);
  fixture.elect(n2, 5);
  fixture.elect(n3, 4);  // a late fact
  CHECK(leader() == n2);
  fixture.step_down(n2, 4);  // of an earlier term
  CHECK(leader() == n2);
  fixture.step_down(n2, 5);
  CHECK(leader() == n3);
  fixture.injector.crashed(n3, {});
  CHECK(leader() == n1);
  CHECK(fixture.injector.roles().leader({n4, n5}) == NodeId{});
}

TEST_CASE("a fault waits for a node in its role, and records when it fired") {
  FaultFixture fixture({fault(1_s, Crash{by_role({Role::leader})}, 1_s)});
  fixture.run_until(3_s);
  CHECK(fixture.injector.is_waiting());
  CHECK(fixture.injector.history().empty());
  CHECK(fixture.injector.healed_at() == std::nullopt);
  fixture.elect(n4, 1);
  fixture.run_until(3_s);
  REQUIRE(fixture.injector.history().size() == 1);
  const FaultRecord& record = fixture.injector.history().front();
  CHECK(record.fired);
  CHECK(record.fault.at == Time{} + 3_s);
  CHECK(crashed_by(record) == Nodes{n4});
  CHECK(!fixture.world().is_up(n4));
  fixture.run_until(4_s);
  CHECK(fixture.world().is_up(n4));
  CHECK(fixture.injector.healed_at() == Time{} + 4_s);
}

TEST_CASE("a waiting fault is tried again when what it waits for appears") {
  std::vector<StubNode::Config> stubs(6);
  stubs[0].start = [](StubNode&, Step<StubNode>& step) { step.set_timer(Bell::first, 2_s); };
  stubs[0].bell = [](StubNode&, Bell bell, Step<StubNode>& step) {
    if (bell != Bell::first) return;
    step.set_timer(Bell::second, 1_s);
    step.persist(Kept{1});
  };
  const auto fires_after = [&](FaultAction action, auto change) {
    FaultFixture fixture({fault(1_s, std::move(action))}, 1, stubs, Distribution::constant(1_s));
    fixture.run_until(1500_ms);
    REQUIRE(fixture.injector.history().empty());
    change(fixture);
    fixture.run_until(2500_ms);
    return !fixture.injector.history().empty();
  };
  const auto nothing = [](FaultFixture&) {};
  const Crash candidate{by_role({Role::candidate})};
  CHECK(fires_after(FireTimer{only({n1}), "second"}, nothing));
  CHECK(fires_after(Crash{by_role({Role::unflushed})}, nothing));
  CHECK(fires_after(Restart{by_role({Role::any})}, [](FaultFixture& f) { f.world().crash(n2); }));
  CHECK(fires_after(candidate, [](FaultFixture& f) { f.say(n2, Campaigned{{1}}); }));
  CHECK(!fires_after(candidate, nothing));
}

TEST_CASE("a fault that waits too long, or for the rest of the run, counts as not fired") {
  FaultFixture fixture({fault(1_s, Crash{by_role({Role::leader})}, 1_s),
                        fault(4_s, Pause{by_role({Role::follower})}, 1_s)});
  fixture.run_until(6_s);
  REQUIRE(fixture.injector.history().size() == 1);
  CHECK(!fixture.injector.history().front().fired);
  fixture.elect(n1, 1);
  fixture.injector.act(fixture.world());
  CHECK(fixture.world().is_up(n1));
  REQUIRE(fixture.injector.history().size() == 2);
  CHECK(fixture.injector.history().back().fired);

  // The result does not depend on whether act() was called during the wait.
  FaultFixture unwatched({fault(1_s, Crash{by_role({Role::leader})}, 1_s)});
  unwatched.run_until(2_s);
  unwatched.sim.run_until(6_s);
  unwatched.elect(n1, 1);
  unwatched.injector.act(unwatched.world());
  CHECK(unwatched.world().is_up(n1));

  FaultFixture cut_short({fault(1_s, Crash{by_role({Role::leader})}, 1_s)});
  cut_short.run_until(2_s);
  cut_short.injector.finish();
  REQUIRE(cut_short.injector.history().size() == 1);
  CHECK(!cut_short.injector.history().front().fired);
}

TEST_CASE("the role any selects a node that is up, or for a restart one that is down") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    FaultFixture fixture(
        {fault(1_s, Crash{only({n1, n3})}), fault(2_s, Crash{by_role({Role::any})}),
         fault(3_s, Restart{by_role({Role::any})})},
        seed);
    fixture.run_until(2_s);
    const NodeId victim = crashed_by(fixture.injector.history()[1]).front();
    CHECK((victim == n2 || victim == n4 || victim == n5));
    CHECK(!fixture.world().is_up(victim));
    fixture.run_until(3_s);
    int up = 0;
    for (const NodeId node : {n1, n2, n3, n4, n5}) up += fixture.world().is_up(node);
    CHECK(up == 3);
  }
}

TEST_CASE("a follower is not the leader, and there is none without a leader") {
  FaultFixture leaderless({fault(1_s, Crash{by_role({Role::follower})})});
  leaderless.run_until(2_s);
  CHECK(leaderless.injector.is_waiting());
  std::vector<bool> hit(6);
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    FaultFixture fixture({fault(1_s, Crash{by_role({Role::follower})})}, seed);
    fixture.elect(n2, 1);
    fixture.run_until(1_s);
    hit[crashed_by(fixture.injector.history().front()).front().value] = true;
  }
  CHECK(hit == std::vector<bool>{false, true, false, true, true, true});
}

TEST_CASE("two random parts of a selector choose different nodes") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    FaultFixture fixture({fault(1_s, Crash{by_role({Role::any, Role::any, Role::any})})}, seed);
    fixture.run_until(1_s);
    CHECK(crashed_by(fixture.injector.history().front()).size() == 3);
  }
}

TEST_CASE("a group name selects that group, and the role all selects the first group") {
  FaultFixture fixture(
      {fault(1_s, Pause{group("client")}), fault(1_s, Crash{by_role({Role::all})})});
  fixture.run_until(1_s);
  CHECK(fixture.world().is_paused(c1));
  CHECK(fixture.world().is_up(c1));
  for (const NodeId node : {n1, n2, n3, n4, n5}) CHECK(!fixture.world().is_up(node));
}

TEST_CASE("a fault hits the same nodes whether or not there are faults at other times") {
  const auto victims = [](bool before, std::uint64_t seed) {
    std::vector<Fault> schedule;
    if (before) schedule.push_back(fault(500_ms, Pause{by_role({Role::any})}, 1_ms));
    schedule.push_back(fault(1_s, Crash{by_role({Role::any})}));
    schedule.push_back(fault(1_s, Crash{by_role({Role::any})}));
    FaultFixture fixture(schedule, seed);
    fixture.run_until(2_s);
    Nodes nodes;
    for (const FaultRecord& record : fixture.injector.history()) {
      if (record.fault.action.is<Crash>()) {
        nodes.push_back(crashed_by(record).front());
      }
    }
    return nodes;
  };
  bool differ = false;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CHECK(victims(true, seed) == victims(false, seed));
    differ |= victims(false, seed) != victims(false, seed + 1);
  }
  CHECK(differ);
}

// --- Order, ends and replay ----------------------------------------------------------------------

TEST_CASE("a fault acts before the events of its instant") {
  StubNode::Config ringer;
  ringer.start = [](StubNode&, Step<StubNode>& step) { step.set_timer(Bell::first, 1_s); };
  FaultFixture fixture({fault(1_s, Crash{only({n1})})}, 1, {ringer, ringer, {}, {}, {}, {}});
  fixture.run_until(1_s);
  CHECK(fixture.seen() == "1s n1 crashed 0\n1s n2 fired first\n");
}

TEST_CASE("the world is healed when the last fault has ended") {
  FaultFixture fixture({fault(1_s, Crash{only({n1})}, 1_s),
                        fault(1500_ms, ClockJump{only({n1}), 1_s}),
                        fault(3_s, Isolate{only({n2})}, 2_s)});
  fixture.run_until(2_s);
  CHECK(fixture.injector.healed_at() == std::nullopt);
  fixture.run_until(4_s);
  CHECK(fixture.injector.healed_at() == std::nullopt);
  fixture.run_until(6_s);
  CHECK(fixture.injector.healed_at() == Time{} + 5_s);
  CHECK(FaultFixture({}).injector.healed_at() == Time{});
}

TEST_CASE("a permanent fault prevents healing, unless a restart undoes it") {
  FaultFixture fixture({fault(1_s, Crash{only({n1, n2})}), fault(2_s, Restart{only({n1})}),
                        fault(3_s, Restart{only({n2})})});
  fixture.run_until(2_s);
  CHECK(fixture.injector.healed_at() == std::nullopt);
  fixture.run_until(5_s);
  CHECK(fixture.injector.healed_at() == Time{} + 3_s);

  FaultFixture broken({fault(1_s, Isolate{only({n1})})});
  broken.run_until(10_s);
  CHECK(broken.injector.healed_at() == std::nullopt);
}

TEST_CASE("the recorded schedule reproduces the fingerprint") {
  // Nodes that talk all the time, so that every event out of place would show.
  StubNode::Config talker;
  const auto talk = [](StubNode& self, Step<StubNode>& step) {
    step.send(step.members()[step.choose(step.members().size())], Memo{++self.count});
    step.set_timer(Bell::first, 1_ms, 9_ms);
  };
  talker.start = talk;
  talker.bell = [=](StubNode& self, Bell, Step<StubNode>& step) { talk(self, step); };
  const std::vector<StubNode::Config> talkers(6, talker);
  const std::vector<Fault> schedule{
      fault(100_ms, Crash{by_role({Role::leader})}, 50_ms),
      fault(120_ms, Partition{{by_role({Role::any, Role::any}), by_role({Role::all})}}, 100_ms),
      fault(130_ms, Pause{by_role({Role::leader})}, 20_ms),
      fault(150_ms, Crash{by_role({Role::follower})}, 50_ms),
      fault(150_ms, Isolate{by_role({Role::any})}, 50_ms)};

  // A node is elected in the middle of an instant, by the 300th event.
  const auto run = [&](const std::vector<Fault>& faults) {
    FaultFixture fixture(faults, 9, talkers);
    bool elected = false;
    World& world = fixture.world();
    for (Time pause;
         (pause = std::min(fixture.injector.next_at(), Time{} + 400_ms)) < Time{} + 400_ms;) {
      bool earlier = false;
      while (!earlier && world.step(pause - 1_ns)) {
        if (!elected && world.last_event().value >= 300) {
          fixture.elect(n3, 1);
          elected = true;
        }
        if (fixture.injector.is_waiting()) fixture.injector.act(world);
        earlier = fixture.injector.next_at() < pause;
      }
      if (earlier) continue;
      world.advance(pause);
      fixture.injector.act(world);
    }
    fixture.sim.run_until(400_ms);
    return std::pair(world.fingerprint(), fixture.injector.history());
  };
  const auto first = run(schedule);
  REQUIRE(first.second.size() == 5);
  std::vector<Fault> explicit_schedule;
  for (const FaultRecord& record : first.second) {
    CHECK(record.fired);
    FaultAction action = record.fault.action;
    for_each_selector(action, [](const Selector& selector) {
      for (const Selector::Part& part : selector.parts) CHECK(part.node != NodeId{});
    });
    explicit_schedule.push_back(record.fault);
  }
  const auto again = run(explicit_schedule);
  CHECK(again.first == first.first);
  CHECK(run({schedule.begin() + 1, schedule.end()}).first != first.first);
}

TEST_CASE("a cancelled fault never fires, and the others do") {
  FaultFixture fixture({fault(1_s, Crash{only({n1})}), fault(2_s, Crash{only({n2})}),
                        fault(3_s, Crash{only({n3})})});
  fixture.run_until(1500_ms);
  fixture.injector.cancel(1);
  fixture.run_until(4_s);
  CHECK(!fixture.world().is_up(n1));
  CHECK(fixture.world().is_up(n2));
  CHECK(!fixture.world().is_up(n3));
}

TEST_CASE("a copy of the injector is independent of the original") {
  FaultFixture fixture({fault(1_s, Crash{only({n1})}, 1_s), fault(3_s, Crash{only({n2})})});
  fixture.run_until(1500_ms);
  FaultInjector copy = fixture.injector;
  World fork = fixture.world();
  fixture.run_until(4_s);
  CHECK(copy.history().size() == 1);
  fork.advance(Time{} + 2_s);
  copy.act(fork);
  CHECK(fork.is_up(n1));
  CHECK(copy.next_at() == Time{} + 3_s);
}
