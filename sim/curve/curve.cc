#include "sim/curve/curve.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// The loads of a line, in percent of its capacity: dense near the knee, and two in overload.
constexpr std::uint64_t curve_percents[] = {5, 20, 40, 55, 70, 80, 87, 92, 96, 99, 130, 300};
constexpr std::uint64_t least_milli = 1;
constexpr int objective_bisections = 3;
// A resource counts as full from here on, in millionths.
constexpr std::uint64_t full_share = 900'000;

// Rounds to three digits, so that people can type the load again.
std::uint64_t three_digits(std::uint64_t milli) {
  std::uint64_t unit = 1;
  while (milli / unit >= 1000) unit *= 10;
  return std::clamp((milli + unit / 2) / unit * unit, least_milli, OfferedLoad::max_milli);
}

bool meets(const CurvePoint& point, const Requirement& objective) {
  const std::optional<std::uint64_t> value = point.mean(objective.measure.name);
  return value && !point.is_overloaded() && objective.is_met_by(*value);
}

class CurveMeasurer {
 public:
  CurveMeasurer(const std::vector<Scenario>& variants, const SeedList& seeds,
                const CurveOptions& options, Trials& trials)
      : variants_(variants),
        seeds_(seeds),
        options_(options),
        trials_(trials),
        lines_(variants.size()) {
    for (const Scenario& variant : variants) {
      requests_ =
          std::max(requests_, options.requests > 0 ? options.requests : usual_requests(variant));
    }
  }

