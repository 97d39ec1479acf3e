// Each partition shape cuts exactly the expected links, and is recorded explicitly.
#include <doctest/doctest.h>

#include <set>

#include "tests/fault/fixture.h"
#include "tests/support/print.h"

using namespace ballast;

namespace {

// For each server, the servers that it reaches, including itself.
std::vector<std::set<std::uint32_t>> seen_by(const World& world, std::uint32_t nodes) {
  std::vector<std::set<std::uint32_t>> sees(nodes + 1);
  for (std::uint32_t a = 1; a <= nodes; ++a) {
    for (std::uint32_t b = 1; b <= nodes; ++b) {
      if (a == b || !world.network().is_cut({a}, {b})) sees[a].insert(b);
    }
  }
  return sees;
}

// The shape among `nodes` servers, without clients.
struct Partitioned {
  explicit Partitioned(FaultAction action, std::uint32_t nodes, std::uint64_t seed = 1,
                       std::optional<NodeId> leader = {})
      : sim({.stubs = std::vector<StubNode::Config>(nodes), .seed = seed}),
        injector({fault(1_s, std::move(action))}, {{"server", all(nodes)}}, seed) {
    sim.world.advance(Time{} + 1_s);
    const Fact fact = Elected{{1}};
    if (leader) injector.hear({&fact, {}, {}, {}, *leader, {1}});
    injector.act(sim.world);
  }
  static Nodes all(std::uint32_t nodes) {
    Nodes numbers;
    for (std::uint32_t i = 1; i <= nodes; ++i) numbers.push_back({i});
    return numbers;
  }
  std::vector<std::set<std::uint32_t>> sees() const {
    return seen_by(sim.world, sim.world.node_count());
  }
  // How many others each reaches, the most connected first.
  std::vector<std::size_t> degrees() const {
    std::vector<std::size_t> counts;
    const auto all_seen = sees();
    for (std::size_t i = 1; i < all_seen.size(); ++i) counts.push_back(all_seen[i].size() - 1);
    std::sort(counts.rbegin(), counts.rend());
    return counts;
  }

  TestWorld sim;
  FaultInjector injector;
};

using Degrees = std::vector<std::size_t>;

}  // namespace

TEST_CASE("links_only cuts what it does not keep, among its nodes and no others") {
  FaultFixture fixture({fault(1_s, LinksOnly{{only({n1, n2, n3}), only({n3, n4})}}, 1_s),
                        fault(3_s, LinksOnly{{only({n1, n2})}, only({n1, n2, n3})}, 1_s)});
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1-4 1-5 2-4 2-5 3-5 4-5");  // the client keeps its links
  fixture.run_until(2_s);
  CHECK(fixture.cuts().empty());
  fixture.run_until(3_s);
  CHECK(fixture.cuts() == "1-3 2-3");
  fixture.run_until(4_s);
  CHECK(fixture.cuts().empty());
  CHECK(fixture.injector.healed_at() == Time{} + 4_s);
}

TEST_CASE("deaf nodes can only send and mute nodes can only receive, also with clients") {
  FaultFixture fixture({fault(1_s, DropInbound{only({n2})}, 1_s),
                        fault(3_s, DropOutbound{by_role({Role::leader})}, 1_s)});
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1>2 2<3 2<4 2<5 2<6");
  fixture.elect(n4, 1);
  fixture.run_until(3_s);
  CHECK(fixture.cuts() == "1<4 2<4 3<4 4>5 4>6");
  fixture.run_until(4_s);
  CHECK(fixture.cuts().empty());
}

TEST_CASE("in a majorities-ring each node sees a bare majority, and no two the same") {
  for (std::uint32_t nodes = 3; nodes <= 100; nodes += nodes < 13 ? 1 : 17) {
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      CAPTURE(nodes);
      const Partitioned partitioned(MajoritiesRing{}, nodes, seed);
      const auto sees = partitioned.sees();
      std::set<std::set<std::uint32_t>> different;
      std::size_t larger = 0;
      for (std::uint32_t i = 1; i <= nodes; ++i) {
        CHECK(sees[i].size() >= nodes / 2 + 1);
        larger += sees[i].size() > nodes / 2 + 1;
        different.insert(sees[i]);
      }
      // Where the number of neighbours and that of nodes are both odd one node has one more.
      CHECK(larger == (nodes % 4 == 3 ? 1 : 0));
      CHECK(different.size() == nodes);
    }
  }
}

