#include "algorithms/balancing/cache.h"

#include <bit>
#include <utility>

#include "sim/base/random.h"

namespace ballast::balancing {

std::uint32_t KeyCache::find(std::uint64_t key) const {
  return index_.find(mix(key), [&](std::uint32_t each) { return entries_[each].key == key; });
}

void KeyCache::make_newest(std::uint32_t index) {
  Entry& entry = entries_[index];
  entries_[entry.older].newer = entry.newer;
  entries_[entry.newer].older = entry.older;
  entry.older = entries_[0].older;
  entry.newer = 0;
  entries_[entry.older].newer = entries_[0].older = index;
}

bool KeyCache::look_up(std::uint64_t key, Time now) {
  const std::uint32_t index = find(key);
  if (index == HashIndex::none || entries_[index].expires_at <= now) return false;
  make_newest(index);
  return true;
}

void KeyCache::fill(std::uint64_t key, Time expires_at) {
  std::uint32_t index = find(key);
  if (index == HashIndex::none) {
    if (is_full()) {
      index = entries_[0].newer;
      index_.remove(index);
    } else {
      index = size() + 1;
      entries_.push_back({.expires_at = {}, .older = index, .newer = index});
    }
    entries_[index].key = key;
    index_.add(index, mix(key));
  }
  entries_[index].expires_at = expires_at;
  make_newest(index);
}

bool Priming::goes_on(const KeyCache& cache, const CacheOptions& options, Time now) {
  constexpr std::uint64_t lookups_per_new_key = 1024;
  if (has_ended_) return false;
  if (lookups_++ == 0) began_ = now;
  has_ended_ = cache.is_full() || (options.ttl && (now - began_) / 2 > *options.ttl);
  if (std::has_single_bit(lookups_)) {
    const std::uint64_t new_keys = cache.size() - std::exchange(size_at_half_, cache.size());
    has_ended_ |= (new_keys + 1) * lookups_per_new_key <= lookups_ / 2;
  }
  return !has_ended_;
}

}  // namespace ballast::balancing
