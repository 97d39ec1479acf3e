// Messages, records and state of EPaxos: see epaxos.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "algorithms/common/machine.h"
#include "algorithms/consensus/epaxos/deps.h"
#include "algorithms/consensus/epaxos/facts.h"

namespace ballast::epaxos {

// "Ordering attributes" (4.3.1): two replicas that agree on them execute in the same order.
struct Attributes {
  Deps deps;
  std::uint64_t seq = 0;
  friend auto operator<=>(const Attributes&, const Attributes&) = default;
  BALLAST_DESCRIBE(Attributes, deps, seq);

  std::uint64_t on(std::size_t member) const { return member < deps.size() ? deps[member] : 0; }
  void merge(const Attributes& other) {
    deps.grow_to(other.deps.size());
    for (std::size_t i = 0; i < other.deps.size(); ++i) deps.raise(i, other.deps[i]);
    seq = std::max(seq, other.seq);
  }
};

BALLAST_ENUM(Status, unknown, pre_accepted, accepted, committed);

// A replica's record of one instance. Ballot 0 belongs to the owner of the instance, the command
// leader. Higher ballots belong to replicas that recover it.
struct Entry {
  Ballot ballot;  // the highest ballot joined: lower ones are refused
  Ballot voted;   // the ballot of the last pre-accept or accept, which may be lower
  Status status = Status::unknown;
  std::optional<Request> request;  // if known
  bool no_op = false;              // a no-op was accepted or committed instead of the request
  Attributes initial;              // as the command leader proposed them
  Attributes attributes;           // as pre-accepted, accepted or committed
  std::uint64_t support = 0;       // from the last Validate
  friend auto operator<=>(const Entry&, const Entry&) = default;
  BALLAST_DESCRIBE(Entry, ballot, voted, status, request, no_op, initial, attributes, support);

