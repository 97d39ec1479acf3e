// Raft on the bench: a leader's disk write in parallel with replication (dissertation 10.2.1).
#include <doctest/doctest.h>

#include "tests/algorithms/consensus/raft/bench.h"

namespace raft_parallel_write_test {

using namespace ballast;
using namespace ballast::raft;

namespace {

Config parallel(Bug bug = Bug{}) {
  Config config;
  config.parallel_writes = true;
  config.bug = bug;
  return config;
}

}  // namespace

TEST_CASE(
    "raft 10.2.1: entries leave before the leader's disk has them, and other messages wait for the "
    "disk") {
  RaftBench node({n1, n2, n3}, parallel());
  node.be_elected();
  const auto asked = node.ask(write(1, 1));
  CHECK(asked.sent_ahead == 0);  // neither follower has answered the no-op yet
  const auto sent = node.receive(n2, matched(1, 0, 1));
  CHECK(sent.sent_ahead == 1);
  CHECK(*sent.message_to<AppendEntries>(n2) == append_entries(1, 1, 1, {entry(1, 1)}, 0));
  CHECK(*asked.message_to<Written>(n1) == Written{Term{1}, LogIndex{2}});
}

TEST_CASE("raft 10.2.1: the leader counts itself when its disk has the entries") {
  for (const Bug bug : {Bug{}, Bug{"leader_counts_unwritten"}}) {
    CAPTURE(bug);
    RaftBench node({n1, n2, n3}, parallel(bug));
    node.be_elected();
    node.receive(n2, matched(1, 0, 1));
    CHECK(node.state().commit_index == LogIndex{bug == Bug{} ? 0u : 1u});
    if (bug != Bug{}) continue;
    node.receive(n1, Written{Term{1}, LogIndex{1}});
    CHECK(node.state().commit_index == LogIndex{1});
  }
}

TEST_CASE("raft 10.2.1: a majority of followers commits without the leader's disk") {
  RaftBench node({n1, n2, n3}, parallel());
  node.be_elected();
  node.receive(n2, matched(1, 0, 1));
  node.receive(n3, matched(1, 0, 1));
  CHECK(node.state().commit_index == LogIndex{1});
}

TEST_CASE(
    "raft 10.2.1: the leader answers without its disk once a majority of followers has the entry") {
  for (const bool in_parallel : {false, true}) {
    CAPTURE(in_parallel);
    Config config;
    config.parallel_writes = in_parallel;
    RaftBench node({n1, n2, n3}, config);
    node.be_elected();
    node.receive(n2, matched(1, 0, 1));
    node.receive(n3, matched(1, 0, 1));
    node.ask(write(1, 1));
    auto committed = node.receive(n2, matched(1, 1, 2));
    if (in_parallel) committed = node.receive(n3, matched(1, 1, 2));
    REQUIRE(committed.replies.size() == 1);
    CHECK(committed.replied_ahead == (in_parallel ? 1 : 0));
  }
}

TEST_CASE("raft 10.2.1: a leader ignores Written from other nodes") {
  RaftBench node({n1, n2, n3}, parallel());
  node.be_elected();
  node.receive(n2, matched(1, 0, 1));
  CHECK(node.receive(n3, Written{Term{1}, LogIndex{1}}).silent());
}

TEST_CASE("raft: the option heartbeats decides whether heartbeats wait for the disk") {
  for (const bool empty : {false, true}) {
    for (const raft::Heartbeats mode :
         {raft::Heartbeats::after_flush, raft::Heartbeats::independent}) {
      Config config;
      config.empty_heartbeats = empty;
      config.heartbeats = mode;
      const bool independent = mode == raft::Heartbeats::independent;
      RaftBench node({n1, n2, n3}, config);
      node.be_elected();
      const auto beat = node.fire(Timer::heartbeat);
      CHECK(beat.sent_ahead == (independent ? 2 : 0));
      CHECK(beat.message_to<AppendEntries>(n2)->entries.empty() == (empty || independent));
    }
  }
}

TEST_CASE(
    "raft: empty heartbeats do not wait for the leader's disk, and name only durable entries") {
  Config config;
  config.empty_heartbeats = true;
  RaftBench node({n1, n2, n3}, config);
  node.hold({noop(1), entry(1, 10)});
  const auto won = node.be_elected();
  REQUIRE(won.messages<AppendEntries>() == 4);
  CHECK(won.sent_ahead == 2);  // the no-op waits
  node.receive(n1, Written{Term{2}, LogIndex{3}});
  node.receive(n2, matched(2, 2, 3));
  CHECK(node.state().commit_index == LogIndex{3});
  // From here on the disk writes nothing.
  CHECK(node.ask(write(50, 50)).sent_ahead == 0);
  for (int beats = 0; beats < 3; ++beats) {
    const auto beat = node.fire(Timer::heartbeat);
    CHECK(beat.sent_ahead == 2);
    CHECK(*beat.message_to<AppendEntries>(n2) == append_entries(2, 3, 2, {}, 3));
    // The entry has not left yet: n2 lacks nothing that would have to be sent again.
    CHECK(node.receive(n2, matched(2, 3, 3)).silent());
  }
  // A follower acknowledges nothing that its own disk may lack.
  RaftBench follower({n1, n2, n3}, config);
  follower.hold({noop(1)});
  CHECK(follower.receive(n2, append_entries(1, 1, 1, {})).sent_ahead == 0);
}

TEST_CASE("raft: empty heartbeats do not break a pipeline that waits for the disk") {
  Config config;
  config.empty_heartbeats = true;
  config.max_in_flight = 8;
  RaftBench node({n1, n2, n3}, config);
  node.be_elected();
  node.receive(n1, Written{Term{1}, LogIndex{1}});
  node.receive(n2, matched(1, 0, 1));
  node.ask(write(1, 10));
  node.ask(write(2, 20));
  CHECK(node.fire(Timer::heartbeat).message_to<AppendEntries>(n2)->previous_index == LogIndex{1});
  node.receive(n1, Written{Term{1}, LogIndex{3}});
  CHECK(node.fire(Timer::heartbeat).message_to<AppendEntries>(n2)->previous_index == LogIndex{3});
}

// Otherwise the leader could restart without its term, and lead in it again with another log.
TEST_CASE("raft: a leader elected by its own vote alone sends nothing before its term is durable") {
  for (const bool in_parallel : {false, true}) {
    CAPTURE(in_parallel);
    Config config;
    config.quorums = quorum::Weights{{3, 1, 1}, 3, 3};
    config.parallel_writes = in_parallel;
    config.empty_heartbeats = !in_parallel;
    RaftBench node({n1, n2, n3}, config);
    const auto alone = node.fire(Timer::election);
    REQUIRE(node.state().role == raft::Role::leader);
    CHECK(alone.messages<AppendEntries>() > 0);
    CHECK(alone.sent_ahead == 0);
    CHECK(node.fire(Timer::heartbeat).sent_ahead == 0);
    node.receive(n1, Written{Term{1}, LogIndex{1}});
    CHECK(node.fire(Timer::heartbeat).sent_ahead == 2);
  }
}

}  // namespace raft_parallel_write_test
