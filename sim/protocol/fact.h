// The facts that several algorithms or the simulator share. A fact is a public claim of a node,
// which checks, traces and metrics hear. Like a message, it leaves the node only when the records
// before it are durable. An algorithm that states these facts gets the checks of sim/check for
// free. To declare a fact of your own, see sim/protocol/register_fact.h.
#pragma once

#include <array>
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
  static constexpr std::string_view name = "proposed";
  static constexpr auto fields = Fields{field("value", &Proposed::value)};
};

// The node has learnt which value is chosen for a slot. A node states this at most once per slot
// and life.
struct Decided {
  Slot slot;
  ValueDigest value;
  static constexpr std::string_view name = "decided";
  static constexpr auto fields =
      Fields{field("slot", &Decided::slot), field("value", &Decided::value)};
};

// --- Terms and leaders --------------------------------------------------------------------------

// The node has entered a term.
struct TermStarted {
  Term term;
  static constexpr std::string_view name = "term_started";
  static constexpr auto fields = Fields{field("term", &TermStarted::term)};
};

// The node stands for election.
struct Campaigned {
  Term term;
  static constexpr std::string_view name = "campaigned";
  static constexpr auto fields = Fields{field("term", &Campaigned::term)};
};

// The node has voted for a candidate, possibly itself.
struct VoteGranted {
  Term term;
  NodeId candidate;
  static constexpr std::string_view name = "vote_granted";
  static constexpr auto fields =
      Fields{field("term", &VoteGranted::term), field("candidate", &VoteGranted::candidate)};
};

// The node has become the leader of a term.
struct Elected {
  Term term;
  static constexpr std::string_view name = "elected";
  static constexpr auto fields = Fields{field("term", &Elected::term)};
};

// The node is no longer a leader or candidate.
struct SteppedDown {
  Term term;
  static constexpr std::string_view name = "stepped_down";
  static constexpr auto fields = Fields{field("term", &SteppedDown::term)};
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
  static constexpr std::string_view name = "truncated";
  static constexpr auto fields = Fields{field("last_kept", &Truncated::last_kept)};
};

// The node has moved its commit index. `term` is the node's current term.
struct Committed {
  LogIndex index;
  Term term;
  static constexpr std::string_view name = "committed";
  static constexpr auto fields =
      Fields{field("index", &Committed::index), field("term", &Committed::term)};
};

// The node has saved its state machine in a snapshot. `index` and `term` name the last entry that
// the snapshot covers. The covered entries still count as part of the log.
struct SnapshotTaken {
  LogIndex index;
  Term term;
  std::uint64_t content = 0;  // digest of the state
  static constexpr std::string_view name = "snapshot_taken";
  static constexpr auto fields =
      Fields{field("index", &SnapshotTaken::index), field("term", &SnapshotTaken::term),
             field("content", &SnapshotTaken::content)};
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
  static constexpr std::string_view name = "reconfigured";
  static constexpr auto fields = Fields{
      field("index", &Reconfigured::index), field("voters", &Reconfigured::voters),
      field("outgoing", &Reconfigured::outgoing), field("learners", &Reconfigured::learners)};
};

// --- Ballots ------------------------------------------------------------------------------------

// Phase 1a: the proposer asks for promises.
struct Prepared {
  Ballot ballot;
  static constexpr std::string_view name = "prepared";
  static constexpr auto fields = Fields{field("ballot", &Prepared::ballot)};
};

// Phase 1b: the acceptor will accept nothing below this ballot.
struct Promised {
  Ballot ballot;
  Ballot accepted;  // the highest ballot it has accepted so far, as it tells the proposer
  ValueDigest value;
  static constexpr std::string_view name = "promised";
  static constexpr auto fields =
      Fields{field("ballot", &Promised::ballot), field("accepted", &Promised::accepted),
             field("value", &Promised::value)};
};

// Phase 2a: the proposer asks the acceptors to accept a value.
struct AcceptAsked {
  Ballot ballot;
  ValueDigest value;
  static constexpr std::string_view name = "accept_asked";
  static constexpr auto fields =
      Fields{field("ballot", &AcceptAsked::ballot), field("value", &AcceptAsked::value)};
};

// Phase 2b: the acceptor has accepted a value.
struct Accepted {
  Ballot ballot;
  ValueDigest value;
  static constexpr std::string_view name = "accepted";
  static constexpr auto fields =
      Fields{field("ballot", &Accepted::ballot), field("value", &Accepted::value)};
};

// A ballot is a fast round: acceptors may accept any proposed value. `quorum` equal votes choose a
// value. A vote in a fast round is stated as Accepted, and also as Promised for the next round,
// because it says all that a promise would (Lamport 2006, section 3.2).
struct RoundOpened {
  Ballot ballot;
  std::uint32_t quorum = 0;
  static constexpr std::string_view name = "round_opened";
  static constexpr auto fields =
      Fields{field("ballot", &RoundOpened::ballot), field("quorum", &RoundOpened::quorum)};
};

// --- Slots --------------------------------------------------------------------------------------
// A promise covers all slots, and is stated as Promised without a vote.

// Phase 2a: the leader asks the acceptors to accept a value for a slot.
struct SlotAsked {
  Slot slot;
  Ballot ballot;
  ValueDigest value;
  static constexpr std::string_view name = "slot_asked";
  static constexpr auto fields =
      Fields{field("slot", &SlotAsked::slot), field("ballot", &SlotAsked::ballot),
             field("value", &SlotAsked::value)};
};