  std::vector<CurveLine> measure() {
    const bool finds_loads = options_.loads.empty();
    trials_.all(lines_.size(), [&](std::size_t line) {
      lines_[line].own_violation = violation_as_written(variants_[line], trials_.interrupted());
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

  LoadRun run_once(std::size_t line, OfferedLoad load, std::uint64_t seed, std::uint64_t requests,
                   bool checked = false) const {
    LoadRun run =
        measure_load(variants_[line], load, seed, requests, trials_.interrupted(), checked);
    options_.progress();
    return run;
  }

  static std::uint64_t goodput_of(const LoadRun& run) {
    const Figure* throughput = run.measures.find("throughput");
    return throughput == nullptr ? 0 : throughput->value / 1000;
  }

  void note_trouble(std::size_t line, OfferedLoad load, std::uint64_t seed, const LoadRun& run) {
    std::optional<CurveTrouble>& known = lines_[line].trouble;
    if (run.trouble.empty() || (known && known->violated >= run.violated)) return;
    known = {load, seed, run.trouble, run.violated, run.ended};
  }

  // Steps by `factor` percent until the answer changes, and then bisects to `precision` percent.
  Bracket search(std::size_t line, std::uint64_t load, std::uint64_t factor,
                 std::uint64_t precision, std::uint64_t requests) {
    const std::uint64_t lowest = std::max(load / 16, least_milli);
    Bracket known;
    while (!trials_.out_of_time()) {
      const LoadRun run = run_once(line, {load}, seeds_[0], requests);
      note_trouble(line, {load}, seeds_[0], run);
      if (run.keep_up()) {
        known = {load, Ratio{run.invoked - run.unserved(), run.invoked}.of(load), known.high};
      } else {
        known.high = load;
        lines_[line].lightest_failure = run;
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

  // Narrows the capacity down: with a single client, then with short runs, then with full runs.
  void find_capacity(std::size_t line) {
    const OfferedLoad alone{.clients = 1};
    const LoadRun first = run_once(line, alone, seeds_[0], 100);
    note_trouble(line, alone, seeds_[0], first);
    lines_[line].lightest_failure = first;
    if (first.ok == 0) return;
    const Bracket rough = search(line, three_digits(goodput_of(first)), 400, 25, requests_ / 4);
    if (rough.low == 0) return;
    set_capacity(line, search(line, rough.high == 0 ? rough.low : (rough.low + rough.high) / 2, 115,
                              2, requests_));
  }

  void set_capacity(std::size_t line, const Bracket& found) {
    if (found.low == 0) return;
    lines_[line].capacity = std::max(lines_[line].capacity, three_digits(found.goodput));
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
      std::erase_if(line.points, [](const CurvePoint& point) { return point.is_overloaded(); });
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
      const CurvePoint* last = line.within(*options_.objective);
      if (last == nullptr || last == &line.points.back() || last[1].is_overloaded()) continue;
      const std::uint64_t middle = three_digits((last->load.milli + last[1].load.milli) / 2);
      if (last->load.milli < middle && middle < last[1].load.milli) wanted.push_back({i, {middle}});
    }
    return wanted;
  }

  void add_points(const std::vector<Wanted>& wanted) {
    const std::size_t seeds = seeds_.size();
    std::vector<LoadRun> runs(wanted.size() * seeds);
    trials_.all(runs.size(), [&](std::size_t i) {
      const auto& [line, load] = wanted[i / seeds];
      // An overloaded run lasts as long as one at the capacity, so that its queues fill.
      const std::uint64_t capacity = lines_[line].capacity;
      const std::uint64_t more = capacity == 0 ? 0 : requests_ * load.milli / capacity;
      runs[i] =
          run_once(line, load, seeds_[i % seeds], std::max(requests_, more), /*checked=*/true);
    });
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      const auto& [line, load] = wanted[i];
      CurvePoint point;
      point.load = load;
      std::uint64_t complete = 0;
      for (std::size_t s = 0; s < seeds; ++s) {
        note_trouble(line, load, seeds_[s], runs[i * seeds + s]);
        add_run(point, runs[i * seeds + s]);
        complete += runs[i * seeds + s].trouble.empty();
      }
      if (complete == 0) continue;
      for (Busiest& most : point.busiest) most.share /= complete;
      std::vector<CurvePoint>& points = lines_[line].points;
      const auto is_later = [&](const CurvePoint& other) { return point.load < other.load; };
      points.insert(std::find_if(points.begin(), points.end(), is_later), std::move(point));
    }
  }

  static void add_run(CurvePoint& point, const LoadRun& run) {
    point.add(run);
    for (const Figure& figure : run.measures.all())
      point.measures[figure.info.name].add(figure.value);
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
    const std::optional<Resource> limit = line.bottleneck();
    line.is_saturated = limit && most->load.clients > 0 &&
                        most->busiest[static_cast<std::size_t>(*limit)].share >= full_share;
  }

  const std::vector<Scenario>& variants_;
  const SeedList& seeds_;
  const CurveOptions& options_;
  Trials& trials_;
  std::uint64_t requests_ = 0;  // the same for all lines
  std::vector<CurveLine> lines_;
};

}  // namespace

std::optional<std::uint64_t> CurvePoint::mean(std::string_view measure) const {
  const auto found = measures.find(measure);
  if (found == measures.end() || found->second.runs() == 0) return std::nullopt;
  return found->second.sum() / found->second.runs();
}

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
    if (most == nullptr || point.throughput() >= most->throughput()) most = &point;
  }
  return most;
}

const CurvePoint* CurveLine::within(const Requirement& objective) const {
  const CurvePoint* last = nullptr;
  for (const CurvePoint& point : points) {
    if (!meets(point, objective)) break;
    last = &point;
  }
  return last;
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

// A processor is busy long before it is the limit, because batches grow with the load. So another
// resource that is full comes first.
std::optional<Resource> CurveLine::bottleneck() const {
  const CurvePoint* point = at_limit();
  if (point == nullptr) return std::nullopt;
  const auto less_busy = [](const Busiest& a, const Busiest& b) { return a.share < b.share; };
  const auto& all = point->busiest;
  static_assert(Resource::cpu == Resource{});
  auto most = std::max_element(all.begin() + 1, all.end(), less_busy);
  if (most->share < full_share && most->share < all.front().share) most = all.begin();
  if (!most->node) return std::nullopt;
  return static_cast<Resource>(most - all.begin());
}

std::vector<CurveLine> measure_curves(const std::vector<Scenario>& variants, const SeedList& seeds,
                                      const CurveOptions& options, Trials& trials) {
  return CurveMeasurer(variants, seeds, options, trials).measure();
}

}  // namespace ballast
