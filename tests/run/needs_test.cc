// The rule by which a suspect counts as a cause.
#include "sim/explain/needs.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "sim/base/random.h"

using namespace ballast;

TEST_CASE("a suspect is needed only if harmless changes leave the failure alone") {
  CHECK(need_of([](std::uint64_t) { return Trial{true, false}; }, 2) == Need::needed);
  CHECK(need_of([](std::uint64_t) { return Trial{false, false}; }, 2) == Need::unknown);
  CHECK(need_of([](std::uint64_t v) { return Trial{true, v == 2}; }, 2) == Need::not_needed);
  CHECK(need_of([](std::uint64_t) { return Trial{}; }, 0) == Need::unknown);
}

TEST_CASE("a suspect that makes no difference rarely gets five confirmations") {
  for (const std::uint64_t one_in : {2u, 3u, 5u, 10u}) {
    int accused = 0;
    for (std::uint64_t seed = 0; seed < 1000; ++seed) {
      const auto fails = [&](std::uint64_t rerun) { return mix(mix(seed) + rerun) % one_in == 0; };
      const auto compare = [&](std::uint64_t v) { return Trial{fails(2 * v), fails(2 * v + 1)}; };
      accused += need_of(compare, 5) == Need::needed;
    }
    CHECK(accused <= 1000 / 32);
  }
}

TEST_CASE("of two suspects that each suffice, the later one is named") {
  const auto fails = [](const std::vector<int>& left_out, std::uint64_t) {
    const auto has = [&](int each) { return std::ranges::count(left_out, each) == 0; };
    return (has(1) || has(2)) && has(4);
  };
  CHECK(needed_among(std::vector{1, 2, 3, 4}, fails, 2) == std::vector{2, 4});
}
