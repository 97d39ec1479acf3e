// Messages, records and state of Viewstamped Replication: see viewstamped_replication.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "algorithms/common/flow_control.h"
#include "algorithms/common/machine.h"
#include "algorithms/consensus/download.h"
#include "algorithms/consensus/viewstamped_replication/facts.h"

namespace ballast::viewstamped_replication {

// The paper numbers views from 0; here the first one is 1, and 0 is none.
using View = Term;
// The number of a request in the log, from 1.
using OpNumber = Slot;

// "An array containing op-number entries" (4.1). A checkpoint may have replaced a prefix (5.1).
struct Log {
  OpNumber base;  // the last op-number that the checkpoint covers
  std::vector<Request> entries;
  friend bool operator==(const Log&, const Log&) = default;
  BALLAST_DESCRIBE(Log, base, entries);

  OpNumber last() const { return {base.value + entries.size()}; }
  // REQUIRES base < op <= last().
  const Request& operator[](OpNumber op) const {
    return entries[static_cast<std::size_t>(op.value - base.value - 1)];
  }
  // Everything after `op`. REQUIRES base <= op <= last().
  std::vector<Request> after(OpNumber op) const { return {place(op), entries.end()}; }
  void cut(OpNumber last_kept) { entries.erase(place(last_kept), entries.end()); }
  void forget_up_to(OpNumber op) {
    entries.erase(entries.begin(), place(op));
    base = op;
  }

