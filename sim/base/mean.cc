#include "sim/base/mean.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "sim/base/wide.h"

namespace ballast {

Duration mean_of(const Distribution& distribution) {
  constexpr std::uint64_t samples = 256;
  constexpr int halvings = 54;  // the last piece reaches the resolution of a word
  Wide sum = 0;                 // of the pieces' weighted means, in units of 2^-54
  std::uint64_t begin = 0;
  for (int piece = 1; piece <= halvings; ++piece) {
    const std::uint64_t width = std::uint64_t{1} << (64 - piece);
    const std::uint64_t step = width / samples;
    Wide values = 0;
    for (std::uint64_t i = 0; i < samples; ++i) {
      values += static_cast<std::uint64_t>(distribution.at(begin + i * step + step / 2).ns);
    }
    sum += values / samples << (halvings - piece);
    begin += width;
  }
  sum += static_cast<std::uint64_t>(distribution.max().ns);  // This covers the rest of the tail.
  return {static_cast<std::int64_t>(static_cast<std::uint64_t>(sum >> halvings))};
}

std::uint64_t rarity_of_tail(std::span<const MixturePart> mixture, std::uint32_t workers) {
  constexpr int halvings = 30;
  constexpr Duration longest{std::int64_t{1} << 44};  // Its square leaves room for the weights.
  std::uint64_t shares = 0;
  for (const MixturePart& each : mixture) shares += each.share;
  std::vector<std::pair<Wide, std::uint64_t>> pieces;  // Each has a power, and its weight.
  Wide moment = 0;
  for (const auto& [distribution, share] : mixture) {
    for (int piece = 1; piece <= halvings; ++piece) {
      const std::uint64_t middle = -(std::uint64_t{3} << (63 - piece));
      const auto ns = static_cast<Wide>(std::min(distribution.at(middle), longest).ns);
      const std::uint64_t weight = (std::uint64_t{share} << (halvings - piece)) / shares;
      const Wide power = workers < 10 ? ns * ns : ns;
      pieces.emplace_back(power, weight);
      moment += power * weight;
    }
  }
  if (moment == 0) return 1;
  std::ranges::stable_sort(pieces, std::greater{});
  Wide of_tail = 0;
  std::uint64_t tail = 0;
  for (auto each = pieces.begin(); 2 * of_tail < moment; ++each) {
    of_tail += each->first * each->second;
    tail += each->second;
  }
  return (std::uint64_t{1} << halvings) / tail;
}

}  // namespace ballast
