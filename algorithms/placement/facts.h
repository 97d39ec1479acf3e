// The facts that the directory and the servers state. facts.cc explains each.
#pragma once

#include <cstdint>
#include <string_view>

#include "algorithms/placement/shard_map.h"

namespace ballast::placement {

// --- The directory ------------------------------------------------------------------------------

// In a directory with a lock, this precedes the facts of each edit. A node that takes over may
// repeat edits that its predecessor has stated.
struct EditCommitted {
  std::uint64_t number = 0;
  std::uint64_t token = 0;
  std::uint64_t content = 0;  // a digest
  bool takeover = false;
  static constexpr std::string_view name = "edit_committed";
  static constexpr auto fields = Fields{
      field("number", &EditCommitted::number), field("token", &EditCommitted::token),
      field("content", &EditCommitted::content), field("takeover", &EditCommitted::takeover)};
};

// Selects the statements of one edit for a story.
Subject edit_numbered(std::uint64_t number);

struct ServerMarked {
  NodeId server;
  Life life;
  bool up = false;
  bool in = false;
  static constexpr std::string_view name = "server_marked";
  static constexpr auto fields =
      Fields{field("server", &ServerMarked::server), field("life", &ServerMarked::life),
             field("up", &ServerMarked::up), field("in", &ServerMarked::in)};
};

struct ShardPlaced {
  Token shard;
  Token last;
  Epoch epoch;
  Replicas replicas;
  NodeId learner;
  std::uint32_t weight = 1;
  static constexpr std::string_view name = "shard_placed";
  static constexpr auto fields =
      Fields{field("shard", &ShardPlaced::shard),     field("last", &ShardPlaced::last),
             field("epoch", &ShardPlaced::epoch),     field("replicas", &ShardPlaced::replicas),
             field("learner", &ShardPlaced::learner), field("weight", &ShardPlaced::weight)};
};

struct MapPublished {
  Epoch epoch;
  static constexpr std::string_view name = "map_published";
  static constexpr auto fields = Fields{field("epoch", &MapPublished::epoch)};
};

// The fields say what the directory's options promise.
struct PlacementSettled {
  std::uint32_t replicas = 0;
  bool zone_aware = false;
  bool balanced = false;
  static constexpr std::string_view name = "placement_settled";
  static constexpr auto fields = Fields{field("replicas", &PlacementSettled::replicas),
                                        field("zone_aware", &PlacementSettled::zone_aware),
                                        field("balanced", &PlacementSettled::balanced)};
};

// --- A server -----------------------------------------------------------------------------------

struct ServerLocated {
  Life life;
  Location location;
  static constexpr std::string_view name = "server_located";
  static constexpr auto fields =
      Fields{field("life", &ServerLocated::life), field("location", &ServerLocated::location)};
};

struct ShardCopied {
  Token shard;
  Epoch epoch;
  std::uint64_t bytes = 0;
  bool complete = false;
  static constexpr std::string_view name = "shard_copied";
  static constexpr auto fields =
      Fields{field("shard", &ShardCopied::shard), field("epoch", &ShardCopied::epoch),
             field("bytes", &ShardCopied::bytes), field("complete", &ShardCopied::complete)};
};

struct KeyServed {
  RequestId request;
  KeyId key;
  Token token;
  Token shard;
  Epoch epoch;
  static constexpr std::string_view name = "key_served";
  static constexpr auto fields =
      Fields{field("request", &KeyServed::request), field("key", &KeyServed::key),
             field("token", &KeyServed::token), field("shard", &KeyServed::shard),
             field("epoch", &KeyServed::epoch)};
};

struct RouteRefused {
  RequestId request;
  Epoch routed_in;
  Epoch known;
  static constexpr std::string_view name = "route_refused";
  static constexpr auto fields =
      Fields{field("request", &RouteRefused::request), field("routed_in", &RouteRefused::routed_in),
             field("known", &RouteRefused::known)};
};

struct HotKey {
  KeyId key;
  std::uint64_t requests = 0;
  std::uint64_t limit = 0;  // split_load, in requests per window
  Duration window;
  static constexpr std::string_view name = "hot_key";
  static constexpr auto fields =
      Fields{field("key", &HotKey::key), field("requests", &HotKey::requests),
             field("limit", &HotKey::limit), field("window", &HotKey::window)};
};

}  // namespace ballast::placement
