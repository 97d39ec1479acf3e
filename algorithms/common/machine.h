// The state machines that a replicated log can drive, and the sessions of the clients that use
// them. Deterministic: equal requests in equal order give equal responses and equal machines.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "sim/base/flat_map.h"
#include "sim/protocol/config.h"
#include "sim/protocol/request.h"

namespace ballast {

// The kind of object that a machine keeps under each key.
//   register  registers: read, write, cas
//   kv        a key-value store: the same, and delete
//   counter   counters: add, read
//   queue     queues: enqueue, dequeue
//   lock      locks: acquire, release
BALLAST_ENUM(MachineKind, register_, kv, counter, queue, lock);

std::span<const Operation> operations_of(MachineKind kind);
bool serves(MachineKind kind, Operation operation);
// The advice names the value of the option `machine` that serves the operation.
Support support_by(MachineKind kind, Operation operation);
// The operations that at least one kind of machine serves.
inline constexpr std::array machine_operations = {
    Operation::read,    Operation::write,   Operation::cas,     Operation::delete_, Operation::add,
    Operation::enqueue, Operation::dequeue, Operation::acquire, Operation::release};

// Identifies a client's session. A session has one request at a time.
struct SessionKey {
  NodeId client;
  std::uint32_t session = 0;
  friend constexpr auto operator<=>(const SessionKey&, const SessionKey&) = default;
  BALLAST_DESCRIBE(SessionKey, client, session);
};
constexpr SessionKey session_of(const RequestId& id) { return {id.client, id.session}; }

// Raft section 8: "The state machine tracks the latest serial number processed for each client,
// along with the associated response. If it receives a command whose serial number has already been
// executed, it responds immediately without re-executing the request." The sessions are part of the
// machine, so a snapshot also recognises retries.
class StateMachine {
 public:
  // The latest executed request of a session, and its response.
  struct Session {
    std::uint64_t sequence = 0;
    Response response;
    friend bool operator==(const Session&, const Session&) = default;
    BALLAST_DESCRIBE(Session, sequence, response);
  };

  explicit StateMachine(MachineKind kind = MachineKind::register_);
  // Defined out of line, so that they are compiled once.
  StateMachine(const StateMachine&);
  StateMachine(StateMachine&&) noexcept;
  StateMachine& operator=(const StateMachine&);
  StateMachine& operator=(StateMachine&&) noexcept;
  ~StateMachine();

  // The session to which a request belongs; null if none of its requests was executed yet.
  const Session* session(const RequestId& id) const { return sessions_.find(session_of(id)); }

  // Executes a request unless that was done before. Returns its response, or nothing if the session
  // has moved on to a later request. An operation that machines of this kind do not serve fails.
  std::optional<Response> apply(const Request& request) {
    Session& session = sessions_[session_of(request.id)];
    if (request.id.sequence < session.sequence) return std::nullopt;
    if (request.id.sequence > session.sequence) {
      session.response = execute(request);
      session.sequence = request.id.sequence;
    }
    return session.response;
  }

  // Expires all sessions. A retry of an earlier request is then executed again.
  void forget_sessions() { sessions_ = {}; }

  // The value that a read would return. Changes no session.
  std::int64_t look(std::uint64_t key) const;
  // The client values that the machine holds; see Command::carries_value().
  std::uint64_t value_count() const;

 private:
  struct Registers {
    FlatMap<std::uint64_t, std::int64_t> values;  // 0: never written, or deleted
    friend bool operator==(const Registers&, const Registers&) = default;
    BALLAST_DESCRIBE_AS("registers", Registers, values);
  };
  struct Counters {
    FlatMap<std::uint64_t, std::int64_t> sums;
    friend bool operator==(const Counters&, const Counters&) = default;
    BALLAST_DESCRIBE_AS("counters", Counters, sums);
  };
  struct Queues {
    FlatMap<std::uint64_t, std::vector<std::int64_t>> items;  // oldest first
    friend bool operator==(const Queues&, const Queues&) = default;
    BALLAST_DESCRIBE_AS("queues", Queues, items);
  };
  struct Lock {
    std::optional<SessionKey> holder;
    std::int64_t token = 0;  // the latest fencing token; each grant increments it
    friend bool operator==(const Lock&, const Lock&) = default;
    BALLAST_DESCRIBE(Lock, holder, token);
  };
  struct Locks {
    FlatMap<std::uint64_t, Lock> locks;
    friend bool operator==(const Locks&, const Locks&) = default;
    BALLAST_DESCRIBE_AS("locks", Locks, locks);
  };
  using Content = std::variant<Registers, Counters, Queues, Locks>;

  Response execute(const Request& request);
  static std::int64_t execute(Registers& registers, const Request& request);
  static std::int64_t execute(Counters& counters, const Request& request);
  static std::int64_t execute(Queues& queues, const Request& request);
  static std::int64_t execute(Locks& locks, const Request& request);

  MachineKind kind_;
  Content content_;
  FlatMap<SessionKey, Session> sessions_;

 public:
  bool operator==(const StateMachine& other) const;
  friend void fold(Fingerprint& f, const StateMachine& machine);
  friend void write_json(JsonWriter& w, const StateMachine& machine);
  static constexpr std::string_view name = "Machine";
  static constexpr auto fields =
      Fields{field("kind", &StateMachine::kind_), field("content", &StateMachine::content_),
             field("sessions", &StateMachine::sessions_)};
};

}  // namespace ballast
