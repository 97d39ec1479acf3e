#include "sim/curve/compare.h"

#include <algorithm>
#include <numeric>

#include "sim/base/fingerprint.h"
#include "sim/measure/latency.h"
#include "sim/run/readiness.h"
#include "sim/run/run.h"
#include "sim/trials/interval.h"

namespace ballast {

struct ComparedRun {
  RunVerdict end;
  RunMetrics metrics;
  std::optional<StatisticsReport> statistics;
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;
  std::uint64_t abandoned = 0;
  bool has_failover = false;
  bool has_idle_faults = false;
  std::vector<std::uint64_t> jobs;
  bool is_closed_loop = false;
  std::vector<FailureRow> failures;
};

namespace {

// Fingerprints the clients' requests and their times. Runs may differ in length, so a fingerprint
// is kept at every power of two. It leaves out the client, whose id depends on the number of nodes.
class JobDigests final : public Recorder {
 public:
  bool wants_findings() const override { return false; }
  void line(const HistoryLine& line) override {
    if (!line.invocation) return;
    const ClientOperation& op = *line.operation;
    fold(jobs_, op.invoked);
    fold(jobs_, op.operation);
    fold(jobs_, op.key);
    ++count_;
    if ((count_ & (count_ - 1)) == 0) digests_.push_back(jobs_.value());
  }
  const std::vector<std::uint64_t>& digests() const { return digests_; }

