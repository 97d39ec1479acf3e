// Feeds the checks with facts, for the cases that no mutant reaches.
#include "tests/support/checks.h"

#include <doctest/doctest.h>

#include "algorithms/replication/facts.h"

namespace ballast::replication {
namespace {

constexpr NodeId n1{1};
constexpr NodeId n2{2};

// n1 states all the facts.
bool objects(const char* check, std::initializer_list<Fact> facts) {
  Checks checks = checks_for({"all", {n1, n2}, {}, "replica"}, {check});
  std::uint64_t events = 0;
  for (const Fact& fact : facts) checks.hear(0, {&fact, {++events}, {}, {}, n1, {1}});
  return !checks.violations().empty();
}

}  // namespace

TEST_CASE("a view may be announced twice, but not differently") {
  const ViewChosen view{{2}, n1, 0b11};
  CHECK_FALSE(objects("one_view_per_epoch", {view, view, ViewChosen{{3}, n2, 0b10}}));
  CHECK(objects("one_view_per_epoch", {view, ViewChosen{{2}, n1, 0b01}}));
}

TEST_CASE("a stale local read is excused only in an earlier epoch than the write") {
  const auto stale_in = [](Term epoch) {
    const RequestId read{n2, 1, 1};
    return objects("local_reads",
                   {Committed{{5}, {2}}, WriteAcknowledged{{7}, {}, {5}, {2}, {2}},
                    Invoked{read, Operation::read, 7}, ReadLocally{{7}, read, {4}, epoch}});
  };
  CHECK_FALSE(stale_in({1}));
  CHECK(stale_in({2}));
}

}  // namespace ballast::replication
