#include "sim/curve/frontier.h"

#include <algorithm>
#include <cstdlib>

#include "sim/base/assert.h"
#include "sim/run/run.h"
#include "sim/trials/interval.h"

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
  std::optional<Note> why_inconclusive = {};
};

ProbedRun probe_run(const Scenario& scenario, const std::vector<Requirement>& required) {
  RunDemands demands = demands_of(scenario);
  demands.judges_objectives = true;
  const RunOutcome outcome = run(scenario, demands);
  ProbedRun probed{outcome.violations.empty() ? "" : outcome.violations.front().property,
                   outcome.verdict == Verdict::inconclusive, outcome.metrics,
                   outcome.operations.invoked, outcome.operations.open};
  if (probed.inconclusive) probed.why_inconclusive = outcome.reasons.front();
  probed.metrics.others = {};
  for (std::size_t i = 0; i < required.size(); ++i) {
    const Requirement& each = required[i];
    const MetricValue& value = outcome.expectation.values[i];
    if (!probed.metrics.others.has(each.metric.name))
      probed.metrics.others.set(each.metric.name, value);
    const bool met = !probed.inconclusive && each.status_for(value) == BoundStatus::met;
    if (!met && probed.broken.empty()) probed.broken = each.metric.name;
  }
  return probed;
}

FrontierProbe probe_seeds(const Scenario& base, const std::vector<Requirement>& required,
                          const SeedList& seeds, WorkerPool& pool) {
  std::vector<ProbedRun> runs(seeds.size());
  pool.run_all(runs.size(), [&](std::size_t i) {
    Scenario scenario = base;
    scenario.seed = seeds[i];
    scenario.expect = {Verdict::held, {}, required};
    scenario.asked_metrics.clear();
    ask_for_metrics(scenario, required_metrics(required));
    runs[i] = probe_run(scenario, required);
  });
  FrontierProbe probe;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const ProbedRun& each = runs[i];
    probe.metrics.add(required_metrics(required), each.metrics, i);
    probe.invoked += each.invoked;
    probe.open += each.open;
    if (each.inconclusive && probe.inconclusive++ == 0)
      probe.why_inconclusive = each.why_inconclusive;
    if (!each.inconclusive || !each.broken.empty()) ++probe.runs;
    if (each.broken.empty()) continue;
    if (probe.violated++ == 0) probe.first_seed = seeds[i];
    ++probe.properties[each.broken];
  }
  return probe;
}

// Returns the nearest multiple of `unit` from `value` on, upwards for a direction of 1 and
// downwards for -1.
std::int64_t round_towards(std::int64_t direction, std::int64_t value, std::int64_t unit) {
  const std::int64_t below = value - (value % unit + unit) % unit;
  return direction < 0 || below == value ? below : saturating_add(Time{below}, {unit}).ns;
}

class FrontierSearch {
 public:
  FrontierSearch(const FrontierAxis& axis, std::int64_t lowest, std::int64_t highest,
                 const std::vector<Requirement>& required, const SeedList& seeds, WorkerPool& pool)
      : axis_(axis),
        lowest_(lowest),
        highest_(highest),
        required_(required),
        seeds_(seeds),
        pool_(pool) {
    SIM_ASSERT(lowest < highest, "the range of a frontier has two ends");
    while (step_ * 10 <= (highest - lowest) / lattice) step_ *= 10;
    frontier_.fresh_seeds = seeds.fresh_for_bounds();
  }

  Frontier search() {
    const bool lowest_breaks = breaks_at(lowest_);
    if (breaks_at(highest_) == lowest_breaks) return frontier_;
    towards_safety_ = lowest_breaks ? 1 : -1;
    const auto [last_to_hold, first_to_break] = bisect();
    probe_beyond(first_to_break);
    const std::optional<std::int64_t> clear = nearest_clear_break(first_to_break);
    settle(last_to_hold, clear.value_or(first_to_break));
    for (const auto& [value, probe] : frontier_.probes) {
      if (clear && is_safer(*clear, value) && probe.violated == 0)
        frontier_.holds_again.push_back(value);
    }
    return frontier_;
  }

 private:
  bool is_safer(std::int64_t a, std::int64_t b) const {
    return towards_safety_ > 0 ? a > b : a < b;
  }
  std::int64_t safe_end() const { return towards_safety_ > 0 ? highest_ : lowest_; }
  std::int64_t breaking_end() const { return towards_safety_ > 0 ? lowest_ : highest_; }
  // Moves by a signed distance, but stays within the range.
  std::int64_t moved(std::int64_t value, std::int64_t by) const {
    return value + std::clamp(by, lowest_ - value, highest_ - value);
  }

  bool breaks_at(std::int64_t value) {
    if (!frontier_.probes.contains(value))
      frontier_.probes[value] = probe_seeds(axis_.scenario_at(value), required_, seeds_, pool_);
    return frontier_.probes[value].violated > 0;
  }

