#include "sim/curve/point.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace ballast {
namespace {

using CompleteRuns = std::vector<const RunRow*>;

template <class Figure>
Figure sum_over(const CompleteRuns& runs, Figure LoadFigures::* figure) {
  Figure sum = 0;
  for (const RunRow* run : runs) sum += run->load.*figure;
  return sum;
}

// Returns the margins of the sum over the runs. Each claim tests one side, at 95 % confidence.
Margins margins_of_sum(const CompleteRuns& runs, const auto& count_of) {
  SIM_ASSERT(runs.size() > 1, "a single run has no interval");
  WideSigned sum = 0, invoked = 0;
  for (const RunRow* run : runs) {
    sum += count_of(*run);
    invoked += run->load.invoked;
  }
  // Windows differ in length, so each run is compared with its share of the sum.
  std::vector<WideSigned> residuals;
  for (const RunRow* run : runs)
    residuals.push_back((count_of(*run) - sum * run->load.invoked / invoked) * std::ssize(runs));
  const Margins margins = margins_of(residuals, {90, 100});
  if (runs.size() >= min_runs_for_interval) return margins;
  // Few values show no skewness, so both sides get the plain half width of Student's interval.
  const WideSigned plain = std::min(margins.below, margins.above);
  return {plain, plain};
}

// A system that starts empty fills its queues first, also if it keeps up. That growth fades at
// least as fast as at a load of exactly 100 %, where the queue is a random walk: its mean grows
// with the square root of the time, so the growth halves in four times the time. Suppose that the
// backlog grew by 10 % of the requests in the first quarter of the run, and by 6 % in the window.
// Then at most 4 of these 6 % fade, and the rest is overload.
std::int64_t lasting_growth(const CompleteRuns& runs) {
  const std::int64_t growth = sum_over(runs, &LoadFigures::backlog_growth);
  const std::int64_t earlier = sum_over(runs, &LoadFigures::earlier_growth);
  return growth - std::max<std::int64_t>(earlier - growth, 0);
}

Certainty judge_load(const RequestCounts& counts, const CompleteRuns& runs, std::uint64_t excused) {
  const bool keeps_up = counts.keep_up(excused);
  if (counts.ok == 0) return Certainty::clearly_false;
  if (runs.size() == 1) return keeps_up ? Certainty::likely_true : Certainty::likely_false;
  const Margins failed =
      margins_of_sum(runs, [](const RunRow& run) { return counts_of(run).failed; });
  const Margins growth =
      margins_of_sum(runs, [](const RunRow& run) { return run.load.backlog_growth; });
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
  const bool grows =
      excused == 0 && best.backlog_growth > 0 &&
      std::cmp_greater(2 * counts.backlog_growth, 1 + sum_over(runs, &LoadFigures::mean_backlog));
  best.backlog_growth = excused == 0 ? 0 : best.backlog_growth;
  return grows || !best.keep_up(excused) ? Certainty::clearly_false : Certainty::likely_false;
}

// If the runs give no whole interval, as for the maximum, a rare percentile or a metric that does
// not vary, then an answer is clear if each run gives it. Runs that have not settled can only miss.
Certainty judge_objective(const Requirement& objective, std::span<const Metric> metrics,
                          const CompleteRuns& runs, const CellTotals& totals, CurvePoint& point) {
  const std::size_t index = index_of(metrics, objective.metric.name);
  const MetricEstimate estimate = point.estimate(objective.metric.name);
  const auto status_in = [&](const RunRow* run) {
    return objective.status_for(run->value(metrics, index));
  };
  const auto inexact =
      std::ranges::find(totals.inexact_metrics, objective.metric.name, &UndecidedTotal::name);
  const auto is_unfinished = [&](const RunRow* run) {
    return run->value(metrics, index).kind == MetricValue::Kind::at_least &&
           status_in(run) != BoundStatus::met;
  };
  if (inexact != totals.inexact_metrics.end() && std::ranges::any_of(runs, is_unfinished))
    point.unfinished = *inexact;
  // Longer runs may have requests of a rare selection.
  if (estimate.runs == 0 && !objective.metric.selection().empty()) return Certainty::likely_false;
  if (estimate.runs == 0 || point.unfinished) return Certainty::clearly_false;
  const auto meets = [&](WideSigned fine) {
    return objective.is_met_by(static_cast<std::uint64_t>(fine >> fine_bits));
  };
  const bool is_met = meets(estimate.value);
  const auto agrees = [&](const RunRow* run) {
    return is_met == (status_in(run) == BoundStatus::met);
  };
  bool is_certain = runs.size() >= min_runs_for_interval && std::ranges::all_of(runs, agrees);
  if (estimate.low && estimate.high) is_certain = meets(*estimate.low) == meets(*estimate.high);
  if (is_met)
    return is_certain && point.is_settled ? Certainty::clearly_true : Certainty::likely_true;
  is_certain |= objective.is_limit() && estimate.low && !meets(*estimate.low);
  return is_certain ? Certainty::clearly_false : Certainty::likely_false;
}

auto mean_usage(const CompleteRuns& runs) {
  auto groups = runs.front()->load.busiest;
  for (std::size_t g = 0; g < groups.size(); ++g) {
    for (std::size_t r = 0; r < resource_count; ++r) {
      std::uint64_t sum = 0;
      for (const RunRow* run : runs) {
        const BusiestNode& own = run->load.busiest[g][r];
        if (!groups[g][r].node) groups[g][r] = own;
        sum += own.share;
      }
      groups[g][r].share = sum / runs.size();
    }
  }
  return groups;
}

}  // namespace

