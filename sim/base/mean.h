// The moments of a distribution of durations.
#pragma once

#include <cstdint>
#include <span>

#include "sim/base/distribution.h"

namespace ballast {

// Integrates numerically, to about 0.1 %, and rounds down. For heavy tails, the remaining tail is
// halved repeatedly and each piece gets the same number of samples.
Duration mean_of(const Distribution& distribution);

struct MixturePart {
  const Distribution& distribution;
  std::uint32_t share = 1;
};
// Returns n if one value in n is among the largest, which make up half of the second moment. Those
// values decide how long a queue is. It is right within a factor of about two, and at most 2^30.
std::uint64_t rarity_of_tail(std::span<const MixturePart> mixture);

}  // namespace ballast
