// Multi-Paxos on the bench: membership changes (Lamport 2001, section 3).
#include <doctest/doctest.h>

#include "tests/algorithms/consensus/multi_paxos/bench.h"

namespace multi_paxos_membership_test {

using namespace ballast;
using namespace ballast::multi_paxos_bench;

namespace {

constexpr NodeId n4{4}, n5{5};

Request change(std::uint64_t number, Administration what, std::int64_t value) {
  Command command;
  command.operation = Operation::administer;
  command.key = static_cast<std::uint64_t>(what);
  command.value = value;
  return {{client, 2, number}, command};
}

Config three_of_five(Bug bug = Bug{}) {
  Config config = with_bug(bug);
  config.voters = 3;
  config.window = 4;
  return config;
}

// n1 of five members, of which the first three are voters. Its rounds are 5, 10, 15 and so on.
class FiveBench : public Bench<MultiPaxos> {
 public:
  explicit FiveBench(Config config = three_of_five())
      : Bench(n1, {n1, n2, n3, n4, n5}, std::move(config)) {
    start();
  }
  Ballot own() const { return state().promised; }
  Result promise(NodeId from, std::vector<Vote> votes = {}) {
    return receive(from, Promise{own(), {}, std::move(votes)});
  }
  void be_elected() {
    fire(Timer::election);
    promise(n2);
  }
  // As the leader, executes a change in slot 1: the named nodes are the voters from slot 5 on.
  Result change_to(std::int64_t voters) {
    ask(change(1, Administration::set_voters, voters));
    return receive(n2, multi_paxos::Accepted{own(), Slot{1}});
  }
};

}  // namespace

TEST_CASE("multi-paxos: only the promises of voters count") {
  FiveBench node;
  node.fire(Timer::election);
  node.promise(n4);
  node.promise(n5);
  CHECK(node.state().role == multi_paxos::Role::candidate);
  node.promise(n3);
  CHECK(node.state().role == multi_paxos::Role::leader);
}

TEST_CASE("multi-paxos: a leader that still works with replaced voters is told the decisions") {
  FiveBench node;
  const Ballot old = ballot(1, n2), present = ballot(2, n3);
  for (std::int64_t number = 1; number <= 6; ++number) {
    const Slot slot{static_cast<std::uint64_t>(number)};
    const SlotValue decided =
        number == 1 ? SlotValue{change(1, Administration::set_voters, 0b11001)} : value(number);
    node.receive(n2, multi_paxos::Accept{{slot, old, decided}, Slot{}});
    node.receive(n2, Decision{old, slot});
  }
  // The new voters decide from slot 5 on.
  CHECK(node.receive(n3, multi_paxos::Heartbeat{present, Slot{3}, {}}).messages<Decisions>() == 1);
  CHECK(node.receive(n3, multi_paxos::Heartbeat{present, Slot{4}, {}}).messages<Decisions>() == 0);
}

TEST_CASE("multi-paxos: only the votes of voters count") {
  for (const Bug bug : {Bug{}, Bug{"everybody_counts"}}) {
    FiveBench node(three_of_five(bug));
    node.be_elected();
    node.promise(n3);
    node.ask(add(1, 1));
    node.receive(n4, multi_paxos::Accepted{node.own(), Slot{1}});
    const auto step = node.receive(n5, multi_paxos::Accepted{node.own(), Slot{1}});
    CHECK((step.messages<Decision>() > 0) == (bug == Bug{"everybody_counts"}));
    CHECK(node.receive(n3, multi_paxos::Accepted{node.own(), Slot{1}}).messages<Decision>() ==
          (bug == Bug{} ? 4 : 0));
  }
}

TEST_CASE(
    "multi-paxos, Lamport 2001, 3: the servers of instance i + alpha are those of the state after "
    "command i, alpha being the window") {
  FiveBench node;
  node.be_elected();
  const auto step = node.change_to(0b11100);
  CHECK(step.fact<VotersChanged>().from == Slot{5});
  CHECK(step.fact<VotersChanged>().voters == 0b11100);
  REQUIRE(step.replies.size() == 1);
  CHECK(step.replies.front().response.outcome == Outcome::ok);
}

TEST_CASE(
    "multi-paxos: a leader that executes a change prepares a new ballot, with quorums of both "
    "configurations, and keeps the waiting requests") {
  FiveBench node;
  node.be_elected();
  const Ballot before = node.own();
  node.ask(change(1, Administration::set_voters, 0b11100));
  for (std::uint64_t i = 1; i <= 5; ++i) node.ask(add(i, 1));  // slots 2 to 4; two must wait
  const auto step = node.receive(n2, multi_paxos::Accepted{before, Slot{1}});
  CHECK(step.fact<SteppedDown>().term == Term{before.round});
  REQUIRE(step.messages<Prepare>() == 4);
  CHECK(node.own() > before);
  node.promise(n2);
  CHECK(node.state().role == multi_paxos::Role::candidate);  // the old configuration alone
  node.promise(n4);
  CHECK(node.state().role == multi_paxos::Role::candidate);
  const auto won = node.promise(n5);
  REQUIRE(node.state().role == multi_paxos::Role::leader);
  // The leader proposes its old values for slots 2 to 4 again, and then the first waiting request.
  REQUIRE(won.messages<multi_paxos::AcceptBatch>() == 4);
  const std::vector<Vote> asked = won.message<multi_paxos::AcceptBatch>().proposals;
  REQUIRE(asked.size() == 4);
  CHECK(asked.front() == Vote{Slot{2}, node.own(), {add(1, 1)}});
  CHECK(asked.back() == Vote{Slot{5}, node.own(), {add(4, 1)}});
  SUBCASE("the new voters decide slot 5") {
    node.receive(n2, multi_paxos::Accepted{node.own(), Slot{5}});
    node.receive(n3, multi_paxos::Accepted{node.own(), Slot{5}});
    CHECK(node.receive(n3, multi_paxos::Accepted{node.own(), Slot{5}}).silent());
    CHECK(node.receive(n4, multi_paxos::Accepted{node.own(), Slot{5}}).stated<Decided>() == 1);
  }
  SUBCASE("the old voters decide slot 2") {
    CHECK(node.receive(n4, multi_paxos::Accepted{node.own(), Slot{2}}).messages<Decision>() == 0);
    CHECK(node.receive(n5, multi_paxos::Accepted{node.own(), Slot{2}}).messages<Decision>() == 0);
    CHECK(node.receive(n2, multi_paxos::Accepted{node.own(), Slot{2}}).messages<Decision>() == 4);
  }
}

TEST_CASE("multi-paxos: no-ops fill the window until a change takes effect, and not beyond") {
  FiveBench node;
  node.be_elected();
  node.change_to(0b01111);
  node.promise(n2);
  const auto won = node.promise(n3);
  REQUIRE(node.state().role == multi_paxos::Role::leader);
  REQUIRE(won.messages<multi_paxos::AcceptBatch>() == 4);
  const std::vector<Vote> asked = won.message<multi_paxos::AcceptBatch>().proposals;
  REQUIRE(asked.size() == 3);  // slots 2, 3 and 4
  CHECK(asked.front() == Vote{Slot{2}, node.own(), SlotValue{}});
}

TEST_CASE("multi-paxos: a node that restarts from a checkpoint remembers the voters") {
  for (const Bug bug : {Bug{}, Bug{"configurations_not_in_checkpoint"}}) {
    Config config = three_of_five(bug);
    config.checkpoint_every = 1;
    FiveBench node(config);
    node.be_elected();
    node.change_to(0b11000);
    const auto started = node.crash_and_recover();
    const bool knows = started.facts.size() > 1 && started.fact<VotersChanged>(1).from == Slot{5};
    CHECK(knows == (bug == Bug{}));
  }
}

TEST_CASE("multi-paxos: invalid membership changes are refused") {
  FiveBench node;
  node.be_elected();
  const auto outcome = [&](Administration what, std::int64_t value) {
    return node.ask(change(1, what, value)).replies.at(0).response.outcome;
  };
  CHECK(outcome(Administration::set_voters, 0) == Outcome::failed);
  CHECK(outcome(Administration::set_voters, 64) == Outcome::failed);
  CHECK(outcome(Administration::add_voter, 6) == Outcome::failed);
  CHECK(outcome(Administration::add_voter, 0) == Outcome::failed);
  CHECK(outcome(Administration::transfer_leadership, 2) == Outcome::failed);
}

}  // namespace multi_paxos_membership_test
