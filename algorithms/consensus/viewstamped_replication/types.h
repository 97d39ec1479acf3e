// Messages, records and state of Viewstamped Replication: see viewstamped_replication.h.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/consensus/machine.h"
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
  static constexpr std::string_view name = "Log";
  static constexpr auto fields = Fields{field("base", &Log::base), field("entries", &Log::entries)};

  OpNumber last() const { return {base.value + entries.size()}; }
  // REQUIRES base < op <= last().
  const Request& operator[](OpNumber op) const {
    return entries[static_cast<std::size_t>(op.value - base.value - 1)];
  }
  // Everything after `op`. REQUIRES base <= op <= last().
  std::vector<Request> after(OpNumber op) const { return {place(op), entries.end()}; }
  // At most `most` requests after `op`.
  std::vector<Request> after(OpNumber op, std::size_t most) const {
    const auto from = place(op);
    const auto left = static_cast<std::size_t>(entries.end() - from);
    return {from, from + static_cast<std::ptrdiff_t>(std::min(most, left))};
  }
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
  friend bool operator==(const Transfer&, const Transfer&) = default;
  static constexpr std::string_view name = "Transfer";
  static constexpr auto fields =
      Fields{field("log", &Transfer::log), field("checkpoint", &Transfer::checkpoint),
             field("commit", &Transfer::commit)};
};

// How often each member is known to have started: the crash vector of Michael et al., "Recovering
// Shared Objects Without Stable Storage", DISC 2017.
using Lives = std::vector<std::uint64_t>;

// --- Messages ----------------------------------------------------------------------------------

struct Prepare {  // from the primary: log these requests, the first of which is `op`
  View view;
  OpNumber op;
  std::vector<Request> requests;  // one, unless there is batching (6.2)
  OpNumber commit;
  friend bool operator==(const Prepare&, const Prepare&) = default;
  static constexpr std::string_view name = "Prepare";
  static constexpr auto fields =
      Fields{field("view", &Prepare::view), field("op", &Prepare::op),
             field("requests", &Prepare::requests), field("commit", &Prepare::commit)};
};

struct PrepareOk {  // to the primary: this request and all before it are in my log
  View view;
  OpNumber op;
  friend constexpr auto operator<=>(const PrepareOk&, const PrepareOk&) = default;
  static constexpr std::string_view name = "PrepareOk";
  static constexpr auto fields =
      Fields{field("view", &PrepareOk::view), field("op", &PrepareOk::op)};
};

struct Commit {  // from the primary, periodically: everything up to `commit` is committed
  View view;
  OpNumber commit;
  Time sent;  // by the primary's clock
  friend constexpr auto operator<=>(const Commit&, const Commit&) = default;
  static constexpr std::string_view name = "Commit";
  static constexpr auto fields = Fields{
      field("view", &Commit::view), field("commit", &Commit::commit), field("sent", &Commit::sent)};
};

struct LeaseGranted {  // to the primary: I join no view change until the lease expires (6.3)
  View view;
  Time sent;  // of the Commit that asked for it
  friend constexpr auto operator<=>(const LeaseGranted&, const LeaseGranted&) = default;
  static constexpr std::string_view name = "LeaseGranted";
  static constexpr auto fields =
      Fields{field("view", &LeaseGranted::view), field("sent", &LeaseGranted::sent)};
};

struct StartViewChange {  // to all: let us go to this view
  View view;
  friend constexpr auto operator<=>(const StartViewChange&, const StartViewChange&) = default;
  static constexpr std::string_view name = "StartViewChange";
  static constexpr auto fields = Fields{field("view", &StartViewChange::view)};
};

struct DoViewChange {  // to the primary of the new view: this is my log
  View view;
  View last_normal;  // the latest view in which the sender's status was normal
  Transfer state;
  Lives lives;
  friend bool operator==(const DoViewChange&, const DoViewChange&) = default;
  static constexpr std::string_view name = "DoViewChange";
  static constexpr auto fields =
      Fields{field("view", &DoViewChange::view), field("last_normal", &DoViewChange::last_normal),
             field("state", &DoViewChange::state), field("lives", &DoViewChange::lives)};
};