  bool is_confirmed(std::int64_t value) {
    if (breaks_at(value)) return false;
    FrontierProbe& probe = frontier_.probes[value];
    probe = probe_seeds(axis_.scenario_at(value), required_, frontier_.fresh_seeds, pool_);
    probe.has_fresh_seeds = true;
    return probe.violated == 0;
  }

  // Returns neighbouring values, of which the first holds and the second breaks.
  std::pair<std::int64_t, std::int64_t> bisect() {
    const bool lowest_breaks = towards_safety_ > 0;
    std::int64_t low = lowest_;
    std::int64_t high = highest_;
    while (high - low > step_) {
      std::int64_t middle = low + (high - low) / 2;
      middle = std::clamp((middle - lowest_) / step_ * step_ + lowest_, low + step_, high - 1);
      SIM_ASSERT(low < middle && middle < high, "each probe narrows the range");
      (breaks_at(middle) == lowest_breaks ? low : high) = middle;
    }
    return lowest_breaks ? std::pair{high, low} : std::pair{low, high};
  }

  // Bisection assumes that all values beyond the frontier break. A few probes test that.
  void probe_beyond(std::int64_t breaking) {
    const std::int64_t gap = (breaking_end() - breaking) / (samples_beyond + 1);
    for (std::int64_t i = 1; i <= samples_beyond; ++i) breaks_at(breaking + gap * i);
  }

  // A value breaks clearly if all its runs do, or if its failure probability is significantly
  // higher than that of a confirmed value can be.
  std::optional<std::int64_t> nearest_clear_break(std::int64_t from) const {
    const Interval confirmed = failure_probability(0, frontier_.fresh_seeds.size());
    std::optional<std::int64_t> nearest;
    for (const auto& [value, probe] : frontier_.probes) {
      if (probe.violated == 0 || is_safer(value, from)) continue;
      const bool is_clear = probe.violated == probe.runs ||
                            failure_probability(probe.violated, probe.runs).lies_above(confirmed);
      if (is_clear && (!nearest || is_safer(value, *nearest))) nearest = value;
    }
    return nearest;
  }

  // Returns the largest of 1, 10, 20, 50, 100, 200 and so on steps that fits into the distance.
  // It skips 2 and 5, because a count of servers should not be rounded to an even number. It is
  // also finer than the value that holds, which would otherwise be rounded to 0.
  std::int64_t resolution_for(std::int64_t holding, std::int64_t breaking) const {
    const std::int64_t distance = std::min(std::abs(holding - breaking), std::abs(holding) - step_);
    std::int64_t decade = step_;
    while (decade <= distance / 10) decade *= 10;
    if (decade == step_) return step_;
    return decade * (distance / decade >= 5 ? 5 : distance / decade >= 2 ? 2 : 1);
  }

  // Retreats from `holding` over ever rounder values until one is confirmed. There is no bracket if
  // even the safe end of the range breaks with a fresh seed.
  void settle(std::int64_t holding, std::int64_t breaking) {
    std::int64_t resolution = resolution_for(holding, breaking);
    for (;;) {
      if (resolution > step_)
        holding =
            std::clamp(round_towards(towards_safety_, holding, resolution), lowest_, highest_);
      if (is_confirmed(holding)) break;
      if (holding == safe_end()) return;
      resolution = resolution_for(holding, breaking);
      holding = moved(holding, towards_safety_ * step_);
    }
    frontier_.bracket = {holding, first_break_after(holding, resolution)};
  }

  // Returns the nearest value of the same roundness that breaks, unless a nearer one with one more
  // digit is already known to break.
  std::int64_t first_break_after(std::int64_t holding, std::int64_t resolution) {
    std::int64_t next = holding;
    do {
      next = moved(next, -towards_safety_ * resolution);
    } while (!breaks_at(next));
    const std::int64_t finer = std::max(resolution / 10, step_);
    for (const auto& [value, probe] : frontier_.probes) {
      const bool is_between = is_safer(holding, value) && is_safer(value, next);
      if (is_between && probe.violated > 0 && value % finer == 0) next = value;
    }
    SIM_ASSERT(frontier_.probes.at(holding).violated == 0 && is_safer(holding, next),
               "the bracket has a value that holds on its safe side");
    return next;
  }

  const FrontierAxis& axis_;
  std::int64_t lowest_;
  std::int64_t highest_;
  const std::vector<Requirement>& required_;
  const SeedList& seeds_;
  WorkerPool& pool_;
  std::int64_t step_ = 1;
  std::int64_t towards_safety_ = 1;  // This is 1 if higher values hold, and -1 if lower ones do.
  Frontier frontier_;
};

}  // namespace

std::vector<Metric> required_metrics(const std::vector<Requirement>& required) {
  std::vector<Metric> metrics;
  for (const Requirement& each : required) add_metrics(metrics, {&each.metric, 1});
  return metrics;
}

Frontier find_frontier(const FrontierAxis& axis, std::int64_t lowest, std::int64_t highest,
                       const std::vector<Requirement>& required, const SeedList& seeds,
                       WorkerPool& pool) {
  return FrontierSearch(axis, lowest, highest, required, seeds, pool).search();
}

}  // namespace ballast
