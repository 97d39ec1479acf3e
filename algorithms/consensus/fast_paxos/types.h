// Messages and state that Fast Paxos adds to those of Paxos.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <variant>
#include <vector>

#include "algorithms/consensus/paxos/types.h"

namespace ballast::fast_paxos {

using paxos::Accept;
using paxos::Accepted;
using paxos::Asking;
using paxos::BackingOff;
using paxos::Decision;
using paxos::Idle;
using paxos::Inquire;
using paxos::Learner;
using paxos::Members;
using paxos::Prepare;
using paxos::Preparing;
using paxos::Promise;
using paxos::PromiseGiven;
using paxos::PromiseHeard;
using paxos::Promises;
using paxos::Refused;
using paxos::RoundUsed;
using paxos::Vote;
using paxos::VoteHeard;

// Rounds are numbered from 1. The members take turns to coordinate `turn` consecutive rounds, of
// which the last is classic and the others are fast. So a fast round i and round i + 1 have the
// same coordinator, and every member coordinates infinitely many classic rounds (section 3.3). A
// ballot is a round together with its coordinator.
struct Rounds {
  std::span<const NodeId> members;
  std::uint64_t turn = 2;

  Ballot at(std::uint64_t round) const {
    return {round, members[(round - 1) / turn % members.size()]};
  }
  // The member's first turn whose rounds are all higher than `above`. Turns count from 0.
  std::uint64_t next_turn(NodeId of, std::uint64_t above) const {
    std::uint64_t next = (above + turn - 1) / turn;
    while (members[next % members.size()] != of) ++next;
    return next;
  }
};

// Round i + 1 for a fast round i.
inline Ballot successor(const Ballot& fast) { return {fast.round + 1, fast.proposer}; }

// --- Messages -----------------------------------------------------------------------------------

// To all members: acceptors need the value in a fast round, the coordinator in a classic round.
struct Propose {
  std::int64_t value = 0;
  friend constexpr auto operator<=>(const Propose&, const Propose&) = default;
  BALLAST_DESCRIBE(Propose, value);
};

// Phase 2a "any", to acceptors: asks each to accept the first proposal that it receives.
struct AcceptAny {
  Ballot ballot;
  std::vector<NodeId> recovery;  // the quorum to use for uncoordinated recovery (3.4.2)
  friend auto operator<=>(const AcceptAny&, const AcceptAny&) = default;
  BALLAST_DESCRIBE(AcceptAny, ballot, recovery);
};

using Message = std::variant<Propose, Prepare, Promise, Accept, AcceptAny, Accepted, Refused,
                             Inquire, Decision>;
using Record = std::variant<RoundUsed, PromiseGiven, Vote>;

// --- The four roles -----------------------------------------------------------------------------

struct Proposer {
  std::optional<std::int64_t> own;  // the value that this node proposes
  std::vector<RequestId> clients;   // requests that wait for the decision, one per session
  BALLAST_DESCRIBE(Proposer, own, clients);
};

// The coordinator has finished phase 1 of a classic round, and waits for a proposal.
struct Waiting {
  Ballot ballot;
  BALLAST_DESCRIBE(Waiting, ballot);
};

// The coordinator has sent "any" in this fast round.
struct Open {
  Ballot ballot;
  std::vector<NodeId> recovery = {};  // as in AcceptAny
  BALLAST_DESCRIBE(Open, ballot, recovery);
};

struct Coordinator {
  std::uint64_t round = 0;     // durable: the highest round begun
  std::uint32_t refusals = 0;  // how many rounds were refused
  std::uint32_t repeats = 0;   // timeouts in this fast round while votes were expected
  std::variant<Idle, Preparing, Waiting, Open, Asking, BackingOff> phase;
  BALLAST_DESCRIBE(Coordinator, round, refusals, repeats, phase);
};

struct Acceptor {
  Ballot promised;                    // durable: no lower round is accepted
  std::optional<Vote> vote;           // durable: the highest-numbered vote
  Ballot open;                        // the round of the last AcceptAny
  std::vector<NodeId> recovery;       // the recovery quorum of that message
  std::optional<std::int64_t> heard;  // the first proposal received
  BALLAST_DESCRIBE(Acceptor, promised, vote, open, recovery, heard);
};

struct State {
  Proposer proposer;
  Coordinator coordinator;
  Acceptor acceptor;
  Learner learner;
  BALLAST_DESCRIBE(State, proposer, coordinator, acceptor, learner);
};

}  // namespace ballast::fast_paxos
