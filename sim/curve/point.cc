#include "sim/curve/point.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

using CompleteRuns = std::vector<const LoadRun*>;

// Returns the half width of Student's interval, without the side that skewness widens.
WideSigned plain_margin(const Margins& margins) { return std::min(margins.below, margins.above); }

// Returns the margins of the sum over the runs. Each claim tests one side, at 95 % confidence.
Margins margins_of_sum(const CompleteRuns& runs, const auto& count_of) {
  SIM_ASSERT(runs.size() > 1, "a single run has no interval");
  WideSigned sum = 0, invoked = 0;
  for (const LoadRun* run : runs) {
    sum += count_of(*run);
    invoked += run->invoked;
  }
  // Windows differ in length, so each run is compared with its share of the sum.
  std::vector<WideSigned> residuals;
  for (const LoadRun* run : runs)
    residuals.push_back((count_of(*run) - sum * run->invoked / invoked) * std::ssize(runs));
  const Margins margins = margins_of(residuals, {90, 100});
  if (runs.size() >= min_runs_for_interval) return margins;
  return {plain_margin(margins), plain_margin(margins)};  // Few values show no skewness.
}

std::int64_t growth_of(const LoadRun& run) { return run.backlog_growth; }

// Returns the sum of the runs' mean backlogs, and at least 1.
std::uint64_t backlog_of(const CompleteRuns& runs) {
  std::uint64_t backlog = 1;
  for (const LoadRun* run : runs) backlog += run->mean_backlog;
  return backlog;
}

// A system that starts empty fills its queues first, also if it keeps up. That growth fades at
// least as fast as at a load of exactly 100 %, where the queue is a random walk: its mean grows
// with the square root of the time, so the growth halves in four times the time. Suppose that the
// backlog grew by 10 % of the requests in the first quarter of the run, and by 6 % in the window.
// Then at most 4 of these 6 % fade, and the rest is overload.
std::int64_t lasting_growth(const CompleteRuns& runs) {
  std::int64_t growth = 0, earlier = 0;
  for (const LoadRun* run : runs) {
    growth += run->backlog_growth;
    earlier += run->earlier_growth;
  }
  return growth - std::max<std::int64_t>(earlier - growth, 0);
}

Certainty judge_load(const RequestCounts& counts, const CompleteRuns& runs, std::uint64_t excused) {
  const bool keeps_up = counts.keep_up(excused);
  if (counts.ok == 0) return Certainty::clearly_false;
  if (runs.size() == 1) return keeps_up ? Certainty::likely_true : Certainty::likely_false;
  const Margins failed = margins_of_sum(runs, [](const LoadRun& run) { return run.failed; });
  const Margins growth = margins_of_sum(runs, growth_of);
  if (keeps_up) {
    // The cost of faults varies between seeds, and is itself only an estimate.
    if (excused > 0) return Certainty::clearly_true;
    RequestCounts worst = counts;
    worst.failed += static_cast<std::uint64_t>(failed.above);
    worst.backlog_growth += static_cast<std::int64_t>(growth.above);
    return worst.keep_up() ? Certainty::clearly_true : Certainty::likely_true;
  }
  RequestCounts best = counts;
  best.failed -= std::min(best.failed, static_cast<std::uint64_t>(failed.below));
  best.backlog_growth = lasting_growth(runs) - static_cast<std::int64_t>(growth.below);
  // A lasting growth is an overload. But a system that batches may drift for a long time to larger
  // batches, so the growth must also be large beside the backlog. And a fault may leave a backlog
  // at any load.
  const bool grows = excused == 0 && best.backlog_growth > 0 &&
                     std::cmp_greater(2 * counts.backlog_growth, backlog_of(runs));
  best.backlog_growth = excused == 0 ? 0 : best.backlog_growth;
  return grows || !best.keep_up(excused) ? Certainty::clearly_false : Certainty::likely_false;
}

// If the runs give no whole interval, as for the maximum, a rare percentile or a metric that does
// not vary, then an answer is clear if each run gives it.
Certainty judge_objective(const CurvePoint& point, const CompleteRuns& runs,
                          const PointCriteria& criteria) {
  const Requirement& objective = *criteria.objective;
  const MetricEstimate estimate = point.estimate(criteria.metrics, objective.metric.name);
  if (estimate.runs == 0 || point.unfinished) return Certainty::clearly_false;
  const auto meets = [&](WideSigned fine) {
    return objective.is_met_by(static_cast<std::uint64_t>(fine >> fine_bits));
  };
  const bool is_met = meets(estimate.value);
  const auto agrees = [&](const LoadRun* run) {
    return is_met ==
           (objective.status_for(run->metrics.value(objective.metric)) == BoundStatus::met);
  };
  const auto widened = [&](WideSigned end) {
    return is_met && criteria.is_confirmation ? std::max<WideSigned>(2 * end - estimate.value, 0)
                                              : end;
  };
  const bool is_certain =
      estimate.low && estimate.high
          ? meets(widened(*estimate.low)) == meets(widened(*estimate.high))
          : runs.size() >= min_runs_for_interval && std::ranges::all_of(runs, agrees);
  if (is_met) return is_certain ? Certainty::clearly_true : Certainty::likely_true;
  return is_certain ? Certainty::clearly_false : Certainty::likely_false;
}

