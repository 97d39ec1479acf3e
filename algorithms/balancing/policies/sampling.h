// Random sampling of candidates.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "algorithms/balancing/policy.h"

namespace ballast::balancing {

// Draws positions from 0 to n - 1. Reuses its buffer, but carries no state between calls.
class Sampler {
 public:
  // Calls visit(place) for `count` uniform draws. Without replacement there are at most n.
  template <class Visit>
  void draw(const RandomSource& chance, std::uint64_t n, std::uint64_t count, bool replacement,
            Visit&& visit) {
    if (replacement) {
      for (std::uint64_t i = 0; i < count; ++i) visit(chance.choose(n));
      return;
    }
    drawn_.clear();
    count = std::min(n, count);
    for (std::uint64_t i = 0; i < count; ++i) {
      // Draw among the remaining positions, then skip over those already drawn.
      std::uint64_t place = chance.choose(n - i);
      auto above = drawn_.begin();
      for (; above != drawn_.end() && *above <= place; ++above) ++place;
      if (i + 1 < count) drawn_.insert(above, place);
      visit(place);
    }
  }

 private:
  std::vector<std::uint64_t> drawn_;  // ascending
};

// Draws in proportion to weights, in logarithmic time.
class WeightedDraw {
 public:
  void prepare(const Candidates& candidates) {
    sums_.clear();
    std::uint64_t sum = 0;
    for (const Candidate& candidate : candidates) sums_.push_back(sum += candidate.weight);
  }
  // REQUIRES prepare() with these candidates.
  std::size_t draw(const RandomSource& chance) const {
    const std::uint64_t ticket = chance.choose(sums_.back());
    const auto holder = std::upper_bound(sums_.begin(), sums_.end(), ticket);
    return static_cast<std::size_t>(holder - sums_.begin());
  }

 private:
  std::vector<std::uint64_t> sums_;
};

}  // namespace ballast::balancing
