// Raft on the bench, section 7: log compaction.
#include <doctest/doctest.h>

#include "sim/base/pack.h"
#include "tests/algorithms/consensus/raft/bench.h"

namespace raft_snapshot_test {

using namespace ballast;
using namespace ballast::raft;

namespace {

Config every(std::uint64_t entries, Bug bug = Bug{}) {
  Config config;
  config.snapshot_after = entries;
  config.bug = bug;
  return config;
}

// The words of a state machine that has executed these writes.
Words image(std::initializer_list<std::int64_t> values) {
  StateMachine machine;
  for (const std::int64_t value : values) {
    machine.apply(write(static_cast<std::uint64_t>(value), value));
  }
  Packer packer;
  packer.add(Configuration{});
  packer.add(machine);
  return packer.take();
}

InstallSnapshot offer(std::uint64_t term, std::uint64_t last_index, std::uint64_t last_term,
                      const Words& words, std::uint64_t attempt = 1) {
  return {Term{term}, LogIndex{last_index}, Term{last_term}, attempt, words};
}
InstallReply answer(std::uint64_t term, std::uint64_t last_index,
                    InstallResult result = InstallResult::installed) {
  return {Term{term}, result, LogIndex{last_index}, 1};
}

// The leader sends n3 its snapshot of entry 2, and then takes another one of entry 4.
void overtake_transfer(RaftBench& node) {
  node.be_elected();
  node.ask(write(1, 10));
  node.receive(n2, matched(1, 0, 2));
  node.fire(Timer::heartbeat);
  node.ask(write(2, 20));
  node.ask(write(3, 30));
  node.receive(n2, matched(1, 2, 4));
}

}  // namespace

TEST_CASE("raft 7: a state machine survives packing and unpacking") {
  StateMachine machine;
  machine.apply(write(1, 5));
  machine.apply(cas(2, 5, 6));
  const Words words = pack(machine);
  StateMachine copy;
  CHECK(unpack(words, copy));
  CHECK(copy.look(7) == 6);
  CHECK(copy.session({client, 1, 2})->sequence == 2);
  CHECK(pack(copy) == words);
  // Unpacking fails with too many or too few words.
  CHECK_FALSE(unpack(std::span(words).first(words.size() - 1), copy));
  Words longer = words;
  longer.push_back(0);
  CHECK_FALSE(unpack(longer, copy));
}

TEST_CASE("raft 7: a snapshot replaces the journal and the entries up to the last included one") {
  RaftBench node({n1, n2, n3}, every(2));
  const auto step = node.receive(
      n2, append_entries(1, 0, 0, {noop(1), entry(1, 10), entry(1, 11), entry(1, 12)}, 3));
  CHECK(step.fact<SnapshotTaken>().index == LogIndex{3});
  CHECK(step.fact<SnapshotTaken>().term == Term{1});
  const Snapshot& written = step.record<Snapshot>();
  CHECK(written.last_index == LogIndex{3});
  CHECK(written.last_term == Term{1});
  CHECK(written.term == Term{1});
  CHECK(written.image == image({10, 11}));
  // The record includes the uncommitted entries, so the replacement is atomic.
  CHECK(written.rest == std::vector<Entry>{entry(1, 12)});
  CHECK(node.state().last_index == LogIndex{4});
  CHECK(node.state().last_term == Term{1});
}

TEST_CASE("raft 7: a node restarts from its snapshot, even if earlier records remain") {
  RaftBench node({n1, n2, n3}, every(2));
  node.receive(n3, RequestVote{Term{1}, {}, {}});
  node.receive(n3, append_entries(1, 0, 0, {noop(1), entry(1, 10), entry(1, 11), entry(1, 12)}, 3));
  const State before = node.state();
  node.receive(n3, append_entries(1, 4, 1, {entry(1, 13)}, 3));
  SUBCASE("a crash before it was durable") {
    node.crash_and_recover(node.journal().size() - 2);
    CHECK(node.state().last_index == LogIndex{4});
    CHECK(node.state().commit_index == LogIndex{});
  }
  SUBCASE("a crash between it and the next record") {
    node.crash_and_recover(node.journal().size() - 1);
    CHECK(node.state() == before);
  }
  SUBCASE("later") {
    node.crash_and_recover();
    CHECK(node.state().last_index == LogIndex{5});
    CHECK(node.state().commit_index == LogIndex{3});
    CHECK(node.state().applied_index == LogIndex{3});
  }
  CHECK(node.state().voted_for == n3);
  CHECK(node.state().term == Term{1});
}

TEST_CASE(
    "raft 7: a leader sends its snapshot when it has discarded the next entry that a "
    "follower needs") {
  RaftBench node({n1, n2, n3}, every(2));
  node.be_elected();
  node.receive(n2, matched(1, 0, 1));
  node.ask(write(10, 10));
  node.receive(n2, matched(1, 1, 2));  // commits entries 1 and 2: a snapshot
  const Words words = image({10});
  CHECK(*node.fire(Timer::heartbeat).message_to<InstallSnapshot>(n3) == offer(1, 2, 1, words));
  // Heartbeats do not repeat the image, and each loss repeats it once.
  CHECK(*node.fire(Timer::heartbeat).message_to<InstallSnapshot>(n3) == offer(1, 2, 0, {}));
  CHECK(node.receive(n3, answer(1, 2, InstallResult::downloading)).silent());
  const InstallReply missing = answer(1, 2, InstallResult::missing);
  CHECK(node.receive(n3, missing).message<InstallSnapshot>() == offer(1, 2, 1, words, 2));
  CHECK(node.receive(n3, missing).silent());
  node.ask(write(11, 11));
  const auto done = node.receive(n3, answer(1, 2));
  CHECK(*done.message_to<AppendEntries>(n3) == append_entries(1, 2, 1, {entry(1, 11)}, 2));
}

TEST_CASE(
    "raft 7: a follower without the last included entry discards its entire log and resets its "
    "state machine") {
  RaftBench node({n1, n2, n3}, every(100));
  node.hold({noop(1), entry(1, 99), entry(1, 98)});
  const Words words = image({10, 11});
  const auto last = node.receive(n3, offer(2, 7, 2, words));
  CHECK(last.message<InstallReply>() == answer(2, 7));
  CHECK(last.timer_set(Timer::election));
  CHECK(last.record<Snapshot>().image == words);
  CHECK(last.fact<SnapshotInstalled>().index == LogIndex{7});
  CHECK(last.fact<Committed>().index == LogIndex{7});
  CHECK(node.state().last_index == LogIndex{7});
  CHECK(node.state().last_term == Term{2});
  CHECK(node.state().applied_index == LogIndex{7});
  // The log continues after the snapshot, also across a restart.
  CHECK(node.receive(n3, append_entries(2, 7, 2, {entry(2, 12)})).message<AppendReply>() ==
        matched(2, 7, 8));
  node.crash_and_recover();
  CHECK(node.state().last_index == LogIndex{8});
  CHECK(node.state().commit_index == LogIndex{7});
}

TEST_CASE(
    "raft 7: if the log holds the snapshot's last included entry, later entries are retained") {
  RaftBench node({n1, n2, n3}, every(100));
  node.hold({noop(1), entry(1, 10), entry(1, 11)});
  const Words words = image({10});
  const auto step = node.receive(n2, offer(1, 2, 1, words));
  CHECK(step.message<InstallReply>() == answer(1, 2));
  CHECK(step.records<Snapshot>() == 0);
  CHECK(step.fact<Committed>().index == LogIndex{2});
  CHECK(node.state().last_index == LogIndex{3});
}

TEST_CASE("raft 7: a snapshot of committed entries is acknowledged and ignored") {
  RaftBench node({n1, n2, n3}, every(100));
  node.hold({noop(1), entry(1, 10)}, 2);
  const Words words = image({10});
  const auto step = node.receive(n2, offer(1, 2, 1, words));
  CHECK(step.message<InstallReply>() == answer(1, 2));
  CHECK(step.persist.empty());
}

TEST_CASE(
    "raft 7: a follower reports a download that a crash has ended, and refuses an old leader") {
  Config config = every(100);
  config.snapshot_size = 5000;
  RaftBench node({n1, n2, n3}, config);
  const auto result_of = [&](const InstallSnapshot& request) {
    return node.receive(n2, request).message_to<InstallReply>(n2)->result;
  };
  CHECK(result_of(offer(2, 5, 1, image({10}))) == InstallResult::downloading);
  CHECK(result_of(offer(2, 5, 0, {})) == InstallResult::downloading);
  node.crash_and_recover();
  CHECK(result_of(offer(2, 5, 0, {})) == InstallResult::missing);
  CHECK(result_of(offer(1, 5, 1, image({10}))) == InstallResult::stale_term);
  CHECK(node.state().last_index == LogIndex{});
}

TEST_CASE("raft 7: a follower needs another snapshot if the log has moved on meanwhile") {
  RaftBench node({n1, n2, n3}, every(2));
  overtake_transfer(node);
  CHECK(node.receive(n3, answer(1, 2)).message<InstallSnapshot>().last_index == LogIndex{4});
}

TEST_CASE("raft 7: a leader keeps exactly trailing_entries behind its snapshot") {
  for (const std::uint64_t trailing : {3U, 4U}) {
    Config config = every(2);
    config.trailing_entries = trailing;
    RaftBench node({n1, n2, n3}, config);
    overtake_transfer(node);
    const auto step = node.fire(Timer::heartbeat);
    CHECK((step.message_to<InstallSnapshot>(n3) != nullptr) == (trailing == 3));
  }
}

TEST_CASE("raft 8 and 7: sessions are part of the snapshot") {
  for (const Bug bug : {Bug{}, Bug{"sessions_not_in_snapshot"}}) {
    CAPTURE(bug);
    RaftBench node({n1, n2, n3}, every(2, bug));
    node.hold({noop(1), entry(1, 10)}, 2);
    node.crash_and_recover();
    node.be_elected();
    const auto step = node.ask(write(10, 10));  // executed before
    CHECK(step.replies.size() == (bug == Bug{} ? 1 : 0));
    CHECK(step.records<Append>() == (bug == Bug{} ? 0 : 1));
  }
}

TEST_CASE(
    "raft bug last_term_forgotten: a log that a snapshot has emptied seems older than any other") {
  for (const Bug bug : {Bug{}, Bug{"last_term_forgotten"}}) {
    CAPTURE(bug);
    RaftBench node({n1, n2, n3}, every(2, bug));
    node.hold({noop(3), entry(3, 10)}, 2);
    CHECK(node.receive(n3, RequestVote{Term{4}, LogIndex{2}, Term{2}}).message<VoteReply>().vote ==
          (bug == Bug{} ? Vote::stale_log : Vote::granted));
    CHECK(node.fire(Timer::election).message<RequestVote>().last_term ==
          Term{bug == Bug{} ? 3u : 0u});
  }
}

TEST_CASE("raft bug snapshot_sets_term: the term falls to that of an entry") {
  for (const Bug bug : {Bug{}, Bug{"snapshot_sets_term"}}) {
    CAPTURE(bug);
    RaftBench node({n1, n2, n3}, every(100, bug));
    const Words words = image({10});
    node.receive(n2, offer(7, 5, 3, words));
    CHECK(node.state().term == Term{bug == Bug{} ? 7u : 3u});
  }
}

TEST_CASE("raft bug conflict_survives_snapshot: the entry after the snapshot is rejected") {
  for (const Bug bug : {Bug{}, Bug{"conflict_survives_snapshot"}}) {
    CAPTURE(bug);
    RaftBench node({n1, n2, n3}, every(100, bug));
    node.hold({noop(1), entry(1, 10)});
    REQUIRE(node.receive(n3, offer(2, 2, 2, image({}))).message<InstallReply>() == answer(2, 2));
    const auto step = node.receive(n3, append_entries(2, 2, 2, {entry(2, 20)}));
    CHECK(step.message<AppendReply>().result ==
          (bug == Bug{} ? AppendResult::matched : AppendResult::conflict));
  }
}

TEST_CASE("raft bug snapshot_replaced_while_sent: a new snapshot restarts the transfer") {
  for (const Bug bug : {Bug{}, Bug{"snapshot_replaced_while_sent"}}) {
    CAPTURE(bug);
    RaftBench node({n1, n2, n3}, every(2, bug));
    overtake_transfer(node);
    const auto step = node.fire(Timer::heartbeat);
    CHECK(step.message_to<InstallSnapshot>(n3)->last_index == LogIndex{bug == Bug{} ? 2U : 4U});
  }
}

}  // namespace raft_snapshot_test