TEST_CASE("in a ring of five each node reaches two neighbours, in a random order") {
  std::set<std::string> orders;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const Partitioned partitioned(MajoritiesRing{}, 5, seed);
    CHECK(partitioned.degrees() == Degrees{2, 2, 2, 2, 2});
    orders.insert(to_json(partitioned.injector.history().front().fault));
  }
  CHECK(orders.size() > 5);  // of twelve
}

TEST_CASE("a chain is a path through all nodes") {
  const Partitioned partitioned(Chain{}, 6);
  CHECK(partitioned.degrees() == Degrees{2, 2, 2, 2, 1, 1});
  // A path, not a ring and a pair: from one end everybody can be reached.
  const auto sees = partitioned.sees();
  std::set<std::uint32_t> reached{1};
  for (int round = 0; round < 6; ++round) {
    for (const std::uint32_t node : std::set<std::uint32_t>(reached)) {
      reached.insert(sees[node].begin(), sees[node].end());
    }
  }
  CHECK(reached.size() == 6);
}

TEST_CASE("in a star all reach one follower and nobody else; the middle can be named") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Partitioned partitioned(Star{}, 5, seed, n3);
    CHECK(partitioned.degrees() == Degrees{4, 1, 1, 1, 1});
    CHECK(partitioned.sees()[3].size() == 2);  // the leader is not in the middle
  }
  const Partitioned named(Star{by_role({Role::leader})}, 5, 1, n3);
  CHECK(named.sees()[3].size() == 5);
}

TEST_CASE(
    "in a constrained election the leader reaches nobody, and the node with the shortest log all "
    "others") {
  Partitioned partitioned(ConstrainedElection{}, 5, 1, n3);
  CHECK(partitioned.degrees() == Degrees{3, 1, 1, 1, 0});
  CHECK(partitioned.sees()[3].size() == 1);
  const Partitioned named(ConstrainedElection{only({n5})}, 5, 1, n3);
  CHECK(named.sees()[5].size() == 4);
  // According to the facts, n4 has the shortest log.
  FaultFixture fixture({fault(1_s, ConstrainedElection{})});
  fixture.elect(n1, 1);
  for (const NodeId node : {n1, n2, n3, n5}) {
    const Fact fact = Appended{{1}, {7}, {}};
    fixture.injector.hear({&fact, {}, {}, {}, node, {1}});
  }
  fixture.run_until(1_s);
  CHECK(fixture.cuts() == "1-2 1-3 1-4 1-5 2-3 2-5 3-5");
}

TEST_CASE("old_leader_bridge links the leader to one node of a majority and isolates the fifth") {
  const Partitioned partitioned(OldLeaderBridge{}, 5, 1, n2);
  CHECK(partitioned.degrees() == Degrees{3, 2, 2, 1, 0});
  CHECK(partitioned.sees()[2].size() == 2);
  const Partitioned three(OldLeaderBridge{}, 3, 1, n2);
  CHECK(three.degrees() == Degrees{2, 1, 1});
}

TEST_CASE("two_leaf attaches two leaves to a triangle, one of them to the leader") {
  const Partitioned partitioned(TwoLeaf{}, 5, 1, n1);
  CHECK(partitioned.degrees() == Degrees{3, 3, 2, 1, 1});
  CHECK(partitioned.sees()[1].size() == 4);
}

TEST_CASE("shapes around the leader wait for one, and are not drawn before") {
  for (const FaultAction& action : {FaultAction(TwoLeaf{}), FaultAction(OldLeaderBridge{}),
                                    FaultAction(ConstrainedElection{}), FaultAction(Star{})}) {
    FaultFixture fixture({fault(1_s, action)});
    fixture.run_until(2_s);
    CHECK(fixture.injector.is_waiting());
    fixture.elect(n2, 1);
    fixture.run_until(2_s);
    CHECK(!fixture.injector.is_waiting());
    CHECK(!fixture.cuts().empty());
  }
}

// --- Splits --------------------------------------------------------------------------------------

