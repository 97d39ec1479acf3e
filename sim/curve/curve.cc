#include "sim/curve/curve.h"

#include <algorithm>
#include <utility>

#include "sim/curve/upgrades.h"

namespace ballast {
namespace {

// The loads of a line, in percent of its capacity: dense near the knee, and two in overload.
constexpr std::uint64_t curve_percents[] = {5, 25, 50, 70, 82, 90, 95, 99, 130, 300};
constexpr std::uint64_t least_milli = 1;
constexpr int objective_bisections = 4;
// A resource counts as full from here on, in millionths.
constexpr std::uint64_t full_share = 900'000;

// Ten runs fill the groups from which an interval is taken; see over_runs.h. The interval of a
// capacity uses no more seeds than that, because the resolution of its search then dominates it.
constexpr std::uint64_t seeds_for_interval = 10;
// A confirmation measures this many times the requests of a point, which narrows its interval.
constexpr std::uint64_t confirming_window_factor = 2;
// The search for a confirmed load ends once it is this close to a load that was not, in percent.
constexpr std::uint64_t confirming_precision = 5;

// Returns the value of the last of three digits.
std::uint64_t third_digit_of(std::uint64_t milli) {
  std::uint64_t unit = 1;
  while (milli / unit >= 1000) unit *= 10;
  return unit;
}

// Rounds to three digits, so that people can type the load again.
std::uint64_t three_digits(std::uint64_t milli) {
  const std::uint64_t unit = third_digit_of(milli);
  return std::clamp((milli + unit / 2) / unit * unit, least_milli, OfferedLoad::max_milli);
}

class CurveMeasurer {
 public:
  CurveMeasurer(const std::vector<Scenario>& variants, const SeedList& seeds,
                const CurveOptions& options, WorkerPool& pool)
      : variants_(variants),
        seeds_(seeds),
        options_(options),
        pool_(pool),
        lines_(variants.size()),
        own_capacities_(variants.size()) {
    for (const Scenario& variant : variants) {
      requests_ =
          std::max(requests_, options.requests > 0 ? options.requests : usual_requests(variant));
    }
  }

  std::vector<CurveLine> measure() {
    const bool finds_loads = options_.loads.empty();
    pool_.run_all(lines_.size(), [&](std::size_t line) {
      lines_[line].own_violation = violation_as_written(variants_[line]);
      if (!variants_[line].faults.empty()) find_cost_of_faults(line);
      if (finds_loads) find_capacity(line);
    });
    std::vector<Wanted> wanted;
    for (std::size_t line = 0; line < lines_.size(); ++line) {
      for (const OfferedLoad load : finds_loads ? loads_of(lines_[line]) : options_.loads) {
        wanted.push_back({line, load});
      }
    }
    add_points(wanted);
    if (finds_loads) add_points(beyond_capacity());
    for (int i = 0; finds_loads && options_.objective && i < objective_bisections; ++i) {
      add_points(next_to_objective());
    }
    for (CurveLine& line : lines_) settle_capacity(line);
    if (seeds_.size() > 1) find_capacity_intervals();
    for (std::size_t line = 0; options_.objective && line < lines_.size(); ++line) {
      if (lines_[line].within(options_) == nullptr) continue;
      finds_loads ? confirm_found_load(line) : confirm_given_load(line);
    }
    if (options_.finds_bottleneck) find_gains();
    return std::move(lines_);
  }

 private:
  struct Wanted {
    std::size_t line = 0;
    OfferedLoad load;
  };
  // A load that is sustained, with its goodput, and one that is not. Either may be unknown, as 0.
  struct Bracket {
    std::uint64_t low = 0;
    std::uint64_t goodput = 0;
    std::uint64_t high = 0;
  };

  LoadRun run_once(const Scenario& scenario, OfferedLoad load, std::uint64_t seed,
                   std::uint64_t requests, LoadPurpose purpose = LoadPurpose::metrics) const {
    LoadRun run = measure_load(scenario, load, seed, requests, purpose);
    options_.progress();
    return run;
  }

