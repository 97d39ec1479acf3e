// Messages, records and state of one instance of Paxos. Fast Paxos uses them too.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "sim/protocol/fact.h"
#include "sim/protocol/reported_state.h"
#include "sim/protocol/step.h"

namespace ballast::paxos {

using Members = std::span<const NodeId>;

// A proposal that an acceptor has accepted. A ballot is the paper's "proposal number".
struct Vote {
  Ballot ballot;
  std::int64_t value = 0;
  friend constexpr auto operator<=>(const Vote&, const Vote&) = default;
  BALLAST_DESCRIBE(Vote, ballot, value);
};

// --- Messages -----------------------------------------------------------------------------------

// Phase 1a, to acceptors: asks for a promise to accept nothing below `ballot`.
struct Prepare {
  Ballot ballot;
  friend constexpr auto operator<=>(const Prepare&, const Prepare&) = default;
  BALLAST_DESCRIBE(Prepare, ballot);
};

// Phase 1b, to the proposer: gives the promise, and reports the acceptor's last vote, if any.
struct Promise {
  Ballot ballot;
  std::optional<Vote> vote;
  friend constexpr auto operator<=>(const Promise&, const Promise&) = default;
  BALLAST_DESCRIBE(Promise, ballot, vote);
};

// Phase 2a, to acceptors: asks them to accept this proposal.
struct Accept {
  Ballot ballot;
  std::int64_t value = 0;
  friend constexpr auto operator<=>(const Accept&, const Accept&) = default;
  BALLAST_DESCRIBE(Accept, ballot, value);
};

// Phase 2b, to learners: the sender has accepted this proposal.
struct Accepted {
  Ballot ballot;
  std::int64_t value = 0;
  friend constexpr auto operator<=>(const Accepted&, const Accepted&) = default;
  BALLAST_DESCRIBE(Accepted, ballot, value);
};

// To the proposer of `ballot`: the sender has promised a higher ballot.
struct Refused {
  Ballot ballot;
  Ballot promised;
  friend constexpr auto operator<=>(const Refused&, const Refused&) = default;
  BALLAST_DESCRIBE(Refused, ballot, promised);
};

// From a learner to the other members: asks whether a value has been chosen.
struct Inquire {
  friend constexpr auto operator<=>(const Inquire&, const Inquire&) = default;
  BALLAST_DESCRIBE(Inquire);
};

// Answers any request once the sender knows that this value is chosen.
struct Decision {
  std::int64_t value = 0;
  friend constexpr auto operator<=>(const Decision&, const Decision&) = default;
  BALLAST_DESCRIBE(Decision, value);
};

// --- Records ------------------------------------------------------------------------------------

// The proposer has used this round and must not use it again.
struct RoundUsed {
  std::uint64_t round = 0;
  friend constexpr auto operator<=>(const RoundUsed&, const RoundUsed&) = default;
  BALLAST_DESCRIBE(RoundUsed, round);
};

// The acceptor has promised this ballot.
struct PromiseGiven {
  Ballot ballot;
  friend constexpr auto operator<=>(const PromiseGiven&, const PromiseGiven&) = default;
  BALLAST_DESCRIBE(PromiseGiven, ballot);
};

// --- State of proposers and learners ------------------------------------------------------------

// The proposer has nothing to propose, or knows the decision.
struct Idle {
  BALLAST_DESCRIBE(Idle);
};

struct PromiseHeard {
  NodeId acceptor;
  std::optional<Vote> vote;
  BALLAST_DESCRIBE(PromiseHeard, acceptor, vote);
};
using Promises = std::vector<PromiseHeard>;

// The proposer is in phase 1 of `ballot`.
struct Preparing {
  Ballot ballot;
  Promises promises = {};  // one for each acceptor that has promised

  bool has_promise_of(NodeId acceptor) const;

  BALLAST_DESCRIBE(Preparing, ballot, promises);
};

// The proposer is in phase 2 of `ballot`.
struct Asking {
  Ballot ballot;
  std::int64_t value = 0;
  BALLAST_DESCRIBE(Asking, ballot, value);
};

// The proposer was refused, and waits before it tries a round above `refused_by`.
struct BackingOff {
  std::uint64_t refused_by = 0;
  BALLAST_DESCRIBE(BackingOff, refused_by);
};

struct VoteHeard {
  NodeId acceptor;
  Vote vote;
  BALLAST_DESCRIBE(VoteHeard, acceptor, vote);
};

struct Learner {
  std::vector<VoteHeard> votes;         // the highest-numbered vote of each acceptor
  std::optional<std::int64_t> decided;  // the chosen value, once it is known

  // Replaces the acceptor's entry unless `vote` is older. Returns false if it has no entry.
  bool update(NodeId acceptor, const Vote& vote);
  std::vector<NodeId> voters_for(const Vote& vote) const;

  BALLAST_DESCRIBE(Learner, votes, decided);
};

// --- Helpers ------------------------------------------------------------------------------------

// Facts carry the value itself as its digest, so that a report can name it.
inline ValueDigest digest_of(std::int64_t value) { return {static_cast<std::uint64_t>(value)}; }

// Sends to every member, the sender included: each member plays every role.
template <class P>
void send_to_all(const typename P::Message& message, Step<P>& step) {
  step.broadcast(message);
  step.send(step.self(), message);
}

std::vector<NodeId> acceptors_of(const Promises& promises);

// Adds a request to those that wait for the decision, in place of any other of its session.
void add_waiting(std::vector<RequestId>& waiting, const RequestId& id);

// Summarises an acceptor's state, for comparison with its facts (sim/protocol/reported_state.h).
ReportedState account_of(const Ballot& promised, const std::optional<Vote>& vote);

}  // namespace ballast::paxos
