// The messages of the directory and the servers.
#pragma once

#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/placement/shard_map.h"
#include "sim/protocol/request.h"

namespace ballast::placement {

// --- Between a server and the directory ---------------------------------------------------------

struct Heartbeat {
  Life life;
  Location location;
  Epoch epoch;  // of the server's map
  static constexpr std::string_view name = "Heartbeat";
  static constexpr auto fields =
      Fields{field("life", &Heartbeat::life), field("location", &Heartbeat::location),
             field("epoch", &Heartbeat::epoch)};
};

// All shards that have changed after an epoch. Also a journal record of the servers.
struct MapUpdate {
  Epoch since;
  std::vector<Shard> shards;
  static constexpr std::string_view name = "MapUpdate";
  static constexpr auto fields =
      Fields{field("since", &MapUpdate::since), field("shards", &MapUpdate::shards)};
};

// The primary reports that the learner of this epoch has a complete copy.
struct CopyDone {
  Token shard;
  Epoch epoch;
  static constexpr std::string_view name = "CopyDone";
  static constexpr auto fields =
      Fields{field("shard", &CopyDone::shard), field("epoch", &CopyDone::epoch)};
};

// The primary reports on one load window.
struct ShardLoad {
  Token shard;
  Epoch epoch;
  std::uint64_t requests = 0;
  Token split_at;  // proposes a split before this token; 0 for none
  static constexpr std::string_view name = "ShardLoad";
  static constexpr auto fields =
      Fields{field("shard", &ShardLoad::shard), field("epoch", &ShardLoad::epoch),
             field("requests", &ShardLoad::requests), field("split_at", &ShardLoad::split_at)};
};

// --- Between servers ----------------------------------------------------------------------------

// Passes a request to the primary that the sender's map names.
struct Route {
  Request request;
  Epoch epoch;
  static constexpr std::string_view name = "Route";
  static constexpr auto fields =
      Fields{field("request", &Route::request), field("epoch", &Route::epoch)};
};

// The latest update that a session has made to a key.
struct Receipt {
  RequestId request;
  std::int64_t result = 0;
  static constexpr std::string_view name = "Receipt";
  static constexpr auto fields =
      Fields{field("request", &Receipt::request), field("result", &Receipt::result)};
};

// A key with its value. Versions are ordered by epoch, then by revision. The receipts move with the
// key, so a new primary recognises a retry. Also a journal record.
struct Row {
  std::uint64_t key = 0;
  std::int64_t value = 0;
  Epoch epoch;
  std::uint64_t revision = 0;
  std::vector<Receipt> receipts;
  static constexpr std::string_view name = "Row";
  static constexpr auto fields =
      Fields{field("key", &Row::key), field("value", &Row::value), field("epoch", &Row::epoch),
             field("revision", &Row::revision), field("receipts", &Row::receipts)};
};

// Matches an Ack with its Replicate or Copy, across restarts of the sender.
struct CallId {
  Life life;
  std::uint64_t number = 0;
  friend bool operator==(const CallId&, const CallId&) = default;
  static constexpr std::string_view name = "CallId";
  static constexpr auto fields =
      Fields{field("life", &CallId::life), field("number", &CallId::number)};
};

// Asks a replica to store the row, and to confirm that the row's epoch is still current.
struct Replicate {
  CallId call;
  Row row;
  static constexpr std::string_view name = "Replicate";
  static constexpr auto fields =
      Fields{field("call", &Replicate::call), field("row", &Replicate::row)};
};

// The next rows of a shard, for its learner.
struct Copy {
  CallId call;
  Token shard;
  Epoch epoch;
  std::vector<Row> rows;
  bool last = false;
  static constexpr std::string_view name = "Copy";
  static constexpr auto fields =
      Fields{field("call", &Copy::call), field("shard", &Copy::shard), field("epoch", &Copy::epoch),
             field("rows", &Copy::rows), field("last", &Copy::last)};
};

struct Ack {
  CallId call;
  static constexpr std::string_view name = "Ack";
  static constexpr auto fields = Fields{field("call", &Ack::call)};
};

// --- Between the nodes of the directory; see journal.h ------------------------------------------

// An atomic change of the directory: of one member, or of some shards. A node that takes over
// changes neither, and records the salt.
struct Edit {
  Member member = {};
  std::vector<Shard> shards = {};
  std::uint64_t salt = 0;

  bool is_takeover() const { return !member.server && shards.empty(); }
  static constexpr std::string_view name = "Edit";
  static constexpr auto fields = Fields{field("member", &Edit::member),
                                        field("shards", &Edit::shards), field("salt", &Edit::salt)};
};

//   fence     asks a node to refuse lower ballots from now on
//   fenced    answers with all `edits`, and the ballot in which they were `written`
//   append    asks a node to store the `edits` that follow `position`
//   appended  answers that the node has stored all edits up to `position`
enum class JournalKind : std::uint8_t { fence, fenced, append, appended };
constexpr auto enumerators(JournalKind) {
  return std::array<std::string_view, 4>{"fence", "fenced", "append", "appended"};
}

// A fence or an append is also a journal record.
struct JournalCall {
  JournalKind kind = JournalKind::fence;
  Ballot ballot;                // the lock's token, and its holder
  std::uint64_t committed = 0;  // the number of edits that the sender knows to be committed
  std::uint64_t position = 0;
  std::vector<Edit> edits = {};
  Ballot written = {};
  static constexpr std::string_view name = "Journal";
  static constexpr auto fields =
      Fields{field("kind", &JournalCall::kind),           field("ballot", &JournalCall::ballot),
             field("committed", &JournalCall::committed), field("position", &JournalCall::position),
             field("edits", &JournalCall::edits),         field("written", &JournalCall::written)};
};

using Message = std::variant<Heartbeat, MapUpdate, CopyDone, ShardLoad, Route, Replicate, Copy, Ack,
                             JournalCall>;

}  // namespace ballast::placement