  static std::uint64_t goodput_of(const LoadRun& run) {
    return run.metrics.requests.throughput.milli();
  }

  void note_trouble(std::size_t line, OfferedLoad load, std::uint64_t seed, const LoadRun& run) {
    std::optional<CurveTrouble>& known = lines_[line].trouble;
    if (run.trouble.empty() || (known && known->violated >= run.violated)) return;
    known = {load, seed, run.trouble, run.violated, run.ended};
  }

  // Steps by `factor` percent until the answer changes, and then bisects to `precision` percent.
  // With an `upgraded` scenario, the line stays as it is, and `known` is where the search starts.
  Bracket search(std::size_t line, std::uint64_t load, std::uint64_t factor,
                 std::uint64_t precision, std::uint64_t requests,
                 const Scenario* upgraded = nullptr, Bracket known = {0, 0, 0},
                 std::uint64_t seed_index = 0) {
    const std::uint64_t lowest = std::max(load / 16, least_milli);
    for (;;) {
      const LoadRun run = run_once(upgraded ? *upgraded : variants_[line], {load},
                                   seeds_[seed_index], requests, LoadPurpose::search);
      if (!upgraded) note_trouble(line, {load}, seeds_[0], run);
      if (run.keep_up(lines_[line].cost_of_faults)) {
        known = {load, Ratio{run.invoked - run.unserved(), run.invoked}.of(load), known.high};
      } else {
        known.high = load;
        if (!upgraded) lines_[line].lightest_failure = run;
      }
      if (known.high == 0) {
        if (load == OfferedLoad::max_milli) break;
        load = std::min(load * factor / 100 + 1, OfferedLoad::max_milli);
      } else if (known.low == 0) {
        load = load * 100 / factor;
        if (load < lowest) break;
      } else {
        if ((known.high - known.low - 1) * 100 <= known.low * precision) break;
        load = known.low + (known.high - known.low) / 2;
      }
    }
    return known;
  }

  // A single client finds a light load. A fault might block that client, so the run has none.
  LoadRun run_alone(std::size_t line) {
    Scenario fault_free = variants_[line];
    fault_free.faults.clear();
    const OfferedLoad alone{.clients = 1};
    const LoadRun run = run_once(fault_free, alone, seeds_[0], 100);
    note_trouble(line, alone, seeds_[0], run);
    return run;
  }

