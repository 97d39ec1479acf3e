// Records each client operation from its invocation to its return, in Jepsen's convention.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "sim/check/client_operation.h"
#include "sim/measure/histogram.h"
#include "sim/measure/outages.h"
#include "sim/protocol/checking/checker.h"
#include "sim/protocol/fact.h"

namespace ballast {

// A line of the history.
struct HistoryLine {
  bool invocation = false;
  const ClientOperation* operation = nullptr;
  EventId event;
  bool is_abandoned = false;  // The operation ends because its own client has crashed.

  Time at() const { return invocation ? operation->invoked : operation->returned; }
  RequestEvent what() const {
    if (invocation) return RequestEvent::began;
    if (operation->succeeded()) return RequestEvent::succeeded;
    return is_abandoned ? RequestEvent::abandoned : RequestEvent::failed;
  }
};

// Hears Invoked and Returned. Keeps counts and latencies in constant memory; keeps the operations
// themselves only if it is asked to.
class HistoryRecorder {
 public:
  explicit HistoryRecorder(bool keep, Duration timeout = {}) : keep_(keep), timeout_(timeout) {}

  // Records the fact and returns its line, which is valid until the next call. `sender` sent
  // the message on which the client stated the fact.
  HistoryLine hear(const StatedFact& heard, NodeId sender = {});
  // A proxy has received a successful answer. The operation then names the server behind it.
  void relayed(const RequestId& request, std::int64_t value, NodeId from, NodeId proxy);
  // The open operations of a crashed client end as unknown; they are returned.
  std::vector<ClientOperation> crashed(NodeId client, Time at);

  bool keeps() const { return keep_; }
  std::uint64_t invoked() const { return invoked_; }
  std::uint64_t ended(Completion outcome) const {
    return ended_[static_cast<std::size_t>(outcome)];
  }
  std::uint64_t open() const { return open_count_; }
  // The latencies of successful operations.
  const Histogram& latencies() const { return latencies_; }
  // The latencies charged to failed operations; see measure/latency.h.
  const Histogram& failures() const { return failures_; }
  // Calls `visit` with each open operation.
  void for_each_open(const auto& visit) const {
    for (const auto& of_client : sessions_) {
      for (const Session& s : of_client) {
        if (s.open) visit(s.current);
      }
    }
  }
  // The latency charged to an operation. A failure costs at least the timeout.
  Duration counted(Completion outcome, Duration waited) const {
    return outcome == Completion::ok ? waited : std::max(waited, timeout_);
  }
  Time last_ok() const { return last_ok_; }
  // The total time that the open operations have waited.
  Wide open_for(Time now) const;

  // Moves out all operations, open ones included, in invocation order, and stops keeping more. A
  // long run has no memory for a copy.
  std::deque<ClientOperation> take();
  // The same operations, while the run goes on.
  const std::deque<ClientOperation>& kept() const { return kept_; }
  // Replaces them. An open operation keeps its `slot` when it ends. REQUIRES that the open ones are
  // among the `operations`.
  void keep_only(std::deque<ClientOperation> operations);
  std::uint64_t bytes_held() const { return kept_.size() * 96 + session_count_ * 112; }

 private:
  struct Relay {
    std::int64_t value;
    NodeId from;
    NodeId proxy;
  };
  struct Session {
    ClientOperation current;
    std::vector<Relay> relays;  // of the current operation
    std::size_t place = 0;      // in kept_
    bool open = false;
    bool has_process = false;
  };
  Session& session(const RequestId& request);
  void end(Session& session, Completion outcome, std::int64_t value, Time at);

  bool keep_;
  Duration timeout_;  // of the clients
  std::uint64_t next_process_ = 0;
  std::vector<std::vector<Session>> sessions_;  // by client node, then session
  std::uint64_t session_count_ = 0;
  std::deque<ClientOperation> kept_;
  Histogram latencies_;
  Histogram failures_;  // of operations that are over
  Time last_ok_;
  std::uint64_t invoked_ = 0;
  std::uint64_t open_count_ = 0;
  std::array<std::uint64_t, 3> ended_{};
};

// One line of history.jsonl, without the newline:
//   {"index":0,"process":3,"type":"invoke","f":"write","key":7,"value":5,"time":1204000000,
//    "client":"c1","session":0,"event":9}
// `client` is what people call the node. The JSON members in `operation`, if any, replace those
// that describe the operation.
void write_json(JsonWriter& w, const HistoryLine& line, std::uint64_t index,
                std::string_view client, std::string_view operation = {});

}  // namespace ballast
