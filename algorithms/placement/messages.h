// The messages of the directory and the servers.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "algorithms/placement/shard_map.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast::placement {

// --- Between a server and the directory ---------------------------------------------------------

struct Heartbeat {
  Incarnation incarnation;
  Location location;
  Epoch epoch;  // of the server's map
  BALLAST_DESCRIBE(Heartbeat, incarnation, location, epoch);
};

// All shards that have changed after an epoch. Also a journal record of the servers.
struct MapUpdate {
  Epoch since;
  std::vector<Shard> shards;
  BALLAST_DESCRIBE(MapUpdate, since, shards);
};

// The primary reports that the learner of this epoch has a complete copy.
struct CopyDone {
  Token shard;
  Epoch epoch;
  BALLAST_DESCRIBE(CopyDone, shard, epoch);
};

// The primary reports on one load window.
struct ShardLoad {
  Token shard;
  Epoch epoch;
  std::uint64_t requests = 0;
  Token split_at;  // proposes a split before this token; 0 for none
  BALLAST_DESCRIBE(ShardLoad, shard, epoch, requests, split_at);
};

// --- Between servers ----------------------------------------------------------------------------

// Passes a request to the primary that the sender's map names.
struct Route {
  Request request;
  Epoch epoch;
  BALLAST_DESCRIBE(Route, request, epoch);
};

// The latest update that a session has made to a key.
struct Receipt {
  RequestId request;
  std::int64_t result = 0;
  BALLAST_DESCRIBE(Receipt, request, result);
};

// A key with its value. Versions are ordered by epoch, then by revision. The receipts move with the
// key, so a new primary recognises a retry. Also a journal record.
struct Row {
  std::uint64_t key = 0;
  std::int64_t value = 0;
  Epoch epoch;
  std::uint64_t revision = 0;
  std::vector<Receipt> receipts;
  BALLAST_DESCRIBE(Row, key, value, epoch, revision, receipts);
};
inline void fold(Fingerprint& f, const Row& row) {
  fold_fields(f, row, Row::fields);
  f.count_values(row.value != 0);
}

// Matches an Ack with its Replicate or Copy, across restarts of the sender.
struct CallId {
  Incarnation incarnation;
  std::uint64_t number = 0;
  friend bool operator==(const CallId&, const CallId&) = default;
  BALLAST_DESCRIBE(CallId, incarnation, number);
};

// Asks a replica to store the row, and to confirm that the row's epoch is still current.
struct Replicate {
  CallId call;
  Row row;
  BALLAST_DESCRIBE(Replicate, call, row);
};

// The next rows of a shard, for its learner.
struct Copy {
  CallId call;
  Token shard;
  Epoch epoch;
  std::vector<Row> rows;
  bool last = false;
  BALLAST_DESCRIBE(Copy, call, shard, epoch, rows, last);
};

struct Ack {
  CallId call;
  BALLAST_DESCRIBE(Ack, call);
};

// --- Between the nodes of the directory; see journal.h ------------------------------------------

// An atomic change of the directory: of one member, or of some shards. A node that takes over
// changes neither, and records the salt.
struct Edit {
  Member member = {};
  std::vector<Shard> shards = {};
  std::uint64_t salt = 0;

  bool is_takeover() const { return !member.server && shards.empty(); }
  BALLAST_DESCRIBE(Edit, member, shards, salt);
};

//   fence     asks a node to refuse lower ballots from now on
//   fenced    answers with all `edits`, and the ballot in which they were `written`
//   append    asks a node to store the `edits` that follow `position`
//   appended  answers that the node has stored all edits up to `position`
BALLAST_ENUM(JournalKind, fence, fenced, append, appended);

// A fence or an append is also a journal record.
struct JournalCall {
  JournalKind kind = JournalKind::fence;
  Ballot ballot;                // the lock's token, and its holder
  std::uint64_t committed = 0;  // the number of edits that the sender knows to be committed
  std::uint64_t position = 0;
  std::vector<Edit> edits = {};
  Ballot written = {};
  BALLAST_DESCRIBE_AS("Journal", JournalCall, kind, ballot, committed, position, edits, written);
};

using Message = std::variant<Heartbeat, MapUpdate, CopyDone, ShardLoad, Route, Replicate, Copy, Ack,
                             JournalCall>;

}  // namespace ballast::placement
