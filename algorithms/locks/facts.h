// The facts of the locks. Clients also state LockGranted and LockReleased (sim/protocol/fact.h)
// whenever they begin or cease to believe that they hold a lock.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "algorithms/locks/config.h"
#include "algorithms/locks/database.h"

namespace ballast::locks {

// The store has confirmed a change of the cell's database. A node that reads the log states the
// changes again, so only the first statement of a revision is news.
struct CellChanged {
  Revision revision = 0;
  NodeId cell;  // its first node
  ChangeKind kind = ChangeKind::elect;
  KeyId key;
  SessionId session;
  std::int64_t value = 0;
  Duration lock_delay;  // the least time for which an ended session's locks stay blocked
  static constexpr std::string_view name = "cell_changed";
  static constexpr auto fields = Fields{field("revision", &CellChanged::revision),
                                        field("cell", &CellChanged::cell),
                                        field("kind", &CellChanged::kind),
                                        field("key", &CellChanged::key),
                                        field("session", &CellChanged::session),
                                        field("value", &CellChanged::value),
                                        field("lock_delay", &CellChanged::lock_delay)};
};

// A client asks for a new session or, with Redlock, for a lock. Its later facts refer to this
// lease, which holds only while the client's clock stays within `max_drift` of the servers' clocks.
struct LeaseRequested {
  NodeId first_server;
  NodeId last_server;
  Ratio max_drift;
  bool excuse_clock_faults = true;
  static constexpr std::string_view name = "lease_requested";
  static constexpr auto fields =
      Fields{field("first_server", &LeaseRequested::first_server),
             field("last_server", &LeaseRequested::last_server),
             field("max_drift", &LeaseRequested::max_drift),
             field("excuse_clock_faults", &LeaseRequested::excuse_clock_faults)};
};

enum class SessionState : std::uint8_t { expired, safe, jeopardy };
constexpr auto enumerators(SessionState) {
  return std::array<std::string_view, 3>{"expired", "safe", "jeopardy"};
}

// A client's view of its session has changed.
struct SessionChanged {
  SessionId session;
  SessionState state = SessionState::expired;
  Duration grace;  // the least time for which the client waits in jeopardy
  static constexpr std::string_view name = "session_changed";
  static constexpr auto fields =
      Fields{field("session", &SessionChanged::session), field("state", &SessionChanged::state),
             field("grace", &SessionChanged::grace)};
};

// A client has checked that its lock is still valid, and acts on that.
struct LockUsed {
  KeyId key;
  SessionId session;          // none for Redlock
  std::uint64_t section = 0;  // the token, or Redlock's random value
  bool shared = false;
  static constexpr std::string_view name = "lock_used";
  static constexpr auto fields =
      Fields{field("key", &LockUsed::key), field("session", &LockUsed::session),
             field("section", &LockUsed::section), field("shared", &LockUsed::shared)};
};

// A client has answered a read with the value that the file had at a revision.
struct FileRead {
  KeyId key;
  SessionId session;
  std::int64_t value = 0;
  Revision as_of = 0;
  Caching cache = Caching::none;  // none: the value has just come from the master
  static constexpr std::string_view name = "file_read";
  static constexpr auto fields =
      Fields{field("key", &FileRead::key), field("session", &FileRead::session),
             field("value", &FileRead::value), field("as_of", &FileRead::as_of),
             field("cache", &FileRead::cache)};
};

// The resource has accepted or refused an access.
struct Guarded {
  KeyId key;
  NodeId client;
  Revision token = 0;
  std::uint64_t section = 0;
  bool accepted = false;
  bool shared = false;  // a read
  static constexpr std::string_view name = "guarded";
  static constexpr auto fields =
      Fields{field("key", &Guarded::key),           field("client", &Guarded::client),
             field("token", &Guarded::token),       field("section", &Guarded::section),
             field("accepted", &Guarded::accepted), field("shared", &Guarded::shared)};
};

}  // namespace ballast::locks
