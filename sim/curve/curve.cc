#include "sim/curve/curve.h"

#include <algorithm>
#include <functional>
#include <list>
#include <utility>

#include "sim/curve/line_search.h"
#include "sim/curve/upgrades.h"

namespace ballast {
namespace {

constexpr std::uint64_t single_client_requests = 200;
// The cost of faults is measured with this many requests, or else with this many runs.
constexpr std::uint64_t enough_light_requests = 5'000;
constexpr std::uint64_t max_light_runs = 30;
// At that load, at most one of this many requests fails without the faults.
constexpr std::uint64_t control_requests = 1'000;
constexpr int max_halvings = 8;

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
  const BusyResources& busy = point.busiest_by_group[group];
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
  const auto clearly_keeps_up = [](const CurvePoint& point) {
    return point.keeps_up == Certainty::clearly_true;
  };
  const bool is_clear = (after.capacity_interval && after.capacity_interval->low > 0) ||
                        std::ranges::any_of(after.points, clearly_keeps_up);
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

class CurveMeasurer {
 public:
  CurveMeasurer(const std::vector<Scenario>& variants, const SeedList& seeds,
                const CurveOptions& options, WorkerPool& pool)
      : variants_(variants), seeds_(seeds), options_(options), pool_(pool) {}

  std::vector<CurveLine> measure() {
    const std::size_t count = variants_.size();
    std::vector<LoadRun> single_clients(count);
    pool_.run_all(count,
                  [&](std::size_t i) { single_clients[i] = run_single_client(variants_[i]); });
    for (std::size_t i = 0; i < count; ++i) {
      searches_.emplace_back(variants_[i], seeds_, options_,
                             LightLoad{single_clients[i], cost_of_faults(i, single_clients[i])});
    }
    std::vector<LineSearch*> all;
    for (LineSearch& search : searches_) all.push_back(&search);
    while (run_round(all)) options_.preview(known_lines());
    lines_ = known_lines();
    if (options_.finds_bottleneck) find_gains();
    pool_.run_all(count, [&](std::size_t i) {
      lines_[i].own_violation = violation_as_written(variants_[i]);
    });
    return std::move(lines_);
  }

 private:
  // An upgrade of a line, and the search for its capacity. The search refers to the upgrade.
  struct Experiment {
    std::size_t line = 0;
    Upgrade upgrade;
    std::optional<LineSearch> search = {};
  };

  LoadRun run_once(const Scenario& scenario, OfferedLoad load, std::uint64_t seed,
                   const LoadPlan& plan) const {
    LoadRun run = measure_load(scenario, load, seed, plan);
    options_.progress();
    return run;
  }

  // A fault might block the client, so the run has none.
  LoadRun run_single_client(Scenario scenario) const {
    scenario.faults.clear();
    return run_once(scenario, {.clients = 1}, seeds_[0], {single_client_requests});
  }

  // Returns a load at which the variant fails next to no request without its faults.
  OfferedLoad light_load(Scenario scenario, const LoadRun& single_client) const {
    scenario.faults.clear();
    OfferedLoad load{three_digits(single_client.metrics.requests.throughput.milli() / 2)};
    for (int halvings = 0; halvings < max_halvings && single_client.keep_up(); ++halvings) {
      const LoadRun run = run_once(scenario, load, seeds_[0], {control_requests});
      if (run.failed * control_requests <= run.invoked) break;
      load = {three_digits(load.milli / 2)};
    }
    return load;
  }

  // A light load has few requests, so this takes as many seeds as it needs.
  std::uint64_t cost_of_faults(std::size_t line, const LoadRun& single_client) {
    if (variants_[line].faults.empty()) return 0;
    const OfferedLoad light = light_load(variants_[line], single_client);
    RequestCounts sum;
    std::vector<LoadRun> runs(min_runs_for_interval);
    for (std::uint64_t done = 0; done < max_light_runs && sum.invoked < enough_light_requests;
         done += runs.size()) {
      pool_.run_all(runs.size(), [&](std::size_t i) {
        runs[i] = run_once(variants_[line], light, seeds_[0] + done + i, {});
      });
      for (const LoadRun& run : runs) sum.add(run);
    }
    return sum.unserved() * 200 > sum.invoked ? sum.unserved() * 1'000'000 / sum.invoked : 0;
  }