// In a busy queue, the slowest requests come in a few bursts. The usual interval of a percentile
// then has no upper end, however long the runs are. But each run of a steady state has nearly the
// same percentile, so their spread gives an interval (sectioning; Asmussen and Glynn, Stochastic
// Simulation, 2007, section III.5). Short runs tend to have a lower percentile than all together,
// so the interval reaches around both. It needs ten requests beyond the percentile in each run.
void bound_by_sections(const Metric& metric, const CompleteRuns& runs, MetricEstimate& estimate) {
  const std::optional<Ratio> share = percentile_of(metric.figure());
  if (!share || !metric.is_pooled() || runs.size() < 3) return;
  std::vector<WideSigned> values;
  for (const LoadRun* run : runs) {
    const std::uint64_t requests =
        metric.selection().empty() ? run->invoked : run->metrics.requests_of(metric).count();
    const std::uint64_t latency = run->metrics.value(metric).value;
    if (requests - share->of(requests) < 10 || latency == failed_latency) return;
    values.push_back(WideSigned{latency} << fine_bits);
  }
  const WideSigned mean =
      std::accumulate(values.begin(), values.end(), WideSigned{0}) / std::ssize(values);
  // A percentile is known only to its bucket, even if all runs agree.
  const WideSigned margin =
      std::max(plain_margin(margins_of(values, {95, 100})), estimate.value / 128);
  // A latency errs by a factor, so a wide interval still ends above zero.
  const WideSigned lower = std::min(mean, estimate.value);
  estimate.low = lower == 0 ? 0 : lower * lower / (lower + margin);
  estimate.high = std::max(mean, estimate.value) + margin;
}

std::uint64_t drift_of(const RequestCounts& counts, const CompleteRuns& runs) {
  if (runs.size() == 1) return 0;
  const WideSigned growth = counts.backlog_growth - margins_of_sum(runs, growth_of).below;
  return growth <= 0 ? 0 : static_cast<std::uint64_t>(growth * 1'000'000 / backlog_of(runs));
}

std::vector<BusyResources> mean_usage(const CompleteRuns& runs) {
  std::vector<BusyResources> groups = runs.front()->busiest_by_group;
  for (std::size_t g = 0; g < groups.size(); ++g) {
    for (std::size_t r = 0; r < resource_count; ++r) {
      std::uint64_t sum = 0;
      for (const LoadRun* run : runs) {
        const BusiestNode& own = run->busiest_by_group[g][r];
        if (!groups[g][r].node) groups[g][r] = own;
        sum += own.share;
      }
      groups[g][r].share = sum / runs.size();
    }
  }
  return groups;
}

}  // namespace

MetricEstimate CurvePoint::estimate(std::span<const Metric> metrics, std::string_view name) const {
  const std::size_t index = index_of(metrics, name);
  return index < estimates.size() ? estimates[index] : MetricEstimate{};
}

std::optional<std::uint64_t> CurvePoint::value(std::span<const Metric> metrics,
                                               std::string_view name) const {
  const MetricEstimate found = estimate(metrics, name);
  if (found.runs == 0) return std::nullopt;
  return static_cast<std::uint64_t>(found.value >> fine_bits);
}

BusiestNode CurvePoint::busiest(Resource resource) const {
  BusiestNode most;
  for (const BusyResources& group : busiest_by_group) {
    const BusiestNode& own = group[static_cast<std::size_t>(resource)];
    if (own.share > most.share) most = own;
  }
  return most;
}

std::uint64_t CurvePoint::utilisation(std::size_t group) const {
  return std::ranges::max(busiest_by_group[group], {}, &BusiestNode::share).share;
}

bool CurvePoint::has_full_resource() const {
  return std::ranges::any_of(busiest_by_group, [](const BusyResources& group) {
    return std::ranges::any_of(group, is_full);
  });
}

CurvePoint point_of(OfferedLoad load, std::span<const LoadRun> runs,
                    const PointCriteria& criteria) {
  CurvePoint point;
  point.load = load;
  CompleteRuns complete;
  MetricTotals totals;
  for (const LoadRun& run : runs) {
    if (!run.trouble.empty()) continue;
    point.add(run);
    totals.add(criteria.metrics, run.metrics, complete.size());
    complete.push_back(&run);
    if (!criteria.objective) continue;
    const MetricValue value = run.metrics.value(criteria.objective->metric);
    if (value.kind == MetricValue::Kind::at_least &&
        criteria.objective->status_for(value) != BoundStatus::met)
      point.unfinished = value;
  }
  if (complete.empty() || point.invoked == 0) return point;
  point.throughput = totals.requests.throughput.milli();
  for (const Metric& metric : criteria.metrics) {
    MetricEstimate estimate = totals.estimate(criteria.metrics, point.estimates.size());
    if (!criteria.has_faults) bound_by_sections(metric, complete, estimate);
    point.estimates.push_back(estimate);
  }
  point.busiest_by_group = mean_usage(complete);
  point.keeps_up = judge_load(point, complete, criteria.cost_of_faults);
  point.drift = drift_of(point, complete);
  if (criteria.objective)
    point.meets_objective = std::min(point.keeps_up, judge_objective(point, complete, criteria));
  return point;
}

}  // namespace ballast
