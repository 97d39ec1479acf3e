// The paired permutation test, against the enumeration of all signs.
#include "sim/measure/paired.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "sim/base/random.h"

using namespace ballast;

namespace {

Difference against_zeros(const std::vector<WideSigned>& values) {
  return differences(std::vector{values, std::vector<WideSigned>(values.size())}, {95, 100})[0];
}

// Whether at most 5 % of all choices of signs give a sum that is as far from 0.
bool is_rare_among_all_signs(const std::vector<WideSigned>& values) {
  const auto distance = [&](std::uint64_t signs) {
    WideSigned sum = 0;
    for (std::size_t i = 0; i < values.size(); ++i)
      sum += (signs >> i & 1) == 0 ? values[i] : -values[i];
    return std::max(sum, -sum);
  };
  const std::uint64_t all = std::uint64_t{1} << values.size();
  std::uint64_t as_far = 0;
  for (std::uint64_t signs = 0; signs < all; ++signs) as_far += distance(signs) >= distance(0);
  return 20 * as_far <= all;
}

}  // namespace

TEST_CASE("paired differences are significant exactly if few other signs give as large a sum") {
  int significant = 0;
  for (std::uint64_t trial = 0; trial < 300; ++trial) {
    std::vector<WideSigned> values;
    for (std::uint64_t i = 0; i < 2 + trial % 10; ++i)
      values.push_back((WideSigned{draw(mix(trial), i) % 9} - 2) * 1024);
    CAPTURE(trial);
    CHECK(against_zeros(values).is_significant == is_rare_among_all_signs(values));
    significant += against_zeros(values).is_significant;
  }
  CHECK(significant > 30);
}

TEST_CASE("paired differences of many seeds have about Student's interval") {
  std::vector<WideSigned> values;
  for (std::uint64_t i = 0; i < 200; ++i) values.push_back(draw(mix(1), i) % 1'000'000);
  const MetricEstimate found = against_zeros(values).estimate;
  const auto error = static_cast<double>(margins_of(values, {95, 100}).standard_error);
  CHECK(static_cast<double>(found.high.value() - found.low.value()) ==
        doctest::Approx(2 * 1.97 * error).epsilon(0.1));
}

TEST_CASE("paired differences need so many seeds that equal signs are rare") {
  CHECK(seeds_needed(2, {95, 100}) == 6);
  CHECK(seeds_needed(5, {95, 100}) == 9);
}

TEST_CASE("paired differences detect an effect that unpaired ones miss") {
  // The variation between seeds is a hundred times the difference between the alternatives.
  std::vector<std::vector<WideSigned>> values(2);
  for (std::int64_t seed = 0; seed < 20; ++seed) {
    const std::int64_t noise = seed * seed * 7919 % 20'011 * 1000;
    values[0].push_back(100'000'000 + noise + seed % 3 * 1000);
    values[1].push_back(100'100'000 + noise);
  }
  const std::vector<Difference> pairs = differences(values, {95, 100});
  REQUIRE(pairs.size() == 1);
  CHECK(static_cast<double>(pairs[0].estimate.value) == doctest::Approx(-99'050).epsilon(1e-3));
  CHECK(pairs[0].is_significant);
  CHECK(pairs[0].gain_milli > 1'000'000);
  values[1] = values[0];
  values[1][3] += 10;
  CHECK_FALSE(differences(values, {95, 100})[0].is_significant);
}

TEST_CASE("with many alternatives, each is compared with the first") {
  const std::vector<std::vector<WideSigned>> few(4, {1, 2, 3});
  const std::vector<std::vector<WideSigned>> many(9, {1, 2, 3});
  CHECK(differences(few, {95, 100}).size() == 6);
  CHECK(differences(many, {95, 100}).size() == 8);
}

TEST_CASE("among many equal alternatives, few comparisons find a difference") {
  int with_difference = 0;
  for (std::uint64_t trial = 0; trial < 40; ++trial) {
    std::vector<std::vector<WideSigned>> values(30);
    Stream random(trial, Purpose::choice, 0);
    for (std::vector<WideSigned>& each : values) {
      while (each.size() < 24) each.push_back(random.below(1'000'000));
    }
    with_difference +=
        std::ranges::any_of(differences(values, {95, 100}), &Difference::is_significant);
    for (WideSigned& each : values.back()) each += 2'000'000;
    CHECK(differences(values, {95, 100}).back().is_significant);
  }
  CHECK(with_difference <= 4);
}
