// The rules of the directory and of the server, on the bench. A test that names a mutant runs the
// same steps on the correct node and on that mutant.
#include <doctest/doctest.h>

#include <cstdint>
#include <initializer_list>
#include <vector>

#include "algorithms/placement/directory.h"
#include "algorithms/placement/facts.h"
#include "algorithms/placement/server.h"
#include "tests/support/bench.h"

namespace placement_rules_test {

using namespace ballast;
using namespace ballast::placement;

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};
constexpr NodeId directory{10};
constexpr NodeId client{20};

// --- The directory ------------------------------------------------------------------------------

DirectoryConfig one_shard(std::uint32_t replicas, DirectoryBug bug = {}) {
  DirectoryConfig config;
  config.shards = 1;
  config.replicas = replicas;
  config.placement = Scheme::rendezvous;
  config.bug = bug;
  config.nodes = {directory};
  return config;
}

// Each server has a machine of its own.
std::vector<Location> in_zones(std::initializer_list<std::uint32_t> zones) {
  std::vector<Location> locations;
  for (const std::uint32_t zone : zones) {
    locations.push_back({zone, static_cast<std::uint32_t>(locations.size())});
  }
  return locations;
}

// A directory that has made its first map. The test plays the servers n1, n2 and so on.
struct DirectoryBench : Bench<Directory> {
  DirectoryBench(const DirectoryConfig& config, const std::vector<Location>& where)
      : Bench(directory, {directory}, with_servers(config, where.size())), locations(where) {
    start();
    hear_all_but({});
  }
  static DirectoryConfig with_servers(DirectoryConfig config, std::size_t count) {
    for (std::uint32_t i = 1; i <= count; ++i) config.servers.push_back({i});
    return config;
  }

  Location location(NodeId server) const { return locations.at(server.value - 1); }
  void hear(NodeId server) { receive(server, Heartbeat{{1}, location(server), {}}); }
  void hear_all_but(NodeId silent) {
    for (NodeId server = n1; server.value <= locations.size(); ++server.value) {
      if (server != silent) hear(server);
    }
  }
  // The server is silent until the directory marks it down.
  void lose(NodeId server) {
    for (int interval = 0; interval < 10 && state().down.empty(); ++interval) {
      set_clock(now += DirectoryConfig{}.detector.interval);
      hear_all_but(server);
      fire(Timer::check_servers);
    }
    REQUIRE(state().down == std::vector{server});
  }
  void administer(Administration what, NodeId server) {
    ask({{client, 1, 1}, {Operation::administer, static_cast<std::uint64_t>(what), server.value}});
  }
  void finish_moves() {
    for (int round = 0; round < 20 && state().moves > 0; ++round) {
      for (const Shard& each : shards()) {
        if (each.learner) receive(each.primary(), CopyDone{each.first, each.epoch});
      }
    }
    REQUIRE(state().moves == 0);
  }

  // The map that the journal holds.
  std::vector<Shard> shards() const {
    ShardMap map;
    for (const Record& record : journal()) {
      for (const Edit& edit : std::get<JournalCall>(record).edits) {
        for (const Shard& each : edit.shards) map.put(each);
      }
    }
    return map.shards();
  }
  Shard shard() const { return shards().at(0); }
  int shards_on(NodeId server) const {
    int count = 0;
    for (const Shard& each : shards()) count += each.replicas.contains(server);
    return count;
  }

  std::vector<Location> locations;
  Time now;
};

TEST_CASE("directory: the replicas of a shard are on different machines") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryConfig config = one_shard(2, {mutant ? "machines_ignored" : "none"});
    config.shards = 16;
    const DirectoryBench node(config, {{1, 1}, {1, 1}, {1, 2}, {1, 2}});
    REQUIRE(node.shards().size() == 16);
    bool shared = false;
    for (const Shard& shard : node.shards()) {
      const NodeId second = shard.replicas.without(shard.primary()).front();
      shared |= node.location(shard.primary()) == node.location(second);
    }
    CHECK(shared == mutant);
  }
}

TEST_CASE("directory: a server of a small zone is filled beyond the average of the cluster") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryConfig config = one_shard(2, {mutant ? "quota_ignores_zones" : "none"});
    config.shards = 12;
    config.placement = Scheme::least_loaded;
    DirectoryBench node(config, in_zones({1, 1, 2, 2, 2, 2}));
    node.lose(n1);
    node.finish_moves();
    REQUIRE(node.shards_on(n2) == 12);
    node.hear(n1);
    node.finish_moves();
    CHECK(node.shards_on(n1) == (mutant ? 4 : 6));
    CHECK(node.shards_on(n2) == (mutant ? 8 : 6));
  }
}