  // Whether this replica may have been part of a fast quorum.
  bool is_as_proposed() const {
    return status == Status::pre_accepted && voted == Ballot{} && attributes == initial;
  }
};

// --- Messages ----------------------------------------------------------------------------------

struct PreAccept {  // to all: add the interfering commands that you know to these attributes
  Instance instance;
  Ballot ballot;
  Request request;
  Attributes initial;
  friend auto operator<=>(const PreAccept&, const PreAccept&) = default;
  BALLAST_DESCRIBE(PreAccept, instance, ballot, request, initial);
};

struct PreAcceptOk {  // the attributes, extended by the sender
  Instance instance;
  Ballot ballot;
  Attributes attributes;
  friend auto operator<=>(const PreAcceptOk&, const PreAcceptOk&) = default;
  BALLAST_DESCRIBE(PreAcceptOk, instance, ballot, attributes);
};

struct Accept {  // to all: accept this command with these attributes
  Instance instance;
  Ballot ballot;
  std::optional<Request> request;  // none: a no-op
  Attributes attributes;
  Attributes initial;  // as first proposed; needed to validate other commands
  friend auto operator<=>(const Accept&, const Accept&) = default;
  BALLAST_DESCRIBE(Accept, instance, ballot, request, attributes, initial);
};

struct AcceptOk {
  Instance instance;
  Ballot ballot;
  friend auto operator<=>(const AcceptOk&, const AcceptOk&) = default;
  BALLAST_DESCRIBE(AcceptOk, instance, ballot);
};

struct Commit {  // the value of the instance, decided in this ballot
  Instance instance;
  Ballot ballot;
  std::optional<Request> request;  // none: a no-op
  Attributes attributes;
  friend auto operator<=>(const Commit&, const Commit&) = default;
  BALLAST_DESCRIBE(Commit, instance, ballot, request, attributes);
};

struct Ask {  // to all: commands wait for this instance here; have you committed it?
  Instance instance;
  friend auto operator<=>(const Ask&, const Ask&) = default;
  BALLAST_DESCRIBE(Ask, instance);
};

struct Nack {  // refused: I have joined a higher ballot of this instance
  Instance instance;
  Ballot ballot;  // the higher ballot
  friend auto operator<=>(const Nack&, const Nack&) = default;
  BALLAST_DESCRIBE(Nack, instance, ballot);
};

struct Prepare {  // to all: I recover this instance; what do you know of it?
  Instance instance;
  Ballot ballot;
  friend auto operator<=>(const Prepare&, const Prepare&) = default;
  BALLAST_DESCRIBE(Prepare, instance, ballot);
};

struct PrepareOk {
  Instance instance;
  Ballot ballot;
  Entry entry;  // before the sender joined this ballot
  friend auto operator<=>(const PrepareOk&, const PrepareOk&) = default;
  BALLAST_DESCRIBE(PrepareOk, instance, ballot, entry);
};

struct Validate {  // to the recovery quorum: which commands conflict with these attributes?
  Instance instance;
  Ballot ballot;
  Request request;
  Attributes initial;
  std::uint64_t support = 0;  // how many of the quorum had pre-accepted them unchanged
  friend auto operator<=>(const Validate&, const Validate&) = default;
  BALLAST_DESCRIBE(Validate, instance, ballot, request, initial, support);
};

// A command that interferes with the one being validated, while neither depends on the other.
struct Conflict {
  Instance instance;
  bool committed = false;
  std::uint64_t support = 0;  // if it is being recovered, too
  friend auto operator<=>(const Conflict&, const Conflict&) = default;
  BALLAST_DESCRIBE(Conflict, instance, committed, support);
};

struct ValidateOk {
  Instance instance;
  Ballot ballot;
  std::vector<Conflict> conflicts;
  friend auto operator<=>(const ValidateOk&, const ValidateOk&) = default;
  BALLAST_DESCRIBE(ValidateOk, instance, ballot, conflicts);
};

// Several messages of the commit protocol to one replica.
using Part = std::variant<PreAccept, PreAcceptOk, Accept, AcceptOk, Commit>;
struct Batch {
  std::vector<Part> parts;
  friend auto operator<=>(const Batch&, const Batch&) = default;
  BALLAST_DESCRIBE(Batch, parts);
};

using Message = std::variant<PreAccept, PreAcceptOk, Accept, AcceptOk, Commit, Ask, Nack, Prepare,
                             PrepareOk, Validate, ValidateOk, Batch>;

// --- Records -----------------------------------------------------------------------------------

struct Known {  // the new entry of an instance
  Instance instance;
  Entry entry;
  friend auto operator<=>(const Known&, const Known&) = default;
  BALLAST_DESCRIBE(Known, instance, entry);
};

using Record = std::variant<Known>;

// --- State -------------------------------------------------------------------------------------

// The replicas that have answered.
struct Answers {
  std::vector<NodeId> from;
  // Returns false if the node had answered before.
  bool add(NodeId node) {
    if (has(node)) return false;
    from.reserve(5);  // one allocation for a usual group
    from.push_back(node);
    return true;
  }
  bool has(NodeId node) const { return std::find(from.begin(), from.end(), node) != from.end(); }
};

// The stages of a replica that leads an instance in some ballot (4.3, 4.7).
struct PreAccepting {
  Answers answers;
  Attributes merged;
  std::size_t unchanged = 0;  // answers that left the attributes unchanged
  std::uint64_t ticks_with_majority = 0;

  // Whether the leader no longer waits for a fast quorum. The wait begins with the majority, so it
  // does not depend on the round trip. The first tick may come at once, and so does not end it.
  bool is_late() const { return ticks_with_majority >= 2; }
};
struct Accepting {
  Answers answers;
};
struct Preparing {
  std::map<NodeId, Entry> replies;
};
struct Validating {
  std::map<NodeId, Entry> replies;
  std::vector<NodeId> quorum;  // the replicas that had answered Prepare when this stage began
  std::uint64_t support = 0;
  std::map<NodeId, std::vector<Conflict>> conflicts;
};
struct Leading {
  Ballot ballot;
  std::variant<PreAccepting, Accepting, Preparing, Validating> stage;
  std::uint64_t ticks = 0;  // in this stage
};

// The summary of a replica that traces and explorers see.
struct State {
  std::uint64_t own = 0;  // instances that this replica has proposed
  std::uint64_t known = 0;
  std::uint64_t committed = 0;
  std::uint64_t executed = 0;
  std::uint64_t leading = 0;
  std::uint64_t preparing = 0;
  std::uint64_t blocked = 0;  // instances that block the execution of others
  friend constexpr auto operator<=>(const State&, const State&) = default;
  BALLAST_DESCRIBE(State, own, known, committed, executed, leading, preparing, blocked);
};

}  // namespace ballast::epaxos
