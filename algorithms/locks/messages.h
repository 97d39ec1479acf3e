// The messages of this folder. All its algorithms share one Message type, so that their groups can
// talk to each other.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "sim/base/sentence.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast::locks {

// A position in the cell's log, from 1. Epochs, session numbers and fencing tokens are the
// revisions of the changes that created them, so each is greater than all earlier ones.
using Revision = std::uint64_t;
using SessionId = Id<struct SessionTag>;

// --- Between a client and the master ------------------------------------------------------------

// Asks for a longer lease, and acknowledges events. Without a session, asks for a new one.
struct KeepAlive {
  SessionId session;
  std::uint32_t nonce = 0;  // identifies the session while it has no number
  std::uint64_t number = 0;
  Time sent;            // on the client's clock
  bool urgent = false;  // the master must not hold this KeepAlive back
  Revision epoch = 0;
  std::uint64_t last_event = 0;  // of that epoch
  BALLAST_DESCRIBE(KeepAlive, session, nonce, number, sent, urgent, epoch, last_event);
};

// A busy lock queues the callers of `lock` and `lock_shared`, and refuses the caller of `try_lock`.
// The last three serve ZooKeeper's recipe (recipe.cc), in which `unlock` deletes the caller's
// child.
BALLAST_ENUM(Method, read, write, write_ephemeral, lock, lock_shared, try_lock, unlock,
             create_child, list_children, watch_child);

// A session has at most one open call for each key. Numbers rise; a retry repeats its number.
struct Call {
  SessionId session;
  Revision epoch = 0;
  std::uint64_t number = 0;
  Method method = Method::read;
  KeyId key;
  std::int64_t value = 0;
  RequestId request;  // of a write, which may be retried through another session
  BALLAST_DESCRIBE(Call, session, epoch, number, method, key, value, request);
};

// The session lasts at least `length`, on the master's clock, from the sending of a KeepAlive.
struct Lease {
  std::uint64_t keep_alive = 0;  // its number; 0 if this master has answered none
  Time sent;
  Duration length;
  BALLAST_DESCRIBE(Lease, keep_alive, sent, length);
};

BALLAST_ENUM(EventKind, master_failed_over, file_changed, lock_acquired, child_deleted);

struct Event {
  std::uint64_t number = 0;  // from 1 in each session and epoch
  EventKind kind = EventKind::master_failed_over;
  KeyId key;
  Time raised;  // on the master's clock
  BALLAST_DESCRIBE(Event, number, kind, key, raised);
};

struct Result {
  std::uint64_t call = 0;  // 0 if the reply answers no call
  KeyId key;
  std::int64_t value = 0;  // of the file
  bool cacheable = false;
  SessionId holder;  // of the lock; the caller, if it is one of several
  Revision token = 0;
  Revision as_of = 0;
  std::vector<Revision> children = {};  // their numbers, ascending
  BALLAST_DESCRIBE(Result, call, key, value, cacheable, holder, token, as_of, children);
};

// The master's only message to a client. Every reply repeats the lease and all unacknowledged
// events, so a client hears of a change before it sees any later state.
struct Reply {
  SessionId session;
  std::uint32_t nonce = 0;
  Revision epoch = 0;
  bool expired = false;
  Lease lease = {};
  std::uint64_t last_event = 0;
  std::vector<Event> events = {};
  Result result = {};
  BALLAST_DESCRIBE(Reply, session, nonce, epoch, expired, lease, last_event, events, result);
};

// --- Within a cell ------------------------------------------------------------------------------

// The master's sign of life, with the words of the log that follow revision `after`.
struct Heartbeat {
  Revision after = 0;
  std::vector<std::uint64_t> words;
  BALLAST_DESCRIBE(Heartbeat, after, words);
};

// A standby asks for the words that it has missed.
struct Fetch {
  Revision after = 0;
  BALLAST_DESCRIBE(Fetch, after);
};

// --- To the resource and to Redlock's servers ---------------------------------------------------

// An access to the resource from within a critical section. Key, token and mode are the sequencer
// of the Chubby paper.
struct Access {
  KeyId key;
  Revision token = 0;         // 0 if the lock provides none
  std::uint64_t section = 0;  // identifies the critical section
  std::uint32_t number = 0;
  bool shared = false;  // a read under a shared lock; otherwise a write
  BALLAST_DESCRIBE(Access, key, token, section, number, shared);
};

// With a time to live: "SET key value NX PX ttl". Without: deletes the key if it has this value.
struct RedisCommand {
  KeyId key;
  std::uint64_t value = 0;
  Duration ttl;
  BALLAST_DESCRIBE(RedisCommand, key, value, ttl);
};

// Answers an Access or, with number 0, a SET.
struct Ack {
  KeyId key;
  std::uint64_t section = 0;
  std::uint32_t number = 0;
  bool accepted = false;
  BALLAST_DESCRIBE(Ack, key, section, number, accepted);
};

using Message = std::variant<KeepAlive, Call, Reply, Heartbeat, Fetch, Access, RedisCommand, Ack>;

}  // namespace ballast::locks
