// Feeds the checks with facts, for the cases that no mutant reaches.
#include "tests/support/checks.h"

#include <doctest/doctest.h>

#include <string>

#include "algorithms/placement/facts.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"

namespace ballast::placement {
namespace {

constexpr NodeId n1{1};
constexpr NodeId n2{2};
constexpr NodeId n3{3};

// Starts with one shard on n1, in epoch 1. n3 is the directory.
struct Judge {
  explicit Judge(const char* check)
      : checks(checks_for({"all", {n1, n2, n3}, {}, "shard_server"}, {check})) {
    hear(n3, ServerMarked{n1, {1}, true, true});
    hear(n3, ServerMarked{n2, {1}, true, true});
    place(0, 1, n1);
  }
  void hear(NodeId node, const Fact& fact) {
    checks.hear(0, {&fact, {++events}, {}, {}, node, {1}});
  }
  void place(std::uint32_t first, std::uint32_t epoch, NodeId replica, NodeId learner = {}) {
    hear(n3, ShardPlaced{{first}, last_token, {epoch}, Replicas().with(replica), learner});
  }
  void invoke(std::uint32_t session) {
    hear(n3, Invoked{{n3, session, 1}, Operation::read, 7, 0, 0});
  }
  void serve(NodeId server, std::uint32_t session, std::uint32_t epoch) {
    hear(server, KeyServed{{n3, session, 1}, {7}, {7}, {0}, {epoch}});
  }
  bool silent() const { return checks.violations().empty(); }
  const Violation& latest() const {
    REQUIRE_FALSE(silent());
    return checks.violations().all().back();
  }

  Checks checks;
  std::uint64_t events = 0;
};

}  // namespace

TEST_CASE("shard_ownership rejects a second owner, an overlap and a reused epoch") {
  Judge judge("shard_ownership");
  judge.hear(n3, MapPublished{{1}});
  judge.serve(n1, 1, 1);
  CHECK(judge.silent());
  judge.serve(n2, 1, 1);
  CHECK(judge.latest().code == "not_owner");
  judge.place(5, 2, n2);
  judge.hear(n3, MapPublished{{2}});
  CHECK(judge.latest().code == "overlap");
  judge.place(5, 2, n1);
  CHECK(judge.latest().code == "epoch_went_back");
  CHECK(figures_in(judge.latest().sentence).include("epoch 2 after 2"));
  judge.place(5, 1, n1);
  check_golden("algorithms/placement/epoch_went_back", judge.latest().sentence.text());
}

TEST_CASE("shard_fencing allows a late answer, but not to a new request") {
  Judge judge("shard_fencing");
  judge.invoke(1);
  judge.invoke(2);
  judge.serve(n2, 2, 2);
  judge.serve(n1, 1, 1);
  CHECK(judge.silent());
  judge.invoke(3);
  judge.serve(n1, 3, 1);
  CHECK(judge.latest().code == "stale_owner");
}

TEST_CASE("copies_kept requires the last batch of a copy") {
  for (const bool complete : {false, true}) {
    Judge judge("copies_kept");
    judge.place(0, 2, n1, n2);
    judge.hear(n2, ShardCopied{{0}, {2}, 100, complete});
    judge.place(0, 3, n2);
    CHECK(judge.silent() == complete);
  }
}

TEST_CASE("replicas_apart rejects a missing replica only while a server could take it") {
  Judge judge("replicas_apart");
  judge.hear(n3, ServerMarked{n2, {1}, false, true});
  judge.hear(n3, PlacementSettled{3});
  CHECK(judge.silent());
  judge.hear(n3, ServerMarked{n2, {1}, true, true});
  judge.hear(n3, PlacementSettled{3});
  CHECK(figures_in(judge.latest().sentence).include("servers 1 of 2"));
  check_golden("algorithms/placement/too_few_servers", judge.latest().sentence.text());
}

}  // namespace ballast::placement
