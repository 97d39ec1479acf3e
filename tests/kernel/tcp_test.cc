// The invariants of TCP. linux/ has its times.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include "tests/support/test_world.h"

namespace ballast {
namespace {

using namespace literals;

// Three nodes that send each other a message every few milliseconds, for five seconds. With an
// even seed, some messages are large enough to fill send buffers.
TestWorldSettings chatter(std::uint64_t seed, bool reconnects) {
  const bool has_bulk = seed % 2 == 0;
  StubNode::Config stub;
  stub.start = [](StubNode&, Step<StubNode>& step) { step.set_timer(Bell::first, 1_ms); };
  stub.bell = [=](StubNode&, Bell, Step<StubNode>& step) {
    if (reconnects && step.choose(40) == 0) step.reconnect(step.members()[step.choose(3)]);
    step.broadcast(Memo{});
    if (has_bulk && step.choose(10) == 0) {
      const NodeId next{step.self().value % 3 + 1};
      step.send_padded(next, Memo{}, static_cast<std::uint32_t>(step.choose(6'000'000)));
    }
    if (step.now() < Time{} + 5_s) step.set_timer(Bell::first, 1_ms, 40_ms);
  };
  return {.stubs = {stub, stub, stub},
          .link = {Distribution::uniform({}, 30_ms), {}, {1, 10}, false},
          .seed = seed,
          .ties = Ties::shuffled,
          .nics = {NicSpec{.bandwidth = ByteRate{has_bulk ? 100'000'000U : 20'000U}}},
          .tcp = true};
}

void disturb(TestWorld& test, bool ends_connections) {
  World& world = test.world;
  Stream random(world.seed(), Purpose::nemesis, 0);
  const NodeSet all = NodeSet::first(3);
  const std::uint64_t rate = world.seed() % 2 == 0 ? 4'000'000 : 400;
  const std::vector<LinkCondition> conditions{condition::Loss{{1, 4}, {}}, condition::Clog{},
                                              condition::Reorder{{1, 2}}, condition::Replay{{1, 2}},
                                              condition::Bandwidth{{rate, 1_s}, 2}};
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
    REQUIRE(test.world.tcp().backlog({1}) == 0);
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

// --- Send buffers and the NIC --------------------------------------------------------------------

constexpr std::uint32_t memo_bytes = 16;
constexpr std::uint32_t megabyte = 1'000'000;
constexpr std::uint32_t tcp_wmem = 4 << 20;
// A byte takes 100 ns, and a burst 1 ms.
constexpr NicSpec slow_nic{.bandwidth = ByteRate{80'000'000}};

struct Transfer {
  std::uint32_t to = 0;
  std::uint32_t bytes = 0;
  std::uint32_t writes = 1;
};

// n1 connects to four peers, and writes at 1 s. The links take 1 ms.
TestWorldSettings sending(const std::vector<Transfer>& transfers, NicSpec nic = slow_nic) {
  StubNode::Config sender;
  sender.start = [](StubNode&, Step<StubNode>& step) {
    step.broadcast(Memo{});
    step.set_timer(Bell::first, 1_s);
  };
  sender.bell = [=](StubNode&, Bell, Step<StubNode>& step) {
    for (const Transfer& each : transfers) {
      for (std::uint32_t i = 0; i < each.writes; ++i)
        step.send_padded({each.to}, Memo{}, each.bytes - memo_bytes);
    }
  };
  return {.stubs = {sender, {}, {}, {}, {}}, .nics = {nic}, .tcp = true};
}

// Returns how long each write to the node has taken.
std::vector<Duration> delays_at(const TestWorld& test, std::uint32_t node) {
  std::vector<Duration> delays;
  for (const Occurrence& seen : test.log.all) {
    if (seen.what == OccurrenceKind::received && seen.node.value == node && seen.at > Time{} + 1_s)
      delays.push_back(seen.at - (Time{} + 1_s));
  }
  return delays;
}

TEST_CASE("connections share the NIC as in processor sharing, whatever the sizes of their writes") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    Stream random(seed, Purpose::nemesis, 0);
    std::vector<Transfer> transfers;
    for (std::uint32_t to = 2; to <= 5; ++to) {
      const std::uint32_t bytes = 16U << random.below(18);
      transfers.push_back({to, bytes, 1U << random.below(5)});
    }
    TestWorld test(sending(transfers));
    test.run_until(1_s);
    const Time promised = test.world.tcp().resumes_at(NodeSet::first(5));
    test.run_until(60_s);
    std::int64_t all_bytes = std::int64_t{4} * memo_bytes;
    for (const Transfer& own : transfers) {
      std::int64_t bytes = 0;
      for (const Transfer& other : transfers)
        bytes += std::min(own.bytes * own.writes, other.bytes * other.writes);
      const Duration delay = delays_at(test, own.to).at(own.writes - 1);
      // Each connection may be one burst ahead.
      CHECK(std::abs((delay - 1_ms).ns - 100 * bytes) <= (4_ms).ns);
      CHECK(Time{} + 1_s + delay <= promised);
      all_bytes += std::int64_t{own.bytes} * own.writes;
    }
    CHECK(test.world.machine({1}).usage.nic.total().ns == 100 * all_bytes);
  }
}

TEST_CASE("a connection sends one send buffer in each round trip") {
  TestWorld test(sending({{2, tcp_wmem / 4, 40}}, {}));
  test.run_until(2_s);
  const std::vector<Duration> delays = delays_at(test, 2);
  for (std::uint32_t i = 0; i < 40; ++i) CHECK(delays.at(i) / 1_ms == 1 + 2 * (i / 4));
  CHECK(test.world.counters().retransmitted == 0);
}

TEST_CASE("only the send buffer leaves after a kill or a freeze, and nothing after a power loss") {
  TestWorld test(sending({{2, megabyte, 100}}));
  test.run_until(2'050_ms);  // The NIC has sent 10.5 MB.
  std::size_t expected = (10'500'000 + tcp_wmem) / megabyte;
  SUBCASE("kill") { test.world.crash({1}, {.refuses = true}); }
  SUBCASE("power loss") {
    test.world.crash({1});
    expected = 10;
  }
  SUBCASE("freeze") {
    test.world.pause({1});
    test.run_until(20_s);
    CHECK(delays_at(test, 2).size() == expected);
    SUBCASE("and kill") { test.world.crash({1}, {.refuses = true}); }
    SUBCASE("and thaw") {
      test.world.resume({1});
      expected = 100;
    }
  }
  test.run_until(60_s);
  CHECK(delays_at(test, 2).size() == expected);
  CHECK(test.world.counters().all_dropped() == 100 - expected);
}

TEST_CASE("a large write survives a kill only if its rest is in the send buffer") {
  for (const Duration after : {1'500_ms, 1'600_ms}) {
    TestWorld test(sending({{2, 20 * megabyte}}));
    test.run_until(1_s + after);
    test.world.crash({1}, {.refuses = true});
    test.run_until(9_s);
    CHECK(delays_at(test, 2).empty() == (20'000'000 - after.ns / 100 > tcp_wmem));
  }
}

TEST_CASE("until a node passes a request on, its backlog is the wait for the first of all peers") {
  std::vector<Transfer> transfers;
  for (std::uint32_t behind = 1; behind <= 4; ++behind) {
    transfers.push_back({behind + 1, megabyte, 10});
    TestWorld test(sending(transfers));
    test.run_until(1_s);
    const std::uint64_t rounded = (test.world.tcp().backlog({1}) + megabyte / 2) / megabyte;
    CHECK(rounded == (behind < 4 ? 0 : 10 * behind));
  }
}

}  // namespace
}  // namespace ballast
