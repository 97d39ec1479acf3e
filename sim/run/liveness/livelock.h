// Tells a livelock from a deadlock while a run makes no progress.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "sim/base/sentence.h"
#include "sim/kernel/world.h"

namespace ballast {

// Counts how often the servers return to the same state, ignoring time and absolute term numbers.
class LivelockDetector {
 public:
  // Call this after each event. In a large world it samples them; see events_per_scan().
  void record_state(const World& world, std::uint32_t servers);
  // Returns whether the recorded states repeat, as opposed to standing still or moving on.
  bool is_livelock() const;
  // Returns nothing if no state was recorded, because the nodes may have done anything then.
  std::optional<Sentence> describe_activity() const;

 private:
  static constexpr std::size_t max_states_kept = 1 << 16;
  std::set<std::uint64_t> states_;  // These are the digests of the different states.
  std::uint64_t last_state_digest_ = 0;
  std::uint64_t state_changes_ = 0;
  std::uint64_t events_per_sample_ = 1;
};

}  // namespace ballast
