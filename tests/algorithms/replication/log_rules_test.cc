// The rules of the replicated log on the bench: each test compares the correct replica with the
// mutant that breaks the rule.
#include <doctest/doctest.h>

#include <cstdint>

#include "algorithms/replication/facts.h"
#include "algorithms/replication/log/replica.h"
#include "tests/support/bench.h"
#include "tests/support/print.h"

namespace log_rules_test {

using namespace ballast;
using namespace ballast::replication;
using replication::Position;
using Bug = ReplicaBug;

constexpr NodeId n1{1}, n2{2}, n3{3}, monitor{4}, client{9};
constexpr Bug correct;

Request write(std::int64_t value) { return {{client, 1, 1}, {Operation::write, 7, value}}; }
Request read() { return {{client, 2, 1}, {Operation::read, 7}}; }
Position position(std::uint64_t epoch, std::uint64_t index) { return {{epoch}, {index}}; }
// A follower acknowledges a log that ends in the present epoch.
Fetch stored(std::uint64_t epoch, std::uint64_t index) {
  return {{epoch}, position(epoch, index), {}};
}
// The log of epoch 1: the opening entry, which is committed, and a write, which is not.
Append two_entries() { return {{1}, {}, {{{1}, {}}, {{1}, write(5)}}, {1}}; }

ReplicaConfig with_scheme(Scheme scheme) {
  ReplicaConfig config;
  config.scheme = scheme;
  return config;
}

// A started replica in epoch 1, whose view is n1, n2, n3.
Bench<Replica> started(NodeId self, Bug bug, ReplicaConfig config = {}) {
  config.bug = bug;
  config.replicas = {n1, n2, n3};
  config.monitors = {monitor};
  Bench<Replica> node(self, config.replicas, config);
  node.start();
  return node;
}

// A primary that answers reads locally, and whose write of 5 still waits for the backups.
Bench<Replica> primary_with_waiting_write(Bug bug) {
  ReplicaConfig config;
  config.local_reads = true;
  auto node = started(n1, bug, config);
  for (const NodeId backup : {n2, n3}) node.receive(backup, stored(1, 1));
  REQUIRE(node.ask(write(5)).replies.empty());
  REQUIRE(node.ask(read()).replies.at(0).response == Response{Outcome::ok, 0, {}});
  return node;
}

TEST_CASE("replica: a follower keeps the entries above its high watermark in a new epoch") {
  for (const Bug bug : {correct, Bug{"truncate_to_watermark"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug);
    node.receive(n1, two_entries());
    const auto step = node.receive(monitor, View{{2}, {n3, n2}});
    CHECK(step.records<Truncation>() == (bug == correct ? 0u : 1u));
    CHECK(step.message<Fetch>().end == position(1, bug == correct ? 2 : 1));
  }
}

TEST_CASE("replica: a source rejects a log of the same length that ends in another epoch") {
  for (const Bug bug : {correct, Bug{"offsets_without_epochs"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug);
    node.receive(n1, Append{{1}, {}, {{{1}, {}}}, {}});
    node.receive(monitor, View{{2}, {n2, n3}});
    REQUIRE(node.state().end == position(2, 2));
    const auto step = node.receive(n3, Fetch{{2}, position(1, 2), {}});
    REQUIRE(step.messages<Diverged>() == (bug == correct ? 1u : 0u));
    if (bug == correct) CHECK(step.message<Diverged>().end == position(1, 1));
    // The mutant counts the follower's own entry as a copy of the opening entry.
    CHECK(node.state().commit == LogIndex{bug == correct ? 0u : 2u});
  }
}

TEST_CASE("replica: a source rejects a log that ends in an epoch that the source never had") {
  for (const Bug bug : {correct, Bug{"unknown_epoch_matches"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug);
    node.receive(n1, two_entries());
    node.receive(monitor, View{{3}, {n2, n3}});
    const auto step = node.receive(n3, Fetch{{3}, position(2, 2), {}});
    CHECK(step.messages<Append>() == (bug == correct ? 0u : 1u));
    if (bug == correct) CHECK(step.message<Diverged>().end == position(1, 2));
  }
}

TEST_CASE("replica: a follower ignores the entries of a deposed primary") {
  for (const Bug bug : {correct, Bug{"epoch_not_checked"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug);
    node.receive(monitor, View{{2}, {n3, n2}});
    const auto step = node.receive(n1, two_entries());
    CHECK(step.send.empty() == (bug == correct));
    CHECK(node.state().end == (bug == correct ? Position{} : position(1, 2)));
  }
}

TEST_CASE("replica: an acknowledgement waits for the flush of its entries") {
  for (const Bug bug : {correct, Bug{"acknowledged_before_flush"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug);
    const auto step = node.receive(n1, two_entries());
    CHECK(step.records<Entry>() == 2);
    CHECK(step.message<Fetch>().end == position(1, 2));
    CHECK(step.sent_ahead == (bug == correct ? 0u : 1u));
  }
}

TEST_CASE("replica: after losing unflushed entries, a replica leads only once it has left a view") {
  for (const Bug bug : {correct, Bug{"eligible_after_restart"}}) {
    CAPTURE(bug);
    ReplicaConfig config = with_scheme(Scheme::in_sync_replicas);
    config.flush_interval = Duration{500'000'000};
    auto node = started(n2, bug, config);
    node.receive(n1, two_entries());
    node.crash_and_recover();
    REQUIRE(node.state().end == Position{});
    CHECK(node.fire(LogTimer::tick).message<Heartbeat>().ineligible == (bug == correct));
    CHECK(node.receive(monitor, View{{2}, {n2}}).stated<Elected>() == (bug == correct ? 0u : 1u));
    node.receive(monitor, View{{3}, {n3}});
    CHECK(node.receive(monitor, View{{4}, {n2}}).stated<Elected>() == 1);
  }
}

TEST_CASE("replica: a removed replica ignores a late copy of a view that includes it") {
  for (const Bug bug : {correct, Bug{"old_view_reactivates"}}) {
    CAPTURE(bug);
    auto node = started(n3, bug);
    node.receive(n1, two_entries());
    node.receive(monitor, View{{2}, {n1, n2}});
    node.receive(monitor, View{{1}, {n1, n2, n3}});
    CHECK(node.state().view.epoch == Epoch{bug == correct ? 2u : 1u});
    CHECK(node.state().end == (bug == correct ? position(1, 2) : Position{}));
  }
}

TEST_CASE("replica: a restart of the primary does not show an uncommitted write") {
  for (const Bug bug : {correct, Bug{"visible_after_restart"}}) {
    CAPTURE(bug);
    auto node = primary_with_waiting_write(bug);
    node.crash_and_recover();
    CHECK(node.ask(read()).replies.at(0).response ==
          (bug == correct ? Response{Outcome::redirect, 0, {}} : Response{Outcome::ok, 5, {}}));
  }
}

TEST_CASE("replica: a retry of an uncommitted write does not show that write") {
  for (const Bug bug : {correct, Bug{"visible_after_timeout"}}) {
    CAPTURE(bug);
    auto node = primary_with_waiting_write(bug);
    CHECK(node.ask(write(5)).replies.empty());
    CHECK(node.ask(read()).replies.at(0).response.value == (bug == correct ? 0 : 5));
  }
}

TEST_CASE("replica: a fenced backup reports all received entries, not only the executed ones") {
  for (const Bug bug : {correct, Bug{"promoted_by_executed"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug, with_scheme(Scheme::semi_synchronous));
    node.receive(n1, two_entries());
    const auto step = node.receive(monitor, View{{2}, {}});
    CHECK(step.message<Heartbeat>().end == position(1, bug == correct ? 2 : 1));
  }
}

TEST_CASE("replica: a commit waits for a joining replica that no view includes yet") {
  for (const Bug bug : {correct, Bug{"joiner_not_awaited"}}) {
    CAPTURE(bug);
    auto node = started(n1, bug, with_scheme(Scheme::in_sync_replicas));
    node.receive(monitor, View{{2}, {n1, n2}});
    for (const NodeId follower : {n2, n3}) node.receive(follower, stored(2, 2));
    REQUIRE(node.fire(LogTimer::tick).message<Heartbeat>().wanted.size() == 3);
    node.ask(write(5));
    CHECK(node.receive(n2, stored(2, 3)).replies.size() == (bug == correct ? 0u : 1u));
    CHECK(node.receive(n3, stored(2, 3)).replies.size() == (bug == correct ? 1u : 0u));
  }
}

TEST_CASE("replica: a CRAQ node asks the tail before it answers the read of a dirty key") {
  for (const Bug bug : {correct, Bug{"dirty_key_read_locally"}}) {
    CAPTURE(bug);
    auto node = started(n2, bug, with_scheme(Scheme::craq));
    node.receive(n1, two_entries());
    auto step = node.ask(read());
    REQUIRE((step.message_to<VersionQuery>(n3) != nullptr) == (bug == correct));
    // The tail has committed the write.
    if (bug == correct) step = node.receive(n3, VersionQuery{{1}, read(), {2}});
    CHECK(step.replies.at(0).response.value == (bug == correct ? 5 : 0));
  }
}

}  // namespace log_rules_test
