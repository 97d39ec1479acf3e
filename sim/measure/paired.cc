#include "sim/measure/paired.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <ranges>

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

// Returns the mean of this rank, counted from 1, among those of all subsets that are not empty. In
// the order of the values, a mean rises if the subset takes the next value, beside its last or in
// place of it. Each subset has one such origin, so the lowest ones come without a look at the rest.
WideSigned low_mean_of_all_subsets(std::vector<WideSigned> values, std::uint64_t rank) {
  struct Subset {
    WideSigned sum, count;
    std::size_t last;
  };
  std::multimap<WideSigned, Subset> by_mean;
  const auto add = [&](Subset subset) { by_mean.emplace(subset.sum / subset.count, subset); };
  std::sort(values.begin(), values.end());
  for (add({values[0], 1, 0}); rank > 1; --rank) {
    const Subset taken = by_mean.extract(by_mean.begin()).mapped();
    const std::size_t next = taken.last + 1;
    if (next == values.size()) continue;
    add({taken.sum + values[next], taken.count + 1, next});
    add({taken.sum - values[taken.last] + values[next], taken.count, next});
  }
  return by_mean.begin()->first;
}

// Returns the means of 2 ^ bits - 1 random subsets of the values.
std::vector<WideSigned> means_of_random_subsets(std::span<const WideSigned> values,
                                                std::uint64_t bits) {
  std::vector<WideSigned> means;
  for (std::uint64_t subset = 1; (means.size() + 1) >> bits == 0; ++subset) {
    WideSigned sum = 0, count = 0;
    for (std::size_t first = 0; first < values.size(); first += 64) {
      std::uint64_t members = draw(mix(subset), first);
      if (values.size() - first < 64) members &= (std::uint64_t{1} << (values.size() - first)) - 1;
      for (; members != 0; members &= members - 1, ++count)
        sum += values[first + static_cast<std::size_t>(std::countr_zero(members))];
    }
    if (count > 0) means.push_back(sum / count);
  }
  return means;
}

// Flipping the signs of a subset raises the sum exactly if the subset's mean is negative. So the
// extreme means of subsets give both the test and its interval (Hartigan, "Using subsample values
// as typical values", JASA 64, 1969).
void test_signs(std::span<const WideSigned> by_seed, Ratio confidence, Difference& pair) {
  // At least 32 random subsets lie beyond each end. Among many alternatives the ends are far out,
  // and the work would grow with their square, so as few as two must do. The test stays exact.
  const std::uint64_t least = seeds_needed(2, confidence);
  const std::uint64_t wanted = std::max(least + 1, std::min<std::uint64_t>(least + 5, 14));
  const std::uint64_t bits = std::min<std::uint64_t>({by_seed.size(), wanted, 20});
  const std::uint64_t rejected = rejected_of(bits, confidence);
  if (rejected == 0) return;
  SIM_ASSERT(2 * rejected < std::uint64_t{1} << bits, "the two rejected tails do not overlap");
  if (by_seed.size() == bits) {
    const auto negated = by_seed | std::views::transform(std::negate{});
    pair.estimate.low = low_mean_of_all_subsets({std::from_range, by_seed}, rejected);
    pair.estimate.high = -low_mean_of_all_subsets({std::from_range, negated}, rejected);
  } else {
    std::vector<WideSigned> means = means_of_random_subsets(by_seed, bits);
    const auto end_of_tail = means.begin() + static_cast<std::ptrdiff_t>(rejected);
    std::ranges::partial_sort(means, end_of_tail);
    pair.estimate.low = end_of_tail[-1];
    std::ranges::partial_sort(means, end_of_tail, std::greater{});
    pair.estimate.high = end_of_tail[-1];
  }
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
