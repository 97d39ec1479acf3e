// The mean of a distribution.
#include "sim/base/mean.h"

#include <doctest/doctest.h>

#include "tests/support/print.h"
#include "tests/support/read_text.h"

namespace mean_test {

using namespace ballast;

namespace {

bool has_mean(const std::string& distribution, std::int64_t wanted_ns) {
  const auto reading = read_text<Distribution>(distribution);
  REQUIRE(reading.problems == "");
  const std::int64_t got = mean_of(reading.value).ns;
  INFO(distribution, ": ", got);
  const bool near = got >= wanted_ns - wanted_ns / 500 && got <= wanted_ns + wanted_ns / 500;
  CHECK(near);
  return near;
}

}  // namespace

TEST_CASE("the computed mean is accurate to 0.2 %, even with a heavy tail") {
  CHECK(mean_of(Distribution::constant({1'000'000})) == Duration{1'000'000});
  CHECK(mean_of(Distribution::constant({})) == Duration{});
  CHECK(has_mean(R"({"uniform": ["0ms", "20ms"]})", 10'000'000));
  CHECK(has_mean(R"({"exponential": "10ms"})", 10'000'000));
  CHECK(has_mean(R"({"hyperexponential": {"mean": "10ms", "scv": 50}})", 10'000'000));
  CHECK(has_mean(R"({"bimodal": {"fast": "10ms", "slow": "1s", "slow_share": "1%"}})", 19'900'000));
  // exp(sigma^2 / 2) times the median.
  CHECK(has_mean(R"({"lognormal": {"median": "10ms", "sigma": 1}})", 16'487'213));
  // min a / (a - 1) (1 - r^(a - 1)) / (1 - r^a), where r is min / max.
  CHECK(has_mean(R"({"pareto": {"min": "1ms", "max": "1000s", "alpha": 1.1}})", 8'237'000));
}

TEST_CASE("the rarity of the tail is that of the values that make up the second moment") {
  const auto rarity = [](const std::string& distribution) {
    const Distribution times = read_text<Distribution>(distribution).value;
    return rarity_of_tail(std::vector<MixturePart>{{times}});
  };
  CHECK(rarity(R"("10ms")") <= 2);
  CHECK(rarity(R"("0ms")") == 1);
  // The values above 2.67 times the mean are one in 14.
  CHECK(rarity(R"({"exponential": "10ms"})") >= 7);
  CHECK(rarity(R"({"exponential": "10ms"})") <= 28);
  const Distribution fast = Distribution::constant(1_ms), slow = Distribution::constant(10_s);
  const std::uint64_t mixed = rarity_of_tail(std::vector<MixturePart>{{fast, 4999}, {slow, 1}});
  CHECK(mixed >= 5'000);
  CHECK(mixed <= 20'000);
}

}  // namespace mean_test