namespace {

// The sizes of the parts, in order, and the first part.
std::vector<std::size_t> sizes_of(const Partitioned& partitioned) {
  std::vector<std::size_t> sizes;
  const auto& partition = partitioned.injector.history().front().fault.action.get<Partition>();
  for (const Selector& group : partition.groups) sizes.push_back(group.parts.size());
  return sizes;
}

Split split(Sizes sizes, std::uint32_t into = 2, std::optional<Selector> with = {}) {
  Split s;
  s.sizes = sizes;
  s.into = into;
  s.with = std::move(with);
  return s;
}

}  // namespace

TEST_CASE("the parts of a split have the configured sizes") {
  using Counts = std::vector<std::size_t>;
  CHECK(sizes_of(Partitioned(split(Sizes::halves), 5)) == Counts{2, 3});
  CHECK(sizes_of(Partitioned(split(Sizes::halves, 3), 7)) == Counts{2, 3, 2});
  CHECK(sizes_of(Partitioned(split(Sizes::minority), 5)) == Counts{2, 3});
  CHECK(sizes_of(Partitioned(split(Sizes::minority), 6)) == Counts{2, 4});
  CHECK(sizes_of(Partitioned(split(Sizes::majority), 6)) == Counts{4, 2});
  CHECK(sizes_of(Partitioned(split(Sizes::majority, 3), 5)) == Counts{3, 1, 1});
  CHECK(sizes_of(Partitioned(split(Sizes::one), 5)) == Counts{1, 4});
  std::set<std::size_t> uniform;
  std::set<std::size_t> coin;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    const Partitioned any(split(Sizes::uniform), 5, seed);
    uniform.insert(sizes_of(any).front());
    const Partitioned tossed(split(Sizes::coin), 5, seed);
    coin.insert(sizes_of(tossed).front());
  }
  CHECK(uniform == std::set<std::size_t>{1, 2, 3, 4});
  CHECK(coin == std::set<std::size_t>{1, 2, 3, 4});
}

TEST_CASE("a split puts the nodes of `with` into its first part, if they fit") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    const Partitioned minority(split(Sizes::minority, 2, by_role({Role::leader})), 5, seed, n4);
    CHECK(minority.sees()[4].size() == 2);
    const Partitioned majority(split(Sizes::majority, 2, by_role({Role::leader})), 5, seed, n4);
    CHECK(majority.sees()[4].size() == 3);
  }
  const Partitioned crowded(split(Sizes::one, 2, only({n1, n2})), 5);
  CHECK(crowded.injector.is_waiting());
  CHECK(crowded.injector.history().empty());
}

TEST_CASE("a split includes clients only on request") {
  int apart = 0;
  for (const bool clients : {false, true}) {
    Split halves = split(Sizes::halves);
    halves.clients = clients;
    FaultFixture fixture({fault(1_s, halves)});
    fixture.run_until(1_s);
    for (const NodeId node : {n1, n2, n3, n4, n5})
      apart += fixture.world().network().is_cut(c1, node);
    if (!clients) CHECK(apart == 0);
  }
  CHECK(apart >= 2);
  CHECK(apart <= 3);
}

// --- Replay --------------------------------------------------------------------------------------

TEST_CASE("a resolved shape is recorded, and its replay needs neither draws nor a leader") {
  for (const FaultAction& action :
       {FaultAction(MajoritiesRing{}), FaultAction(Chain{}), FaultAction(Star{}),
        FaultAction(ConstrainedElection{}), FaultAction(OldLeaderBridge{}), FaultAction(TwoLeaf{}),
        FaultAction(split(Sizes::uniform))}) {
    FaultFixture fixture({fault(1_s, action, 1_s)}, 3);
    fixture.elect(n5, 2);
    fixture.run_until(1_s);
    const std::string cuts = fixture.cuts();
    CHECK(!cuts.empty());
    const Fault written = fixture.injector.history().front().fault;
    const std::string_view kind = name_of(written.action);
    CHECK((kind == "links_only" || kind == "partition"));
    FaultFixture again({written}, 99);
    again.run_until(1_s);
    CHECK(again.cuts() == cuts);
    CHECK(again.world().fingerprint() == fixture.world().fingerprint());
    again.run_until(2_s);
    CHECK(again.cuts().empty());
  }
}
