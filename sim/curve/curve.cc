#include "sim/curve/curve.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "sim/curve/line_search.h"
#include "sim/curve/upgrades.h"

namespace ballast {
namespace {

// Returns by how many percent `after` exceeds `before`, to the nearest one.
std::int64_t percent_more(std::uint64_t after, std::uint64_t before) {
  return static_cast<std::int64_t>((200 * after + before) / (2 * before)) - 100;
}

// Names the busiest resource at a point, if it is full.
std::string full_resource_at(const CurvePoint& point, const Scenario& scenario) {
  if (!point.has_full_resource()) return {};
  std::size_t group = 0;
  for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
    if (point.utilisation(g) > point.utilisation(group)) group = g;
  }
  const std::vector<BusiestNode>& busy = point.busiest_by_group[group];
  const auto resource =
      static_cast<Resource>(std::ranges::max_element(busy, {}, &BusiestNode::share) - busy.begin());
  return formatted("{} of {}", word_for(resource), scenario.groups[group].name);
}

// The interval pairs the ends of both capacities, so it errs on the wide side.
CapacityGain gain_of(const Upgrade& upgrade, const CurveLine& before, const CurveLine& after) {
  CapacityGain gain{upgrade.what, upgrade.groups};
  const std::int64_t percent = percent_more(after.capacity, before.capacity);
  const bool is_closed = before.heaviest()->load.clients > 0;
  // An open loop was tried only from the least gain on. One lucky run there proves nothing.
  const bool is_clear =
      (after.capacity_interval && after.capacity_interval->low > 0) ||
      std::ranges::contains(after.points, Certainty::clearly_true, &CurvePoint::keeps_up);
  const bool has_least_gain = is_closed
                                  ? std::cmp_greater_equal(percent, CapacityGain::least_percent)
                                  : percent > 0 && is_clear;
  if (!has_least_gain) return gain;
  gain.percent = static_cast<std::uint64_t>(percent);
  gain.full_resource = full_resource_at(*after.heaviest(), upgrade.scenario);
  const std::optional<LoadInterval>&from = before.capacity_interval, &to = after.capacity_interval;
  if (!from || !to) return gain;
  gain.low = percent_more(to->low, from->high);
  if (from->low > 0) gain.high = percent_more(to->high, from->low);
  return gain;
}

// Twice the speed and twice the workers gain the same, and chance should not choose between them.
// So the bottleneck is the first upgrade whose capacity lies within the precision of the highest.
void rank_gains(std::vector<CapacityGain>& gains, Ratio precision) {
  std::uint64_t most = 0;
  for (const CapacityGain& each : gains) most = std::max(most, each.percent);
  const auto first = std::ranges::find_if(gains, [&](const CapacityGain& each) {
    return each.percent > 0 && most - each.percent <= precision.of(100 + most);
  });
  if (first != gains.end()) first->is_bottleneck = true;
  std::ranges::stable_sort(gains, std::greater{}, &CapacityGain::percent);
}

// The runs of an upgrade are as long as the original has needed, because shorter ones would flatter
// it. Of closed loops this measures the largest, because fewer clients may not fill the upgrade.
CapacityGain try_upgrade(const Upgrade& upgrade, const LoadCells& cells, const CurveLine& before) {
  LoadCells upgraded = cells.for_experiment(upgrade.scenario, before.requests_at_capacity);
  const OfferedLoad heaviest =
      std::ranges::find_last_if_not(before.points, &CurvePoint::is_overloaded).front().load;
  return gain_of(upgrade, before,
                 heaviest.clients > 0 ? measure_given_loads(std::move(upgraded), {heaviest})
                                      : search_upgrade(std::move(upgraded), before));
}

// The smallest upgrades come first. Larger ones are tried only if those have gained nothing.
void find_gains(const LoadCells& cells, WorkerPool& pool, CurveLine& line) {
  if (line.heaviest() == nullptr || line.is_violated()) return;
  if (!line.is_saturated && !line.at_limit()->is_overloaded()) return;
  // Given rates only bracket the capacity.
  const CurveLine before = line.is_saturated || line.heaviest()->load.clients > 0
                               ? line
                               : search_capacity(cells.for_experiment(cells.scenario()));
  for (const UpgradeSize size : {UpgradeSize::smallest, UpgradeSize::busiest, UpgradeSize::all}) {
    if (before.capacity == 0 || line.bottleneck() != nullptr) return;
    std::vector<Upgrade> upgrades = upgrades_of(cells.scenario(), *before.heaviest(), size);
    std::optional<Scenario> ordered = without_reordering(cells.scenario());
    if (ordered && size == UpgradeSize::smallest)
      upgrades.push_back({"order", {}, std::move(*ordered)});
    std::vector<CapacityGain> gains(upgrades.size());
    pool.run_all(gains.size(),
                 [&](std::size_t i) { gains[i] = try_upgrade(upgrades[i], cells, before); });
    throw_if_cancelled();
    for (const CapacityGain& gain : gains) {
      if (gain.groups.empty()) {
        line.gain_in_order = gain.percent;
      } else {
        line.gains.push_back(gain);
      }
    }
    rank_gains(line.gains, cells.options().precision);
  }
}

}  // namespace

const CurvePoint* CurveLine::lightest() const {
  const auto found = std::ranges::find_if_not(points, &CurvePoint::is_overloaded);
  return found == points.end() ? nullptr : &*found;
}

const CurvePoint* CurveLine::heaviest() const {
  const CurvePoint* most = nullptr;
  for (const CurvePoint& point : points) {
    if (point.is_overloaded()) continue;
    if (most == nullptr || point.throughput >= most->throughput) most = &point;
  }
  return most;
}

const CurvePoint* CurveLine::at_limit() const {
  const CurvePoint* most = heaviest();
  if (is_saturated) return most;
  const auto beyond = std::ranges::find_if(points, [&](const CurvePoint& point) {
    return point.is_overloaded() && (most == nullptr || &point > most);
  });
  return beyond == points.end() ? most : &*beyond;
}

const CapacityGain* CurveLine::bottleneck() const {
  const auto found = std::ranges::find_if(gains, &CapacityGain::is_bottleneck);
  return found == gains.end() ? nullptr : &*found;
}

bool CurveOptions::bounds_maximum() const {
  return std::ranges::any_of(objectives, [](const Requirement& each) {
    return each.metric.statistic == RequestStatistic::max;
  });
}

std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants,
                                      const CurveOptions& options, Trials& trials,
                                      const CurvePreview& preview) {
  std::vector<CurveLine> lines(variants.size());
  const auto measure_line = [&](std::size_t i) {
    const LoadCells cells(variants[i], options, trials);
    lines[i] = options.loads.empty()
                   ? search_line(cells, [&](const CurveLine& line) { preview(i, line); })
                   : measure_given_loads(cells, options.loads);
    if (options.finds_bottleneck) find_gains(cells, trials.pool(), lines[i]);
    lines[i].own_violation = violation_as_written(variants[i]);
  };
  until_ended([&] { trials.pool().run_all(lines.size(), measure_line); });
  return lines;
}

}  // namespace ballast
