// A run is a pure function of its seed, whether repeated, forked, observed or given extra nodes.
#include <doctest/doctest.h>

#include "tests/kernel/allocations.h"
#include "tests/support/print.h"
#include "tests/support/test_world.h"

namespace determinism_test {

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4};
using Steps = Step<StubNode>;

// Nodes that send random messages to random peers at random times, and write random records.
StubNode::Config gossip() {
  StubNode::Config stub;
  const auto speak = [](StubNode& self, Steps& step) {
    step.send(step.members()[step.choose(step.members().size())], Memo{++self.count});
    step.set_timer(Bell::first, 1_ms, 9_ms);
  };
  stub.start = speak;
  stub.bell = [=](StubNode& self, Bell, Steps& step) { speak(self, step); };
  stub.memo = [](StubNode& self, NodeId from, std::uint64_t number, Steps& step) {
    self.count = mix(self.count + number);
    if (step.choose(4) == 0) step.persist(Kept{number});
    if (step.choose(2) == 0) step.observe(Proposed{{number}});
    if (step.choose(3) == 0) step.send(from, Memo{self.count});
  };
  return stub;
}

TestWorldSettings chatter(std::uint64_t seed, Ties ties = Ties::shuffled) {
  return {.stubs = {gossip(), gossip(), gossip(), gossip()},
          .flush = Distribution::uniform({}, 4_ms),
          .link = {Distribution::uniform(100_us, 5_ms), {1, 20}, {1, 20}, false},
          .seed = seed,
          .ties = ties,
          .wanted = 0};
}

