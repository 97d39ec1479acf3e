// A router's estimate of the prefixes that each inference server has cached: one LRU cache for each
// endpoint, filled with the prompts that the router has sent there.
#pragma once

#include "algorithms/balancing/inference/block_cache.h"
#include "algorithms/balancing/policy.h"

namespace ballast::balancing {

class PrefixIndex {
 public:
  // `capacity` counts the tokens for each endpoint; with 0 it is the size that the server reports.
  explicit PrefixIndex(std::uint32_t block_size, std::uint32_t capacity = 0);
  PrefixIndex(const PrefixIndex&);
  ~PrefixIndex();

  // Forgets the prefixes of the endpoints that are down.
  void changed(const Change& change);
  // The tokens of the request's prompt that the endpoint is believed to have cached.
  std::uint32_t match(const Pick& p, const Candidate& at) const;
  // Records the first `tokens` of the request's prompt and answer.
  void insert(const Pick& p, const Candidate& at, std::uint32_t tokens);
  std::uint32_t blocks(const Candidate& at) const { return caches_[at.endpoint].occupied(); }

  friend void fold(Fingerprint& f, const PrefixIndex& index) { f.fold(index.history_); }

 private:
  std::uint32_t block_size_;
  std::uint32_t capacity_;
  std::vector<BlockCache> caches_;
  BlockCache::Hold hold_;
  std::uint64_t history_ = 0;  // a digest of all insertions
};

// The policies compute their scores in billionths.
constexpr std::uint64_t score_of(std::uint64_t part, std::uint64_t whole) {
  return whole == 0 ? 0 : Ratio{part, whole}.of(1'000'000'000);
}

}  // namespace ballast::balancing
