// Each check of the locks accepts a correct sequence of facts, and objects to one wrong fact more.
#include <doctest/doctest.h>

#include "algorithms/common/beliefs.h"
#include "algorithms/locks/facts.h"
#include "tests/support/claims.h"

namespace ballast::locks {
namespace {

using namespace literals;

constexpr NodeId master{1}, alice{2}, bob{3};
constexpr KeyId key0{0};
constexpr SessionId of_alice{101}, of_bob{102};

struct CellClaims : Claims {
  explicit CellClaims(const char* check)
      : Claims(check, {"all", {master, alice, bob}, {}, "lock_service"}) {
    for (const NodeId client : {alice, bob}) request_lease(client);
  }
  void request_lease(NodeId client) { state(client, LeaseRequested{master, master, {1, 100}}); }
  // Elects the node, or opens a session for it.
  Revision enrol(ChangeKind kind, NodeId node) {
    state(master, CellChanged{++revision, master, kind, {node.value}, {}, 0, {}});
    return revision;
  }
  Revision change(ChangeKind kind, SessionId session, std::int64_t value = 0) {
    state(master, CellChanged{++revision, master, kind, key0, session, value, 1_s});
    return revision;
  }
  Revision revision = 0;
};

}  // namespace

TEST_CASE("fencing: an accepted token never falls, even across a crash") {
  CellClaims claims("fencing");
  claims.state(master, Guarded{key0, bob, 7, 7, true});
  claims.state(master, Guarded{key0, bob, 7, 7, true});
  claims.state(master, Guarded{key0, alice, 6, 6, false});
  claims.state(master, Guarded{{1}, alice, 6, 6, true});
  claims.crash(master);
  REQUIRE(claims.accepted());
  claims.state(master, Guarded{key0, alice, 6, 6, true});
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("exclusive_writes and one_valid_holder: critical sections do not interleave") {
  for (const char* check : {"exclusive_writes", "one_valid_holder"}) {
    CellClaims claims(check);
    const auto act = [&](NodeId node, std::uint64_t section) {
      claims.state(node, LockUsed{key0, {}, section});
      claims.state(master, Guarded{key0, node, 0, section, true});
    };
    act(alice, 9);
    act(alice, 9);
    act(bob, 4);
    act(alice, 5);
    REQUIRE(claims.accepted());
    act(bob, 4);
    CHECK_FALSE(claims.accepted());
  }
}

TEST_CASE("lock_grant: the lock is free, the session lives, and the lock-delay is over") {
  CellClaims claims("lock_grant");
  claims.change(ChangeKind::grant, of_alice);
  bool correct = false;
  SUBCASE("still held") {}
  SUBCASE("the grantee has expired") {
    claims.change(ChangeKind::release, of_alice);
    claims.change(ChangeKind::expire, of_bob);
  }
  SUBCASE("released before the expiry") {
    claims.change(ChangeKind::release, of_alice);
    claims.change(ChangeKind::expire, of_alice);
    correct = true;
  }
  SUBCASE("the holder has expired") {
    claims.change(ChangeKind::expire, of_alice);
    claims.change(ChangeKind::release, of_alice);
    SUBCASE("just now") {}
    SUBCASE("a lock-delay ago") {
      claims.wait(1_s);
      correct = true;
    }
  }
  REQUIRE(claims.accepted());
  claims.change(ChangeKind::grant, of_bob);
  CHECK(claims.accepted() == correct);
}

TEST_CASE("lock_held and lease_order: a lock is not used after its release or its expiry") {
  for (const ChangeKind end : {ChangeKind::release, ChangeKind::expire}) {
    CellClaims claims(end == ChangeKind::release ? "lock_held" : "lease_order");
    const LockUsed use{key0, of_alice, claims.change(ChangeKind::grant, of_alice)};
    claims.state(alice, use);
    claims.change(end, of_alice);
    REQUIRE(claims.accepted());
    claims.state(alice, use);
    CHECK_FALSE(claims.accepted());
  }
}

TEST_CASE("lease_order: only a clock that breaks the bound during the lease is an excuse") {
  const auto excused = [](NodeId node, Duration jump, std::int64_t ppm, bool earlier = false) {
    CellClaims claims("lease_order");
    claims.set_clock(node, jump, ppm);
    if (earlier) claims.request_lease(alice);
    claims.change(ChangeKind::expire, of_alice);
    claims.state(alice, LockUsed{key0, of_alice, 1});
    return claims.accepted();
  };
  CHECK_FALSE(excused(master, {}, 10'101));
  CHECK(excused(master, {}, 10'102));
  CHECK_FALSE(excused(alice, {}, -10'000));
  CHECK(excused(alice, {}, -10'001));
  CHECK(excused(master, 1_s, 0));
  CHECK(excused(alice, -1_s, 0));
  CHECK_FALSE(excused(master, -1_s, -200'000));
  CHECK_FALSE(excused(alice, 1_s, 200'000));
  CHECK_FALSE(excused(bob, -1_s, -200'000));
  CHECK_FALSE(excused(master, 1_s, 0, true));
  CHECK(excused(master, {}, 200'000, true));
}

TEST_CASE("only readers may hold a lock together, and they share its token") {
  for (const char* check : {"lock_grant", "lock_held", "exclusive_writes", "one_valid_holder"}) {
    CAPTURE(check);
    CellClaims claims(check);
    const Revision token = claims.change(ChangeKind::grant_shared, of_alice);
    claims.change(ChangeKind::grant_shared, of_bob);
    const auto act = [&](NodeId node, bool shared) {
      claims.state(node, LockUsed{key0, node == alice ? of_alice : of_bob, token, shared});
      claims.state(master, Guarded{key0, node, token, token, true, shared});
    };
    for (const NodeId node : {alice, bob, alice}) act(node, true);
    REQUIRE(claims.accepted());
    act(bob, false);
    act(alice, true);
    claims.change(ChangeKind::release, of_bob);
    claims.change(ChangeKind::grant, of_bob);
    CHECK_FALSE(claims.accepted());
  }
}

TEST_CASE("session_health: a suspicion is no reason to revoke a session") {
  using detection::Status;
  for (const Status status : {Status::suspected, Status::failed}) {
    CellClaims claims("session_health");
    claims.enrol(ChangeKind::elect, master);
    const SessionId session{claims.enrol(ChangeKind::open, alice)};
    claims.state(bob, detection::Believes{alice, {1, Status::failed}});
    claims.state(master, detection::Believes{alice, {1, status}});
    claims.change(ChangeKind::revoke, session);
    CHECK(claims.accepted() == (status == Status::failed));
  }
}

TEST_CASE("grace_period: a client waits before it gives up a live session") {
  for (const Duration wait : {44_s, 45_s}) {
    CellClaims claims("grace_period");
    claims.state(alice, SessionChanged{of_alice, SessionState::jeopardy, 45_s});
    claims.wait(wait);
    claims.state(alice, SessionChanged{of_alice, SessionState::expired, 45_s});
    CHECK(claims.accepted() == (wait == 45_s));
  }
}

TEST_CASE("cache_consistency: a watched copy may be stale until its client sees later state") {
  CellClaims claims("cache_consistency");
  FileRead read{key0, of_alice, 5, claims.change(ChangeKind::write, {}, 5), Caching::watch};
  claims.change(ChangeKind::write, {}, 6);
  claims.state(alice, read);
  SUBCASE("later state") { claims.state(alice, FileRead{{1}, of_alice, 0, claims.revision}); }
  SUBCASE("a copy under invalidation") { read.cache = Caching::invalidate; }
  SUBCASE("a value of another revision") { read.value = 6; }
  REQUIRE(claims.accepted());
  claims.state(alice, read);
  CHECK_FALSE(claims.accepted());
}

TEST_CASE("ephemeral_files: a file lasts exactly as long as its session") {
  CellClaims claims("ephemeral_files");
  claims.state(bob, FileRead{key0, of_bob, 5, claims.change(ChangeKind::write, of_alice, 5)});
  REQUIRE(claims.accepted());
  SUBCASE("deleted early") { claims.change(ChangeKind::remove, {}); }
  SUBCASE("served late") {
    claims.state(bob, FileRead{key0, of_bob, 5, claims.change(ChangeKind::expire, of_alice)});
  }
  CHECK_FALSE(claims.accepted());
}

}  // namespace ballast::locks