struct StartView {  // from the primary of the new view: this is its log
  View view;
  Transfer state;
  friend bool operator==(const StartView&, const StartView&) = default;
  static constexpr std::string_view name = "StartView";
  static constexpr auto fields =
      Fields{field("view", &StartView::view), field("state", &StartView::state)};
};

struct Recovery {  // to all: I have crashed and lost my state
  std::uint64_t nonce = 0;
  friend constexpr auto operator<=>(const Recovery&, const Recovery&) = default;
  static constexpr std::string_view name = "Recovery";
  static constexpr auto fields = Fields{field("nonce", &Recovery::nonce)};
};

struct RecoveryResponse {  // to the recovering replica
  View view;
  std::uint64_t nonce = 0;
  std::optional<Transfer> state;  // from the primary of this view only
  Lives lives;
  friend bool operator==(const RecoveryResponse&, const RecoveryResponse&) = default;
  static constexpr std::string_view name = "RecoveryResponse";
  static constexpr auto fields =
      Fields{field("view", &RecoveryResponse::view), field("nonce", &RecoveryResponse::nonce),
             field("state", &RecoveryResponse::state), field("lives", &RecoveryResponse::lives)};
};

struct GetState {  // to a replica in this view: send me the requests after `op`
  View view;
  OpNumber op;
  friend constexpr auto operator<=>(const GetState&, const GetState&) = default;
  static constexpr std::string_view name = "GetState";
  static constexpr auto fields = Fields{field("view", &GetState::view), field("op", &GetState::op)};
};

struct NewState {  // the answer to GetState
  View view;
  Transfer state;
  friend bool operator==(const NewState&, const NewState&) = default;
  static constexpr std::string_view name = "NewState";
  static constexpr auto fields =
      Fields{field("view", &NewState::view), field("state", &NewState::state)};
};

using Message =
    std::variant<Prepare, PrepareOk, Commit, LeaseGranted, StartViewChange, DoViewChange, StartView,
                 Recovery, RecoveryResponse, GetState, NewState>;

// --- Records -----------------------------------------------------------------------------------

struct Started {  // how often this replica has started
  std::uint64_t life = 0;
  friend constexpr auto operator<=>(const Started&, const Started&) = default;
  static constexpr std::string_view name = "Started";
  static constexpr auto fields = Fields{field("life", &Started::life)};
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
  OpNumber opened_at;                         // where the log ended when the view began
};
struct ViewChange {
  std::vector<NodeId> agreed;              // other replicas that have begun this view change
  bool told = false;                       // DoViewChange was sent to the new primary
  std::map<NodeId, DoViewChange> changes;  // collected by the new primary
};
using Role = std::variant<Recovering, Backup, Primary, ViewChange>;

// Names the alternatives of Role, in the same order.
enum class Status : std::uint8_t { recovering, backup, primary, view_change };
constexpr auto enumerators(Status) {
  return std::array<std::string_view, 4>{"recovering", "backup", "primary", "view_change"};
}

// The summary of a replica that traces and explorers see.
struct State {
  Status status = Status::recovering;
  View view;
  View last_normal;
  OpNumber op;
  OpNumber commit;
  OpNumber checkpoint;
  std::uint64_t life = 0;
  friend constexpr auto operator<=>(const State&, const State&) = default;
  static constexpr std::string_view name = "State";
  static constexpr auto fields = Fields{field("status", &State::status),
                                        field("view", &State::view),
                                        field("last_normal", &State::last_normal),
                                        field("op", &State::op),
                                        field("commit", &State::commit),
                                        field("checkpoint", &State::checkpoint),
                                        field("life", &State::life)};
};

}  // namespace ballast::viewstamped_replication