TEST_CASE("directory: replicas that share a zone part when another zone returns") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryBench node(one_shard(2, {mutant ? "spread_never_repaired" : "none"}),
                        in_zones({1, 1, 2}));
    node.lose(n3);
    node.finish_moves();
    REQUIRE(node.shard().replicas.size() == 2);
    node.hear(n3);
    CHECK(node.shard().learner == (mutant ? NodeId{} : n3));
  }
}

TEST_CASE("directory: a server that restarts in another zone counts in that zone") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryBench node(one_shard(2, {mutant ? "location_cached" : "none"}), in_zones({1, 2, 2}));
    const NodeId moved = node.shard().replicas.without(n1).front();
    const NodeId left_in_zone_2 = moved == n2 ? n3 : n2;
    node.receive(moved, Heartbeat{Incarnation{2}, {.zone = 1, .machine = 7}, {}});
    CHECK(node.shard().learner == (mutant ? NodeId{} : left_in_zone_2));
  }
}

TEST_CASE("directory: a second recovery of a server leaves its former shards alone") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryBench node(one_shard(2, {mutant ? "recovered_twice" : "none"}), in_zones({1, 1, 1}));
    const NodeId lost = node.shard().primary();
    node.lose(lost);
    node.finish_moves();
    REQUIRE(node.shard().replicas.size() == 2);
    node.administer(Administration::remove, lost);
    CHECK(node.shard().replicas.size() == (mutant ? 1 : 2));
  }
}

TEST_CASE("directory: a crash during a split leaves no key without a shard") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryConfig config = one_shard(1, {mutant ? "split_not_atomic" : "none"});
    config.sharding = Sharding::range;
    DirectoryBench node(config, in_zones({1}));
    const std::size_t before = node.journal().size();
    node.receive(n1, ShardLoad{.shard = {}, .epoch = node.shard().epoch, .split_at = {50}});
    node.crash_and_recover(before + 1);
    CHECK(node.state().shards == (mutant ? 1 : 2));
    CHECK(node.shards().back().last == (mutant ? Token{49} : last_token));
  }
}

TEST_CASE("directory: least_loaded weighs a shard by its requests") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryConfig config = one_shard(1, {mutant ? "balanced_by_count" : "none"});
    config.shards = 4;
    config.placement = Scheme::least_loaded;
    DirectoryBench node(config, in_zones({1, 1}));
    const Shard busy = node.shard();
    REQUIRE(node.shards_on(busy.primary()) == 2);
    node.receive(busy.primary(), ShardLoad{busy.first, busy.epoch, 100, {}});
    node.finish_moves();
    CHECK(node.shards_on(node.shard().primary()) == (mutant ? 2 : 1));
  }
}

TEST_CASE("directory: a replica stays until the learner has its copy") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryBench node(one_shard(2, {mutant ? "removed_before_copied" : "none"}),
                        in_zones({1, 1, 1}));
    const NodeId drained = node.shard().replicas.without(node.shard().primary()).front();
    node.administer(Administration::remove, drained);
    REQUIRE(node.state().moves == 1);
    CHECK(node.shard().replicas.contains(drained) == !mutant);
    node.finish_moves();
    CHECK_FALSE(node.shard().replicas.contains(drained));
  }
}

TEST_CASE("directory: a move goes to the server that the plan names") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryBench node(one_shard(2, {mutant ? "move_ignores_plan" : "none"}),
                        in_zones({1, 1, 2, 2, 2}));
    // The plan replaces the replica in zone 1 with the other server of that zone.
    node.administer(Administration::remove, node.shard().is_on(n1) ? n1 : n2);
    CHECK(node.location(node.shard().learner).zone == (mutant ? 2 : 1));
  }
}

TEST_CASE("directory: a new holder of the lock continues the most recent log of a majority") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    DirectoryConfig config = one_shard(1, {mutant ? "lock_trusted" : "none"});
    config.nodes = {directory, directory.next(), directory.next().next()};
    config.servers = {n1};
    config.lock = "agent";
    config.lock_clients = {n2};
    Bench<Directory> node(directory, config.nodes, config);
    const RequestId acquire = node.start().forward.at(0).request.id;
    const auto fence = node.answer(n2, {acquire, {Outcome::ok, 2, {}}}).message<JournalCall>();
    JournalCall fenced = node.receive(directory, fence).message<JournalCall>();
    node.receive(directory, fenced);
    CHECK(node.state().active == mutant);
    // The previous holder has written a map that this node lacks.
    fenced.edits = {Edit{.shards = {Shard{{}, last_token, Epoch{1}, Replicas().with(n1)}}}};
    fenced.written = {1, directory.next()};
    node.receive(directory.next(), fenced);
    CHECK(node.state().active);
    CHECK(node.state().shards == (mutant ? 0 : 1));
  }
}

