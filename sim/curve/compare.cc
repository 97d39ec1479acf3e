#include "sim/curve/compare.h"

#include <algorithm>

#include "sim/base/fingerprint.h"
#include "sim/measure/latency.h"
#include "sim/run/run.h"
#include "sim/trials/interval.h"

namespace ballast {
namespace {

// Fingerprints the clients' requests and their times. Runs may differ in length, so a fingerprint
// is kept at every power of two. It leaves out the client, whose id depends on the number of nodes.
class JobDigests final : public Recorder {
 public:
  OccurrenceMask wants() const override { return 0; }
  bool wants_states() const override { return false; }
  void see(const Occurrence&, const World&) override {}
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

// Latencies in 1024ths of a nanosecond, throughput in thousandths.
using MeasureValues = std::array<std::int64_t, measure_count>;

struct Measured {
  RunVerdict end;
  Histogram answered;
  Histogram failed;  // see measure/latency.h
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;
  MeasureValues figures{};
  std::optional<MeasureValues> settled;  // without the warm-up, if the scenario asks for statistics
  std::vector<std::uint64_t> jobs;
  Figures metered;
};

// Interpolates the quantiles, because a difference is often smaller than a bucket.
MeasureValues figures_of(const Histogram& requests, std::int64_t throughput) {
  if (requests.count() == 0) return {};
  return {static_cast<std::int64_t>((requests.sum() << fine_bits) / requests.count()),
          requests.interpolated({1, 2}), requests.interpolated({99, 100}), throughput};
}

Measured measure_run(const Scenario& scenario, const volatile int* interrupted) {
  JobDigests jobs;
  const RunOutcome outcome = run(scenario, {&jobs, true, interrupted});
  Measured m;
  m.end = {outcome.verdict, outcome.as_expected, ""};
  if (!outcome.violations.empty())
    m.end.why = outcome.violations.front().sentence.text(scenario.server_count());
  if (!outcome.reasons.empty()) m.end.why = outcome.reasons.front();
  m.answered = outcome.latencies;
  m.failed = outcome.failures;
  m.invoked = outcome.invoked;
  m.open = outcome.open;
  m.figures = figures_of(all_requests(m.answered, m.failed),
                         static_cast<std::int64_t>(outcome.throughput.milli()));
  if (outcome.statistics) {
    m.settled = m.figures;
    constexpr std::array<Metric, 3> metrics{Metric::mean, Metric::p50, Metric::p99};
    for (std::size_t i = 0; i < metrics.size(); ++i) {
      if (const auto& e = outcome.statistics->of(metrics[i])) (*m.settled)[i] = e->mean;
    }
  }
  m.jobs = jobs.digests();
  m.metered = outcome.figures;
  return m;
}

// One number for each run: by variant, then by seed.
using SampleTable = std::vector<std::vector<std::int64_t>>;

// A latency is computed over all requests of a variant, as in a sweep. Its interval comes from the
// variation between the runs.
MeasureComparison compare_measure(Measure measure, const SampleTable& runs,
                                  const PairedComparison& all) {
  const auto k = static_cast<std::size_t>(measure);
  MeasureComparison result;
  result.differences = differences(runs, all.confidence);
  const bool pooled = !all.without_warmup && measure != Measure::throughput;
  std::vector<std::int64_t> fine;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const LatencyFigures latency =
        latency_figures(all.variants[i].answered, all.variants[i].failed);
    fine.push_back(
        figures_of(all_requests(all.variants[i].answered, all.variants[i].failed), 0)[k]);
    if (latency.requests == 0) {
      result.values.emplace_back();
      continue;
    }
    Estimate& value = *result.values.emplace_back(estimate(runs[i], all.confidence));
    if (pooled && measure == Measure::mean) value.mean = fine[i];
    if (pooled && measure == Measure::p50) value.mean = latency.p50.ns << fine_bits;
    if (pooled && measure == Measure::p99) value.mean = latency.p99.ns << fine_bits;
  }
  for (Difference& pair : result.differences) {
    if (pooled) pair.estimate.mean = fine[pair.a] - fine[pair.b];
  }
  return result;
}

// `runs` holds all variants for the first seed, then all for the second, and so on.
void compare_runs(const std::vector<Measured>& runs, PairedComparison& result) {
  const std::size_t count = result.variants.size();
  std::array<SampleTable, measure_count> figures;
  figures.fill(SampleTable(count));
  SampleTable shares(count);
  const auto requests = [](const Measured& m) { return m.answered.count() + m.failed.count(); };
  for (std::size_t first = 0; first < runs.size(); first += count) {
    // A seed counts only if every variant had requests with it.
    const std::span<const Measured> of_seed(&runs[first], count);
    if (!std::all_of(of_seed.begin(), of_seed.end(), requests)) continue;
    for (std::size_t i = 0; i < count; ++i) {
      const Measured& m = of_seed[i];
      shares[i].push_back(static_cast<std::int64_t>(m.failed.count() * 1'000'000 / requests(m)));
      for (std::size_t k = 0; k < measure_count; ++k) {
        figures[k][i].push_back(result.without_warmup ? (*m.settled)[k] : m.figures[k]);
      }
    }
  }
  result.failed_shares = differences(shares, result.confidence);
  for (std::size_t k = 0; k < measure_count; ++k) {
    result.measures[k] = compare_measure(static_cast<Measure>(k), figures[k], result);
  }
}

FigureComparison compare_figure(const MetricInfo& info, const std::vector<Measured>& runs,
                                const PairedComparison& all) {
  const std::size_t count = all.variants.size();
  FigureComparison result{info, std::vector<OverRuns>(count), {}};
  const auto of_run = [&](std::size_t run) { return runs[run].metered.find(info.name); };
  for (std::size_t run = 0; run < runs.size(); ++run) {
    if (of_run(run) != nullptr) result.values[run % count].add(of_run(run)->value);
  }
  std::vector<std::size_t> variants;
  for (std::size_t i = 0; i < count; ++i) {
    if (result.values[i].runs() > 0) variants.push_back(i);
  }
  SampleTable paired(variants.size());
  for (std::size_t first = 0; first < runs.size(); first += count) {
    const auto has_value = [&](std::size_t i) { return of_run(first + i) != nullptr; };
    if (!std::all_of(variants.begin(), variants.end(), has_value)) continue;
    for (std::size_t i = 0; i < variants.size(); ++i) {
      const std::uint64_t value = of_run(first + variants[i])->value;
      paired[i].push_back(static_cast<std::int64_t>(value << fine_bits));
    }
  }
  if (paired.front().size() > 1) result.differences = differences(paired, all.confidence);
  for (Difference& pair : result.differences) {
    pair.a = variants[pair.a];
    pair.b = variants[pair.b];
  }
  return result;
}

void compare_figures(const std::vector<Measured>& runs, PairedComparison& result) {
  for (const Measured& m : runs) {
    for (const Figure& figure : m.metered.all()) {
      bool known = false;
      for (const FigureComparison& each : result.figures)
        known |= each.info.name == figure.info.name;
      if (!known) result.figures.push_back(compare_figure(figure.info, runs, result));
    }
  }
}

}  // namespace

bool PairedComparison::failures_differ(const Difference& shares) const {
  const VariantTotals& a = variants[shares.a];
  const VariantTotals& b = variants[shares.b];
  return shares.is_real() ||
         shares_differ(a.failed.count(), a.requests(), b.failed.count(), b.requests());
}

PairedComparison compare_variants(const std::vector<Scenario>& variants, const SeedList& seeds,
                                  Ratio confidence, Trials& trials) {
  const std::size_t count = variants.size();
  std::vector<Measured> runs(seeds.size() * count);
  trials.all(runs.size(), [&](std::size_t i) {
    Scenario scenario = variants[i % count];
    scenario.seed = seeds[i / count];
    runs[i] = measure_run(scenario, trials.interrupted());
  });
  PairedComparison result;
  result.confidence = confidence;
  result.variants.resize(count);
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const Measured& m = runs[i];
    VariantTotals& totals = result.variants[i % count];
    totals.answered.add(m.answered);
    totals.failed.add(m.failed);
    totals.invoked += m.invoked;
    totals.open += m.open;
    totals.verdicts.push_back(m.end);
    if (!same_jobs(m.jobs, runs[i - i % count].jobs)) result.same_jobs = false;
    // The steady state is detected from answered requests only.
    if (!m.settled || m.failed.count() > 0) result.without_warmup = false;
  }
  compare_runs(runs, result);
  compare_figures(runs, result);
  return result;
}

}  // namespace ballast
