// Shares a sweep among the styles of runs. The profile gives each style a share of the events, but
// a seed must choose its style before any other seed has run. So a style whose runs are expected to
// be short gets more of the seeds.
#pragma once

#include <array>
#include <cstdint>

#include "sim/base/random.h"

namespace ballast {

//   families  draws the profile's families of faults at random times
//   episodes  packs short sequences of related faults; see sim/nemesis/episodes/episodes.h
//   dense     is short, and forces many elections; see sim/nemesis/dense_runs.cc
//   restarts  builds state in files, and restarts their nodes; see sim/nemesis/restart_runs.h. Its
//             cost lies in the starts of processes and not in events, so it has a share of the
//             seeds, and no part in the mix
enum class RunStyle : std::uint8_t { families, episodes, dense, restarts };

class RunMix {
 public:
  // Shares are parts of this number. It is a multiple of the usual denominators, so that two thirds
  // and one third leave nothing to a third style.
  static constexpr std::uint64_t all_events = 720'720'000;

  struct Style {
    std::uint64_t share_of_events = 0;
    std::uint64_t events_per_run = 1;  // Only the proportions between the styles matter.
  };

  // A style gets at most this many times the seeds that an equal cost of all runs would give it.
  // Otherwise a hundred seeds of a long scenario would all be dense, and none would check liveness.
  static constexpr std::uint64_t max_cost_ratio = 6;

  // The index is the RunStyle. REQUIRES that the shares add up to `all_events`.
  explicit RunMix(const std::array<Style, 3>& styles);

  RunStyle draw(Stream& random) const;

 private:
  std::array<std::uint64_t, 3> seed_weights_{};  // The index is the RunStyle.
};

}  // namespace ballast
