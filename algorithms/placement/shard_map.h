// The shard map: which servers hold which keys, and since which epoch.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "algorithms/common/zone_ring.h"
#include "sim/base/describe.h"
#include "sim/base/sentence.h"

namespace ballast::placement {

// Counts the changes of the map. Each version of each shard has an epoch of its own.
using Epoch = Id<struct EpochTag, std::uint32_t>;

// Each key has a token: the key itself, or the number of its hash bucket. A shard is a range of
// tokens, and is named after the first.
using Token = Id<struct TokenTag, std::uint32_t>;
inline constexpr Token last_token{~std::uint32_t{0}};

BALLAST_ENUM(Sharding, hash, range);
Token token_of(std::uint64_t key, Sharding sharding, std::uint32_t buckets);

// A short, ordered list of distinct servers. Small enough to be part of a fact.
class Replicas {
 public:
  static constexpr std::uint32_t capacity = 5;

  const NodeId* data() const { return servers_.data(); }
  const NodeId* begin() const { return data(); }
  const NodeId* end() const { return begin() + size_; }
  std::uint32_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  NodeId front() const { return servers_[0]; }
  bool contains(NodeId server) const;

  [[nodiscard]] Replicas with(NodeId server) const;
  [[nodiscard]] Replicas without(NodeId server) const;
  // A hash that ignores the order.
  std::uint64_t set_hash() const;
  friend bool operator==(const Replicas&, const Replicas&) = default;

 private:
  std::array<NodeId, capacity> servers_{};
  std::uint32_t size_ = 0;
};
void fold(Fingerprint& f, const Replicas& replicas);
void write_json(JsonWriter& w, const Replicas& replicas);
Sentence to_sentence(const Replicas& replicas);

struct Shard {
  Token first;
  Token last;
  Epoch epoch = {};
  Replicas replicas = {};    // each holds every acknowledged write
  NodeId learner = {};       // receives a copy and all new writes; none if the shard is not moving
  std::uint32_t weight = 1;  // the load that the shard puts on each replica

  NodeId primary() const { return replicas.front(); }
  bool is_on(NodeId server) const { return server == learner || replicas.contains(server); }
  friend bool operator==(const Shard&, const Shard&) = default;
  BALLAST_DESCRIBE(Shard, first, last, epoch, replicas, learner, weight);
};

// Invariants:
//   - The first tokens of the shards ascend strictly. No shard is ever removed.
//   - epoch_ never falls, and no shard has a later epoch.
class ShardMap {
 public:
  Epoch epoch() const { return epoch_; }
  bool empty() const { return shards_.empty(); }
  // Ordered by token.
  const std::vector<Shard>& shards() const { return shards_; }
  // The last shard that begins at or before the token. Throws if there is none.
  const Shard& at(Token token) const;
  std::vector<Shard> changed_since(Epoch epoch) const;

  // Replaces the shard with the same first token, or inserts a new one.
  void put(const Shard& shard);

 private:
  std::size_t count_up_to(Token token) const;

  Epoch epoch_;
  std::vector<Shard> shards_;
};

// The directory's entry for a server. "Up" and "in" are used as in Ceph.
struct Member {
  NodeId server;
  Incarnation incarnation = {};
  Location location = {};
  bool up = false;  // its heartbeats arrive
  bool in = false;  // the operator wants it to hold data

  bool is_eligible() const { return up && in; }
  BALLAST_DESCRIBE(Member, server, incarnation, location, up, in);
};

}  // namespace ballast::placement
