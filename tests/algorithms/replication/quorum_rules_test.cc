// The rules of the quorum store on the bench: each test compares the correct store with the mutant
// that breaks the rule.
#include <doctest/doctest.h>

#include <cstdint>

#include "algorithms/replication/quorum/store.h"
#include "tests/support/bench.h"
#include "tests/support/print.h"

namespace quorum_rules_test {

using namespace ballast;
using namespace ballast::replication;
using Bug = StoreBug;

constexpr NodeId n1{1}, n2{2}, n3{3}, client{9};
constexpr Bug correct;
constexpr std::uint64_t key = 7;
constexpr Version five{10, n2, 5};
constexpr Version tombstone{20, n2, 0};

// The object of a coordinator that has seen only its own writes.
Object holding(Version version) { return {key, {version}, {{version.coordinator, version.stamp}}}; }

// A started node of a ring of three, with n = 3, r = 2, w = 2 and vector clocks.
Bench<QuorumStore> started(NodeId self, Bug bug) {
  StoreConfig config;
  config.bug = bug;
  Bench<QuorumStore> node(self, {n1, n2, n3}, config);
  node.start();
  return node;
}

TEST_CASE("quorum store: a tombstone stays, so a late hint does not bring the value back") {
  for (const Bug bug : {correct, Bug{"tombstone_collected"}}) {
    CAPTURE(bug);
    auto node = started(n1, bug);
    node.receive(n2, Put{1, holding(tombstone)});
    node.fire(StoreTimer::timeout);
    const auto step = node.receive(n3, Put{2, holding(five)});
    CHECK(step.message<Held>().object.newest() == (bug == correct ? tombstone : five));
  }
}

TEST_CASE("quorum store: anti-entropy copies a tombstone as it copies a value") {
  for (const Bug bug : {correct, Bug{"tombstone_not_repaired"}}) {
    CAPTURE(bug);
    const Compare empty = started(n3, correct).fire(StoreTimer::anti_entropy).message<Compare>();
    auto node = started(n1, bug);
    node.receive(n2, Put{1, holding(five)});
    CHECK(node.receive(n3, empty).message<Repair>().objects.size() == 1);
    node.receive(n2, Put{2, holding(tombstone)});
    const auto step = node.receive(n3, empty);
    REQUIRE(step.message<Repair>().objects.size() == (bug == correct ? 1u : 0u));
    if (bug == correct) CHECK(step.message<Repair>().objects[0] == holding(tombstone));
  }
}

TEST_CASE("quorum store: a replica keeps concurrent versions as siblings") {
  for (const Bug bug : {correct, Bug{"siblings_dropped"}}) {
    CAPTURE(bug);
    const Version six{11, n3, 6};
    auto node = started(n1, bug);
    node.receive(n2, Put{1, holding(five)});
    const Object held = node.receive(n3, Put{2, holding(six)}).message<Held>().object;
    CHECK(held.has(six));
    CHECK(held.has(five) == (bug == correct));
  }
}

TEST_CASE("quorum store: a quorum counts replicas, so a duplicated reply does not complete it") {
  for (const Bug bug : {correct, Bug{"reply_counted_twice"}}) {
    CAPTURE(bug);
    auto node = started(n1, bug);
    const Tag tag = node.ask({{client, 1, 1}, {Operation::read, key}}).message<Get>().tag;
    const Held stale{tag, {key}};
    CHECK(node.receive(n3, stale).replies.empty());
    auto step = node.receive(n3, stale);
    REQUIRE(step.replies.empty() == (bug == correct));
    if (bug == correct) step = node.receive(n2, Held{tag, holding(five)});
    CHECK(step.replies.at(0).response.value == (bug == correct ? 5 : 0));
  }
}

}  // namespace quorum_rules_test
