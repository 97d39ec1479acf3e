// An endpoint's cache of keys. It evicts the least recently used key, and an entry may expire.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/describe.h"
#include "sim/base/hash_index.h"
#include "sim/base/time.h"

namespace ballast::balancing {

struct CacheOptions {
  std::uint32_t keys = 1;
  std::optional<Duration> ttl;
  static constexpr std::string_view name = "cache";
  static constexpr auto fields =
      Fields{field("keys", &CacheOptions::keys,
                   "How many keys it holds. A further one evicts the least recently used.")
                 .needed()
                 .limits_capacity()
                 .at_least(1)
                 .at_most(1'000'000'000),
             field("ttl", &CacheOptions::ttl,
                   "An entry expires this long after its miss has filled it; null: never.")
                 .at_least(1)};
};

// The memory grows with the keys that it holds. An expired entry keeps its place until it is filled
// again or evicted, as in memcached.
class KeyCache {
 public:
  explicit KeyCache(std::uint32_t capacity) : capacity_(capacity) {}

  // A hit makes the key the most recently used.
  bool look_up(std::uint64_t key, Time now);
  void fill(std::uint64_t key, Time expires_at);
  std::uint32_t size() const { return static_cast<std::uint32_t>(entries_.size() - 1); }
  bool is_full() const { return size() == capacity_; }

 private:
  // The entries form a ring in the order of their use. Entry 0 has no key, and closes it.
  struct Entry {
    std::uint64_t key = 0;
    Time expires_at;
    std::uint32_t older = 0;
    std::uint32_t newer = 0;
  };

  std::uint32_t find(std::uint64_t key) const;
  void make_newest(std::uint32_t index);

  std::uint32_t capacity_;
  std::vector<Entry> entries_{Entry{}};
  HashIndex index_;
};

// Tells when a cache that takes every key has reached its steady state: when it is full, when it
// hardly meets new keys any more, or when its entries have expired twice.
class Priming {
 public:
  // Counts a lookup, and returns whether the cache needs more.
  bool goes_on(const KeyCache& cache, const CacheOptions& options, Time now);
  std::uint64_t lookups() const { return lookups_; }

 private:
  std::uint64_t lookups_ = 0;
  Time began_;
  std::uint32_t size_at_half_ = 0;
  bool has_ended_ = false;
};

}  // namespace ballast::balancing
