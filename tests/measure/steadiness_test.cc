#include "sim/measure/steadiness.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <random>

namespace ballast::settling {
namespace {

// Ten runs of an M/M/1 queue with a mean service time of 1 ms, by Lindley's recursion.
Steadiness of_queue(double load, int requests) {
  std::mt19937_64 random(1);
  const auto exponential = [&] { return -1e6 * std::log1p(-std::ldexp(random() >> 11, -53)); };
  Steadiness all;
  for (int run = 0; run < 10; ++run) {
    SteadinessMeter meter;
    double latency = 0, time = 0;
    for (int i = 0; i < requests; ++i) {
      const double gap = exponential() / load;
      latency = std::max(latency - gap, 0.0) + exponential();
      time += gap;
      meter.add(Duration{std::llround(latency)});
    }
    all.add(meter.of_window(Duration{std::llround(time)}, /*has_stuck_request=*/false));
  }
  return all;
}

TEST_CASE("a busier queue needs longer runs to settle, and an overloaded one never does") {
  CHECK(of_queue(0.5, 1'000).is_settled());
  CHECK_FALSE(of_queue(0.95, 1'000).is_settled());
  CHECK(of_queue(0.95, 100'000).is_settled());
  CHECK(of_queue(1.05, 100'000).level() == Steadiness::Level::drifting);
}

TEST_CASE("calm runs have not settled if only some of them have collapsed") {
  Steadiness calm = of_queue(0.5, 1'000);
  calm.collapsed_runs = 1;
  CHECK_FALSE(calm.is_settled());
  calm.collapsed_runs = calm.runs;
  CHECK(calm.is_settled());
}

TEST_CASE("the requests of a busy queue count as few independent ones") {
  // Daley (1968): at a load of 0.9, the mean of n requests varies as that of n / 360 would.
  const std::uint64_t independent = of_queue(0.9, 100'000).independent_of(1'000'000);
  CHECK((independent > 1'000'000 / 360 / 2 && independent < 2'000'000 / 360));
}

}  // namespace
}  // namespace ballast::settling
