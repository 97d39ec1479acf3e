#include "sim/curve/frontier.h"

#include <algorithm>

#include "sim/run/metrics.h"
#include "sim/run/run.h"

namespace ballast {
namespace {

// The search step is the largest power of ten that leaves at least this many steps in the range.
constexpr std::int64_t lattice = 500;
constexpr std::int64_t samples_beyond = 4;

struct ProbedRun {
  std::string broken;  // the first property or requirement that the run broke
  bool inconclusive = false;
  RunMetrics metrics;
  std::uint64_t invoked = 0;
  std::uint64_t open = 0;
};

ProbedRun probe_run(const Scenario& scenario, const std::vector<Requirement>& required) {
  const RunOutcome outcome = run(scenario);
  ProbedRun probed{outcome.violations.empty() ? "" : outcome.violations.front().property,
                   outcome.verdict == Verdict::inconclusive, final_metrics_of(outcome),
                   outcome.invoked, outcome.open};
  for (const Requirement& each : required) {
    const bool met = !probed.inconclusive && meets(outcome, each);
    if (!met && probed.broken.empty()) probed.broken = each.metric.name;
  }
  return probed;
}

FrontierProbe probe_seeds(const Scenario& base, const std::vector<Requirement>& required,
                          const SeedList& seeds, Trials& trials) {
  std::vector<ProbedRun> runs(seeds.size());
  const std::size_t finished = trials.run_all(runs.size(), [&](std::size_t i) {
    Scenario scenario = base;
    scenario.seed = seeds[i];
    scenario.expect = {Verdict::held, {}, required};
    runs[i] = probe_run(scenario, required);
  });
  FrontierProbe probe;
  for (std::size_t i = 0; i < finished; ++i) {
    const ProbedRun& each = runs[i];
    probe.metrics.add(required_metrics(required), each.metrics, i);
    probe.invoked += each.invoked;
    probe.open += each.open;
    if (each.inconclusive) ++probe.inconclusive;
    if (!each.inconclusive || !each.broken.empty()) ++probe.runs;
    if (each.broken.empty()) continue;
    if (probe.violated++ == 0) probe.first_seed = seeds[i];
    ++probe.properties[each.broken];
  }
  return probe;
}

}  // namespace

std::vector<Metric> required_metrics(const std::vector<Requirement>& required) {
  std::vector<Metric> metrics;
  for (const Requirement& each : required) add_metrics(metrics, {&each.metric, 1});
  return metrics;
}

Frontier find_frontier(const FrontierAxis& axis, std::int64_t lowest, std::int64_t highest,
                       const std::vector<Requirement>& required, const SeedList& seeds,
                       Trials& trials) {
  Frontier frontier;
  const auto breaks_at = [&](std::int64_t value) {
    if (!frontier.probes.contains(value)) {
      frontier.probes[value] = probe_seeds(axis.scenario_at(value), required, seeds, trials);
    }
    return frontier.probes[value].violated > 0;
  };
  const bool lowest_breaks = breaks_at(lowest);
  if (breaks_at(highest) == lowest_breaks) return frontier;
  std::int64_t step = 1;
  while (step * 10 <= (highest - lowest) / lattice) step *= 10;
  std::int64_t low = lowest;
  std::int64_t high = highest;
  while (high - low > step && !trials.out_of_time()) {
    std::int64_t middle = low + (high - low) / 2;
    middle = std::clamp((middle - lowest) / step * step + lowest, low + step, high - 1);
    (breaks_at(middle) == lowest_breaks ? low : high) = middle;
  }
  frontier.bracket = lowest_breaks ? std::pair{high, low} : std::pair{low, high};
  // Bisection assumes that all values beyond the frontier break. A few probes test that.
  const std::int64_t breaking = frontier.bracket->second;
  const std::int64_t gap = ((lowest_breaks ? lowest : highest) - breaking) / (samples_beyond + 1);
  for (std::int64_t i = 1; i <= samples_beyond && !trials.out_of_time(); ++i) {
    breaks_at(breaking + gap * i);
  }
  return frontier;
}

}  // namespace ballast
