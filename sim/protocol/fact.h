// The facts that several algorithms or the simulator share. A fact is a public claim of a node,
// which checks, traces and metrics hear. Like a message, it leaves the node only when the records
// before it are durable. An algorithm that states these facts gets the checks of sim/check for
// free. To declare a fact of your own, see sim/protocol/register_fact.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/protocol/any_fact.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast {

// --- Any consensus algorithm --------------------------------------------------------------------

// The node has proposed a value. An algorithm that decides values of its own, such as a leader's
// no-op, proposes them too.
struct Proposed {
  ValueDigest value;
  BALLAST_DESCRIBE_AS("proposed", Proposed, value);
};

// The node has learnt which value is chosen for a slot. A node states this at most once per slot
// and incarnation.
struct Decided {
  Slot slot;
  ValueDigest value;
  BALLAST_DESCRIBE_AS("decided", Decided, slot, value);
};

// --- Terms and leaders --------------------------------------------------------------------------

// The node has entered a term.
struct TermStarted {
  Term term;
  BALLAST_DESCRIBE_AS("term_started", TermStarted, term);
};

// The node stands for election.
struct Campaigned {
  Term term;
  BALLAST_DESCRIBE_AS("campaigned", Campaigned, term);
};

// The node has voted for a candidate, possibly itself.
struct VoteGranted {
  Term term;
  NodeId candidate;
  BALLAST_DESCRIBE_AS("vote_granted", VoteGranted, term, candidate);
};

// The node has become the leader of a term.
struct Elected {
  Term term;
  BALLAST_DESCRIBE_AS("elected", Elected, term);
};

// The node is no longer a leader or candidate.
struct SteppedDown {
  Term term;
  BALLAST_DESCRIBE_AS("stepped_down", SteppedDown, term);
};

// --- Replicated logs ----------------------------------------------------------------------------

// The node's log now ends with this entry.
struct Appended {
  LogIndex index;
  Term term;
  ValueDigest value;
  static constexpr std::string_view name = "appended";
  static constexpr auto fields =
      Fields{field("index", &Appended::index).at_least(1), field("term", &Appended::term),
             field("value", &Appended::value)};
};

// The node has removed the end of its log.
struct Truncated {
  LogIndex last_kept;
  BALLAST_DESCRIBE_AS("truncated", Truncated, last_kept);
};

// The node has moved its commit index. `term` is the node's current term.
struct Committed {
  LogIndex index;
  Term term;
  BALLAST_DESCRIBE_AS("committed", Committed, index, term);
};

// The node has told a client that the write in an entry has succeeded. A log that may lose writes
// does so before Committed. `written_in` is the term of the entry, and `epoch` that of the node.
struct WriteAcknowledged {
  KeyId key;
  RequestId request;
  LogIndex index;
  Term written_in;
  Term epoch;
  BALLAST_DESCRIBE_AS("write_acknowledged", WriteAcknowledged, key, request, index, written_in,
                      epoch);
};

// The node has saved its state machine in a snapshot. `index` and `term` name the last entry that
// the snapshot covers. The covered entries still count as part of the log.
struct SnapshotTaken {
  LogIndex index;
  Term term;
  std::uint64_t content = 0;  // digest of the state
  BALLAST_DESCRIBE_AS("snapshot_taken", SnapshotTaken, index, term, content);
};

// The node has replaced its state machine and its log by another node's snapshot. The covered
// entries count as applied.
struct SnapshotInstalled {
  LogIndex index;
  Term term;
  std::uint64_t content = 0;
  static constexpr std::string_view name = "snapshot_installed";
  static constexpr auto fields = Fields{field("index", &SnapshotInstalled::index).at_least(1),
                                        field("term", &SnapshotInstalled::term),
                                        field("content", &SnapshotInstalled::content)};
};

