// The rules of the failure detectors on the bench: each test compares a mutant with the correct
// node. swim_test.cc has the rule that the mutant failed_keeps_incarnation breaks.
#include <doctest/doctest.h>

#include "algorithms/detection/heartbeat/heartbeat.h"
#include "algorithms/detection/swim/swim.h"
#include "tests/support/bench.h"

namespace rules_test {

using namespace ballast;
using namespace ballast::literals;
using namespace ballast::detection;

constexpr NodeId n1{1}, n2{2}, n3{3};

// n1 in a group of three, with the default options.
template <class P>
struct Started : Bench<P> {
  explicit Started(decltype(P::Config::bug) bug) : Bench<P>(n1, {n1, n2, n3}, config(bug)) {
    this->start();
  }
  static typename P::Config config(decltype(P::Config::bug) bug) {
    typename P::Config result;
    result.bug = bug;
    return result;
  }
  typename Bench<P>::Result fire_at(Duration since_start, typename P::Timer timer) {
    this->set_clock(Time{} + since_start);
    return this->fire(timer);
  }
  bool has_failed(NodeId member) const { return this->node().has_declared_failed(member); }
};

// The timeout is 3 s, and max_local_pause is 5 s.
namespace heartbeat_rules {

using heartbeat::Beat;
using heartbeat::Bug;
using heartbeat::Timer;
using Member = Started<heartbeat::Heartbeat>;

TEST_CASE("heartbeat: after a pause of its own, a node waits before it judges") {
  for (const Bug bug : {Bug{}, Bug{"own_pause_blamed"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.fire_at(10_s, Timer::beat);
    CHECK(member.has_failed(n2) == (bug != Bug{}));
    member.fire_at(15_s, Timer::deadline);
    CHECK(member.has_failed(n2));
  }
}

TEST_CASE("heartbeat: a member that falls silent after its first heartbeat is declared failed") {
  for (const Bug bug : {Bug{}, Bug{"needs_two_heartbeats"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.receive(n2, Beat{1, 1});
    member.receive(n3, Beat{1, 1});
    member.receive(n3, Beat{1, 2});
    member.fire_at(3_s, Timer::deadline);
    CHECK(member.has_failed(n2) == (bug == Bug{}));
    CHECK(member.has_failed(n3));
  }
}

TEST_CASE("heartbeat: the first heartbeat of a new incarnation revives a member") {
  for (const Bug bug : {Bug{}, Bug{"counter_restarts"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.receive(n2, Beat{1, 9});
    member.fire_at(3_s, Timer::deadline);
    REQUIRE(member.has_failed(n2));
    member.receive(n2, Beat{2, 1});
    CHECK(member.has_failed(n2) == (bug != Bug{}));
  }
}

}  // namespace heartbeat_rules

// A period lasts 1 s, a direct ping 500 ms, and a suspicion 4 s.
namespace swim_rules {

using swim::Bug;
using swim::Kind;
using swim::Packet;
using swim::Timer;

struct Member : Started<swim::Swim> {
  using Started::Started;
  void hear_of_n2(Belief belief) { receive(n3, Packet{.updates = {{n2, belief, n3}}}); }
  // Begins the first period, and returns the target of its ping.
  NodeId probe() { return fire_at(1_s, Timer::period).send.at(0).to; }
  void run_until(Duration since_start) {
    set_clock(Time{} + since_start);
    while (fire_due()) continue;
  }
};

TEST_CASE("swim: a sender with an old incarnation is told which one it must exceed") {
  for (const Bug bug : {Bug{}, Bug{"stale_sender_ignored"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.hear_of_n2({3, Status::alive});
    member.hear_of_n2({3, Status::failed});
    const auto step = member.receive(n2, Packet{.kind = Kind::ping, .incarnation = 1});
    const Packet* answer = step.message_to<Packet>(n2);
    REQUIRE((answer != nullptr) == (bug == Bug{}));
    if (answer != nullptr) CHECK(answer->updates.at(0).belief == Belief{3, Status::failed});
  }
}

TEST_CASE("swim: a node adopts an accusation of a member that it has not heard from") {
  for (const Bug bug : {Bug{}, Bug{"stale_sender_ignored"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.hear_of_n2({3, Status::failed});
    CHECK(member.has_failed(n2) == (bug == Bug{}));
  }
}

TEST_CASE("swim: a refutation cancels the timeout of the suspicion") {
  for (const Bug bug : {Bug{}, Bug{"timer_outlives_incarnation"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.hear_of_n2({1, Status::suspected});
    member.hear_of_n2({2, Status::alive});
    member.run_until(4_s);
    CHECK(member.node().belief(n2) == Belief{2, bug == Bug{} ? Status::alive : Status::failed});
  }
}

TEST_CASE("swim: a node suspects a silent member only after the helpers have had their time") {
  for (const Bug bug : {Bug{}, Bug{"suspects_before_helpers"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    const NodeId target = member.probe();
    CHECK(member.fire_at(1500_ms, Timer::probe_timeout).message<Packet>().kind == Kind::ping_req);
    CHECK((member.node().belief(target).status == Status::alive) == (bug == Bug{}));
    member.fire_at(2_s, Timer::period);
    CHECK(member.node().belief(target).status == Status::suspected);
  }
}

TEST_CASE("swim: a failed member keeps a tombstone that outranks old gossip") {
  for (const Bug bug : {Bug{}, Bug{"no_tombstone"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    member.hear_of_n2({1, Status::suspected});
    member.run_until(4_s);
    REQUIRE(member.has_failed(n2));
    member.hear_of_n2({1, Status::alive});
    CHECK(member.has_failed(n2) == (bug == Bug{}));
  }
}

TEST_CASE("swim: an accuser suspects the incarnation that it has probed") {
  for (const Bug bug : {Bug{}, Bug{"accuser_raises_incarnation"}}) {
    CAPTURE(bug.name);
    Member member(bug);
    const NodeId target = member.probe();
    member.fire_at(2_s, Timer::period);
    CHECK(member.node().belief(target) == Belief{bug == Bug{} ? 1U : 2U, Status::suspected});
  }
}

}  // namespace swim_rules
}  // namespace rules_test