  // A light load has few requests, so this takes as many seeds as it needs.
  void find_cost_of_faults(std::size_t line) {
    const OfferedLoad light{three_digits(goodput_of(run_alone(line)) / 2)};
    RequestCounts sum;
    for (std::uint64_t i = 0; i < 30 && (i < 3 || sum.invoked < 5'000); ++i)
      sum.add(run_once(variants_[line], light, seeds_[0] + i, requests_));
    if (sum.unserved() * 200 > sum.invoked)
      lines_[line].cost_of_faults = sum.unserved() * 1'000'000 / sum.invoked;
  }

  // Narrows the capacity down: with a single client, then with short runs, then with full runs.
  void find_capacity(std::size_t line) {
    const LoadRun first = run_alone(line);
    lines_[line].lightest_failure = first;
    if (first.ok == 0) return;
    const Bracket rough = search(line, three_digits(goodput_of(first)), 400, 25, requests_ / 4);
    if (rough.low == 0) return;
    set_capacity(line, search(line, rough.high == 0 ? rough.low : (rough.low + rough.high) / 2, 115,
                              2, requests_));
  }

  // The load without the part that only added to the backlog. Faults cost their share at any load.
  std::uint64_t highest_load(std::size_t line, const Bracket& found) const {
    return std::min(found.low, found.goodput + found.low * lines_[line].cost_of_faults / 1'000'000);
  }

  void set_capacity(std::size_t line, const Bracket& found) {
    if (found.low == 0) return;
    lines_[line].capacity =
        std::max(lines_[line].capacity, three_digits(highest_load(line, found)));
    lines_[line].is_saturated = found.high > 0;
  }

  static std::vector<OfferedLoad> loads_of(const CurveLine& line) {
    std::vector<OfferedLoad> loads;
    for (const std::uint64_t percent : curve_percents) {
      if (line.capacity == 0 || (percent > 100 && !line.is_saturated)) break;
      const OfferedLoad load{three_digits(line.capacity * percent / 100)};
      if (loads.empty() || loads.back() != load) loads.push_back(load);
    }
    return loads;
  }

  // A slow transient can make the search stop early. If a line keeps up with the first load beyond
  // its capacity, this searches on from there with longer runs.
  std::vector<Wanted> beyond_capacity() {
    std::vector<Wanted> wanted;
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      CurveLine& line = lines_[i];
      const std::uint64_t sustained = line.heaviest() == nullptr ? 0 : line.heaviest()->load.milli;
      if (sustained <= line.capacity) continue;
      line.capacity = sustained;
      set_capacity(i, search(i, sustained, 115, 2, 2 * requests_));
      std::erase_if(line.points, [](const CurvePoint& point) { return point.is_overloaded; });
      for (const OfferedLoad load : loads_of(line)) {
        if (load.milli > sustained) wanted.push_back({i, load});
      }
    }
    return wanted;
  }

  std::vector<Wanted> next_to_objective() const {
    std::vector<Wanted> wanted;
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      const CurveLine& line = lines_[i];
      const CurvePoint* last = line.within(options_);
      if (last == nullptr || last == &line.points.back() || last[1].is_overloaded) continue;
      const std::uint64_t middle = three_digits((last->load.milli + last[1].load.milli) / 2);
      if (last->load.milli < middle && middle < last[1].load.milli) wanted.push_back({i, {middle}});
    }
    return wanted;
  }

  void add_points(const std::vector<Wanted>& wanted) {
    const std::size_t seeds = seeds_.size();
    std::vector<LoadRun> runs(wanted.size() * seeds);
    pool_.run_all(runs.size(), [&](std::size_t i) {
      const auto& [line, load] = wanted[i / seeds];
      // An overloaded run lasts as long as one at the capacity, so that its queues fill.
      const std::uint64_t capacity = lines_[line].capacity;
      const std::uint64_t more = capacity == 0 ? 0 : requests_ * load.milli / capacity;
      runs[i] = run_once(variants_[line], load, seeds_[i % seeds], std::max(requests_, more),
                         LoadPurpose::checked_metrics);
    });
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const auto& [line, load] = wanted[i];
      std::optional<CurvePoint> point =
          point_of(line, load, seeds_, std::span(runs).subspan(i * seeds, seeds));
      if (!point) continue;
      std::vector<CurvePoint>& points = lines_[line].points;
      const auto is_later = [&](const CurvePoint& other) { return point->load < other.load; };
      points.insert(std::find_if(points.begin(), points.end(), is_later), std::move(*point));
    }
  }

  // Sums up a run for each of the seeds. Returns nothing if none of them has completed its window.
  std::optional<CurvePoint> point_of(std::size_t line, OfferedLoad load, const SeedList& seeds,
                                     std::span<const LoadRun> runs) {
    CurvePoint point;
    point.load = load;
    std::uint64_t complete = 0;
    for (std::size_t s = 0; s < runs.size(); ++s) {
      note_trouble(line, load, seeds[s], runs[s]);
      add_run(point, runs[s], s);
      complete += runs[s].trouble.empty();
    }
    if (complete == 0) return std::nullopt;
    point.is_overloaded = !point.keep_up(lines_[line].cost_of_faults);
    for (BusiestNode& most : point.busiest) most.share /= complete;
    return point;
  }

  // The whole 95 % interval must meet the objective. If the runs give no whole interval, as for
  // the maximum, a rare percentile or a metric that does not vary, each of them must.
  bool clearly_meets_objective(const CurvePoint& point) const {
    const Requirement& objective = *options_.objective;
    if (point.is_overloaded || point.unfinished) return false;
    const MetricEstimate estimate =
        point.totals.estimate(options_.metrics, index_of(options_.metrics, objective.metric.name));
    if (!estimate.low || !estimate.high) return !point.has_run_beyond_objective;
    const auto meets_objective = [&](WideSigned fine) {
      return objective.is_met_by(static_cast<std::uint64_t>(fine >> fine_bits));
    };
    return meets_objective(*estimate.low) && meets_objective(*estimate.high);
  }

