// Which memberships make a confirmed command count as carried out.

#include <doctest/doctest.h>

#include "sim/check/committed_memberships.h"
#include "tests/support/claims.h"

namespace command_takes_effect_test {

using namespace ballast;

namespace {

constexpr NodeId n1{1}, n2{2}, n3{3};
const Group group{"server", {n1, n2, n3}};
constexpr std::uint64_t with_n3 = 0b111, without_n3 = 0b011;

// n1 leads a group that has committed its first entry. An operator wants n3 to vote.
struct AddingN3 : Claims {
  AddingN3() : Claims("command_takes_effect", group) {
    state(n1, Elected{Term{1}});
    commit(n1, 1);
  }

  void use(NodeId node, std::uint64_t index, std::uint64_t voters) {
    state(node, Reconfigured{LogIndex{index}, voters});
  }
  void commit(NodeId node, std::uint64_t index) {
    state(node, Committed{LogIndex{index}, Term{1}});
  }
  void install_snapshot(NodeId node, std::uint64_t index) {
    state(node, SnapshotInstalled{LogIndex{index}, Term{1}});
    commit(node, index);
  }
  void commit_removal() {
    use(n1, 5, without_n3);
    commit(n1, 5);
  }
  void issue() {
    wait(Duration{1'000'000});
    issued = now();
  }
  void confirm(NodeId node) {
    state(node, CommandAnswered{Administration::add_voter, 3, issued, node});
  }

