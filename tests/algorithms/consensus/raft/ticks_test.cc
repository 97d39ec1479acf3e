// Raft on the bench: ticks as in etcd. tests/algorithms/consensus/raft/etcd_test.py tests the
// option `like`.
#include <doctest/doctest.h>

#include <set>

#include "tests/algorithms/consensus/raft/bench.h"
#include "tests/support/errors.h"

namespace raft_ticks_test {

using namespace ballast;
using namespace ballast::literals;
using namespace ballast::raft;

namespace {

// Timeouts of 5 to 9 ticks.
Config ticking() {
  Config config;
  config.ticks = true;
  config.check_quorum = true;
  config.heartbeat = 100_ms;
  config.election_timeout = {500_ms, 1000_ms};
  return config;
}

// The ticks until the node asks for votes or pre-votes.
int ticks_until_it_stands(RaftBench& node) {
  int ticks = 1;
  while (ticks < 100 && node.fire(Timer::heartbeat).send.empty()) ++ticks;
  return ticks;
}

const RequestVote candidacy{Term{2}, LogIndex{1}, Term{1}};

}  // namespace

TEST_CASE("raft ticks: a node draws its phase at the start and keeps it in every role") {
  RaftBench node({n1, n2, n3}, ticking());
  const auto start = node.crash_and_recover();
  REQUIRE(start.timers.size() == 1);
  CHECK(start.timer(Timer::heartbeat)->min == Duration{1});
  CHECK(start.timer(Timer::heartbeat)->max == 100_ms);
  CHECK(node.fire(Timer::heartbeat).timer(Timer::heartbeat)->min == 100_ms);
  CHECK(node.receive(n2, append_entries(1, 0, 0, {})).timers.empty());

  ticks_until_it_stands(node);
  CHECK(node.receive(n2, granted(2)).timer(Timer::heartbeat) == nullptr);
  REQUIRE(node.state().role == raft::Role::leader);
  CHECK(node.fire(Timer::heartbeat).messages<AppendEntries>() == 2);

  const auto deposed = node.receive(n2, append_entries(3, 0, 0, {}));
  CHECK(deposed.timer(Timer::heartbeat) == nullptr);
  CHECK(deposed.timer_cancelled(Timer::election));
}

TEST_CASE("raft ticks: each term draws a whole number of ticks below the upper end") {
  RaftBench node({n1, n2, n3}, ticking());
  std::set<int> as_candidate, as_follower;
  for (int i = 0; i < 60; ++i) as_candidate.insert(ticks_until_it_stands(node));
  for (int i = 0; i < 60; ++i) {
    node.receive(n2, append_entries(node.state().term.value + 1, 0, 0, {}));
    as_follower.insert(ticks_until_it_stands(node));
  }
  CHECK(as_candidate == std::set{5, 6, 7, 8, 9});
  CHECK(as_follower == as_candidate);
}

TEST_CASE("raft ticks: a heartbeat and a pre-vote restart the count, and keep the timeout") {
  Config config = ticking();
  config.pre_vote = true;
  RaftBench node({n1, n2, n3}, config);
  node.hold({noop(1)});
  for (int heartbeats = 0; heartbeats < 20; ++heartbeats) {
    RaftBench silent({n1, n2, n3}, config);
    silent.hold({noop(1)});
    for (int i = 0; i < heartbeats; ++i) {
      silent.fire(Timer::heartbeat);
      silent.hold({noop(1)});
    }
    CHECK(ticks_until_it_stands(silent) == ticks_until_it_stands(node));
  }
}

TEST_CASE("raft ticks: a node ignores candidates until it has itself counted the fewest ticks") {
  RaftBench node({n1, n2, n3}, ticking());
  node.hold({noop(1)});
  for (int i = 0; i < 4; ++i) node.fire(Timer::heartbeat);
  node.set_clock(at(60'000));  // time in which the node was frozen does not count
  CHECK(node.receive(n3, candidacy).silent());
  REQUIRE(node.fire(Timer::heartbeat).send.empty());
  CHECK(node.receive(n3, candidacy).message<VoteReply>().vote == Vote::granted);
}

TEST_CASE("raft ticks: under leases a node also waits for its clock, since a tick may be early") {
  Config config = ticking();
  config.reads = Reads::lease;
  RaftBench node({n1, n2, n3}, config);
  node.hold({noop(1)});
  node.set_clock(at(499));
  CHECK(ticks_until_it_stands(node) == 100);
  CHECK(node.receive(n3, candidacy).silent());
  node.set_clock(at(500));
  CHECK(node.receive(n3, candidacy).message<VoteReply>().vote == Vote::granted);
}

TEST_CASE("raft ticks: too few ticks are refused, and sweeps never draw them") {
  Config config = ticking();
  config.election_timeout = {299_ms, 1000_ms};
  CHECK(has_tokens(config.problem(), {"ticks", "election_timeout"}));
  config.election_timeout = {300_ms, 499_ms};
  CHECK(has_tokens(config.problem(), {"ticks", "election_timeout"}));
  config.election_timeout = {300_ms, 500_ms};
  CHECK(config.problem().empty());
  Stream random(1, Purpose::choice, 0);
  for (int i = 0; i < 200; ++i) {
    config.vary(random, 1_ms);
    CHECK(config.problem().empty());
  }
}

}  // namespace raft_ticks_test