 private:
  std::vector<Request>::const_iterator place(OpNumber op) const {
    return entries.begin() + static_cast<std::ptrdiff_t>(op.value - base.value);
  }
};

// The state that one replica sends another: a suffix of its log and, if the receiver may lack the
// requests before that suffix, a checkpoint.
struct Transfer {
  Log log;
  std::optional<StateMachine> checkpoint;  // at log.base
  OpNumber commit;
  bool omits_values = false;  // See fold_unless_left_out().
  friend bool operator==(const Transfer&, const Transfer&) = default;
  static constexpr std::string_view name = "Transfer";
  static constexpr auto fields =
      Fields{field("log", &Transfer::log), field("checkpoint", &Transfer::checkpoint),
             field("commit", &Transfer::commit)};
  friend void fold(Fingerprint& f, const Transfer& transfer) { fold_unless_left_out(f, transfer); }
};

// How often each member is known to have started: the crash vector of Michael et al., "Recovering
// Shared Objects Without Stable Storage", DISC 2017.
using Incarnations = std::vector<std::uint64_t>;

// --- Messages ----------------------------------------------------------------------------------

struct Prepare {  // from the primary: log these requests, the first of which is `op`
  View view;
  OpNumber op;
  std::vector<Request> requests;  // one, unless there is batching (6.2)
  OpNumber commit;
  friend bool operator==(const Prepare&, const Prepare&) = default;
  BALLAST_DESCRIBE(Prepare, view, op, requests, commit);
};

struct PrepareOk {  // to the primary: this request and all before it are in my log
  View view;
  OpNumber op;
  friend constexpr auto operator<=>(const PrepareOk&, const PrepareOk&) = default;
  BALLAST_DESCRIBE(PrepareOk, view, op);
};

struct Commit {  // from the primary, periodically: everything up to `commit` is committed
  View view;
  OpNumber commit;
  Time sent;  // by the primary's clock
  friend constexpr auto operator<=>(const Commit&, const Commit&) = default;
  BALLAST_DESCRIBE(Commit, view, commit, sent);
};

struct LeaseGranted {  // to the primary: I join no view change until the lease expires (6.3)
  View view;
  Time sent;  // of the Commit that asked for it
  friend constexpr auto operator<=>(const LeaseGranted&, const LeaseGranted&) = default;
  BALLAST_DESCRIBE(LeaseGranted, view, sent);
};

struct StartViewChange {  // to all: let us go to this view
  View view;
  friend constexpr auto operator<=>(const StartViewChange&, const StartViewChange&) = default;
  BALLAST_DESCRIBE(StartViewChange, view);
};

struct DoViewChange {  // to the primary of the new view: this is my log
  View view;
  View last_normal;  // the latest view in which the sender's status was normal
  Transfer state;
  Incarnations incarnations;
  friend bool operator==(const DoViewChange&, const DoViewChange&) = default;
  BALLAST_DESCRIBE(DoViewChange, view, last_normal, state, incarnations);
};

struct StartView {  // from the primary of the new view: this is its log
  View view;
  Transfer state;
  friend bool operator==(const StartView&, const StartView&) = default;
  BALLAST_DESCRIBE(StartView, view, state);
};

struct Recovery {  // to all: I have crashed and lost my state
  std::uint64_t nonce = 0;
  friend constexpr auto operator<=>(const Recovery&, const Recovery&) = default;
  BALLAST_DESCRIBE(Recovery, nonce);
};

struct RecoveryResponse {  // to the recovering replica
  View view;
  std::uint64_t nonce = 0;
  std::optional<Transfer> state;  // from the primary of this view only
  Incarnations incarnations;
  friend bool operator==(const RecoveryResponse&, const RecoveryResponse&) = default;
  BALLAST_DESCRIBE(RecoveryResponse, view, nonce, state, incarnations);
};

struct GetState {  // to a replica in this view: send me the requests after `op`
  View view;
  OpNumber op;
  friend constexpr auto operator<=>(const GetState&, const GetState&) = default;
  BALLAST_DESCRIBE(GetState, view, op);
};

struct NewState {  // the answer to GetState
  View view;
  Transfer state;
  friend bool operator==(const NewState&, const NewState&) = default;
  BALLAST_DESCRIBE(NewState, view, state);
};

using Message =
    std::variant<Prepare, PrepareOk, Commit, LeaseGranted, StartViewChange, DoViewChange, StartView,
                 Recovery, RecoveryResponse, GetState, NewState, GetChunk, SnapshotChunk>;

// --- Records -----------------------------------------------------------------------------------

struct Started {  // how often this replica has started
  std::uint64_t incarnation = 0;
  friend constexpr auto operator<=>(const Started&, const Started&) = default;
  BALLAST_DESCRIBE(Started, incarnation);
};

using Record = std::variant<Started>;

// --- State -------------------------------------------------------------------------------------

// "The current status, either normal, view-change, or recovering" (4). Backup and Primary are the
// normal status. Each role holds the fields that only it needs.
struct Recovering {
  std::map<NodeId, RecoveryResponse> responses;
};
struct Backup {};
struct Primary {
  // By member: last op acknowledged in this view.
  std::vector<OpNumber> prepared;
  std::vector<std::optional<Time>> leased;    // by member: when its lease was requested
  std::map<SessionKey, std::uint64_t> taken;  // the latest request of each session
  std::vector<Request> waiting;               // for the next batch (6.2)
  InFlight<OpNumber> in_flight;
  OpNumber opened_at;  // where the log ended when the view began
};
struct ViewChange {
  std::vector<NodeId> agreed;              // other replicas that have begun this view change
  bool told = false;                       // DoViewChange was sent to the new primary
  std::map<NodeId, DoViewChange> changes;  // collected by the new primary
};
using Role = std::variant<Recovering, Backup, Primary, ViewChange>;

// Names the alternatives of Role, in the same order.
BALLAST_ENUM(Status, recovering, backup, primary, view_change);

// The summary of a replica that traces and explorers see.
struct State {
  Status status = Status::recovering;
  View view;
  View last_normal;
  OpNumber op;
  OpNumber commit;
  OpNumber checkpoint;
  std::uint64_t incarnation = 0;
  friend constexpr auto operator<=>(const State&, const State&) = default;
  BALLAST_DESCRIBE(State, status, view, last_normal, op, commit, checkpoint, incarnation);
};

}  // namespace ballast::viewstamped_replication