 private:
  Fingerprint jobs_;
  std::uint64_t count_ = 0;
  std::vector<std::uint64_t> digests_;
};

bool same_jobs(const std::vector<std::uint64_t>& a, const std::vector<std::uint64_t>& b) {
  const std::size_t both = std::min(a.size(), b.size());
  return both == 0 || a[both - 1] == b[both - 1];
}

ComparedRun compared_run(const Scenario& scenario) {
  JobDigests jobs;
  const RunOutcome outcome = run(scenario, demands_of(scenario), {.recorder = &jobs});
  std::vector<Claim> claims = outcome.claims;
  std::erase_if(claims, [](const Claim& each) { return exit_code_of(each) == ExitCode::too_slow; });
  RunVerdict end{outcome.verdict, exit_code_of_all(claims), ""};
  if (!outcome.reasons.empty()) end.why = outcome.reasons.front().message;
  if (outcome.verdict == Verdict::inconclusive) end.reason_code = outcome.reasons.front().code;
  const std::optional<ExpectSpec>& expect = scenario.expect;
  end.misses_bound = !outcome.expectation.missed.empty();
  end.proves_nothing = outcome.verdict == Verdict::inconclusive &&
                       !(expect && outcome.expectation.as_expected && expect->bounds.empty());
  if (!outcome.violations.empty())
    end.why = outcome.violations.front().sentence.brief(scenario.node_names());
  return {end,
          outcome.metrics,
          outcome.statistics,
          outcome.operations.invoked,
          outcome.operations.open,
          outcome.operations.abandoned,
          outcome.service.failovers.count() > 0 || outcome.service.ends_in_failover,
          outcome.idle_faults > 0,
          jobs.digests(),
          scenario.workload && scenario.workload->is_closed_loop(),
          outcome.service.failures};
}

bool waits_for_service(const Scenario& scenario) {
  return scenario.workload && !scenario.workload->start && !scenario.workload->script;
}

// Returns a percentile or the maximum in 1024ths. It interpolates, because a difference is often
// smaller than a bucket of the histogram.
WideSigned order_statistic(const Requests& requests, const Metric& metric) {
  return requests.ranked().interpolated(percentile_of(metric.figure()).value_or(Ratio{1, 1}));
}

// The latency without the warm-up, if the run has measured that.
std::optional<std::int64_t> steady_value(const ComparedRun& run, const Metric& metric) {
  constexpr auto names = enumerators(LatencyStatistic{});
  const auto name = std::ranges::find(names, metric.name);
  if (name == names.end() || !run.statistics) return std::nullopt;
  const auto& steady = run.statistics->of(static_cast<LatencyStatistic>(name - names.begin()));
  return steady ? std::optional(steady->mean) : std::nullopt;
}

// Returns a value for each of a variant's runs. Unless the metric is an order statistic, their mean
// is the variant's value.
std::vector<WideSigned> values_by_seed(const std::vector<const ComparedRun*>& runs,
                                       const Metric& metric, bool is_steady) {
  std::vector<WideSigned> values;
  std::vector<Quotient> parts;
  for (const ComparedRun* run : runs) {
    if (is_steady) {
      values.push_back(*steady_value(*run, metric));
    } else if (metric.is_order_statistic()) {
      values.push_back(order_statistic(run->metrics.requests_of(metric), metric));
    } else {
      parts.push_back(*run->metrics.part(metric));
    }
  }
  if (std::ranges::any_of(parts, &Quotient::weight)) return linearised(parts);
  // The mean of no success ranks last, as Histogram::interpolated() ranks a failure.
  values.resize(runs.size(), metric.is_latency() ? Duration::max().ns : 0);
  return values;
}

// The test has compared the percentiles of single runs, but the values are those of all runs
// together. Its interval is thus that of another quantity, and its verdict counts only if the signs
// agree.
void use_pooled_difference(WideSigned pooled, Difference& pair) {
  pair.is_significant &= pooled != 0 && (pooled > 0) == (pair.estimate.value > 0);
  pair.estimate = {pair.estimate.runs, pooled};
}

// `runs` holds all variants for the first seed, then all for the second, and so on.
MetricComparison compare_metric(std::span<const Metric> metrics, std::size_t index,
                                const std::vector<const ComparedRun*>& runs,
                                const PairedComparison& all) {
  const Metric& metric = metrics[index];
  MetricComparison result{metric, {}, 0, {}};
  std::vector<std::size_t> valued;  // the variants that have a value
  for (const VariantTotals& variant : all.variants) {
    result.values.push_back(variant.estimate(metrics, index, all.confidence));
    if (result.values.back().runs > 0) valued.push_back(result.values.size() - 1);
  }
  if (valued.empty()) return result;
  const bool is_steady =
      all.without_warmup && std::ranges::all_of(runs, [&](const ComparedRun* run) {
        return steady_value(*run, metric).has_value();
      });
  std::vector<std::vector<const ComparedRun*>> common(valued.size());
  for (std::size_t first = 0; first < runs.size(); first += all.variants.size()) {
    const auto has_value = [&](std::size_t v) {
      return runs[first + v]->metrics.part(metric).has_value();
    };
    if (!std::ranges::all_of(valued, has_value)) continue;
    for (std::size_t i = 0; i < valued.size(); ++i) common[i].push_back(runs[first + valued[i]]);
  }
  const bool is_pooled_order = metric.is_order_statistic() && !is_steady;
  std::vector<std::vector<WideSigned>> paired;
  std::vector<WideSigned> fine(all.variants.size());
  for (std::size_t i = 0; i < valued.size(); ++i) {
    const std::size_t v = valued[i];
    paired.push_back(values_by_seed(common[i], metric, is_steady));
    if (is_steady) result.values[v] = estimate_mean(paired[i], all.confidence);
    fine[v] = is_pooled_order ? order_statistic(all.variants[v].requests_of(metric), metric)
                              : result.values[v].value;
  }
  const auto best = std::ranges::min_element(valued, {}, [&](std::size_t v) {
    return std::pair(all.variants[v].is_violated(), metric.higher_is_better ? -fine[v] : fine[v]);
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
    } else if (is_pooled_order) {
      use_pooled_difference(fine[pair.a] - fine[pair.b], pair);
    }
    // A lower limit cannot show that its variant has the lower value.
    const std::size_t lower = pair.estimate.value < 0 ? pair.a : pair.b;
    pair.is_significant &= result.values[lower].limited_runs == 0;
  }
  return result;
}

}  // namespace

std::uint64_t VariantTotals::count(Verdict verdict) const {
  return static_cast<std::uint64_t>(std::ranges::count(verdicts, verdict, &RunVerdict::verdict));
}

std::uint64_t VariantTotals::runs_missing_bound() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(verdicts, &RunVerdict::misses_bound));
}

