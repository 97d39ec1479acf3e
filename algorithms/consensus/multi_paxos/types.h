// Messages, records and roles of Multi-Paxos.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "algorithms/common/flow_control.h"
#include "algorithms/common/machine.h"
#include "algorithms/consensus/download.h"
#include "sim/protocol/fact.h"

namespace ballast::multi_paxos {

// The value of a slot: a client's request, or "a special 'no-op' command that leaves the state
// unchanged" (Lamport 2001, section 3).
struct SlotValue {
  std::optional<Request> request;
  friend constexpr auto operator<=>(const SlotValue&, const SlotValue&) = default;
  BALLAST_DESCRIBE_AS("Value", SlotValue, request);
};

// The digest that identifies a value in facts. All no-ops have the same digest.
inline ValueDigest value_of(const SlotValue& value) {
  return {value.request ? digest(*value.request) : digest(Slot{})};
}

// A proposal for a slot. An acceptor keeps the highest-numbered one that it has accepted.
struct Vote {
  Slot slot;
  Ballot ballot;
  SlotValue value;
  friend constexpr auto operator<=>(const Vote&, const Vote&) = default;
  BALLAST_DESCRIBE(Vote, slot, ballot, value);
};

// A node's knowledge of one slot after its checkpoint.
struct SlotState {
  std::optional<Vote> vote;          // durable
  std::optional<SlotValue> decided;  // once it is known
};

// The voters from slot `from` on, as a bit set in which n1 is the lowest bit; 0 means all members.
struct Configuration {
  static constexpr std::uint32_t most = 63;  // the highest node number that the set can hold
  Slot from;
  std::uint64_t voters = 0;
  friend constexpr auto operator<=>(const Configuration&, const Configuration&) = default;
  BALLAST_DESCRIBE(Configuration, from, voters);
};

// --- Messages -----------------------------------------------------------------------------------

// Phase 1a: asks for a promise to accept nothing below `ballot`, and for votes after `executed`.
struct Prepare {
  Ballot ballot;
  Slot executed;  // the candidate knows all decisions up to here
  friend constexpr auto operator<=>(const Prepare&, const Prepare&) = default;
  BALLAST_DESCRIBE(Prepare, ballot, executed);
};

// Phase 1b: gives the promise, and reports the acceptor's votes in slots after `checkpoint`.
struct Promise {
  Ballot ballot;
  Slot checkpoint;  // the slots up to here are decided, and their votes are discarded
  std::vector<Vote> votes;
  bool omits_values = false;  // See fold_unless_left_out().
  friend bool operator==(const Promise&, const Promise&) = default;
  static constexpr std::string_view name = "Promise";
  static constexpr auto fields =
      Fields{field("ballot", &Promise::ballot), field("checkpoint", &Promise::checkpoint),
             field("votes", &Promise::votes)};
  friend void fold(Fingerprint& f, const Promise& promise) { fold_unless_left_out(f, promise); }
};

// Phase 2a: asks acceptors to accept this proposal.
struct Accept {
  Vote proposal;
  Slot executed;  // the leader has executed all slots up to here
  friend constexpr auto operator<=>(const Accept&, const Accept&) = default;
  BALLAST_DESCRIBE(Accept, proposal, executed);
};

// Phase 2b, to the leader: the sender has accepted the proposal for this ballot and slot.
struct Accepted {
  Ballot ballot;
  Slot slot;
  friend constexpr auto operator<=>(const Accepted&, const Accepted&) = default;
  BALLAST_DESCRIBE(Accepted, ballot, slot);
};

// Phase 2a for several slots.
struct AcceptBatch {
  std::vector<Vote> proposals;
  Slot executed;
  friend bool operator==(const AcceptBatch&, const AcceptBatch&) = default;
  BALLAST_DESCRIBE(AcceptBatch, proposals, executed);
};

// Phase 2b for several slots.
struct AcceptedBatch {
  Ballot ballot;
  std::vector<Slot> slots;
  friend bool operator==(const AcceptedBatch&, const AcceptedBatch&) = default;
  BALLAST_DESCRIBE(AcceptedBatch, ballot, slots);
};

// To the proposer of `ballot`: the sender has promised a higher ballot.
struct Refused {
  Ballot ballot;
  Ballot promised;
  friend constexpr auto operator<=>(const Refused&, const Refused&) = default;
  BALLAST_DESCRIBE(Refused, ballot, promised);
};

// From the leader: its proposal for this ballot and slot is decided.
struct Decision {
  Ballot ballot;
  Slot slot;
  friend constexpr auto operator<=>(const Decision&, const Decision&) = default;
  BALLAST_DESCRIBE(Decision, ballot, slot);
};

// From the leader: holds off elections, repeats decisions and asks for a lease.
struct Heartbeat {
  Ballot ballot;
  Slot executed;  // as in Accept
  Time sent;      // by the leader's clock
  friend constexpr auto operator<=>(const Heartbeat&, const Heartbeat&) = default;
  BALLAST_DESCRIBE(Heartbeat, ballot, executed, sent);
};

// To the leader: grants the lease that a heartbeat asked for.
struct HeartbeatReply {
  Ballot ballot;
  Time sent;  // of the heartbeat, by the leader's clock
  friend constexpr auto operator<=>(const HeartbeatReply&, const HeartbeatReply&) = default;
  BALLAST_DESCRIBE(HeartbeatReply, ballot, sent);
};

// From a leader that misses votes. The reply follows the votes for the slots before `next`.
struct Probe {
  Ballot ballot;
  Slot next;
  friend constexpr auto operator<=>(const Probe&, const Probe&) = default;
  BALLAST_DESCRIBE(Probe, ballot, next);
};

struct ProbeReply {
  Ballot ballot;
  Slot next;
  friend constexpr auto operator<=>(const ProbeReply&, const ProbeReply&) = default;
  BALLAST_DESCRIBE(ProbeReply, ballot, next);
};

// From a lagging replica: asks for the decisions after slot `executed`.
struct CatchUp {
  Slot executed;
  friend constexpr auto operator<=>(const CatchUp&, const CatchUp&) = default;
  BALLAST_DESCRIBE(CatchUp, executed);
};

// Answers CatchUp with the decided values of consecutive slots, starting at `first`.
struct Decisions {
  Slot first;
  std::vector<SlotValue> values;
  friend bool operator==(const Decisions&, const Decisions&) = default;
  BALLAST_DESCRIBE(Decisions, first, values);
};

// The state machine with all slots up to `slot` executed, for a node that lags behind.
struct Checkpoint {
  Slot slot;
  StateMachine machine;
  std::vector<Configuration> configurations = {};  // for later slots, as far as known
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
  BALLAST_DESCRIBE(Checkpoint, slot, machine, configurations);
};

using Message = std::variant<Prepare, Promise, Accept, Accepted, Refused, Decision, Heartbeat,
                             HeartbeatReply, CatchUp, Decisions, Checkpoint, AcceptBatch,
                             AcceptedBatch, Probe, ProbeReply, GetChunk, SnapshotChunk>;

// --- Records ------------------------------------------------------------------------------------

// This node has promised this ballot, which may be its own.
struct PromiseGiven {
  Ballot ballot;
  friend constexpr auto operator<=>(const PromiseGiven&, const PromiseGiven&) = default;
  BALLAST_DESCRIBE(PromiseGiven, ballot);
};

// This node's checkpoint. The record replaces the journal, so it holds all other durable state too.
struct CheckpointKept {
  Ballot promised;
  Slot slot;
  StateMachine machine;
  std::vector<Vote> votes;                         // in later slots
  std::vector<Configuration> configurations = {};  // of later slots
  friend bool operator==(const CheckpointKept&, const CheckpointKept&) = default;
  BALLAST_DESCRIBE(CheckpointKept, promised, slot, machine, votes, configurations);
};

using Record = std::variant<PromiseGiven, Vote, CheckpointKept>;

// --- Roles --------------------------------------------------------------------------------------

struct Follower {};

struct Candidate {  // in phase 1 of `ballot`
  struct Heard {
    NodeId acceptor;
    Slot checkpoint;
  };
  Ballot ballot;
  std::vector<Heard> promises = {};   // one for each acceptor that has promised
  std::map<Slot, Vote> votes = {};    // the highest-numbered vote reported for each slot
  std::vector<Request> waiting = {};  // the queue of a leader that repeats phase 1
};

struct Leader {  // in phase 2 of `ballot`, slot after slot
  // A proposal that is not decided yet.
  struct Asked {
    SlotValue value;
    std::vector<NodeId> accepted_by = {};
  };
  struct Lease {
    NodeId acceptor;
    Time asked;  // when the leader sent the heartbeat that asked for this lease
  };
  Ballot ballot;
  Slot next;                           // the next slot to propose in
  std::map<Slot, Vote> reported = {};  // the votes to adopt in the slots up to `recovered`
  Slot configured = {};  // the first slot of the last configuration that phase 1 covered
  // Earlier leaders may have decided the slots up to `recovered`. Some acceptor has replaced the
  // slots up to `forgotten` with a checkpoint.
  Slot recovered = {};
  Slot forgotten = {};
  Duration behind_for = {};  // how long the leader has waited for the slots up to `forgotten`
  std::map<Slot, Asked> asked = {};
  // For each session, the sequence number of the latest request that this leader has queued.
  FlatMap<SessionKey, std::uint64_t> taken = {};
  std::vector<Request> waiting = {};  // requests that wait for room in the window or the pipeline
  InFlight<Slot> in_flight = {};
  std::vector<NodeId> quorum = {};  // thrifty: the acceptors of the latest decision
  std::vector<Lease> leases = {};
};

BALLAST_ENUM(Role, follower, candidate, leader);

// The part of a node's state that traces and explorers see.
struct State {
  Role role = Role::follower;
  Ballot promised;
  NodeId leader;
  Slot executed;
  Slot checkpoint;
  Slot last_voted;
  // For a candidate: the acceptors that have promised its ballot.
  std::vector<NodeId> promised_by = {};
  // For a leader: its first undecided slot, and the acceptors that have voted in it.
  Slot undecided = {};
  std::vector<NodeId> accepted_by = {};
  friend bool operator==(const State&, const State&) = default;
  BALLAST_DESCRIBE(State, role, promised, leader, executed, checkpoint, last_voted, promised_by,
                   undecided, accepted_by);
};

}  // namespace ballast::multi_paxos
