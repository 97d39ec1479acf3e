// Facts and checks that are declared outside the simulator, and the sentences that they make.
#include <doctest/doctest.h>

#include <algorithm>
#include <stdexcept>

#include "sim/protocol/register_fact.h"
#include "tests/support/claims.h"

namespace ballast::open_facts {
namespace {

constexpr NodeId first{1}, second{2}, client{3};
const std::vector<Group> groups{{"left", {first}}, {"right", {second}}, {"clients", {client}}};

using LeaseId = Id<struct LeaseTag>;

struct Leased {
  NodeId from;
  LeaseId lease;
  bool shared = false;
  BALLAST_DESCRIBE_AS("test_leased", Leased, from, lease, shared);
};
const RegisterFact<Leased> leased_fact({.summary = "The node holds a lease."});

struct Unregistered {
  BALLAST_DESCRIBE_AS("test_unregistered", Unregistered);
};
struct SecondElected {
  BALLAST_DESCRIBE_AS("elected", SecondElected);
};

// Counts the leases, and finds the exclusive ones notable.
struct LeaseCount final : FactListener {
  void subscribe(Subscriptions& to) override { to.subscribe<Leased>(this); }
  Notable on(const Leased& leased, const StatedFact&) {
    ++count;
    return Notable{!leased.shared};
  }
  int count = 0;
};

struct OneLease final : Checker {
  void subscribe(Subscriptions& to) override {
    leases = to.tracker<LeaseCount>();
    to.subscribe_notable<Leased>(this);
  }
  void on(const Leased&, const StatedFact& heard) {
    if (leases->count > 1) raise(heard, Sentence("{} leases", leases->count));
  }
  LeaseCount* leases = nullptr;
};

Checks one_lease(CheckScope scope) {
  const CheckInfo info{
      .name = "one_lease", .summary = "", .scope = scope, .factory = &factory_of<OneLease>};
  return Checks(groups, 2, {&info, 1});
}

void lease(Checks& running, NodeId node, bool shared = false) {
  const Fact fact = Leased{node, {7}, shared};
  running.hear(node.value - 1, {&fact, {1}, {}, {}, node, {1}});
}

TEST_CASE("facts: words, topic, JSON and fingerprint come from the fields") {
  const Fact fact = Leased{second, {7}, true};
  CHECK(fact.get<Leased>().lease == LeaseId{7});
  CHECK(fact.get_if<Elected>() == nullptr);
  CHECK(fact.kind().words(fact).text().ends_with("test_leased (from n2, lease 7, shared true)"));
  CHECK(fact.kind().topics(fact) == Topics{LeaseId{7}});
  std::string json;
  JsonWriter w(json);
  fact.kind().write(w, fact);
  CHECK(json == R"({"from":2,"lease":7,"shared":true})");
  Fingerprint expected;
  expected.fold(digest(Leased::name));
  fold(expected, fact.get<Leased>());
  CHECK(digest(fact) == expected.value());
}

TEST_CASE("facts: an unregistered fact and a name that is taken are errors") {
  CHECK_THROWS_WITH(Fact{Unregistered{}}, doctest::Contains("test_unregistered"));
  CHECK_THROWS_WITH(RegisterFact<SecondElected>({.summary = ""}), doctest::Contains("elected"));
  CHECK_THROWS_AS(RegisterFact<Unregistered>({.summary = "", .code = 0}), std::logic_error);
  CHECK_THROWS_WITH(RegisterCheck<OneLease>({.name = "agreement", .summary = ""}),
                    doctest::Contains("agreement"));
}

TEST_CASE("facts and checks are listed in an order that the linker cannot change") {
  CHECK(std::is_sorted(fact_kinds().begin(), fact_kinds().end(),
                       [](const FactKind* a, const FactKind* b) { return a->name < b->name; }));
  CHECK(std::is_sorted(checks().begin(), checks().end(), [](const auto& a, const auto& b) {
    return std::pair(a.rank, a.name) < std::pair(b.rank, b.name);
  }));
}

TEST_CASE("checks: the scope is one group of servers, or all groups with the clients") {
  Checks each = one_lease(CheckScope::group);
  Checks all = one_lease(CheckScope::all_groups);
  for (const NodeId node : {first, second, client, client}) {
    lease(each, node);
    lease(all, node);
  }
  CHECK(each.violations().empty());
  CHECK(each.decided(each.active().front()) == 2);
  CHECK(all.violations().all().size() == 3);
  CHECK(all.decided(all.active().front()) == 4);
}

TEST_CASE("checks: a tracker filters facts, and a copy has trackers of its own") {
  Checks original = one_lease(CheckScope::group);
  lease(original, first, true);
  Checks copy = original;
  lease(original, first, true);
  lease(copy, first);
  CHECK(original.violations().empty());
  CHECK(copy.violations().all().at(0).sentence.text() == "2 leases");
  lease(original, first);
  CHECK(original.violations().all().at(0).sentence.text() == "3 leases");
}

TEST_CASE("a sentence keeps its subjects as values, whatever its words") {
  const Sentence inner("{} in {}", client, Term{7});
  const Sentence whole("slot 9: {}, {}, {}, {}", inner, LogIndex{3}, -4, "{}");
  CHECK(whole.text() == "slot 9: n3 in 7, 3, -4, {}");
  CHECK(whole.text(2) == "slot 9: c1 in 7, 3, -4, {}");
  CHECK(whole.subjects() == Topics{client, Term{7}, Slot{3}});
  CHECK_FALSE(whole.mentions(Slot{7}));
}

}  // namespace
}  // namespace ballast::open_facts