std::uint64_t VariantTotals::misses() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      verdicts, [](const RunVerdict& run) { return run.misses_bound || run.proves_nothing; }));
}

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
// difference that varies much, so one of over 1 % of all requests counts too.
bool PairedComparison::fails_more(std::size_t a, std::size_t b) const {
  const Requests& of_a = variants[a].requests;
  const Requests& of_b = variants[b].requests;
  const MetricComparison& failed = of(failed_metric.info.name);
  constexpr WideSigned one_percent = scale_of(MetricUnit::share) / 100 << fine_bits;
  return failed.is_better(b, a) ||
         (failed.values[a].value - failed.values[b].value > one_percent &&
          failure_rates_differ(of_a.failed, of_a.count(), of_b.failed, of_b.count()));
}

VariantRuns::VariantRuns(const std::vector<Scenario>& variants, const SeedList& seeds,
                         WorkerPool& pool)
    : variant_count_(variants.size()), runs_(seeds.size() * variants.size()) {
  const auto scenario_of_run = [&](std::size_t i) {
    Scenario scenario = variants[i % variant_count_];
    scenario.seed = seeds[i / variant_count_];
    return scenario;
  };
  // All variants get the same requests, so clients that wait for the service wait for the slowest.
  std::vector<Duration> starts(runs_.size());
  pool.run_all(runs_.size(), [&](std::size_t i) {
    if (waits_for_service(variants[i % variant_count_]))
      starts[i] = start_of_workload(scenario_of_run(i));
  });
  pool.run_all(runs_.size(), [&](std::size_t i) {
    Scenario scenario = scenario_of_run(i);
    if (waits_for_service(scenario))
      scenario.workload->start =
          std::ranges::max(std::span(starts).subspan(i - i % variant_count_, variant_count_));
    runs_[i] = compared_run(scenario);
  });
  // The steady state is detected from answered requests only.
  without_warmup_ = std::ranges::all_of(runs_, [](const ComparedRun& run) {
    return run.statistics && run.metrics.requests.failed == 0;
  });
}

VariantRuns::~VariantRuns() = default;

PairedComparison VariantRuns::compare(const std::vector<std::size_t>& variants,
                                      std::span<const Metric> metrics, Ratio confidence) const {
  const std::size_t count = variants.size();
  std::vector<const ComparedRun*> runs;
  for (std::size_t first = 0; first < runs_.size(); first += variant_count_) {
    for (const std::size_t variant : variants) runs.push_back(&runs_[first + variant]);
  }
  PairedComparison result;
  result.confidence = result.test_confidence = confidence;
  result.without_warmup = without_warmup_;
  result.variants.resize(count);
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const ComparedRun& each = *runs[i];
    VariantTotals& totals = result.variants[i % count];
    totals.add(metrics, each.metrics, i / count);
    totals.invoked += each.invoked;
    totals.open += each.open;
    totals.abandoned += each.abandoned;
    totals.with_failover += each.has_failover;
    totals.with_idle_faults += each.has_idle_faults;
    for (const auto& [name, value] : each.metrics.others.all()) {
      if (!value.is_exact() && !value.why.empty()) totals.inexact.try_emplace(name, value);
    }
    for (const FailureRow& row : each.failures) totals.failures[row.label] += row.count;
    totals.verdicts.push_back(each.end);
    if (each.metrics.requests.failed > 0) result.test_confidence = for_all(confidence, 2);
    // The clients of a closed loop react to answers, even if the digests end before they do.
    if (each.is_closed_loop || !same_jobs(each.jobs, runs[i - i % count]->jobs))
      result.same_jobs = false;
  }
  for (std::size_t k = 0; k < metrics.size(); ++k)
    result.metrics.push_back(compare_metric(metrics, k, runs, result));
  return result;
}

PairedComparison compare_variants(const std::vector<Scenario>& variants,
                                  std::span<const Metric> metrics, const SeedList& seeds,
                                  Ratio confidence, WorkerPool& pool) {
  std::vector<std::size_t> all(variants.size());
  std::iota(all.begin(), all.end(), std::size_t{0});
  return VariantRuns(variants, seeds, pool).compare(all, metrics, confidence);
}

}  // namespace ballast