// Phase 2b: the acceptor has accepted a value for a slot.
struct SlotAccepted {
  Slot slot;
  Ballot ballot;
  ValueDigest value;
  static constexpr std::string_view name = "slot_accepted";
  static constexpr auto fields =
      Fields{field("slot", &SlotAccepted::slot), field("ballot", &SlotAccepted::ballot),
             field("value", &SlotAccepted::value)};
};

// The node's state machine has executed the value of a slot.
struct Executed {
  Slot slot;
  ValueDigest value;
  static constexpr std::string_view name = "executed";
  static constexpr auto fields =
      Fields{field("slot", &Executed::slot), field("value", &Executed::value)};
};

// The node has a checkpoint of its state machine after a slot. `content` is the digest of the
// state. With `taken_over`, the checkpoint came from another node and replaced this node's state.
struct Checkpointed {
  Slot slot;
  std::uint64_t content = 0;
  bool taken_over = false;
  static constexpr std::string_view name = "checkpointed";
  static constexpr auto fields =
      Fields{field("slot", &Checkpointed::slot), field("content", &Checkpointed::content),
             field("taken_over", &Checkpointed::taken_over)};
};

// The voters change from a slot on. The set has one bit per node, with n1 as the lowest.
struct VotersChanged {
  Slot from;
  std::uint64_t voters = 0;
  static constexpr std::string_view name = "voters_changed";
  static constexpr auto fields =
      Fields{field("from", &VotersChanged::from), field("voters", &VotersChanged::voters)};
};

// --- Balancing ----------------------------------------------------------------------------------
// The simulator finds balancers and measures the load of endpoints by these facts.

// The rule by which a balancer picks among the endpoints that it considers up.
//   nothing          no rule that can be checked
//   turns            round robin
//   weighted_turns   smooth weighted round robin
//   chance           uniformly at random, independently of earlier picks
//   weighted_chance  at random in proportion to the weights, independently of earlier picks
//   fewest_active    an endpoint with the fewest unfinished requests
enum class PickRule : std::uint8_t {
  nothing,
  turns,
  weighted_turns,
  chance,
  weighted_chance,
  fewest_active
};
constexpr auto enumerators(PickRule) {
  return std::array<std::string_view, 6>{"nothing", "turns",           "weighted_turns",
                                         "chance",  "weighted_chance", "fewest_active"};
}

// The balancer picks endpoints by this rule from now on.
struct PolicySet {
  PickRule rule = PickRule::nothing;
  static constexpr std::string_view name = "policy_set";
  static constexpr auto fields = Fields{field("rule", &PolicySet::rule)};
};

// The balancer has sent a request to an endpoint, possibly as a retry.
struct Routed {
  Ticket ticket;
  RequestId request;
  NodeId endpoint;
  static constexpr std::string_view name = "routed";
  static constexpr auto fields =
      Fields{field("ticket", &Routed::ticket), field("request", &Routed::request),
             field("endpoint", &Routed::endpoint)};
};

// How a balancer's request ended: completed by an endpoint, rejected because no endpoint would take
// it, timed out without an answer, or lost because its endpoint was found to have crashed.
enum class Ending : std::uint8_t { completed, rejected, timed_out, lost };
constexpr auto enumerators(Ending) {
  return std::array<std::string_view, 4>{"completed", "rejected", "timed_out", "lost"};
}

// The balancer has finished with a request.
struct Ended {
  Ticket ticket;
  RequestId request;
  Ending ending = Ending::completed;
  static constexpr std::string_view name = "ended";
  static constexpr auto fields =
      Fields{field("ticket", &Ended::ticket), field("request", &Ended::request),
             field("ending", &Ended::ending)};
};

// --- Clients ------------------------------------------------------------------------------------

// The client has begun an operation. Retries are not invocations.
struct Invoked {
  RequestId request;
  Operation operation = Operation::read;
  std::uint64_t key = 0;
  std::int64_t value = 0;
  std::int64_t expected = 0;
  static constexpr std::string_view name = "invoked";
  static constexpr auto fields =
      Fields{field("request", &Invoked::request), field("operation", &Invoked::operation),
             field("key", &Invoked::key), field("value", &Invoked::value),
             field("expected", &Invoked::expected)};
};

// How an operation ended for its client, in Jepsen's words: it took effect (ok), it never will
// (fail), or the client gave up and does not know (info).
enum class Completion : std::uint8_t { ok, fail, info };
constexpr auto enumerators(Completion) {
  return std::array<std::string_view, 3>{"ok", "fail", "info"};
}

// The client's operation has ended.
struct Returned {
  RequestId request;
  Completion outcome = Completion::ok;
  std::int64_t value = 0;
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
  static constexpr std::string_view name = "lock_granted";
  static constexpr auto fields =
      Fields{field("lock", &LockGranted::lock), field("holder", &LockGranted::holder),
             field("token", &LockGranted::token)};
};

// A node no longer holds a lock: it was released, expired or revoked.
struct LockReleased {
  std::uint64_t lock = 0;
  NodeId holder;
  static constexpr std::string_view name = "lock_released";
  static constexpr auto fields =
      Fields{field("lock", &LockReleased::lock), field("holder", &LockReleased::holder)};
};

}  // namespace ballast