// The node uses the membership that an entry of its log defines. Index 0 is the initial membership.
// Each set has one bit per node, with n1 as the lowest.
struct Reconfigured {
  LogIndex index;
  std::uint64_t voters = 0;
  std::uint64_t outgoing = 0;  // joint consensus: the previous voters; else 0
  std::uint64_t learners = 0;  // receive the log, but do not vote
  BALLAST_DESCRIBE_AS("reconfigured", Reconfigured, index, voters, outgoing, learners);
};

// The node has answered an operator's command. The simulator states this for the node.
struct CommandAnswered {
  Administration command = Administration::remove;
  std::int64_t value = 0;  // see Command
  Time issued;
  NodeId sent_to;  // The node that answers may be another, such as the leader or a client.
  Outcome outcome = Outcome::ok;
  Blob reason = {};  // This is empty unless the node has given one; see Step::refuse().
  BALLAST_DESCRIBE_AS("command_answered", CommandAnswered, command, value, issued, sent_to, outcome,
                      reason);
};

// --- Ballots ------------------------------------------------------------------------------------

// Phase 1a: the proposer asks for promises.
struct Prepared {
  Ballot ballot;
  BALLAST_DESCRIBE_AS("prepared", Prepared, ballot);
};

// Phase 1b: the acceptor will accept nothing below this ballot.
struct Promised {
  Ballot ballot;
  Ballot accepted;  // the highest ballot it has accepted so far, as it tells the proposer
  ValueDigest value;
  BALLAST_DESCRIBE_AS("promised", Promised, ballot, accepted, value);
};

// Phase 2a: the proposer asks the acceptors to accept a value.
struct AcceptAsked {
  Ballot ballot;
  ValueDigest value;
  BALLAST_DESCRIBE_AS("accept_asked", AcceptAsked, ballot, value);
};

// Phase 2b: the acceptor has accepted a value.
struct Accepted {
  Ballot ballot;
  ValueDigest value;
  BALLAST_DESCRIBE_AS("accepted", Accepted, ballot, value);
};

// A ballot is a fast round: acceptors may accept any proposed value. `quorum` equal votes choose a
// value. A vote in a fast round is stated as Accepted, and also as Promised for the next round,
// because it says all that a promise would (Lamport 2006, section 3.2).
struct RoundOpened {
  Ballot ballot;
  std::uint32_t quorum = 0;
  BALLAST_DESCRIBE_AS("round_opened", RoundOpened, ballot, quorum);
};

// --- Slots --------------------------------------------------------------------------------------
// A promise covers all slots, and is stated as Promised without a vote.

// Phase 2a: the leader asks the acceptors to accept a value for a slot.
struct SlotAsked {
  Slot slot;
  Ballot ballot;
  ValueDigest value;
  BALLAST_DESCRIBE_AS("slot_asked", SlotAsked, slot, ballot, value);
};

// Phase 2b: the acceptor has accepted a value for a slot.
struct SlotAccepted {
  Slot slot;
  Ballot ballot;
  ValueDigest value;
  BALLAST_DESCRIBE_AS("slot_accepted", SlotAccepted, slot, ballot, value);
};

// The node's state machine has executed the value of a slot.
struct Executed {
  Slot slot;
  ValueDigest value;
  BALLAST_DESCRIBE_AS("executed", Executed, slot, value);
};

// The node has a checkpoint of its state machine after a slot. `content` is the digest of the
// state. With `taken_over`, the checkpoint came from another node and replaced this node's state.
struct Checkpointed {
  Slot slot;
  std::uint64_t content = 0;
  bool taken_over = false;
  BALLAST_DESCRIBE_AS("checkpointed", Checkpointed, slot, content, taken_over);
};

// The node has fetched a further chunk of a snapshot. No check of liveness accuses a system that is
// still downloading.
struct Downloaded {
  std::uint64_t bytes = 0;  // so far
  std::uint64_t size = 0;
  BALLAST_DESCRIBE_AS("downloaded", Downloaded, bytes, size);
};

// The voters change from a slot on. The set has one bit per node, with n1 as the lowest.
struct VotersChanged {
  Slot from;
  std::uint64_t voters = 0;
  BALLAST_DESCRIBE_AS("voters_changed", VotersChanged, from, voters);
};

