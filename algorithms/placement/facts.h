// The facts that the directory and the servers state. facts.cc explains each.
#pragma once

#include <cstdint>

#include "algorithms/placement/shard_map.h"
#include "sim/protocol/fact_ids.h"
#include "sim/protocol/request.h"

namespace ballast::placement {

// --- The directory ------------------------------------------------------------------------------

// In a directory with a lock, this precedes the facts of each edit. A node that takes over may
// repeat edits that its predecessor has stated.
struct EditCommitted {
  std::uint64_t number = 0;
  std::uint64_t token = 0;
  std::uint64_t content = 0;  // a digest
  bool takeover = false;
  BALLAST_DESCRIBE_AS("edit_committed", EditCommitted, number, token, content, takeover);
};

// Selects the statements of one edit for a story.
Subject edit_numbered(std::uint64_t number);

struct ServerMarked {
  NodeId server;
  Incarnation incarnation;
  bool up = false;
  bool in = false;
  BALLAST_DESCRIBE_AS("server_marked", ServerMarked, server, incarnation, up, in);
};

struct ShardPlaced {
  Token shard;
  Token last;
  Epoch epoch;
  Replicas replicas;
  NodeId learner;
  std::uint32_t weight = 1;
  BALLAST_DESCRIBE_AS("shard_placed", ShardPlaced, shard, last, epoch, replicas, learner, weight);
};

struct MapPublished {
  Epoch epoch;
  BALLAST_DESCRIBE_AS("map_published", MapPublished, epoch);
};

// The fields say what the directory's options promise.
struct PlacementSettled {
  std::uint32_t replicas = 0;
  bool zone_aware = false;
  bool balanced = false;
  BALLAST_DESCRIBE_AS("placement_settled", PlacementSettled, replicas, zone_aware, balanced);
};

// --- A server -----------------------------------------------------------------------------------

struct ServerLocated {
  Incarnation incarnation;
  Location location;
  BALLAST_DESCRIBE_AS("server_located", ServerLocated, incarnation, location);
};

struct ShardCopied {
  Token shard;
  Epoch epoch;
  std::uint64_t bytes = 0;
  bool complete = false;
  BALLAST_DESCRIBE_AS("shard_copied", ShardCopied, shard, epoch, bytes, complete);
};

struct KeyServed {
  RequestId request;
  KeyId key;
  Token token;
  Token shard;
  Epoch epoch;
  BALLAST_DESCRIBE_AS("key_served", KeyServed, request, key, token, shard, epoch);
};

struct RouteRefused {
  RequestId request;
  Epoch routed_in;
  Epoch known;
  BALLAST_DESCRIBE_AS("route_refused", RouteRefused, request, routed_in, known);
};

struct HotKey {
  KeyId key;
  std::uint64_t requests = 0;
  std::uint64_t limit = 0;  // split_load, in requests per window
  Duration window;
  BALLAST_DESCRIBE_AS("hot_key", HotKey, key, requests, limit, window);
};

}  // namespace ballast::placement