// Applies every kind of fault that the world supports.
void upset(TestWorld& sim) {
  World& world = sim.world;
  sim.run_until(50_ms);
  world.crash(n1);
  world.pause(n2);
  sim.run_until(80_ms);
  world.restart(n1);
  world.cut({n1, n3});
  world.jump_clock(n3, -7_ms);
  sim.run_until(120_ms);
  world.resume(n2);
  world.heal_all({n1, n3});
  world.impose(n4, condition::Drift{300'000});
  world.impose(n3, condition::SlowFlush{Distribution::constant(20_ms)});
  sim.run_until(300_ms);
}

void run_until(World& world, Duration end) {
  while (world.step(Time{} + end)) {
  }
  world.advance(Time{} + end);
}

}  // namespace

TEST_CASE("the same seed makes the same run, another seed another one") {
  TestWorld first(chatter(1));
  TestWorld again(chatter(1));
  TestWorld other(chatter(2));
  upset(first);
  upset(other);
  upset(again);
  CHECK(first.world.fingerprint() == again.world.fingerprint());
  CHECK(first.world.counters().events == again.world.counters().events);
  CHECK(first.world.fingerprint() != other.world.fingerprint());
}

TEST_CASE("a copy of the world goes on as the original does, wherever it was made") {
  for (std::int64_t ms = 1; ms < 60; ms += 7) {
    TestWorld sim(chatter(static_cast<std::uint64_t>(ms)));
    sim.world.pause(n2);
    sim.run_until({ms * 1'000'000});
    World fork = sim.world;
    World assigned(99, Ties::fifo);
    assigned = sim.world;
    for (World* world : {&sim.world, &fork, &assigned}) {
      world->resume(n2);
      world->crash(n3);
      run_until(*world, 100_ms);
      world->restart(n3);
      run_until(*world, 200_ms);
    }
    CHECK(fork.fingerprint() == sim.world.fingerprint());
    CHECK(assigned.fingerprint() == sim.world.fingerprint());
    CHECK(fork.bytes_held() == sim.world.bytes_held());
    for (const NodeId node : {n1, n2, n3, n4}) {
      CHECK(fork.process(node).state_digest() == sim.world.process(node).state_digest());
    }
  }
}

TEST_CASE("changes to a copy do not affect the original") {
  TestWorld sim(chatter(1));
  sim.run_until(20_ms);
  TestWorld alone(chatter(1));
  alone.run_until(20_ms);
  World fork = sim.world;
  fork.crash(n1);
  fork.cut({n2, n3});
  fork.jump_clock(n4, 1_s);
  run_until(fork, 200_ms);
  sim.run_until(200_ms);
  alone.run_until(200_ms);
  CHECK(sim.world.fingerprint() == alone.world.fingerprint());
  CHECK(fork.fingerprint() != alone.world.fingerprint());
  CHECK(fork.pools().in_use() > 0);
}

TEST_CASE("an observer changes nothing, and a copy has no observer") {
  TestWorld blind(chatter(1));
  TestWorldSettings watched = chatter(1);
  watched.wanted = all_occurrences;
  TestWorld seen(watched);
  Log states(all_occurrences, true);
  TestWorld told(chatter(1));
  told.world.observe(&states);
  upset(blind);
  upset(seen);
  upset(told);
  CHECK(!seen.log.all.empty());
  CHECK(!states.all.empty());
  CHECK(seen.world.fingerprint() == blind.world.fingerprint());
  CHECK(told.world.fingerprint() == blind.world.fingerprint());
  World fork = seen.world;
  const std::size_t before = seen.log.all.size();
  run_until(fork, 400_ms);
  CHECK(seen.log.all.size() == before);
}

TEST_CASE("unrelated nodes do not affect each other's draws") {
  // n1 and n2 play with each other; n3 and n4 gossip, or do not exist.
  StubNode::Config player;
  player.start = [](StubNode&, Steps& step) {
    if (step.self() == n1) step.send(n2, Memo{1});
    step.set_timer(Bell::first, 1_ms, 3_ms);
  };
  player.memo = [](StubNode&, NodeId from, std::uint64_t number, Steps& step) {
    if (step.choose(2) == 0) step.persist(Kept{number});
    step.send(from, Memo{number + step.choose(10)});
  };
  player.bell = [](StubNode&, Bell, Steps& step) { step.set_timer(Bell::first, 1_ms, 3_ms); };
  const auto fixture = [&](std::vector<StubNode::Config> company) {
    std::vector<StubNode::Config> stubs{player, player};
    for (StubNode::Config& each : company) stubs.push_back(std::move(each));
    TestWorldSettings settings = chatter(5, Ties::fifo);
    settings.link.loss = {};
    settings.stubs = std::move(stubs);
    settings.wanted = mask_of(OccurrenceKind::received) | mask_of(OccurrenceKind::fired) |
                      mask_of(OccurrenceKind::flushed);
    TestWorld sim(std::move(settings));
    sim.run_until(200_ms);
    std::vector<std::pair<Time, NodeId>> of_players;
    for (const Occurrence& seen : sim.log.all) {
      if (seen.node <= n2 && seen.peer <= n2) of_players.emplace_back(seen.at, seen.node);
    }
    return of_players;
  };
  StubNode::Config whisper = gossip();
  const auto speak = [](StubNode& self, Steps& step) {
    step.send(step.self() == n3 ? n4 : n3, Memo{++self.count});
    step.set_timer(Bell::first, 1_ms, 9_ms);
  };
  whisper.start = speak;
  whisper.bell = [=](StubNode& self, Bell, Steps& step) { speak(self, step); };
  const auto alone = fixture({});
  CHECK(alone.size() > 100);
  CHECK(fixture({{}, {}}) == alone);
  CHECK(fixture({whisper, whisper}) == alone);
}

TEST_CASE("a second link profile that equals the first changes nothing") {
  TestWorld plain(chatter(3));
  TestWorldSettings settings = chatter(3);
  TestWorld split(settings);
  Network network(3, 4, settings.link);
  network.change_profiles({n1, n2}, {settings.link.latency});
  network.change_profiles({n3, n1}, {settings.link.latency});
  // Build the same world again, with the second profile in use from the start.
  World world(3, Ties::shuffled);
  for (std::uint32_t i = 1; i <= 4; ++i) {
    NodeSettings node;
    node.name = to_text(NodeId{i});
    node.disk.flush = settings.flush;
    world.add_node(std::move(node), std::make_unique<Hosted<StubNode>>(gossip()));
  }
  world.set_members({n1, n2, n3, n4}, {n1, n2, n3, n4});
  world.set_network(network);
  world.boot();
  run_until(world, 100_ms);
  plain.run_until(100_ms);
  CHECK(world.fingerprint() == plain.world.fingerprint());
}

TEST_CASE("shuffled ties change the order at one instant, by the seed, and nothing else") {
  // n1 to n8 all write to n9 at once, over links of equal delay.
  StubNode::Config caller;
  caller.start = [](StubNode&, Steps& step) { step.send({9}, Memo{step.self().value}); };
  const auto order = [&](Ties ties, std::uint64_t seed) {
    std::vector<StubNode::Config> stubs(8, caller);
    stubs.emplace_back();
    TestWorld sim(
        {.stubs = stubs, .seed = seed, .ties = ties, .wanted = mask_of(OccurrenceKind::received)});
    sim.run_until(5_ms);
    std::vector<NodeId> senders;
    for (const Occurrence& seen : sim.log.all) senders.push_back(seen.peer);
    return senders;
  };
  const auto fifo = order(Ties::fifo, 1);
  CHECK(fifo.size() == 8);
  CHECK(std::is_sorted(fifo.begin(), fifo.end()));
  CHECK(order(Ties::fifo, 2) == fifo);
  const auto shuffled = order(Ties::shuffled, 1);
  CHECK(shuffled == order(Ties::shuffled, 1));
  CHECK(shuffled != order(Ties::shuffled, 2));
  CHECK(shuffled != fifo);
  auto sorted = shuffled;
  std::sort(sorted.begin(), sorted.end());
  CHECK(sorted == fifo);
}

TEST_CASE("a fifo link keeps its order under shuffled ties, and so do the flushes of a disk") {
  StubNode::Config sender;
  sender.start = [](StubNode&, Steps& step) {
    step.set_timer(Bell::first, 1_ms);
    step.persist(Kept{1});
  };
  sender.bell = [](StubNode& self, Bell, Steps& step) {
    for (int i = 0; i < 5; ++i) step.send(n2, Memo{++self.count});
    step.set_timer(Bell::first, 1_ms);
  };
  StubNode::Config receiver;
  receiver.memo = [](StubNode& self, NodeId, std::uint64_t number, Steps&) {
    CHECK(number == self.count + 1);
    self.count = number;
  };
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    // The messages of the first 50 ms wait for one flush and leave at the same instant.
    TestWorld sim({.stubs = {sender, receiver},
                   .flush = Distribution::constant(50_ms),
                   .link = {Distribution::constant(1_ms), {}, {}, true},
                   .seed = seed,
                   .ties = Ties::shuffled,
                   .wanted = 0});
    sim.run_until(100_ms + 500_us);
    CHECK(sim.stub(n2).count == 5 * 99);
  }
}

