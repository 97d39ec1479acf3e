#include "sim/run/liveness/livelock.h"

#include "sim/base/text.h"
#include "sim/protocol/host/normalised_state.h"
#include "sim/run/liveness/core.h"

namespace ballast {

void LivelockDetector::record_state(const World& world, std::uint32_t servers) {
  events_per_sample_ = events_per_scan(servers);
  if (world.counters().events % events_per_sample_ != 0) return;
  NormalisedState state;
  for (std::uint32_t node = 1; node <= servers; ++node) {
    state.add_word(world.is_up({node}));
    world.process({node}).add_state_to(state);
  }
  const std::uint64_t digest = state.digest();
  if (digest == last_state_digest_ || states_.size() >= max_states_kept) return;
  last_state_digest_ = digest;
  ++state_changes_;
  states_.insert(digest);
}

bool LivelockDetector::is_livelock() const {
  // A state may come twice by chance. This limit decides only the explanation, and not the verdict.
  constexpr std::uint64_t min_visits_for_livelock = 3;
  return state_changes_ > 1 && state_changes_ / states_.size() >= min_visits_for_livelock;
}

std::optional<Sentence> LivelockDetector::describe_activity() const {
  if (state_changes_ == 0) return std::nullopt;
  // A sample may miss changes, so it cannot show that the nodes are stuck.
  if (events_per_sample_ > 1) {
    return Sentence("a sample of one in {} events showed {} of the nodes, {} of them different{}",
                    events_per_sample_, counted(state_changes_, "state"),
                    with_commas(states_.size()), is_livelock() ? ": a livelock" : "");
  }
  // A program need not show its state at all, so this does not prove that the nodes are stuck.
  if (state_changes_ == 1) return "towards the end, no node showed a change of its state";
  if (is_livelock()) {
    return "meanwhile the nodes went through " + with_commas(states_.size()) + " states " +
           with_commas(state_changes_) +
           " times, which repeat except for time and term numbers: a livelock";
  }
  return "meanwhile the nodes went through " + with_commas(state_changes_) + " states, " +
         with_commas(states_.size()) + " of them different";
}

}  // namespace ballast
