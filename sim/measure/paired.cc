#include "sim/measure/paired.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/random.h"

namespace ballast {
namespace {

// The largest number of alternatives for which all pairs are compared.
constexpr std::size_t max_paired_ways = 5;

std::uint64_t compared_pairs(std::size_t alternatives) {
  if (alternatives > max_paired_ways) return 2 * alternatives - 3;
  return std::max<std::uint64_t>(alternatives * (alternatives - 1) / 2, 1);
}

// The number of permutations, out of 2 ^ bits, that the test rejects on each side.
std::uint64_t rejected_of(std::uint64_t bits, Ratio confidence) {
  const Wide all = Wide{1} << bits;
  return static_cast<std::uint64_t>(all * (confidence.denominator - confidence.numerator) /
                                    confidence.denominator / 2);
}

// Returns the means of 2 ^ bits - 1 subsets of the values, in ascending order: of all that are not
// empty if there are so many, and otherwise of random ones.
std::vector<WideSigned> subset_means(std::span<const WideSigned> values, std::uint64_t bits) {
  std::vector<WideSigned> means;
  for (std::uint64_t subset = 1; (means.size() + 1) >> bits == 0; ++subset) {
    WideSigned sum = 0, count = 0;
    std::uint64_t members = subset;
    for (std::size_t i = 0; i < values.size(); ++i, members >>= 1) {
      if (values.size() > bits && i % 64 == 0) members = draw(mix(subset), i);
      if ((members & 1) == 0) continue;
      sum += values[i];
      ++count;
    }
    if (count > 0) means.push_back(sum / count);
  }
  std::sort(means.begin(), means.end());
  return means;
}

// Flipping the signs of a subset raises the sum exactly if the subset's mean is negative. So the
// extreme means of subsets give both the test and its interval (Hartigan, "Using subsample values
// as typical values", JASA 64, 1969).
void test_signs(std::span<const WideSigned> by_seed, Ratio confidence, Difference& pair) {
  // Random subsets are so many that at least 32 lie beyond each end, up to a million in all.
  const std::uint64_t bits =
      std::min<std::uint64_t>({by_seed.size(), seeds_needed(2, confidence) + 5, 20});
  const std::uint64_t rejected = rejected_of(bits, confidence);
  if (rejected == 0) return;
  const std::vector<WideSigned> means = subset_means(by_seed, bits);
  SIM_ASSERT(2 * rejected <= means.size(), "the two rejected tails do not overlap");
  pair.estimate.low = means[rejected - 1];
  pair.estimate.high = means[means.size() - rejected];
  pair.is_significant = *pair.estimate.low > 0 || *pair.estimate.high < 0;
}

std::uint64_t gain_of_pairing(std::span<const WideSigned> a, std::span<const WideSigned> b,
                              std::span<const WideSigned> by_seed) {
  const auto error = [](std::span<const WideSigned> values) {
    return margins_of(values, {1, 2}).standard_error;
  };
  const WideSigned together = error(by_seed);
  if (together == 0) return 0;
  const auto variance_milli = [&](std::span<const WideSigned> values) {
    const WideSigned milli = std::min<WideSigned>(error(values) * 1000 / together, 1'000'000);
    return static_cast<std::uint64_t>(milli * milli / 1000);
  };
  return variance_milli(a) + variance_milli(b);
}

}  // namespace

Difference Difference::reversed() const {
  Difference other{b,      a,         {estimate.runs, -estimate.value}, is_significant, lower,
                   higher, gain_milli};
  if (estimate.high) other.estimate.low = -*estimate.high;
  if (estimate.low) other.estimate.high = -*estimate.low;
  return other;
}

std::uint64_t seeds_needed(std::size_t alternatives, Ratio confidence) {
  const Ratio of_pair = for_all(confidence, compared_pairs(alternatives));
  std::uint64_t seeds = 1;
  while (seeds < 64 && rejected_of(seeds, of_pair) == 0) ++seeds;
  return seeds;
}

Ratio for_all(Ratio confidence, std::uint64_t intervals) {
  const Ratio c = confidence.reduced();
  return Ratio{c.denominator * intervals - (c.denominator - c.numerator), c.denominator * intervals}
      .reduced();
}

std::vector<Difference> differences(std::span<const std::vector<WideSigned>> values,
                                    Ratio confidence, std::size_t best) {
  std::vector<Difference> all;
  for (std::size_t a = 0; a < values.size(); ++a) {
    for (std::size_t b = a + 1; b < values.size(); ++b) {
      if (values.size() > max_paired_ways && a > 0 && a != best && b != best) continue;
      Difference& pair = all.emplace_back();
      pair.a = a;
      pair.b = b;
    }
  }
  for (Difference& pair : all) {
    SIM_ASSERT(values[pair.a].size() == values[pair.b].size(),
               "alternatives are paired seed by seed");
    std::vector<WideSigned> by_seed;
    for (std::size_t i = 0; i < values[pair.a].size(); ++i) {
      by_seed.push_back(values[pair.a][i] - values[pair.b][i]);
      pair.higher += by_seed.back() > 0;
      pair.lower += by_seed.back() < 0;
    }
    pair.estimate = {by_seed.size(), estimate_mean(by_seed, confidence).value};
    test_signs(by_seed, for_all(confidence, compared_pairs(values.size())), pair);
    pair.gain_milli = gain_of_pairing(values[pair.a], values[pair.b], by_seed);
  }
  return all;
}

}  // namespace ballast
