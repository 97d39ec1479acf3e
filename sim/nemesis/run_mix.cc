#include "sim/nemesis/run_mix.h"

#include <algorithm>
#include <numeric>

#include "sim/base/ratio.h"

namespace ballast {

RunMix::RunMix(const std::array<Style, 3>& styles) {
  std::uint64_t highest_cost = 1;
  for (const Style& style : styles) {
    if (style.share_of_events > 0) highest_cost = std::max(highest_cost, style.events_per_run);
  }
  for (std::size_t i = 0; i < styles.size(); ++i) {
    const Ratio cheapness{highest_cost, std::max<std::uint64_t>(styles[i].events_per_run, 1)};
    seed_weights_[i] = std::min(cheapness, Ratio{max_cost_ratio, 1}).of(styles[i].share_of_events);
  }
}

RunStyle RunMix::draw(Stream& random) const {
  std::uint64_t point =
      random.below(std::accumulate(seed_weights_.begin(), seed_weights_.end(), std::uint64_t{0}));
  std::uint8_t style = 0;
  for (; point >= seed_weights_[style]; ++style) point -= seed_weights_[style];
  return RunStyle{style};
}

}  // namespace ballast