  // Runs the load with fresh seeds, and keeps the result if it clearly meets the objective.
  bool confirm(std::size_t line, OfferedLoad load) {
    const SeedList seeds = confirming_seeds(seeds_);
    // Some metrics, such as lost_writes, come from the checks.
    const LoadPurpose purpose = options_.objective->metric.is_pooled()
                                    ? LoadPurpose::metrics
                                    : LoadPurpose::checked_metrics;
    std::vector<LoadRun> runs(seeds.size());
    pool_.run_all(runs.size(), [&](std::size_t i) {
      runs[i] =
          run_once(variants_[line], load, seeds[i], confirming_window_factor * requests_, purpose);
    });
    std::optional<CurvePoint> point = point_of(line, load, seeds, runs);
    if (!point || !clearly_meets_objective(*point)) return false;
    lines_[line].confirmed = std::move(point);
    return true;
  }

  // Tries the user's loads, from the last one that met the objective downwards.
  void confirm_given_load(std::size_t line) {
    const std::vector<CurvePoint>& points = lines_[line].points;
    auto count = static_cast<std::size_t>(lines_[line].within(options_) - points.data()) + 1;
    while (count > 0 && !confirm(line, points[count - 1].load)) --count;
  }

  // Lowers the load in doubling steps until it is confirmed, and then bisects the last step.
  void confirm_found_load(std::size_t line) {
    const std::uint64_t lightest = round_rate_down(lines_[line].points.front().load.milli);
    std::uint64_t low = lines_[line].within(options_)->load.milli;
    // Without failures, a short run may keep up with a little more than the capacity.
    if (lines_[line].is_saturated && lines_[line].cost_of_faults == 0)
      low = std::min(low, lines_[line].capacity);
    low = round_rate_down(low);
    std::uint64_t high = low;
    for (std::uint64_t percent = 2; !confirm(line, {low}); percent *= 2) {
      if (low <= lightest) return;
      high = low;
      low = std::max(round_rate_down(low * (100 - std::min<std::uint64_t>(percent, 50)) / 100),
                     lightest);
    }
    while ((high - low) * 100 > low * confirming_precision) {
      const std::uint64_t middle = round_rate_down((low + high) / 2);
      if (middle <= low) break;
      (confirm(line, {middle}) ? low : high) = middle;
    }
  }

  void add_run(CurvePoint& point, const LoadRun& run, std::uint64_t place) const {
    point.add(run);
    if (const std::optional<Requirement>& objective = options_.objective) {
      const MetricValue value = run.metrics.value(objective->metric);
      const bool is_met = objective->status_for(value) == BoundStatus::met;
      if (value.kind == MetricValue::Kind::at_least && !is_met) point.unfinished = value;
      point.has_run_beyond_objective |= !is_met;
    }
    point.totals.add(options_.metrics, run.metrics, place);
    for (std::size_t r = 0; r < resource_count; ++r) {
      const std::uint64_t sum = point.busiest[r].share + run.busiest[r].share;
      if (!point.busiest[r].node) point.busiest[r] = run.busiest[r];
      point.busiest[r].share = sum;
    }
  }

  // The search used one seed, so the points have the last word. With given loads, the capacity is
  // known only if a closed loop fills a resource.
  void settle_capacity(CurveLine& line) const {
    const CurvePoint* most = line.heaviest();
    line.capacity = most == nullptr ? 0 : three_digits(most->throughput());
    if (most == nullptr || options_.loads.empty()) return;
    line.is_saturated =
        most->load.clients > 0 &&
        std::ranges::max(most->busiest, {}, &BusiestNode::share).share >= full_share;
  }

