// Records each client operation from its invocation to its return, in Jepsen's convention.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "sim/check/client_operation.h"
#include "sim/measure/outages.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/fact.h"

namespace ballast {

using FailureCounts = std::map<RequestFailure, std::uint64_t>;

// Each operation has two lines in the history: its invocation and its return.
struct HistoryLine {
  bool invocation = false;
  const ClientOperation* operation = nullptr;
  EventId event;
  bool is_abandoned = false;    // The operation ends because its own client has crashed.
  RequestFailure failure = {};  // This is set on the second line, unless the operation succeeded.

  Time at() const { return invocation ? operation->invoked : operation->returned; }
  RequestEvent what() const {
    if (invocation) return RequestEvent::began;
    if (operation->succeeded()) return RequestEvent::succeeded;
    return is_abandoned ? RequestEvent::abandoned : RequestEvent::failed;
  }
};

// Builds the history from the facts Invoked and Returned. Counts take constant
// memory. The operations themselves are stored only if `keep` is set.
class HistoryRecorder {
 public:
  explicit HistoryRecorder(bool keep) : keeps_operations_(keep) {}

  // Records the start or the end of an operation, and returns its line, which is valid until the
  // next call. If the client was handling a message then, `sender` is the source of that message.
  HistoryLine hear(const StatedFact& heard, NodeId sender = {});
  // Notes that `proxy` has received a successful answer from `from`. If that answer reaches the
  // client, the history names the server behind the proxy as the one that answered.
  void note_relayed_answer(const RequestId& request, std::int64_t value, NodeId from, NodeId proxy);
  // Notes that a server has got a request from its client. If that times out, the history names the
  // last such server whose answer has not come, and not one that a retry has failed to reach.
  void note_arrival(const RequestId& request, NodeId server);
  void note_arrival_of_answer(const RequestId& request, NodeId server);
  // A server that a request was passed on to takes that place, if it has owed its answer for most
  // of the request's time. So a healthy server behind a frozen proxy gets no blame.
  void note_passing_on(const RequestId& request, NodeId from, NodeId to, Time at);
  void note_answer(const RequestId& request, NodeId server);
  // Ends the open operations of a crashed client as unknown, and returns them. They have failed
  // with crash_of(client).
  std::vector<ClientOperation> crashed(NodeId client, Time at);
  static RequestFailure crash_of(NodeId client) {
    return {FailureCause::of(FailureReason::client_crashed), client};
  }

  // Returns a copy that has the open operations and the counts, and stores no operations.
  HistoryRecorder without_kept_operations() const;

  bool keeps_operations() const { return keeps_operations_; }
  std::uint64_t invoked_count() const { return invoked_count_; }
  std::uint64_t ended_count(Completion outcome) const {
    return ended_by_outcome_[static_cast<std::size_t>(outcome)];
  }
  std::uint64_t open_count() const { return open_count_; }
  // Calls `visit` with each open operation.
  void for_each_open(const auto& visit) const {
    for (const auto& sessions : sessions_by_client_) {
      for (const Session& session : sessions) {
        if (session.open) visit(session.current);
      }
    }
  }
  Time last_success_at() const { return last_success_at_; }

  // Moves out all operations, open ones included, in invocation order, and stops keeping more. A
  // long run has no memory for a copy.
  std::deque<ClientOperation> take();
  // Returns the operations that are stored so far, and goes on keeping them.
  const std::deque<ClientOperation>& kept_operations() const { return kept_operations_; }
  // Replaces the stored operations, so that a check can drop those that it has judged. An open
  // operation keeps the `slot` given here when it ends. REQUIRES that `operations` includes all
  // open operations.
  void keep_only(std::deque<ClientOperation> operations);
  // Estimates the memory in use. The memory budget can end a run, so the sizes are fixed numbers:
  // sizeof could differ between platforms.
  std::uint64_t bytes_held() const {
    constexpr std::uint64_t bytes_per_operation = 96;
    constexpr std::uint64_t bytes_per_session = 112;
    return kept_operations_.size() * bytes_per_operation + session_count_ * bytes_per_session;
  }

 private:
  // A successful answer that `proxy` has received from the node `from`.
  struct RelayedAnswer {
    std::int64_t value;
    NodeId from;
    NodeId proxy;
  };
  struct Session {
    ClientOperation current;
    std::vector<RelayedAnswer> relays;     // These belong to `current`, and are in time order.
    std::vector<NodeId> silent_receivers;  // See note_arrival(). The latest comes last.
    NodeId owing_server;                   // See note_passing_on().
    Time owing_since;
    std::size_t kept_index = 0;
    bool open = false;
    bool has_jepsen_process = false;  // The session has been given a Jepsen process number.
  };
  Session& session_of(const RequestId& request);
  // Returns null unless this request is the open one of its session.
  Session* open_session_of(const RequestId& request);
  void end_operation(Session& session, Completion outcome, std::int64_t value, Time at);

  bool keeps_operations_;
  std::uint64_t next_jepsen_process_ = 0;
  std::vector<std::vector<Session>> sessions_by_client_;
  std::uint64_t session_count_ = 0;
  std::deque<ClientOperation> kept_operations_;
  Time last_success_at_;
  std::uint64_t invoked_count_ = 0;
  std::uint64_t open_count_ = 0;
  std::array<std::uint64_t, 3> ended_by_outcome_{};
};

// Writes one line of history.jsonl, without the newline:
//   {"index":0,"process":3,"type":"invoke","f":"write","key":7,"value":5,"time":1204000000,
//    "client":"c1","session":0,"event":9}
// `client` is the name of the client's node. The JSON members in `operation`, if any, replace those
// that describe the operation. `error` is a JSON value that says why it has failed, or empty.
void write_json(JsonWriter& w, const HistoryLine& line, std::uint64_t index,
                std::string_view client, std::string_view operation = {},
                std::string_view error = {});

}  // namespace ballast
