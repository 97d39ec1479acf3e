// Intervals from groups of runs. calibration_test.py counts how often they cover the truth.
#include <doctest/doctest.h>

#include "sim/measure/metric.h"

namespace ballast::over_runs_test {

constexpr MetricInfo outage{"longest_outage", MetricUnit::duration, {}};
const std::vector<Metric> metrics{
    {"longest_outage", MetricUnit::duration},
    {"p99", MetricUnit::duration, false, RequestStatistic::percentile},
    {"failed", MetricUnit::share, false, RequestStatistic::failed}};

RunMetrics with_outage(std::uint64_t nanoseconds) {
  RunMetrics run;
  run.others.set(outage, nanoseconds);
  return run;
}

// The answers take 1, 2, 3 ns and so on.
RunMetrics with_requests(std::int64_t answered, std::uint64_t failed = 0) {
  RunMetrics run;
  for (std::int64_t ns = 1; ns <= answered; ++ns) run.requests.answered.record({ns});
  run.requests.failed = failed;
  return run;
}

MetricTotals total_of(const std::vector<RunMetrics>& runs, std::uint64_t place = 0) {
  MetricTotals totals;
  for (const RunMetrics& run : runs) totals.add(metrics, run, place++);
  return totals;
}

double plain(std::optional<WideSigned> fine) { return static_cast<double>(fine.value()) / 1024; }

TEST_CASE("over runs: symmetric values of any size get Student's interval, from six runs on") {
  for (const std::uint64_t unit : {std::uint64_t{1000}, MetricValue::most / 8}) {
    std::vector<RunMetrics> runs;
    for (std::uint64_t i = 1; i <= 5; ++i) runs.push_back(with_outage(i * unit));
    CHECK_FALSE(total_of(runs).estimate(metrics, 0).low.has_value());
    runs.push_back(with_outage(6 * unit));
    const MetricEstimate e = total_of(runs).estimate(metrics, 0);
    const double reach = 2.5706 * 0.76376;  // t with 5 degrees of freedom, and the standard error
    CHECK(plain(e.low) / static_cast<double>(unit) == doctest::Approx(3.5 - reach).epsilon(0.01));
    CHECK(plain(e.high) / static_cast<double>(unit) == doctest::Approx(3.5 + reach).epsilon(0.01));
  }
}

TEST_CASE("over runs: the interval of a share lies between 0 and 100 %") {
  std::vector<RunMetrics> runs(5, with_requests(10));
  runs.push_back(with_requests(0, 30));
  const MetricEstimate e = total_of(runs).estimate(metrics, 2);
  CHECK(plain(e.value) == 375'000);
  CHECK(plain(e.low) == 0);
  CHECK(plain(e.high) == 1'000'000);
}

TEST_CASE("over runs: a percentile has no upper end if few requests or few runs lie beyond it") {
  std::vector<RunMetrics> runs(10, with_requests(200));
  CHECK(plain(total_of(runs).estimate(metrics, 1).high) == 200);
  runs.back() = with_requests(185, 15);
  CHECK_FALSE(total_of(runs).estimate(metrics, 1).high.has_value());
  runs.assign(10, with_requests(20));
  CHECK_FALSE(total_of(runs).estimate(metrics, 1).high.has_value());
}

TEST_CASE("over runs: saved parts add up to the whole") {
  std::vector<RunMetrics> runs;
  for (std::int64_t i = 0; i < 25; ++i) runs.push_back(with_requests(500 - 17 * i, 2));
  OverRuns merged = total_of({runs.begin() + 7, runs.end()}, 7).runs;
  std::vector<std::uint64_t> saved = total_of({runs.begin(), runs.begin() + 7}).runs.state();
  merged.add(OverRuns::from(saved).value());
  CHECK(merged.state() == total_of(runs).runs.state());
  saved.pop_back();
  CHECK_FALSE(OverRuns::from(saved));
}

}  // namespace ballast::over_runs_test
