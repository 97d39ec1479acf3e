// The invariants of TCP. linux/ has its times.
#include <doctest/doctest.h>

#include <map>

#include "tests/support/test_world.h"

namespace ballast {
namespace {

using namespace literals;

// Three nodes that send each other a message every few milliseconds, for five seconds.
TestWorldSettings chatter(std::uint64_t seed, bool reconnects) {
  StubNode::Config stub;
  stub.start = [](StubNode&, Step<StubNode>& step) { step.set_timer(Bell::first, 1_ms); };
  stub.bell = [=](StubNode&, Bell, Step<StubNode>& step) {
    if (reconnects && step.choose(40) == 0) step.reconnect(step.members()[step.choose(3)]);
    step.broadcast(Memo{});
    if (step.now() < Time{} + 5_s) step.set_timer(Bell::first, 1_ms, 40_ms);
  };
  return {.stubs = {stub, stub, stub},
          .link = {Distribution::uniform({}, 30_ms), {}, {1, 10}, false},
          .seed = seed,
          .ties = Ties::shuffled,
          .nics = {NicSpec{.bandwidth = ByteRate{20'000}}},
          .tcp = true};
}

void disturb(TestWorld& test, bool ends_connections) {
  World& world = test.world;
  Stream random(world.seed(), Purpose::nemesis, 0);
  const NodeSet all = NodeSet::first(3);
  const std::vector<LinkCondition> conditions{condition::Loss{{1, 4}, {}}, condition::Clog{},
                                              condition::Reorder{{1, 2}}, condition::Replay{{1, 2}},
                                              condition::Bandwidth{{400, 1_s}, 2}};
  for (Duration at; at < 5_s; at += 100_ms) {
    test.run_until(at);
    const NodeId node{static_cast<std::uint32_t>(1 + random.below(3))};
    const std::uint64_t kind = random.below(ends_connections ? 12 : 9);
    if (kind == 0) world.cut({node, all});
    if (kind == 1 || kind == 2) world.impose({all, node}, conditions[random.below(5)]);
    if (kind == 3 || kind == 4) world.heal_all({all, all});
    if (kind == 5 && !world.is_paused(node)) world.pause(node);
    if (kind >= 6 && kind <= 8) world.is_up(node) ? world.resume(node) : world.restart(node);
    if (kind == 9 || kind == 10) world.crash(node, {.refuses = kind == 9});
    if (kind == 11) world.reset_connections({node, all}, /*all=*/false);
  }
  world.heal_all({all, all});
  for (const NodeId node : all.nodes()) world.resume(node);
  test.run_until(500_s);
}

TEST_CASE("TCP delivers every message once and in order, whatever the links do") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    CAPTURE(seed);
    TestWorld test(chatter(seed, false));
    disturb(test, false);
    std::map<std::pair<NodeId, NodeId>, std::vector<std::uint64_t>> sent, received;
    for (const Occurrence& seen : test.log.all) {
      if (seen.what == OccurrenceKind::sent) sent[{seen.node, seen.peer}].push_back(seen.message);
      if (seen.what == OccurrenceKind::received)
        received[{seen.peer, seen.node}].push_back(seen.message);
    }
    CHECK(sent.size() == 6);
    REQUIRE((sent == received));
  }
}

TEST_CASE("when connections end, each message is delivered or dropped, and nothing is left") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    TestWorld test(chatter(seed, true));
    disturb(test, true);
    const Counters& counters = test.world.counters();
    REQUIRE(counters.sent == counters.received + counters.all_dropped());
    REQUIRE(test.world.pools().in_use() == 0);
    for (const NodeId node : NodeSet::first(3).nodes()) test.world.crash(node);
    REQUIRE(test.world.tcp().bytes_held() == 0);
  }
}

TEST_CASE("a copy of a world takes its connections along") {
  TestWorld test(chatter(1, true));
  test.world.impose({NodeSet::first(3), NodeSet::first(3)}, condition::Loss{{1, 5}, {}});
  test.run_until(2_s);
  World copy = test.world;
  test.run_until(9_s);
  while (copy.step(Time{} + 9_s)) {
  }
  CHECK(copy.fingerprint() == test.world.fingerprint());
}

TEST_CASE("the machine of a killed process retransmits, until it loses power") {
  for (const bool loses_power : {false, true}) {
    StubNode::Config sender;
    sender.start = [](StubNode&, Step<StubNode>& step) {
      step.broadcast(Memo{1});
      step.set_timer(Bell::first, 100_ms);
    };
    sender.bell = [](StubNode&, Bell, Step<StubNode>& step) { step.broadcast(Memo{2}); };
    TestWorld test(
        {.stubs = {sender, {}}, .wanted = mask_of(OccurrenceKind::received), .tcp = true});
    test.run_until(50_ms);
    CHECK(test.seen() == "3ms n2 received 1 from n1\n");
    const LinkFaultId cut = test.world.cut({NodeId{1}, NodeId{2}});
    test.run_until(150_ms);
    test.world.crash({1}, {.refuses = true});
    test.world.lift(cut);
    if (loses_power) test.world.crash({1});
    test.run_until(1_s);
    CHECK(test.seen() == (loses_power ? "" : "311ms n2 received 2 from n1\n"));
  }
}

}  // namespace
}  // namespace ballast