  Time issued;
};

}  // namespace

TEST_CASE_FIXTURE(AddingN3, "a needless command may be confirmed after the next has undone it") {
  SUBCASE("by a node that has stated nothing") {}
  SUBCASE("by a node that has stated the voter") { use(n1, 1, with_n3); }
  SUBCASE("by a node that has lost an uncommitted removal in a crash") {
    use(n1, 4, without_n3);
    crash(n1);
  }
  SUBCASE("by a node that has lost an uncommitted removal to a snapshot") {
    use(n1, 2, without_n3);
    install_snapshot(n1, 3);
  }
  SUBCASE("by a node that restarts silently in a group that has become whole again") {
    use(n1, 2, without_n3);
    commit(n1, 2);
    use(n1, 3, with_n3);
    commit(n1, 3);
    crash(n1);
  }
  issue();
  commit_removal();
  confirm(n1);
  CHECK_FALSE(is_in_debt());
}

TEST_CASE_FIXTURE(AddingN3, "a removal that is rolled back after the issue does not count") {
  use(n1, 4, without_n3);
  issue();
  SUBCASE("in a crash") { crash(n1); }
  SUBCASE("by a snapshot") { install_snapshot(n1, 4); }
  confirm(n1);
  CHECK_FALSE(is_in_debt());
}

TEST_CASE_FIXTURE(AddingN3, "a membership from before a committed removal excuses nobody") {
  commit_removal();
  SUBCASE("the node was down at the issue") {
    use(n2, 5, without_n3);
    crash(n2);
    issue();
    use(n2, 5, without_n3);
  }
  SUBCASE("the node had just installed a snapshot") {
    install_snapshot(n2, 5);
    issue();
    use(n2, 0, without_n3);
  }
  SUBCASE("the node lagged at the issue") {
    issue();
    use(n2, 5, without_n3);
  }
  SUBCASE("the node never hears of the removal") {
    use(n2, 1, with_n3);
    issue();
  }
  SUBCASE("the node has a longer log with a change that is never committed") {
    use(n2, 9, with_n3);
    issue();
  }
  SUBCASE("another node catches up") {
    use(n2, 5, without_n3);
    issue();
    use(n3, 1, with_n3);
  }
  confirm(n2);
  CHECK(is_in_debt());
  use(n3, 1, with_n3);
  CHECK(is_in_debt());
  use(n1, 6, with_n3);
  CHECK(is_in_debt());
  use(n1, 7, without_n3);
  commit(n1, 7);
  CHECK_FALSE(is_in_debt());
}

TEST_CASE_FIXTURE(AddingN3, "a command comes after a change that the node had stated before") {
  use(n1, 0, with_n3);
  SUBCASE("in one step") { use(n1, 5, without_n3); }
  SUBCASE("jointly") { state(n1, Reconfigured{LogIndex{5}, without_n3, with_n3}); }
  issue();
  confirm(n1);
  use(n2, 0, with_n3);  // It has restarted.
  commit(n1, 5);
  CHECK(is_in_debt());
}

TEST_CASE_FIXTURE(AddingN3, "without indexes, a lagging node cannot refute a confirmation") {
  use(n1, 0, without_n3);
  use(n1, 0, with_n3);
  use(n2, 0, without_n3);
  issue();
  confirm(n1);
  CHECK_FALSE(is_in_debt());
}

TEST_CASE_FIXTURE(AddingN3, "a change in a slot outdates those in earlier slots") {
  state(n1, VotersChanged{Slot{20}, without_n3});
  issue();
  state(n2, VotersChanged{Slot{10}, with_n3});
  confirm(n2);
  CHECK(is_in_debt());
  state(n1, VotersChanged{Slot{30}, with_n3});
  CHECK_FALSE(is_in_debt());
}

TEST_CASE("a change before the first commit may be rolled back") {
  Claims claims("command_takes_effect", group);
  claims.state(n1, Elected{Term{1}});
  claims.state(n1, Reconfigured{LogIndex{2}, without_n3});
  bool is_undone = true;
  SUBCASE("openly, in a group that then commits") {
    claims.state(n1, Reconfigured{LogIndex{}, with_n3});
    claims.state(n1, Committed{LogIndex{3}, Term{2}});
  }
  SUBCASE("by a crash, in a group that states no commits") { claims.crash(n1); }
  SUBCASE("by a snapshot, likewise") { claims.state(n1, SnapshotInstalled{LogIndex{3}, Term{2}}); }
  SUBCASE("or not at all") { is_undone = false; }
  claims.wait(Duration{1'000'000});
  const Time issued = claims.now();
  claims.state(n1, Reconfigured{LogIndex{4}, without_n3});
  claims.state(n1, CommandAnswered{Administration::add_voter, 3, issued, n1});
  CHECK(claims.is_in_debt() != is_undone);
}

TEST_CASE("without commits, a node is believed that forgets a removal before it answers") {
  Claims claims("command_takes_effect", group);
  claims.state(n1, Elected{Term{1}});
  claims.state(n1, Reconfigured{LogIndex{2}, without_n3});
  claims.wait(Duration{1'000'000});
  const Time issued = claims.now();
  bool is_forgotten = true;
  SUBCASE("in a crash") { claims.crash(n1); }
  SUBCASE("by a snapshot") { claims.state(n1, SnapshotInstalled{LogIndex{3}, Term{2}}); }
  SUBCASE("or not at all") { is_forgotten = false; }
  claims.state(n1, CommandAnswered{Administration::add_voter, 3, issued, n1});
  CHECK(claims.is_in_debt() != is_forgotten);
}

TEST_CASE("a snapshot does not commit the membership that it replaces") {
  CommittedMemberships committed;
  StatedFact by_n1;
  by_n1.node = n1;
  committed.on(Committed{LogIndex{1}, Term{1}}, by_n1);
  committed.on(Reconfigured{LogIndex{2}, without_n3}, by_n1);
  bool is_replaced = false;
  SUBCASE("with a snapshot") { is_replaced = true; }
  SUBCASE("without one") {}
  if (is_replaced) committed.on(SnapshotInstalled{LogIndex{3}, Term{2}}, by_n1);
  committed.on(Committed{LogIndex{3}, Term{2}}, by_n1);
  CHECK(committed.all().empty() == is_replaced);
}

}  // namespace command_takes_effect_test