// --- Balancing ----------------------------------------------------------------------------------
// The simulator finds balancers and measures the load of endpoints by these facts.

// The rule by which a balancer picks among the endpoints that it considers up.
//   nothing               no rule that can be checked
//   round_robin           round robin
//   weighted_round_robin  smooth weighted round robin
//   random                uniformly at random, independently of earlier picks
//   weighted_random       at random in proportion to the weights, independently of earlier picks
//   least_requests        an endpoint with the fewest unfinished requests
BALLAST_ENUM(PickRule, nothing, round_robin, weighted_round_robin, random, weighted_random,
             least_requests);

// The balancer picks endpoints by this rule from now on.
struct PolicySet {
  PickRule rule = PickRule::nothing;
  BALLAST_DESCRIBE_AS("policy_set", PolicySet, rule);
};

// The balancer has sent a request to an endpoint, possibly as a retry.
struct Routed {
  Ticket ticket;
  RequestId request;
  NodeId endpoint;
  bool redirected = false;  // a member has named the endpoint, and not the policy
  BALLAST_DESCRIBE_AS("routed", Routed, ticket, request, endpoint, redirected);
};

// In order to serve `parent`, a node has sent an attempt of its own request to a dependency.
struct Called {
  RequestId request;
  RequestId parent;
  NodeId server;
  std::uint32_t retry = 0;  // The first attempt has 0.
  BALLAST_DESCRIBE_AS("called", Called, request, parent, server, retry);
};

// The node has stopped waiting for the latest attempt of that request.
struct AttemptEnded {
  RequestId request;
  bool succeeded = false;
  BALLAST_DESCRIBE_AS("attempt_ended", AttemptEnded, request, succeeded);
};

// How a balancer's request ended: completed by an endpoint, rejected because no endpoint would take
// it, timed out without an answer, or lost because its endpoint was found to have crashed. A
// forwarded request is left to its endpoint, and a cancelled one is no longer wanted by its caller.
// A redirected request was sent on to a leader that the balancer could not reach.
BALLAST_ENUM(Ending, completed, rejected, timed_out, lost, forwarded, cancelled, redirected);

// The balancer has finished with a request.
struct Ended {
  Ticket ticket;
  RequestId request;
  Ending ending = Ending::completed;
  BALLAST_DESCRIBE_AS("ended", Ended, ticket, request, ending);
};

// --- Clients ------------------------------------------------------------------------------------

// The client has begun an operation. Retries are not invocations.
struct Invoked {
  RequestId request;
  Operation operation = Operation::read;
  std::uint64_t key = 0;
  std::int64_t value = 0;
  std::int64_t expected = 0;
  BALLAST_DESCRIBE_AS("invoked", Invoked, request, operation, key, value, expected);
};

// How an operation ended for its client, in Jepsen's words: it took effect (ok), it never will
// (fail), or the client gave up and does not know (info).
BALLAST_ENUM(Completion, ok, fail, info);

// The client's operation has ended.
struct Returned {
  RequestId request;
  Completion outcome = Completion::ok;
  std::int64_t value = 0;
  RequestFailure failure = {};  // Only the reports have this; see AnswerHeader.
  static constexpr std::string_view name = "returned";
  static constexpr auto fields =
      Fields{field("request", &Returned::request), field("outcome", &Returned::outcome),
             field("value", &Returned::value)};
};

// --- Locks --------------------------------------------------------------------------------------

// The node believes that the holder has a lock. The fencing token is 0 if there is none.
struct LockGranted {
  std::uint64_t lock = 0;
  NodeId holder;
  std::uint64_t token = 0;
  BALLAST_DESCRIBE_AS("lock_granted", LockGranted, lock, holder, token);
};

// A node no longer holds a lock: it was released, expired or revoked.
struct LockReleased {
  std::uint64_t lock = 0;
  NodeId holder;
  BALLAST_DESCRIBE_AS("lock_released", LockReleased, lock, holder);
};

}  // namespace ballast
