// Steady-state analysis: the warm-up, the width of intervals, and their coverage.
#include "sim/measure/steady_state.h"

#include <doctest/doctest.h>

#include <cmath>
#include <cstdlib>
#include <sstream>
#include <string>

#include "sim/base/text.h"
#include "tests/measure/queue.h"
#include "tests/measure/stations.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"

using namespace ballast;

namespace {

StatisticsReport after(Lindley queue, std::uint64_t customers, const StatisticsSpec& spec = {}) {
  SteadyState seen(spec);
  while (queue.arrived() < customers) queue.arrive(seen);
  return seen.report();
}

double in_ms(const std::optional<Estimate>& e) {
  REQUIRE(e);
  return static_cast<double>(e->mean) / (1024.0 * 1e6);
}

std::string all_of(const std::vector<std::string>& sentences) {
  std::string text;
  for (const std::string& each : sentences) text += each + "\n";
  return text;
}

}  // namespace

TEST_CASE("an M/M/1 queue at half load shows the mean and the quantiles of theory") {
  const StatisticsReport report = after(mm1(1, 50), 400'000);
  CHECK(report.problems.empty());
  CHECK(in_ms(report.of(LatencyStatistic::mean)) == doctest::Approx(2.0).epsilon(0.02));
  CHECK(in_ms(report.of(LatencyStatistic::p50)) == doctest::Approx(1.3863).epsilon(0.02));
  CHECK(in_ms(report.of(LatencyStatistic::p90)) == doctest::Approx(4.6052).epsilon(0.02));
  CHECK(in_ms(report.of(LatencyStatistic::p99)) == doctest::Approx(9.2103).epsilon(0.04));
  CHECK(report.measured > 300'000);
  CHECK(report.measured + report.cut <= 400'000);
}

TEST_CASE("an initial transient is discarded and reported") {
  // A thousand customers stand in the queue before the first one comes: they are the warm-up.
  SteadyState seen{StatisticsSpec{}};
  Time now;
  const auto level = [](std::uint64_t i) {
    return i < 1'000 ? (1'000 - i) * 50 : 100 + i * 31 % 40;
  };
  for (std::uint64_t i = 0; i < 40'000; ++i) {
    seen.began(now, level(i) / 10);
    now += Duration{1'000'000};
    seen.ended(i, true, Duration{static_cast<std::int64_t>(level(i)) * 1'000'000});
  }
  const StatisticsReport report = seen.report();
  CHECK(report.cut >= 950);
  CHECK(report.cut <= 4'000);
  CHECK(report.cut_until.ns == static_cast<std::int64_t>(report.cut) * 1'000'000);
  CHECK(in_ms(report.of(LatencyStatistic::mean)) == doctest::Approx(119.5).epsilon(0.01));
  CHECK(report.problems.empty());
}

TEST_CASE("the warm-up can be configured") {
  StatisticsSpec spec;
  spec.warmup.operations = 5'000;
  CHECK(after(mm1(1, 50), 100'000, spec).cut >= 5'000);
  CHECK(after(mm1(1, 50), 100'000, spec).cut < 10'000);
  spec.warmup.operations.reset();
  spec.warmup.time = Duration{4'000'000'000};
  const StatisticsReport report = after(mm1(1, 50), 100'000, spec);
  CHECK(report.cut_until >= Time{4'000'000'000});
  CHECK(report.cut_until < Time{8'000'000'000});
}

TEST_CASE("an operation that is still under way holds up those that began after it") {
  SteadyState seen{StatisticsSpec{}};
  for (std::uint64_t i = 0; i < 2'000; ++i) {
    seen.began(Time{static_cast<std::int64_t>(i)}, 1);
    if (i != 1'000) seen.ended(i, true, Duration{10});
  }
  CHECK(seen.report().measured + seen.report().cut <= 1'000);
  seen.ended(1'000, true, Duration{10});
  CHECK(seen.report().measured + seen.report().cut > 1'900);
}

TEST_CASE("an overloaded queue never settles, and is not called converged") {
  StatisticsSpec spec;
  spec.precision = Ratio{20, 100};
  const StatisticsReport report = after(mm1(3, 120), 60'000, spec);
  CHECK_FALSE(report.converged);
  // Only the text says that the warm-up does not end. Its figures depend on the seed.
  std::string remarks;
  std::istringstream words(report.shortfall());
  for (std::string word; words >> word;)
    remarks += " " + (word.find_first_of("0123456789") == 0 ? "N" : word);
  check_golden("measure/overloaded_queue", remarks.substr(1));
}

TEST_CASE("a heavy tail is distinguished from a light one") {
  const Distribution gap = Distribution::exponential({2'000'000});
  const Distribution heavy = Distribution::pareto({120'000}, {120'000'000'000}, {11, 10});
  const StatisticsReport report = after(Lindley(5, gap, heavy), 300'000);
  CHECK(report.greatest_batch_milli > 200);
  CHECK(has_tokens(all_of(report.problems),
                   {fixed_point(static_cast<std::int64_t>(report.greatest_batch_milli), 1)}));
  CHECK(after(mm1(5, 50), 300'000).hill_index_milli > 3'000);
}

TEST_CASE("a run ends when it is as precise as asked, and not before") {
  StatisticsSpec spec;
  spec.precision = Ratio{2, 100};
  SteadyState seen(spec);
  Lindley queue = mm1(2, 50);
  while (!seen.enough() && queue.arrived() < 2'000'000) queue.arrive(seen);
  const StatisticsReport report = seen.report();
  CHECK(report.converged);
  CHECK(report.shortfall().empty());
  CHECK(in_ms(report.of(LatencyStatistic::mean)) == doctest::Approx(2.0).epsilon(0.04));
  // Theory needs about 100,000 for 2 % (4 * 10^5 / 2^2), and it is looked at again after that.
  CHECK(queue.arrived() > 60'000);
  CHECK(queue.arrived() < 400'000);
}

TEST_CASE("no more operations count than were asked for") {
  StatisticsSpec spec;
  spec.max_requests = 10'000;
  SteadyState seen(spec);
  Lindley queue = mm1(2, 50);
  while (!seen.enough() && queue.arrived() < 100'000) queue.arrive(seen);
  CHECK(queue.arrived() >= 10'000);
  CHECK(queue.arrived() < 10'100);
  CHECK(seen.report().began == 10'000);
}

TEST_CASE("operations that fail rank above all others, are not in the mean, and are counted") {
  SteadyState seen{StatisticsSpec{}};
  for (std::uint64_t i = 0; i < 30'000; ++i) {
    const bool ok = i % 10 != 0;
    const std::uint64_t ns = ok ? 1'000 + i * 7919 % 100 : 5'000'000;
    seen.began(Time{static_cast<std::int64_t>(i * 100)}, 1);
    seen.ended(i, ok, Duration{static_cast<std::int64_t>(ns)});
  }
  const StatisticsReport report = seen.report();
  CHECK(report.not_ok * 9 == report.measured);
  CHECK(!report.of(LatencyStatistic::p99));
  CHECK((report.of(LatencyStatistic::p50).value().mean >> fine_bits) > 1'050);
  CHECK((report.of(LatencyStatistic::mean)->mean >> fine_bits) < 1'100);
}

// Of 1,000 replications 93 to 97 % must cover the truth; a few dozen here, for it takes long.
// BALLAST_COVERAGE=1000 makes them all, as scripts/nightly does.
TEST_CASE("intervals with 95 % confidence cover the truth that often") {
  const char* wanted = std::getenv("BALLAST_COVERAGE");
  const int replications = wanted == nullptr ? 40 : std::atoi(wanted);
  int of_mean = 0;
  int of_p90 = 0;
  for (int i = 0; i < replications; ++i) {
    const std::uint64_t seed = 1'000 + static_cast<std::uint64_t>(i);
    const StatisticsReport report = after(mm1(seed, 50), 100'000);
    const auto covers = [&](const std::optional<Estimate>& e, double truth) {
      REQUIRE(e);
      return std::abs(static_cast<double>(e->mean) - truth * 1024e6) <=
             static_cast<double>(e->half_width);
    };
    of_mean += covers(report.of(LatencyStatistic::mean), 2.0);
    of_p90 += covers(report.of(LatencyStatistic::p90), 4.605170);
  }
  MESSAGE("of " << replications << " intervals " << of_mean << " cover the mean, and " << of_p90
                << " p90");
  // Three and a half standard errors for a few; two points for a thousand.
  const double slack = replications >= 1'000 ? 0.02 : 0.12;
  CHECK(of_mean >= replications * (0.95 - slack));
  CHECK(of_p90 >= replications * (0.95 - slack));
  if (replications >= 1'000) {
    CHECK(of_mean <= replications * 0.97);
    CHECK(of_p90 <= replications * 0.97);
  }
}

// Stopping at the first narrow interval is biased: chance made it narrow.
TEST_CASE("intervals of runs that end when they are precise enough cover the truth as often" *
          doctest::test_suite("long")) {
  const char* wanted = std::getenv("BALLAST_COVERAGE");
  const int replications = wanted == nullptr ? 40 : std::atoi(wanted);
  int covers = 0;
  for (int i = 0; i < replications; ++i) {
    StatisticsSpec spec;
    spec.precision = Ratio{2, 100};
    SteadyState seen(spec);
    Lindley queue = mm1(5'000 + static_cast<std::uint64_t>(i), 50);
    while (!seen.enough()) queue.arrive(seen);
    const Estimate mean = *seen.report().of(LatencyStatistic::mean);
    covers += std::abs(static_cast<double>(mean.mean) - 2 * 1024e6) <=
              static_cast<double>(mean.half_width);
  }
  MESSAGE("of " << replications << " intervals " << covers << " cover the mean");
  CHECK(covers >= replications * (replications >= 1'000 ? 0.93 : 0.83));
  if (replications >= 1'000) CHECK(covers <= replications * 0.97);
}

// A hundred servers at load .9: 22 % of the requests wait, in few long queues. Runs that have seen
// none of these have narrow intervals around a mean that is too small.
TEST_CASE("a mean does not converge before the rare long queues have been sampled" *
          doctest::test_suite("long")) {
  constexpr double truth = 1.021688;  // Erlang C
  int covers = 0;
  int too_low = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    StatisticsSpec spec;
    spec.precision = Ratio{2, 100};
    Stations stations(seed, 100, 90);
    SteadyState seen(spec);
    while (!seen.enough()) stations.arrive(seen);
    CHECK(stations.arrived() > 30'000);
    CHECK(stations.arrived() < 1'500'000);
    const Estimate mean = *seen.report().of(LatencyStatistic::mean);
    covers += std::abs(static_cast<double>(mean.mean) - truth * 1024e6) <=
              static_cast<double>(mean.half_width);
    too_low += static_cast<double>(mean.mean) < truth * 1024e6;
  }
  MESSAGE("of 20 intervals " << covers << " cover the mean, and " << too_low
                             << " means are too small");
  CHECK(covers >= 17);
  CHECK(too_low <= 16);
}

TEST_CASE("a run of fixed length says that it is too short for its interval") {
  Stations stations(1, 100, 95);
  SteadyState seen{StatisticsSpec{}};
  while (stations.arrived() < 20'000) stations.arrive(seen);
  const StatisticsReport report = seen.report();
  CHECK(report.measured < report.needed);
  CHECK(has_tokens(all_of(report.problems),
                   {with_commas(report.measured), with_commas(report.needed)}));
  // At half load nothing waits, and 100,000 requests are plenty.
  Stations easy(1, 100, 50);
  SteadyState settled{StatisticsSpec{}};
  while (easy.arrived() < 100'000) easy.arrive(settled);
  CHECK(settled.report().problems.empty());
}

TEST_CASE("long queues early in a steady run are not taken for a warm-up") {
  // Ten times the usual latency for a while, twice in the first quarter and twice later.
  SteadyState seen{StatisticsSpec{}};
  for (std::uint64_t i = 0; i < 100'000; ++i) {
    const bool slow = i / 1'000 % 25 == 10;
    seen.began(Time{static_cast<std::int64_t>(i * 1'000)}, 1);
    seen.ended(i, true, Duration{(slow ? 10'000 : 1'000) + static_cast<std::int64_t>(i % 7)});
  }
  CHECK(seen.report().cut < 10'000);
}
