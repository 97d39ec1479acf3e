#include "sim/run/livelock.h"

#include "sim/base/text.h"
#include "sim/protocol/host/normalised_state.h"

namespace ballast {

void LivelockDetector::look(const World& world, std::uint32_t servers) {
  NormalisedState state;
  for (std::uint32_t node = 1; node <= servers; ++node) {
    state.add_word(world.is_up({node}));
    world.process({node}).add_state_to(state);
  }
  const std::uint64_t digest = state.digest();
  if (digest == last_ || seen_.size() >= max_kept) return;
  last_ = digest;
  ++changes_;
  ++seen_[digest];
}

Sentence LivelockDetector::verdict() const {
  if (changes_ <= 1) return "no node changed its state meanwhile: they are stuck";
  const std::uint64_t rounds = changes_ / seen_.size();
  if (rounds >= 3) {
    return "meanwhile the nodes went through " + with_commas(seen_.size()) + " states " +
           with_commas(changes_) +
           " times, which repeat except for time and term numbers: a livelock";
  }
  return "meanwhile the nodes went through " + with_commas(changes_) + " states, " +
         with_commas(seen_.size()) + " of them different";
}

}  // namespace ballast
