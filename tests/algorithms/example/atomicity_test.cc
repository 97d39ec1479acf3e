// The check atomicity, on facts that a correct two-phase commit never states.
#include <doctest/doctest.h>

#include "tests/support/claims.h"
#include "tests/support/golden.h"

namespace ballast::two_phase_commit {

// algorithms/example/two_phase_commit.cc has no header, so its facts are repeated here. The
// definitions must stay identical, token for token.
struct Transaction {
  NodeId coordinator;
  std::uint64_t number = 0;
  friend constexpr auto operator<=>(const Transaction&, const Transaction&) = default;
  BALLAST_DESCRIBE(Transaction, coordinator, number);
};
struct TxnBegun {
  Transaction txn;
  std::uint64_t participants = 0;
  BALLAST_DESCRIBE_AS("txn_begun", TxnBegun, txn, participants);
};
struct TxnPrepared {
  Transaction txn;
  BALLAST_DESCRIBE_AS("txn_prepared", TxnPrepared, txn);
};
struct TxnDecided {
  Transaction txn;
  bool commit = false;
  BALLAST_DESCRIBE_AS("txn_decided", TxnDecided, txn, commit);
};

TEST_CASE("atomicity: decisions agree, and a commit needs every vote") {
  const NodeId first{1}, second{2};
  const Transaction txn{first, 7};
  Claims claims("atomicity", {"shard", {first, second}});
  claims.state(first, TxnPrepared{txn});
  claims.state(first, TxnBegun{txn, 2});

  SUBCASE("an abort needs no votes") {
    claims.state(first, TxnDecided{txn, false});
    claims.state(second, TxnDecided{txn, false});
    CHECK(claims.accepted());
  }
  SUBCASE("a repeated vote and a vote on another transaction do not count") {
    claims.state(first, TxnPrepared{txn});
    claims.state(second, TxnPrepared{{second, 7}});
    claims.state(first, TxnDecided{txn, true});
    CHECK(claims.violation().code == "missing_votes");
    CHECK(claims.figures() == "n1: transaction 7 of n1, votes 1 of 2");
    check_golden("algorithms/atomicity_missing_votes", claims.violation().sentence.text());
  }
  SUBCASE("a node may not reverse its decision after a crash") {
    claims.state(second, TxnPrepared{txn});
    claims.state(first, TxnDecided{txn, true});
    CHECK(claims.accepted());
    claims.crash(first);
    claims.state(first, TxnDecided{txn, false});
    CHECK(claims.violation().code == "split_decision");
    CHECK(claims.figures() == "transaction 7 of n1: commit n1, abort n1");
  }
}

}  // namespace ballast::two_phase_commit
