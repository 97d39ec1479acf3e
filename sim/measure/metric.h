// A metric is a number that describes a run, such as p99 or longest_outage. Every command takes the
// same metrics: sim/scenario/metrics.h lists them, and sim/run/metrics/ measures them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sim/measure/histogram.h"
#include "sim/measure/over_runs.h"
#include "sim/measure/steadiness.h"
#include "sim/protocol/checking/meter.h"

namespace ballast {

// Says which figure of the requests a metric is; see Requests::value(). Over several runs, such a
// metric is that of all their requests together. Any other is the mean of the runs that have it.
BALLAST_ENUM(RequestStatistic, none, failed, mean, percentile, max, throughput);

// A failed request has no duration, and ranks above every success. So a latency that lands on one
// has this value, which reads "failed" and misses every bound.
inline constexpr std::uint64_t failed_latency = MetricValue::most;
// `total / divisor` is on the scale of MetricValue::value. It may be a difference of latencies.
constexpr bool is_failed_latency(MetricUnit unit, WideSigned total, std::uint64_t divisor = 1) {
  return unit == MetricUnit::duration &&
         (total < 0 ? -total : total) / divisor >= WideSigned{failed_latency};
}

// Holds what a command must know of a metric. See MetricInfo for most members.
struct Metric {
  std::string name;  // It may end in a selection of requests; see sim/scenario/selection.h.
  MetricUnit unit = MetricUnit::count;
  bool higher_is_better = false;
  RequestStatistic statistic = RequestStatistic::none;
  bool is_heavy_tailed = false;
  MetricShown shown = MetricShown::if_eventful;
  std::uint64_t calm_value = 0;
  std::string per = {};
  bool is_guardrail = false;

  // Names a column or a JSON key: "p99_ns", "lost_writes".
  std::string key() const { return unit == MetricUnit::duration ? name + "_ns" : name; }
  // For "p99{operation:write}", these return "p99" and "operation:write".
  std::string_view figure() const { return std::string_view(name).substr(0, name.find('{')); }
  std::string selection() const;
  // Returns the same metric for the successes among its requests.
  Metric of_successes() const;
  bool is_pooled() const { return statistic != RequestStatistic::none; }
  bool is_share_of_failures() const { return statistic == RequestStatistic::failed; }
  bool is_latency() const { return is_pooled() && unit == MetricUnit::duration; }
  // Whether it is a guardrail if `deciding` names the winner. A latency guards only another one,
  // because more throughput is bound to cost some.
  bool guards(const Metric& deciding) const {
    return is_guardrail && (!is_latency() || deciding.is_latency());
  }
  // Whether it is a percentile or the maximum. All other metrics are means.
  bool is_order_statistic() const { return is_latency() && statistic != RequestStatistic::mean; }

  static constexpr auto fields =
      Fields{field("name", &Metric::name).needed(),
             field("unit", &Metric::unit).needed(),
             field("higher_is_better", &Metric::higher_is_better).needed(),
             field("statistic", &Metric::statistic).needed(),
             field("is_heavy_tailed", &Metric::is_heavy_tailed),
             field("shown", &Metric::shown),
             field("calm_value", &Metric::calm_value),
             field("per", &Metric::per),
             field("is_guardrail", &Metric::is_guardrail)};
};

Metric metric_from(const MetricInfo& info, RequestStatistic statistic = RequestStatistic::none);

// The share that the name of a percentile stands for: p5, p95, p99.9, or p999 for short. Nothing
// for any other name.
std::optional<Ratio> percentile_of(std::string_view name);

// The successful operations of the workload, and the time in which it ran. Neither includes a
// phase that a check adds after the duration.
struct Throughput {
  std::uint64_t ok = 0;
  std::uint64_t ns = 0;

  // In thousandths per second.
  std::uint64_t milli() const;

  static constexpr auto fields =
      Fields{field("ok", &Throughput::ok).needed(), field("ns", &Throughput::ns).needed()};
};

// The requests of a run, or of several runs together.
struct Requests {
  Histogram answered;
  std::uint64_t failed = 0;
  Throughput throughput;