  // Runs the next round of all these searches at once. Returns false if all have finished.
  bool run_round(const std::vector<LineSearch*>& searches) {
    std::vector<std::pair<LineSearch*, LineSearch::WantedRun>> wanted;
    for (LineSearch* search : searches) {
      for (const LineSearch::WantedRun& each : search->begin_round())
        wanted.emplace_back(search, each);
    }
    std::vector<LoadRun> runs(wanted.size());
    pool_.run_all(runs.size(), [&](std::size_t i) {
      const auto& [search, run] = wanted[i];
      runs[i] = run_once(search->scenario(), run.load, run.seed, run.plan);
    });
    for (std::size_t i = 0; i < runs.size(); ++i)
      wanted[i].first->add(wanted[i].second, std::move(runs[i]));
    for (LineSearch* search : searches) search->end_round();
    return !wanted.empty();
  }

  void finish(const std::vector<LineSearch*>& searches) {
    while (run_round(searches)) continue;
  }

  std::vector<CurveLine> known_lines() const {
    std::vector<CurveLine> lines;
    for (const LineSearch& search : searches_) lines.push_back(search.line());
    return lines;
  }

  // Returns the lines that have reached their limit. Given loads only bracket the capacity, so
  // their search is replaced by one that finds it.
  std::vector<std::size_t> find_limits() {
    std::vector<std::size_t> limited;
    std::vector<LineSearch*> unfinished;
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      const CurveLine& line = lines_[i];
      if (line.heaviest() == nullptr || (line.trouble && line.trouble->violated)) continue;
      if (!line.is_saturated && !line.at_limit()->is_overloaded()) continue;
      limited.push_back(i);
      if (line.is_saturated || line.heaviest()->load.clients > 0) continue;
      searches_[i] = searches_[i].for_capacity();
      unfinished.push_back(&searches_[i]);
    }
    finish(unfinished);
    std::erase_if(limited, [&](std::size_t i) { return searches_[i].line().capacity == 0; });
    return limited;
  }

  // The smallest upgrades come first. Larger ones are tried only for a line that has gained
  // nothing yet.
  void find_gains() {
    std::vector<std::size_t> limited = find_limits();
    for (const UpgradeSize size : {UpgradeSize::smallest, UpgradeSize::busiest, UpgradeSize::all}) {
      std::list<Experiment> experiments;
      for (const std::size_t i : limited) {
        const CurveLine before = searches_[i].line();
        for (Upgrade& each : upgrades_of(variants_[i], *before.heaviest(), size))
          experiments.push_back({i, std::move(each)});
        if (size != UpgradeSize::smallest) continue;
        if (std::optional<Scenario> ordered = without_reordering(variants_[i]))
          experiments.push_back({i, {"order", {}, std::move(*ordered)}});
      }
      run_experiments(experiments);
      std::erase_if(limited, [&](std::size_t i) { return lines_[i].bottleneck() != nullptr; });
    }
  }

  void run_experiments(std::list<Experiment>& experiments) {
    std::vector<LineSearch*> searches;
    for (auto& [line, upgrade, search] : experiments)
      searches.push_back(&search.emplace(searches_[line].for_upgrade(upgrade.scenario)));
    finish(searches);
    for (const auto& [line, upgrade, search] : experiments) {
      const CapacityGain gain = gain_of(upgrade, searches_[line].line(), search->line());
      if (upgrade.groups.empty()) {
        lines_[line].gain_in_order = gain.percent;
      } else {
        lines_[line].gains.push_back(gain);
      }
    }
    for (CurveLine& line : lines_) {
      if (line.bottleneck() == nullptr) rank_gains(line.gains, options_.precision);
    }
  }

  const std::vector<Scenario>& variants_;
  const SeedList& seeds_;
  const CurveOptions& options_;
  WorkerPool& pool_;
  // Each variant has one of each.
  std::vector<LineSearch> searches_;
  std::vector<CurveLine> lines_;
};

}  // namespace

const CurvePoint* CurveLine::lightest() const {
  for (const CurvePoint& point : points) {
    if (!point.is_overloaded()) return &point;
  }
  return nullptr;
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
  const auto is_beyond = [&](const CurvePoint& point) {
    return point.is_overloaded() && (most == nullptr || &point > most);
  };
  const auto beyond = std::find_if(points.begin(), points.end(), is_beyond);
  return beyond == points.end() ? most : &*beyond;
}

const CapacityGain* CurveLine::bottleneck() const {
  const auto found = std::ranges::find_if(gains, &CapacityGain::is_bottleneck);
  return found == gains.end() ? nullptr : &*found;
}

std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants, const SeedList& seeds,
                                      const CurveOptions& options, WorkerPool& pool) {
  return CurveMeasurer(variants, seeds, options, pool).measure();
}

}  // namespace ballast
