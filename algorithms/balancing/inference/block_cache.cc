#include "algorithms/balancing/inference/block_cache.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast::balancing {

BlockCache::BlockCache(std::uint32_t capacity, std::uint32_t block_size)
    : capacity_(capacity), block_size_(block_size), empty_(capacity), entries_(1), buckets_(16) {}

BlockCache::Match BlockCache::match(const PromptText& text, std::uint32_t tokens) const {
  Match found;
  for (const TextSegment& segment : text) {
    const std::uint32_t end = std::min(segment.end, tokens) / block_size_;
    const Entry& entry = entries_[find(segment.id)];
    const std::uint32_t usable = std::min(entry.blocks, end - found.blocks);
    found.blocks += usable;
    if (entry.references == 0) found.evictable += usable;
    if (found.blocks < end) break;
  }
  return found;
}

std::uint32_t BlockCache::extend(Hold& hold, const PromptText& text, std::uint32_t blocks) {
  std::uint32_t added = 0;
  std::uint32_t begin = 0;
  std::size_t held = 0;
  for (const TextSegment& segment : text) {
    const std::uint32_t length = std::min(segment.end / block_size_, blocks) - begin;
    if (length == 0) continue;
    if (held == hold.entries.size()) hold.entries.push_back(pin(segment.id, length));
    Entry& entry = entries_[hold.entries[held++]];
    if (length > entry.blocks) added += length - std::exchange(entry.blocks, length);
    begin += length;
  }
  hold.blocks = blocks;
  return added;
}

void BlockCache::allocate(std::uint32_t blocks) {
  ensure(blocks <= available(), "a block that a request uses is never evicted");
  while (empty_ < blocks) {
    const std::uint32_t oldest = entries_[0].newer;
    const std::uint32_t evicted = std::min(entries_[oldest].blocks, blocks - empty_);
    empty_ += evicted;
    evictable_ -= evicted;
    entries_[oldest].blocks -= evicted;
    if (entries_[oldest].blocks == 0) remove(oldest);
  }
  empty_ -= blocks;
}

void BlockCache::publish(Hold& hold, const PromptText& text, std::uint32_t tokens) {
  const std::uint32_t offered = tokens / block_size_ - hold.blocks;
  const std::uint32_t added = extend(hold, text, hold.blocks + offered);
  empty_ += offered - added;
}

void BlockCache::release(Hold& hold, std::uint32_t private_blocks) {
  empty_ += private_blocks;
  for (; !hold.entries.empty(); hold.entries.pop_back()) {
    const std::uint32_t index = hold.entries.back();
    Entry& entry = entries_[index];
    if (--entry.references > 0) continue;
    evictable_ += entry.blocks;
    entry.newer = 0;
    entry.older = std::exchange(entries_[0].older, index);
    entries_[entry.older].newer = index;
  }
  hold.blocks = 0;
}

BlockCache::Census BlockCache::census() const {
  Census counted{empty_};
  for (const Entry& entry : entries_) {
    counted.cached += entry.blocks;
    counted.references += entry.references;
  }
  return counted;
}

std::uint32_t BlockCache::find(std::uint64_t id) const {
  std::uint32_t index = buckets_[id & (buckets_.size() - 1)];
  while (index != 0 && entries_[index].id != id) index = entries_[index].next;
  return index;
}

std::uint32_t BlockCache::add(std::uint64_t id) {
  if (unused_ == 0) {
    unused_ = static_cast<std::uint32_t>(entries_.size());
    entries_.emplace_back();
    if (entries_.size() * 2 > buckets_.size()) {
      buckets_.assign(buckets_.size() * 2, 0);
      for (std::uint32_t i = 1; i < unused_; ++i)
        entries_[i].next = std::exchange(bucket(entries_[i].id), i);
    }
  }
  const std::uint32_t index = unused_;
  unused_ = entries_[index].next;
  entries_[index].id = id;
  entries_[index].next = std::exchange(bucket(id), index);
  return index;
}

// An entry is pinned as a whole, so the blocks beyond those needed are evicted first. Only a
// repeated request meets such blocks, and it computes them again anyway.
std::uint32_t BlockCache::pin(std::uint64_t id, std::uint32_t blocks) {
  std::uint32_t index = find(id);
  if (index == 0) {
    index = add(id);
  } else if (Entry& entry = entries_[index]; entry.references == 0) {
    unlink(entry);
    evictable_ -= entry.blocks;
    if (entry.blocks > blocks) empty_ += std::exchange(entry.blocks, blocks) - blocks;
  }
  ++entries_[index].references;
  return index;
}

void BlockCache::unlink(const Entry& entry) {
  entries_[entry.older].newer = entry.newer;
  entries_[entry.newer].older = entry.older;
}

void BlockCache::remove(std::uint32_t index) {
  Entry& entry = entries_[index];
  unlink(entry);
  std::uint32_t* link = &bucket(entry.id);
  while (*link != index) link = &entries_[*link].next;
  *link = entry.next;
  entry.next = std::exchange(unused_, index);
}

}  // namespace ballast::balancing