  std::uint64_t count() const { return answered.count() + failed; }
  // Returns the latencies, with the failures above them.
  Histogram ranked() const;
  Requests successes() const { return {answered, 0, throughput}; }
  void add(const Requests& other);
  // Nothing is observed if there was no request. REQUIRES a pooled metric.
  MetricValue value(const Metric& metric) const;

  static constexpr auto fields = Fields{field("answered", &Requests::answered).needed(),
                                        field("failed", &Requests::failed).needed(),
                                        field("throughput", &Requests::throughput).needed()};
};

struct RunMetrics {
  Requests requests;
  MetricValues others;
  // If faults hit a group without regard to roles and happened to spare its leader, this is the
  // size of that group. Otherwise it is 0.
  std::uint32_t spared_leader_group_size = 0;
  std::map<std::string, Requests> selected = {};  // The key is a Metric::selection().
  Steadiness steadiness = {};  // This is set if the requests are meant to show the steady state.
  std::vector<SteadinessMeter> tier_waits = {};  // Each asked metric of a tier has one.

  const Requests& requests_of(const Metric& metric) const;
  MetricValue value(const Metric& metric) const;
  // The run's part of the metric's mean over several runs. That of an order statistic is empty.
  std::optional<Quotient> part(const Metric& metric) const;
};

// The requests that one selection has picked in several runs.
struct SelectedTotals {
  std::string selection;
  Requests requests = {};
  OverRuns latencies = {};

  static constexpr auto fields = Fields{field("selection", &SelectedTotals::selection).needed(),
                                        field("requests", &SelectedTotals::requests).needed(),
                                        field("latencies", &SelectedTotals::latencies).needed()};
};

// Some metrics over several runs. Every call REQUIRES the same list of metrics.
struct MetricTotals {
  Requests requests;
  OverRuns runs;
  // Counts for each metric the runs that gave only a lower limit. Zeros at its end may be missing.
  std::vector<std::uint64_t> limited_runs;
  std::optional<std::uint32_t> spared_leader_group_size;  // The least of all runs; see RunMetrics.
  std::vector<SelectedTotals> selected;
  Steadiness steadiness;

  const Requests& requests_of(const Metric& metric) const;
  // `place` is that of the run's seed in the list of seeds.
  void add(std::span<const Metric> metrics, const RunMetrics& run, std::uint64_t place);
  void add(const MetricTotals& other);
  // The value of metrics[index], on the scale of MetricValue::value; nothing if no run has one.
  std::optional<std::uint64_t> value(std::span<const Metric> metrics, std::size_t index) const;
  // The same with its interval. The maximum has none, because it grows with the number of runs.
  MetricEstimate estimate(std::span<const Metric> metrics, std::size_t index,
                          Ratio confidence = {95, 100}) const;

  static constexpr auto fields =
      Fields{field("requests", &MetricTotals::requests).needed(),
             field("runs", &MetricTotals::runs).needed(),
             field("limited_runs", &MetricTotals::limited_runs),
             field("spared_leader_among", &MetricTotals::spared_leader_group_size),
             field("selected", &MetricTotals::selected),
             field("steadiness", &MetricTotals::steadiness)};
};

// Returns the value of a metric that needs requests, in a run without any.
MetricValue no_requests(const Metric& metric = {});
// Says why a value is not exact, and what to add to the scenario.
std::string why_inexact(const MetricValue& value);

// The index of the metric with this name, or the size of the list.
std::size_t index_of(std::span<const Metric> metrics, std::string_view name);
std::vector<std::string> names_of_metrics(std::span<const Metric> metrics);

// Both format `total / divisor`, where `total` is on the scale of MetricValue::value.
// For JSON: nanoseconds, up to six decimals, or null for a failed latency.
std::string metric_decimal(MetricUnit unit, WideSigned total, std::uint64_t divisor = 1);
// For people: at least three significant digits and the unit, or "failed".
std::string metric_words(MetricUnit unit, WideSigned total, std::uint64_t divisor = 1);

}  // namespace ballast
