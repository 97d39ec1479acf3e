// The voters of a group, as the checks of quorums see them.
#include "sim/check/voters.h"

#include <doctest/doctest.h>

namespace electorate_test {

using namespace ballast;

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3}, n4{4}, n5{5};
using Nodes = std::vector<NodeId>;

Group group(QuorumSystem quorums = {}) { return {"server", {n1, n2, n3, n4, n5}, quorums}; }

bool hear(Voters& voters, NodeId node, const Fact& fact) {
  return voters.hear({&fact, {}, {}, {}, node, {1}});
}

constexpr std::uint64_t set_of(std::initializer_list<int> nodes) {
  std::uint64_t set = 0;
  for (const int node : nodes) set |= std::uint64_t{1} << (node - 1);
  return set;
}

}  // namespace

TEST_CASE("without membership changes, any quorum of the whole group can make progress") {
  const Voters majorities(group());
  CHECK(majorities.can_go_on({n1, n3, n5}));
  CHECK_FALSE(majorities.can_go_on({n1, n3}));
  CHECK_FALSE(majorities.can_go_on({n1, n3, {6}, {7}}));  // clients are not voters
  CHECK(majorities.fewest() == 3);
  const Voters weighted(group(quorum::Weights{{3, 1, 1, 1, 1}, 4, 4}));
  CHECK(weighted.can_go_on({n1, n2}));
  CHECK_FALSE(weighted.can_go_on({n2, n3, n4}));
}

TEST_CASE("learners do not make a quorum, and a joint configuration takes two") {
  Voters voters(group());
  for (const NodeId node : {n1, n2, n3, n4, n5}) {
    CHECK(hear(voters, node, Reconfigured{{}, set_of({1, 2, 3}), 0, set_of({4, 5})}));
  }
  CHECK_FALSE(voters.can_go_on({n3, n4, n5}));
  CHECK(voters.can_go_on({n2, n3}));
  for (const NodeId node : {n1, n2, n3, n4, n5}) {
    hear(voters, node, Reconfigured{{7}, set_of({3, 4, 5}), set_of({1, 2, 3}), 0});
  }
  CHECK_FALSE(voters.can_go_on({n4, n5}));
  CHECK_FALSE(voters.can_go_on({n2, n3}));
  CHECK(voters.can_go_on({n2, n3, n4}));
}

TEST_CASE("a node that was removed and does not know it makes no quorum") {
  Voters voters({"server", {n1, n2, n3}});
  hear(voters, n1, Reconfigured{{4}, set_of({1, 3}), 0, 0});
  hear(voters, n3, Reconfigured{{4}, set_of({1, 3}), 0, 0});
  CHECK_FALSE(voters.can_go_on({n2, n3}));
  CHECK(voters.can_go_on({n1, n3}));
  CHECK(voters.can_go_on({n1, n2, n3}));
}

TEST_CASE("if removed nodes leave, a removal counts as soon as any node uses it") {
  for (const bool leave : {true, false}) {
    Voters voters({.name = "server", .nodes = {n1, n2, n3}, .removed_nodes_leave = leave});
    hear(voters, n1, Reconfigured{{4}, set_of({1, 3}), 0, 0});
    hear(voters, n3, Reconfigured{{2}, set_of({1, 2, 3}), 0, 0});
    CHECK(voters.can_go_on({n2, n3}) != leave);
    CHECK(voters.can_go_on({n1, n3}));
    hear(voters, n1, Reconfigured{{6}, set_of({1, 2, 3}), 0, 0});
    CHECK(voters.can_go_on({n2, n3}));
  }
}

TEST_CASE("a node that boots or installs a snapshot begins with all members") {
  Voters voters(group());
  for (const bool boots : {true, false}) {
    hear(voters, n1, Reconfigured{{4}, set_of({1}), 0, 0});
    CHECK(voters.is_quorum(Phase::two, {n1}, n1));
    CHECK((boots ? voters.forget(n1) : hear(voters, n1, SnapshotInstalled{{3}, {1}, 0})));
    CHECK_FALSE(voters.is_quorum(Phase::two, {n1}, n1));
    CHECK(voters.is_quorum(Phase::two, {n1, n2, n3}, n1));
  }
}

TEST_CASE("when voters change by slot, a quorum is needed for every future slot") {
  Voters voters(group());
  for (const NodeId node : {n1, n2}) {
    hear(voters, node, Executed{{5}, {}});
    hear(voters, node, VotersChanged{{10}, set_of({1, 2})});
  }
  CHECK_FALSE(voters.can_go_on({n1, n2}));
  CHECK_FALSE(hear(voters, n1, Executed{{8}, {}}));
  CHECK(hear(voters, n1, Executed{{9}, {}}));
  CHECK(hear(voters, n2, Checkpointed{{12}, 0, true}));
  CHECK(voters.can_go_on({n1, n2}));
  hear(voters, n1, VotersChanged{{20}, set_of({1})});
  hear(voters, n1, VotersChanged{{30}, set_of({2, 3, 4})});
  CHECK_FALSE(voters.is_quorum(Phase::one, {n2, n3, n4}, n1));
  hear(voters, n1, Executed{{29}, {}});
  CHECK(voters.is_quorum(Phase::one, {n3, n4}, n1));
  // The node boots, and states its voters anew.
  CHECK(voters.forget(n1));
  hear(voters, n1, VotersChanged{{30}, set_of({2, 3, 4})});
  CHECK(voters.is_quorum(Phase::one, {n3, n4}, n1));
}

}  // namespace electorate_test
