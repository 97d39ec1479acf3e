// Holds the state of a client's outstanding requests. A session has at most one request at a time,
// so a client needs as many sessions as it has concurrent requests.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/load/server_chooser.h"
#include "sim/protocol/host/process.h"

namespace ballast {

// Over TCP, a session keeps a connection to each server that it has asked, as with HTTP/1.1. Over
// datagrams, it has none.
class SessionConnections {
 public:
  // Sends the request, and connects first if necessary.
  void send(NodeId server, PayloadRef request, StepContext& context) {
    append(context.effects->sends, server, request);
    if (context.sockets == nullptr) return;
    auto found = std::ranges::find(open_connections_, server, &Connection::server);
    if (found == open_connections_.end())
      found = open_connections_.insert(found, {server, context.connect(server)});
    found->awaits_answer = true;
    context.effects->sends.back().connection = found->id;
  }
  void note_answer(NodeId server) {
    for (Connection& each : open_connections_) {
      if (each.server == server) each.awaits_answer = false;
    }
  }
  // Forgets a connection that has failed. Returns whether it belonged to this session.
  bool remove(ConnectionId id) {
    return std::erase_if(open_connections_, [&](const Connection& each) { return each.id == id; }) >
           0;
  }
  void close_unanswered(StepContext& context) {
    std::erase_if(open_connections_, [&](const Connection& each) {
      if (each.awaits_answer) context.close(each.id);
      return each.awaits_answer;
    });
  }

 private:
  struct Connection {
    NodeId server;
    ConnectionId id;
    bool awaits_answer = false;
  };
  std::vector<Connection> open_connections_;
};

// Tracks which parts of a request are answered. A job has Workload::fan_out parts, which travel as
// separate messages. Every other request has one part.
class RequestParts {
 public:
  void reset(std::uint32_t count) {
    count_ = unanswered_ = count;
    if (count > 1) is_answered_.assign(count, false);
  }
  std::uint32_t count() const { return count_; }
  // REQUIRES that the request is still outstanding.
  bool needs_answer(std::uint32_t part) const { return count_ == 1 || !is_answered_[part]; }
  // REQUIRES that the request is still outstanding.
  std::uint32_t first_unanswered() const {
    std::uint32_t part = 0;
    while (!needs_answer(part)) ++part;
    return part;
  }
  // Returns whether all parts are answered now. A duplicate answer counts once.
  bool mark_answered(std::uint64_t part) {
    if (count_ == 1) return true;
    if (!is_answered_[part]) --unanswered_;
    is_answered_[part] = true;
    return unanswered_ == 0;
  }

 private:
  std::uint32_t count_ = 0;
  std::uint32_t unanswered_ = 0;
  std::vector<bool> is_answered_;  // A single part is the common case, and does without this.
};

enum class RequestOrigin : std::uint8_t { workload, read_back, final_read, restart_read };

// Holds one request of a client at a time, from its first attempt to its end.
struct ClientSession {
  bool is_busy = false;
  bool has_reply_begun = false;  // The server has begun to stream its reply.
  bool is_retriable = false;
  // A retry has been due. The retry budget may have kept the client from sending it.
  bool was_retry_due = false;
  RequestOrigin origin = RequestOrigin::workload;
  // Part i of the request has the sequence number `sequence` + i. A retry repeats that number, so
  // that a server can recognise a duplicate.
  std::uint64_t sequence = 0;
  Command command;
  RequestParts parts;
  RequestRoute route;
  // Counts the first attempt, and the retries that retry_after has made due.
  std::uint32_t attempts = 0;
  Time times_out_at;
  // Redirects and connection errors make the client send again without waiting. This counts them
  // since the request began or its retry deadline last expired.
  std::uint32_t immediate_resends = 0;
  // The client has last given up on the request with this number. A late answer to it still shows
  // which server works.
  std::uint64_t abandoned_sequence = 0;
  SessionConnections connections;
  // The latest attempt has failed for this reason, and the request waits for a retry. If the
  // timeout comes first, the request has failed for the same reason.
  RequestFailure failure;
  RequestFailure survived_failure;  // The success of some part is degraded by this.
  bool was_retry_denied = false;    // The budget has denied a retry since the latest attempt.

  bool awaits(const RequestId& id) const {
    return is_busy && id.sequence - sequence < parts.count();
  }
};

// Owns the sessions of a client. The first few are reserved for a closed loop; all other requests
// borrow a session with acquire().
//
// The client refers to a session by its index, and servers by the number in RequestId::session.
// The two are equal until the client crashes. If it had three sessions then, index 0 has the number
// 3 afterwards. Servers thus see a new client, and no old answer matches a new request.
class SessionTable {
 public:
  explicit SessionTable(std::uint32_t reserved = 0)
      : sessions_(reserved), reserved_count_(reserved) {}

  ClientSession& operator[](std::uint32_t index) { return sessions_[index]; }
  const ClientSession& operator[](std::uint32_t index) const { return sessions_[index]; }
  std::size_t size() const { return sessions_.size(); }
  std::uint32_t reserved_count() const { return reserved_count_; }
  std::size_t free_count() const { return free_indices_.size(); }

  RequestId request_id(NodeId client, std::uint32_t index, std::uint32_t part = 0) const {
    return {client, first_session_number_ + index, sessions_[index].sequence + part};
  }
  // For a request from before a crash, the subtraction wraps around, and yields size() or more.
  std::uint32_t index_of(const RequestId& id) const { return id.session - first_session_number_; }

  // Returns the index of a free session. The table may grow, which invalidates references into it.
  std::uint32_t acquire() {
    if (free_indices_.empty()) {
      free_indices_.push_back(static_cast<std::uint32_t>(sessions_.size()));
      sessions_.emplace_back();
    }
    const std::uint32_t index = free_indices_.back();
    free_indices_.pop_back();
    return index;
  }
  // REQUIRES an index from acquire().
  void release(std::uint32_t index) { free_indices_.push_back(index); }

  // The metric availability relies on this numbering to tell the reserved sessions from others.
  void reset_after_crash() {
    first_session_number_ += static_cast<std::uint32_t>(sessions_.size());
    sessions_.assign(reserved_count_, {});
    free_indices_.clear();
  }

 private:
  std::vector<ClientSession> sessions_;
  std::vector<std::uint32_t> free_indices_;
  std::uint32_t reserved_count_;
  std::uint32_t first_session_number_ = 0;
};

}  // namespace ballast