TEST_CASE("directory: max_moves limits the shards that are copied at the same time") {
  for (const std::uint32_t limit : {1u, 3u}) {
    CAPTURE(limit);
    DirectoryConfig config = one_shard(1);
    config.shards = 16;
    config.spares = 1;
    config.placement = Scheme::least_loaded;
    config.max_moves = limit;
    DirectoryBench node(config, in_zones({1, 1}));
    node.administer(Administration::add_voter, n2);
    CHECK(node.state().moves == limit);
    node.finish_moves();
    CHECK(node.shards_on(n2) == 8);
  }
}

// --- The server ---------------------------------------------------------------------------------

ServerConfig server_config(ServerBug bug = {}) {
  ServerConfig config;
  config.bug = bug;
  config.directories = {directory};
  config.first_server = n1;
  config.cluster.sharding = Sharding::range;
  return config;
}

// The server n1. It begins as the only replica of the only shard.
struct ServerBench : Bench<Server> {
  explicit ServerBench(const ServerConfig& config) : Bench(n1, {n1, n2, n3}, config) {
    start();
    place(Replicas().with(n1));
  }
  // Begins a new epoch of the shard.
  Result place(Replicas replicas, NodeId learner = {}) {
    const Epoch known = state().epoch;
    return receive(directory,
                   MapUpdate{known, {Shard{{}, last_token, known.next(), replicas, learner}}});
  }
  Result read(std::uint64_t key) { return ask({{client, 1, ++sequence}, {Operation::read, key}}); }
  Result write(std::uint64_t key) {
    return ask({{client, 1, ++sequence}, {Operation::write, key, 5}});
  }

  std::uint64_t sequence = 0;
};

TEST_CASE("server: after a split, the parent's primary routes the keys that it has lost") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ServerBench node(server_config({mutant ? "parent_serves_after_split" : "none"}));
    const Shard left{{0}, {49}, Epoch{2}, Replicas().with(n1)};
    const Shard right{{50}, last_token, Epoch{3}, Replicas().with(n2)};
    node.receive(directory, MapUpdate{Epoch{1}, {left, right}});
    const auto step = node.write(70);
    CHECK((step.message_to<Route>(n2) != nullptr) == !mutant);
    CHECK(step.replies.size() == (mutant ? 1 : 0));
  }
}

TEST_CASE("server: the primary answers a read only when all replicas have confirmed its epoch") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ServerBench node(server_config({mutant ? "local_reads" : "none"}));
    node.place(Replicas().with(n1).with(n2).with(n3));
    const auto step = node.read(7);
    CHECK(step.replies.size() == (mutant ? 1 : 0));
    if (mutant) continue;
    const Ack ack{step.message<Replicate>().call};
    CHECK(node.receive(n2, ack).replies.empty());
    CHECK(node.receive(n3, ack).replies.size() == 1);
  }
}

TEST_CASE("server: a write during a move waits for the learner") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ServerBench node(server_config({mutant ? "learner_misses_writes" : "none"}));
    REQUIRE(node.place(Replicas().with(n1), n2).message<Copy>().last);
    const auto step = node.write(7);
    CHECK((step.message_to<Replicate>(n2) != nullptr) == !mutant);
    CHECK(step.replies.size() == (mutant ? 1 : 0));
  }
}

TEST_CASE("server: a copy carries the receipts of its rows") {
  for (const bool mutant : {false, true}) {
    CAPTURE(mutant);
    ServerBench node(server_config({mutant ? "receipts_not_copied" : "none"}));
    node.write(7);
    const Row row = node.place(Replicas().with(n1), n2).message<Copy>().rows.at(0);
    CHECK(row.value == 5);
    CHECK(row.receipts.size() == (mutant ? 0 : 1));
  }
}

TEST_CASE("server: copy_batch is the number of rows that a move copies per round trip") {
  const auto batches = [](std::uint32_t copy_batch) {
    ServerConfig config = server_config();
    config.copy_batch = copy_batch;
    ServerBench node(config);
    for (std::uint64_t key = 0; key < 5; ++key) node.write(key);
    std::vector<std::size_t> sizes;
    auto step = node.place(Replicas().with(n1), n2);
    while (step.messages<Copy>() == 1 && sizes.size() < 10) {
      sizes.push_back(step.message<Copy>().rows.size());
      step = node.receive(n2, Ack{step.message<Copy>().call});
    }
    CHECK(step.messages<CopyDone>() == 1);
    return sizes;
  };
  CHECK(batches(2) == std::vector<std::size_t>{2, 2, 1});
  CHECK(batches(5) == std::vector<std::size_t>{5});
}

TEST_CASE("server: a learner counts 1,000 bytes for each row that it receives") {
  ServerBench node(server_config());
  node.place(Replicas().with(n2), n1);
  const std::vector<Row> rows{{1, 5, Epoch{1}, 1, {}}, {2, 5, Epoch{1}, 1, {}}};
  const auto step = node.receive(n2, Copy{{}, {}, node.state().epoch, rows, true});
  CHECK(step.fact<ShardCopied>().bytes == 2'000);
}

}  // namespace placement_rules_test
