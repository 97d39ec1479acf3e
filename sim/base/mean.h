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
// Returns n if one job in n is among the longest, which decide the mean latency. They make up half
// of the second moment, because others queue behind them. With ten workers or more, one job blocks
// too little for that, and the mean counts. It is right within a factor of about two.
std::uint64_t rarity_of_tail(std::span<const MixturePart> mixture, std::uint32_t workers = 1);

}  // namespace ballast