  // The capacity of a line, or of one of its upgrades, with one seed. An upgrade starts just above
  // the line's `own` capacity, so one run shows that it adds nothing. A closed loop keeps its
  // clients.
  Bracket capacity_of(std::size_t line, const Scenario& scenario, const Bracket* own,
                      std::uint64_t seed_index = 0) {
    const OfferedLoad load = lines_[line].heaviest()->load;
    if (load.clients > 0)
      return {0, goodput_of(run_once(scenario, load, seeds_[seed_index], requests_)), 0};
    if (own == nullptr)
      return search(line, load.milli, options_.loads.empty() ? 104 : 200, 2, requests_, &scenario,
                    {0, 0, 0}, seed_index);
    constexpr std::uint64_t step = CapacityGain::least_percent;
    const std::uint64_t first = std::min(own->low * (100 + step) / 100 + 1, OfferedLoad::max_milli);
    return search(line, first, 200, step, requests_, &scenario, {own->low, own->goodput, 0});
  }

  // The search of each seed ends with a goodput that it has sustained, and a load that it has not.
  // The interval reaches from below the mean of the former to above the mean of the latter, so it
  // covers both the variation between seeds and the resolution of the search.
  void set_capacity_interval(CurveLine& line, std::span<const Bracket> by_seed) const {
    const bool is_closed = line.heaviest()->load.clients > 0;
    std::vector<std::int64_t> sustained, too_much;
    for (const Bracket& each : by_seed) {
      if (!is_closed && each.high == 0) return;
      const std::uint64_t served = each.high - each.high * line.cost_of_faults / 1'000'000;
      sustained.push_back(static_cast<std::int64_t>(each.goodput));
      too_much.push_back(static_cast<std::int64_t>(is_closed ? each.goodput : served));
    }
    const Estimate below = estimate(sustained, {95, 100});
    const Estimate above = estimate(too_much, {95, 100});
    const auto lowest = static_cast<std::uint64_t>(below.mean);
    const std::uint64_t low = std::min(lowest - std::min(lowest, below.half_width), line.capacity);
    const std::uint64_t high =
        std::max(static_cast<std::uint64_t>(above.mean) + above.half_width, line.capacity);
    const std::uint64_t low_unit = third_digit_of(low), high_unit = third_digit_of(high);
    line.capacity_interval = {low / low_unit * low_unit,
                              (high + high_unit - 1) / high_unit * high_unit};
  }

  void find_capacity_intervals() {
    const std::size_t seeds = std::min(seeds_.size(), seeds_for_interval);
    const auto has_capacity = [](const CurveLine& line) {
      return line.is_saturated && line.heaviest() != nullptr;
    };
    std::vector<Bracket> found(lines_.size() * seeds);
    pool_.run_all(found.size(), [&](std::size_t i) {
      const std::size_t line = i / seeds;
      if (has_capacity(lines_[line]))
        found[i] = capacity_of(line, variants_[line], nullptr, i % seeds);
    });
    for (std::size_t line = 0; line < lines_.size(); ++line) {
      if (!has_capacity(lines_[line])) continue;
      own_capacities_[line] = found[line * seeds];
      set_capacity_interval(lines_[line], std::span(found).subspan(line * seeds, seeds));
    }
  }