MetricEstimate CurvePoint::estimate(std::string_view metric) const {
  const auto found = estimates.find(metric);
  return found == estimates.end() ? MetricEstimate{} : found->second;
}

BusiestNode CurvePoint::busiest(Resource resource) const {
  BusiestNode most;
  for (const std::vector<BusiestNode>& group : busiest_by_group) {
    const BusiestNode& own = group[static_cast<std::size_t>(resource)];
    if (own.share > most.share) most = own;
  }
  return most;
}

std::uint64_t CurvePoint::utilisation(std::size_t group) const {
  return std::ranges::max(busiest_by_group[group], {}, &BusiestNode::share).share;
}

bool CurvePoint::has_full_resource() const {
  return std::ranges::any_of(busiest_by_group, [](const std::vector<BusiestNode>& group) {
    return std::ranges::any_of(group, is_full);
  });
}

CurvePoint point_of(OfferedLoad load, const MeasuredCell& cell, std::span<const Metric> metrics,
                    std::span<const Requirement> objectives, std::uint64_t cost_of_faults) {
  CurvePoint point;
  point.load = load;
  point.seeds = cell.order.seeds.text();
  CompleteRuns complete;
  for (const RunRow* run : cell.rows) {
    if (run->verdict != Verdict::held) continue;
    point.add(counts_of(*run));
    complete.push_back(run);
  }
  if (point.invoked == 0) return point;
  const MetricTotals& totals = cell.totals.metrics;
  point.throughput = totals.requests.throughput.milli();
  point.is_settled = totals.steadiness.is_settled();
  for (std::size_t k = 0; k < metrics.size(); ++k)
    point.estimates[metrics[k].name] = totals.estimate(metrics, k);
  point.busiest_by_group = mean_usage(complete);
  point.failures = cell.totals.failures;
  point.keeps_up = judge_load(point, complete, cost_of_faults);
  if (!objectives.empty()) point.meets_objective = point.keeps_up;
  for (const Requirement& each : objectives) {
    const Certainty own = judge_objective(each, metrics, complete, cell.totals, point);
    point.meets_objective = std::min(point.meets_objective, own);
    if (!is_likely(own)) point.missed.insert(each.metric.name + bound_text(each));
  }
  if (point.is_overloaded()) point.missed.insert("capacity");
  return point;
}

}  // namespace ballast
