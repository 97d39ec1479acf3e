// Late, duplicate and reordered answers must not cause endless retransmissions: after random
// faults, a group without requests sends nothing but heartbeats.
#include <doctest/doctest.h>

#include <algorithm>

#include "algorithms/consensus/epaxos/epaxos.h"
#include "algorithms/consensus/multi_paxos/multi_paxos.h"
#include "algorithms/consensus/raft/raft.h"
#include "algorithms/consensus/viewstamped_replication/viewstamped_replication.h"
#include "tests/support/cluster.h"
#include "tests/support/effort.h"

namespace at_rest_test {

using namespace ballast;

namespace {

template <Protocol P>
void fire_if_armed(Cluster<P>& group, NodeId node, typename P::Timer timer) {
  if (group.armed(node, timer)) group.fire(node, timer);
}

Request addition(std::uint64_t number) {
  return {{NodeId{99}, static_cast<std::uint32_t>(number % 4), number},
          {Operation::add, number % 3, 1}};
}

// Delivers messages in any order, loses and doubles some, and fires any timer at any time.
template <Protocol P>
void disorder(Cluster<P>& group, Stream& random) {
  for (std::uint64_t step = 1; step <= 1000; ++step) {
    const NodeId node = group.nodes()[random.below(group.nodes().size())];
    const std::uint64_t action = random.below(100);
    if (action < 4) {
      const auto timer = random.below(enumerators(typename P::Timer{}).size());
      fire_if_armed(group, node, static_cast<typename P::Timer>(timer));
    } else if (action < 10) {
      group.ask(node, addition(step));
    } else if (!group.in_flight().empty()) {
      const std::uint64_t number = group.in_flight()[random.below(group.in_flight().size())].number;
      const auto is_it = [&](const auto& envelope) { return envelope.number == number; };
      action < 16   ? group.drop_if(is_it)
      : action < 20 ? group.double_if(is_it)
                    : group.deliver_if(is_it);
    }
  }
}

// Asks and fires timers, each when the network is empty, until a new request succeeds.
template <Protocol P>
bool recovers(Cluster<P>& group, Stream& random) {
  for (std::uint64_t number = 1001; number < 3000; ++number) {
    group.settle();
    for (const Answer& answer : group.answers()) {
      if (answer.request.sequence > 1000 && answer.response.outcome == Outcome::ok) return true;
    }
    const NodeId node = group.nodes()[random.below(group.nodes().size())];
    const auto timer = random.below(enumerators(typename P::Timer{}).size());
    fire_if_armed(group, node, static_cast<typename P::Timer>(timer));
    group.settle();
    group.ask(node, addition(number));
  }
  return false;
}

// After the disorder only the `running` timers fire. The last rounds must have only heartbeats.
template <Protocol P, class IsHeartbeat>
void check_falls_silent(typename P::Config (*config)(std::uint64_t seed),
                        std::vector<typename P::Timer> running, IsHeartbeat is_heartbeat) {
  for (std::uint64_t seed = 1; seed <= tries(100); ++seed) {
    CAPTURE(seed);
    Cluster<P> group(seed % 3 == 0 ? 5 : 3, config(seed));
    Stream random(seed, Purpose::fault, 0);
    disorder(group, random);
    REQUIRE(recovers(group, random));
    int last_word = 0;
    for (int round = 0; round < 200; ++round) {
      for (const NodeId node : group.nodes()) {
        for (const auto timer : running) fire_if_armed(group, node, timer);
      }
      const auto listen = [&](const auto& envelope) {
        if (!is_heartbeat(envelope.message)) last_word = round;
        return true;
      };
      for (int sent = 0; group.deliver_if(listen); ++sent) REQUIRE(sent < 10'000);
      group.taken();
    }
    CHECK(last_word < 100);
    CHECK(group.broken() == "");
  }
}

Raft::Config raft_group(std::uint64_t seed) {
  Raft::Config config;
  config.max_batch = 1 + seed % 2;
  config.max_in_flight = 1 + seed % 5;
  config.empty_heartbeats = seed % 4 == 0;
  config.parallel_writes = seed % 7 == 0;
  config.snapshot_after = seed % 3 == 1 ? 1 + seed % 7 : 0;
  config.trailing_entries = seed % 3;
  config.machine = MachineKind::counter;
  return config;
}

template <Protocol P>
typename P::Config group_of_counters(std::uint64_t seed) {
  typename P::Config config;
  config.machine = MachineKind::counter;
  if constexpr (requires { config.checkpoint_every; }) config.checkpoint_every = 2 + seed % 5;
  return config;
}

}  // namespace

TEST_CASE("raft: a leader sends no entry and no snapshot for ever" * doctest::test_suite("long")) {
  check_falls_silent<Raft>(raft_group, {raft::Timer::heartbeat}, [](const Raft::Message& message) {
    const auto* append = std::get_if<raft::AppendEntries>(&message);
    return append != nullptr ? append->entries.empty()
                             : std::holds_alternative<raft::AppendReply>(message);
  });
}

TEST_CASE("multi-paxos: a leader asks for nothing for ever, and a replica for no decision" *
          doctest::test_suite("long")) {
  check_falls_silent<MultiPaxos>(group_of_counters<MultiPaxos>, {multi_paxos::Timer::heartbeat},
                                 [](const MultiPaxos::Message& message) {
                                   return std::holds_alternative<multi_paxos::Heartbeat>(message);
                                 });
}

TEST_CASE("viewstamped replication: no replica asks for ever for a state that it has" *
          doctest::test_suite("long")) {
  using viewstamped_replication::Timer;
  check_falls_silent<ViewstampedReplication>(
      group_of_counters<ViewstampedReplication>, {Timer::commit, Timer::resend},
      [](const ViewstampedReplication::Message& message) {
        return std::holds_alternative<viewstamped_replication::Commit>(message);
      });
}

TEST_CASE("epaxos: nothing that is committed is recovered or asked for again" *
          doctest::test_suite("long")) {
  check_falls_silent<Epaxos>(group_of_counters<Epaxos>,
                             {epaxos::Timer::resend, epaxos::Timer::recovery},
                             [](const Epaxos::Message&) { return false; });
}

}  // namespace at_rest_test