  void find_gains() {
    std::vector<std::size_t> limited;
    std::vector<std::pair<std::size_t, Upgrade>> upgrades;  // with their lines
    for (std::size_t i = 0; i < lines_.size(); ++i) {
      const CurveLine& line = lines_[i];
      if (line.heaviest() == nullptr || !(line.is_saturated || line.at_limit()->is_overloaded))
        continue;
      limited.push_back(i);
      for (Upgrade& each : upgrades_of(variants_[i])) upgrades.emplace_back(i, std::move(each));
      if (std::optional<Scenario> ordered = without_reordering(variants_[i]))
        upgrades.emplace_back(i, Upgrade{"order", {}, std::move(*ordered)});
    }
    std::vector<Bracket> before(lines_.size());
    pool_.run_all(limited.size(), [&](std::size_t i) {
      const std::size_t line = limited[i];
      before[line] = own_capacities_[line] ? *own_capacities_[line]
                                           : capacity_of(line, variants_[line], nullptr);
    });
    std::erase_if(upgrades, [&](const auto& each) { return before[each.first].goodput == 0; });
    std::vector<std::uint64_t> percents(upgrades.size());
    pool_.run_all(upgrades.size(), [&](std::size_t i) {
      const auto& [line, upgrade] = upgrades[i];
      percents[i] =
          capacity_of(line, upgrade.scenario, &before[line]).goodput * 100 / before[line].goodput;
    });
    for (std::size_t i = 0; i < upgrades.size(); ++i) {
      const auto& [line, upgrade] = upgrades[i];
      const std::uint64_t gain =
          percents[i] < 100 + CapacityGain::least_percent ? 0 : percents[i] - 100;
      if (upgrade.groups.empty()) {
        lines_[line].gain_in_order = gain;
      } else {
        lines_[line].gains.push_back({upgrade.what, upgrade.groups, gain});
      }
    }
    for (CurveLine& line : lines_)
      std::ranges::stable_sort(line.gains, std::greater{}, &CapacityGain::percent);
  }

  const std::vector<Scenario>& variants_;
  const SeedList& seeds_;
  const CurveOptions& options_;
  WorkerPool& pool_;
  std::uint64_t requests_ = 0;  // the same for all lines
  std::vector<CurveLine> lines_;
  // Holds the capacity of each line with the first seed, once a search has found it.
  std::vector<std::optional<Bracket>> own_capacities_;
};

}  // namespace

std::optional<std::uint64_t> CurvePoint::value(std::span<const Metric> metrics,
                                               std::string_view name) const {
  return totals.value(metrics, index_of(metrics, name));
}

const CurvePoint* CurveLine::lightest() const {
  for (const CurvePoint& point : points) {
    if (!point.is_overloaded) return &point;
  }
  return nullptr;
}

const CurvePoint* CurveLine::heaviest() const {
  const CurvePoint* most = nullptr;
  for (const CurvePoint& point : points) {
    if (point.is_overloaded) continue;
    if (most == nullptr || point.throughput() >= most->throughput()) most = &point;
  }
  return most;
}

const CurvePoint* CurveLine::within(const CurveOptions& options) const {
  const CurvePoint* last = nullptr;
  for (const CurvePoint& point : points) {
    const auto value = point.value(options.metrics, options.objective->metric.name);
    const bool is_met =
        value && !point.is_overloaded && !point.unfinished && options.objective->is_met_by(*value);
    if (!is_met && last != nullptr) break;
    if (is_met) last = &point;
  }
  return last;
}

const CurvePoint* CurveLine::at_limit() const {
  const CurvePoint* most = heaviest();
  if (is_saturated) return most;
  const auto is_beyond = [&](const CurvePoint& point) {
    return point.is_overloaded && (most == nullptr || &point > most);
  };
  const auto beyond = std::find_if(points.begin(), points.end(), is_beyond);
  return beyond == points.end() ? most : &*beyond;
}

const CapacityGain* CurveLine::bottleneck() const {
  if (gains.empty() || gains.front().percent < 10) return nullptr;
  return &*std::ranges::min_element(gains, {}, [&](const CapacityGain& gain) {
    return std::pair(gain.percent * 10 < gains.front().percent * 8, gain.groups.size());
  });
}

SeedList confirming_seeds(const SeedList& seeds) {
  return seeds.fresh(std::max(seeds.size(), seeds_for_interval));
}

std::uint64_t round_rate_down(std::uint64_t milli) {
  std::uint64_t unit = 1;
  while (milli / unit >= 100) unit *= 10;
  if (milli / unit < 30 && unit > 1) unit /= 2;
  return milli / unit * unit;
}

std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants, const SeedList& seeds,
                                      const CurveOptions& options, WorkerPool& pool) {
  return CurveMeasurer(variants, seeds, options, pool).measure();
}

}  // namespace ballast