TEST_CASE("the fingerprint depends on the seed, the event order, the messages and the records") {
  const auto run = [](std::uint64_t said, std::uint64_t written, std::uint64_t stated, Duration at,
                      Duration pause) {
    StubNode::Config stub;
    stub.start = [=](StubNode&, Steps& step) { step.set_timer(Bell::first, at); };
    stub.bell = [=](StubNode&, Bell, Steps& step) {
      step.send(n2, Memo{said});
      step.persist(Kept{written});
      step.observe(Proposed{{stated}});
    };
    TestWorld sim({.stubs = {stub, {}}, .wanted = 0});
    sim.run_until(pause);
    sim.world.pause(n2);
    sim.run_until(20_ms);
    return sim.world.fingerprint();
  };
  const std::uint64_t base = run(1, 1, 1, 5_ms, 10_ms);
  CHECK(run(1, 1, 1, 5_ms, 10_ms) == base);
  CHECK(run(2, 1, 1, 5_ms, 10_ms) != base);
  CHECK(run(1, 2, 1, 5_ms, 10_ms) != base);
  CHECK(run(1, 1, 2, 5_ms, 10_ms) != base);
  CHECK(run(1, 1, 1, 5_ms + 1_ns, 10_ms) != base);
  CHECK(run(1, 1, 1, 5_ms, 10_ms + 1_ns) != base);
}

TEST_CASE("a warm world allocates nothing per event") {
  StubNode::Config stub;
  stub.start = [](StubNode&, Steps& step) {
    step.broadcast(Memo{1});
    step.set_timer(Bell::first, 1_ms, 2_ms);
  };
  stub.memo = [](StubNode&, NodeId from, std::uint64_t number, Steps& step) {
    step.observe(Proposed{{number}});
    step.send(from, Memo{number + 1});
    step.set_timer(Bell::second, 10_ms, 20_ms);
  };
  stub.bell = [](StubNode&, Bell, Steps& step) { step.set_timer(Bell::first, 1_ms, 2_ms); };
  TestWorld sim({.stubs = {stub, stub, stub, stub, stub},
                 .link = {Distribution::uniform(100_us, 900_us), {}, {}, false},
                 .wanted = 0});
  sim.run_until(500_ms);
  const std::uint64_t events = sim.world.counters().events;
  const std::uint64_t before = allocations();
  sim.run_until(2_s);
  CHECK(sim.world.counters().events - events > 50'000);
  CHECK(allocations() - before == 0);
}

TEST_CASE("a warm world that writes allocates for its journals alone") {
  StubNode::Config stub;
  stub.start = [](StubNode&, Steps& step) { step.set_timer(Bell::first, 10_us); };
  stub.bell = [](StubNode& self, Bell, Steps& step) {
    if (++self.count % 4 == 0) step.persist(Kept{self.count});
    step.observe(Proposed{{self.count}});
    step.send(n1, Memo{self.count});
    step.set_timer(Bell::first, 10_us);
  };
  TestWorld sim({.stubs = {stub, stub}, .flush = Distribution::constant(30_us), .wanted = 0});
  sim.run_until(500_ms);
  const std::uint64_t events = sim.world.counters().events;
  const std::uint64_t before = allocations();
  sim.run_until(2_s);
  CHECK(sim.world.counters().events - events > 100'000);
  // Two journals fill nine pages of two blocks each, and their lists of pages grow fourfold.
  CHECK(allocations() - before <= 2 * (9 * 2 + 2));
}

}  // namespace determinism_test
