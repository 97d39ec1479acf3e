#include "sim/curve/compare.h"

#include <algorithm>

#include "sim/measure/latency.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

using Runs = std::vector<const RunRow*>;

// Runs may differ in length, so this compares the longest beginning that both have.
bool same_jobs(const std::vector<std::uint64_t>& a, const std::vector<std::uint64_t>& b) {
  const std::size_t both = std::min(a.size(), b.size());
  return both == 0 || a[both - 1] == b[both - 1];
}

// Returns a percentile or the maximum in 1024ths. It interpolates, because a difference is often
// smaller than a bucket of the histogram.
WideSigned order_statistic(const Requests& requests, const Metric& metric) {
  return requests.ranked().interpolated(percentile_of(metric.figure()).value_or(Ratio{1, 1}));
}

// Returns a value for each of a variant's runs. Unless the metric is an order statistic, their mean
// is the variant's value.
std::vector<WideSigned> values_by_seed(const Runs& runs, const Metric& metric, std::size_t index) {
  std::vector<WideSigned> values;
  std::vector<Quotient> parts;
  for (const RunRow* run : runs) {
    const MetricTotals& own = run->totals.metrics;
    if (metric.is_order_statistic()) {
      values.push_back(order_statistic(own.requests_of(metric), metric));
    } else {
      const std::vector<Quotient> weighty = own.runs.parts(index);
      parts.push_back(weighty.empty() ? Quotient{} : weighty.front());
    }
  }
  if (std::ranges::any_of(parts, &Quotient::weight)) return linearised(parts);
  // The mean of no success ranks last, as Histogram::interpolated() ranks a failure.
  values.resize(runs.size(), metric.is_latency() ? Duration::max().ns : 0);
  return values;
}

// A lower limit cannot show that its variant has the lower value, nor a figure that has not settled
// that its variant is the better one. Neither bounds the difference.
void doubt_limits(const MetricComparison& compared, Difference& pair) {
  const auto [lower, higher] =
      pair.estimate.value < 0 ? std::pair(pair.a, pair.b) : std::pair(pair.b, pair.a);
  const std::vector<MetricEstimate>& values = compared.values;
  pair.is_significant &= values[lower].limited_runs == 0 &&
                         values[compared.metric.higher_is_better ? higher : lower].is_settled;
  if (values[lower].is_one_sided() || values[higher].is_one_sided())
    pair.estimate = {pair.estimate.runs, pair.estimate.value};
}

// The test has compared the percentiles of single runs, but the values are those of all runs
// together. Its interval is thus that of another quantity, and its verdict counts only if the signs
// agree.
void use_pooled_difference(WideSigned pooled, Difference& pair) {
  pair.is_significant &= pooled != 0 && (pooled > 0) == (pair.estimate.value > 0);
  pair.estimate = {pair.estimate.runs, pooled};
}

MetricComparison compare_metric(std::span<const Metric> metrics, std::size_t index,
                                std::span<const MeasuredCell> cells, const PairedComparison& all) {
  const Metric& metric = metrics[index];
  MetricComparison result{metric, {}, 0, {}};
  std::vector<std::size_t> valued;  // the variants that have a value
  for (const CellTotals& variant : all.variants) {
    result.values.push_back(variant.metrics.estimate(metrics, index, all.confidence));
    if (result.values.back().runs > 0) valued.push_back(result.values.size() - 1);
  }
  if (valued.empty()) return result;
  std::vector<Runs> common(valued.size());
  for (std::size_t seed = 0; seed < cells[0].rows.size(); ++seed) {
    const auto has_value = [&](std::size_t v) {
      return cells[v].rows[seed]->totals.metrics.runs.runs(index) > 0;
    };
    if (!std::ranges::all_of(valued, has_value)) continue;
    for (std::size_t i = 0; i < valued.size(); ++i)
      common[i].push_back(cells[valued[i]].rows[seed]);
  }
  std::vector<std::vector<WideSigned>> paired;
  std::vector<WideSigned> fine(all.variants.size());
  for (std::size_t i = 0; i < valued.size(); ++i) {
    const std::size_t v = valued[i];
    paired.push_back(values_by_seed(common[i], metric, index));
    fine[v] = metric.is_order_statistic()
                  ? order_statistic(all.variants[v].metrics.requests_of(metric), metric)
                  : result.values[v].value;
  }
  const auto best = std::ranges::min_element(valued, {}, [&](std::size_t v) {
    return std::pair(all.variants[v].violated > 0, metric.higher_is_better ? -fine[v] : fine[v]);
  });
  result.best = *best;
  if (paired.front().size() > 1)
    result.differences =
        differences(paired, all.test_confidence, static_cast<std::size_t>(best - valued.begin()));
  for (Difference& pair : result.differences) {
    pair.a = valued[pair.a];
    pair.b = valued[pair.b];
    const auto has_failed = [&](std::size_t v) {
      return is_failed_latency(metric.unit, result.values[v].value, 1 << fine_bits);
    };
    if (has_failed(pair.a) || has_failed(pair.b)) {
      use_pooled_difference(
          (has_failed(pair.a) - has_failed(pair.b)) * (WideSigned{failed_latency} << fine_bits),
          pair);
    } else if (metric.is_order_statistic()) {
      use_pooled_difference(fine[pair.a] - fine[pair.b], pair);
    }
    doubt_limits(result, pair);
  }
  return result;
}

}  // namespace

