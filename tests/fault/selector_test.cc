// The nodes that each role selects.
#include <doctest/doctest.h>

#include <set>

#include "tests/fault/fixture.h"

using namespace ballast;

namespace {

Nodes hit_by(const FaultFixture& fixture) {
  REQUIRE(fixture.injector.history().size() == 1);
  REQUIRE(fixture.injector.history()[0].fired);
  return crashed_by(fixture.injector.history()[0]);
}

// The targets of a crash with this role, over many seeds.
std::set<Nodes> hits(Role role, const std::vector<std::pair<NodeId, Fact>>& stated) {
  std::set<Nodes> seen;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    FaultFixture fixture({fault(1_s, Crash{by_role({role})})}, seed);
    for (const auto& [node, fact] : stated) fixture.say(node, fact);
    fixture.run_until(2_s);
    seen.insert(hit_by(fixture));
  }
  return seen;
}

}  // namespace

TEST_CASE("minority and majority select a random largest minority and smallest majority") {
  const std::set<Nodes> minorities = hits(Role::minority, {});
  CHECK(minorities.size() == 10);
  for (const Nodes& nodes : minorities) CHECK(nodes.size() == 2);
  const std::set<Nodes> majorities = hits(Role::majority, {});
  CHECK(majorities.size() == 10);
  for (const Nodes& nodes : majorities) CHECK(nodes.size() == 3);
}

TEST_CASE("random means any number of nodes, but at least one") {
  std::set<std::size_t> sizes;
  for (const Nodes& nodes : hits(Role::random, {})) sizes.insert(nodes.size());
  CHECK(sizes == std::set<std::size_t>{1, 2, 3, 4, 5});
}

TEST_CASE("a candidate stands for election, until it is elected or gives up") {
  CHECK(hits(Role::candidate, {{n2, Campaigned{{1}}}}) == std::set<Nodes>{{n2}});
  FaultFixture elected({fault(1_s, Crash{by_role({Role::candidate})})});
  elected.say(n2, Campaigned{{1}});
  elected.say(n2, Elected{{1}});
  elected.run_until(7_s);
  CHECK_FALSE(elected.injector.history()[0].fired);
}

TEST_CASE("shortest_log compares the logs, as its appends and truncations say") {
  std::vector<std::pair<NodeId, Fact>> logs;
  for (const NodeId node : {n1, n2, n3, n4, n5}) logs.push_back({node, Appended{{9}, {1}, {7}}});
  logs.push_back({n3, Truncated{{4}}});
  CHECK(hits(Role::shortest_log, logs) == std::set<Nodes>{{n3}});
  logs.push_back({n5, Truncated{{4}}});
  CHECK(hits(Role::shortest_log, logs) == std::set<Nodes>{{n3}, {n5}});
}

TEST_CASE("balancer selects a node that set a policy, and lock_holder one that holds a lock") {
  CHECK(hits(Role::balancer, {{n4, PolicySet{}}}) == std::set<Nodes>{{n4}});
  CHECK(hits(Role::lock_holder, {{n1, LockGranted{1, c1, 1}}}) == std::set<Nodes>{{c1}});
  FaultFixture released({fault(1_s, Crash{by_role({Role::lock_holder})})});
  released.say(n1, LockGranted{1, c1, 1});
  released.say(n1, LockReleased{1, c1});
  released.run_until(7_s);
  CHECK_FALSE(released.injector.history()[0].fired);
}

TEST_CASE("the newest node is the one that booted last") {
  FaultFixture fixture({fault(1_s, Crash{by_role({Role::last_booted})})});
  fixture.injector.booted(n4, Time{} + 500_ms);
  fixture.run_until(2_s);
  CHECK(hit_by(fixture) == Nodes{n4});
}

TEST_CASE("pending means a node whose disk has not caught up") {
  FaultFixture fixture({fault(1_s, Crash{by_role({Role::unflushed})})});
  fixture.run_until(7_s);
  CHECK_FALSE(fixture.injector.history()[0].fired);  // idle nodes write nothing
}

TEST_CASE("each entry of a list takes a node that no earlier entry has taken") {
  const auto hits_of = [](const Selector& selector) {
    std::set<Nodes> seen;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      FaultFixture fixture({fault(1_s, Crash{selector})}, seed);
      fixture.elect(n1, 1);
      fixture.run_until(2_s);
      seen.insert(hit_by(fixture));
    }
    return seen;
  };
  CHECK(hits_of(by_role(std::vector(4, Role::follower))) == std::set<Nodes>{{n2, n3, n4, n5}});

  // Other roles and plain numbers take nodes from the followers too.
  Selector mixed = by_role({Role::leader, Role::follower, Role::any, Role::follower});
  mixed.parts.insert(mixed.parts.begin() + 1, only({n2}).parts.front());
  CHECK(hits_of(mixed) == std::set<Nodes>{{n1, n2, n3, n4, n5}});
  CHECK(hits_of(by_role({Role::leader, Role::follower, Role::minority, Role::follower})) ==
        std::set<Nodes>{{n1, n2, n3, n4, n5}});
}

TEST_CASE("a repeated shortest_log goes on to the next longer logs") {
  FaultFixture fixture({fault(1_s, Crash{by_role(std::vector(3, Role::shortest_log))})});
  for (const NodeId node : {n1, n2, n3, n4, n5}) fixture.say(node, Appended{{9}, {1}, {7}});
  fixture.say(n4, Truncated{{2}});
  fixture.say(n1, Truncated{{4}});
  fixture.say(n5, Truncated{{4}});
  fixture.run_until(2_s);
  CHECK(hit_by(fixture) == Nodes{n1, n4, n5});
}
