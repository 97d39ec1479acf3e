// Takes intermediate fingerprints during a run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "sim/run/run.h"

namespace ballast {

// Takes a fingerprint at a fixed interval of events. When the list is full, it drops every second
// entry and doubles the interval, so its memory is bounded.
class PrefixHasher {
 public:
  void hash_if_due(const World& world) {
    if (world.counters().events < next_hash_event_) return;
    prefixes_.hashes.push_back(world.fingerprint());
    if (prefixes_.hashes.size() == max_hashes) {
      for (std::size_t i = 0; i < max_hashes / 2; ++i)
        prefixes_.hashes[i] = prefixes_.hashes[2 * i + 1];
      prefixes_.hashes.resize(max_hashes / 2);
      prefixes_.interval *= 2;
    }
    next_hash_event_ = (prefixes_.hashes.size() + 1) * prefixes_.interval;
  }
  PrefixHashes take() { return std::move(prefixes_); }

 private:
  // More hashes would locate a divergence more closely, but enlarge the outcome of every run.
  static constexpr std::size_t max_hashes = 512;
  PrefixHashes prefixes_;
  std::uint64_t next_hash_event_ = PrefixHashes{}.interval;
};

}  // namespace ballast