Difference MetricComparison::between(std::size_t a, std::size_t b) const {
  for (const Difference& pair : differences) {
    if (std::minmax(a, b) == std::minmax(pair.a, pair.b))
      return pair.a == a ? pair : pair.reversed();
  }
  return {a, b};
}

bool MetricComparison::is_better(std::size_t a, std::size_t b) const {
  const Difference pair = between(a, b);
  return pair.is_significant && (pair.estimate.value > 0) == metric.higher_is_better;
}

bool MetricComparison::is_tie() const {
  const auto is_as_first = [&](const MetricEstimate& e) {
    return e.runs == values[0].runs && e.value == values[0].value;
  };
  const auto ever_differs = [](const Difference& pair) { return pair.higher + pair.lower > 0; };
  return std::ranges::all_of(values, is_as_first) &&
         std::ranges::none_of(differences, ever_differs);
}

const MetricComparison& PairedComparison::of(std::string_view metric) const {
  return *std::ranges::find_if(metrics,
                               [&](const auto& each) { return each.metric.name == metric; });
}

// Failures come in bursts, so only whole runs are independent. But a few seeds cannot show a
// difference that varies much, so one of over 1 % of all requests counts too, unless the lower
// share may still rise.
bool PairedComparison::fails_more(std::size_t a, std::size_t b) const {
  const Requests& of_a = variants[a].metrics.requests;
  const Requests& of_b = variants[b].metrics.requests;
  const MetricComparison& failed = of(failed_metric.info.name);
  constexpr WideSigned one_percent = scale_of(MetricUnit::share) / 100 << fine_bits;
  return failed.is_better(b, a) ||
         (failed.values[a].value - failed.values[b].value > one_percent &&
          !failed.values[b].is_one_sided() &&
          failure_rates_differ(of_a.failed, of_a.count(), of_b.failed, of_b.count()));
}

// A healthy service also has gaps between its answers. So an outage counts as longer only if it is
// so by more than a usual request takes.
bool PairedComparison::is_worse(const MetricComparison& compared, std::size_t a,
                                std::size_t b) const {
  const Metric& metric = compared.metric;
  if (metric.is_share_of_failures() && metric.selection().empty()) return fails_more(a, b);
  const auto median = [&](std::size_t v) {
    return WideSigned{variants[v].metrics.requests.answered.quantile({1, 2}).ns} << fine_bits;
  };
  const bool is_outage =
      metric.is_guardrail && metric.unit == MetricUnit::duration && !metric.is_pooled();
  const WideSigned excess = compared.values[a].value - compared.values[b].value;
  return compared.is_better(b, a) && (!is_outage || excess >= std::min(median(a), median(b)));
}

PairedComparison compare_cells(std::span<const MeasuredCell> cells, std::span<const Metric> metrics,
                               Ratio confidence) {
  PairedComparison result;
  result.confidence = result.test_confidence = confidence;
  for (const MeasuredCell& cell : cells) {
    result.variants.push_back(cell.totals);
    if (cell.totals.metrics.requests.failed > 0) result.test_confidence = for_all(confidence, 2);
    for (std::size_t seed = 0; seed < cell.rows.size(); ++seed)
      result.same_jobs &= same_jobs(cell.rows[seed]->jobs, cells[0].rows[seed]->jobs);
  }
  for (std::size_t k = 0; k < metrics.size(); ++k)
    result.metrics.push_back(compare_metric(metrics, k, cells, result));
  return result;
}

PairedComparison compare_variants(std::span<const CellPlan> variants,
                                  std::span<const Metric> metrics, const SeedList& seeds,
                                  Ratio confidence, Trials& trials) {
  const std::vector<MeasuredCell> cells = trials.measure(orders_of(variants, metrics, seeds));
  PairedComparison result = compare_cells(cells, metrics, confidence);
  // The clients of a closed loop may react to answers, or a workload stop, after the digests end.
  const std::optional<Workload>& first = variants.front().scenario.workload;
  result.same_jobs &= std::ranges::none_of(variants, [&](const CellPlan& each) {
    const std::optional<Workload>& own = each.scenario.workload;
    return own && (own->is_closed_loop() || (first && own->stop != first->stop));
  });
  return result;
}

}  // namespace ballast
