#include "sim/curve/line_search.h"

#include <algorithm>
#include <utility>

namespace ballast {
namespace {

// The picture has points near these percents of the capacity, and in overload.
constexpr std::uint64_t light_percents[] = {5, 25, 50, 65, 80};
constexpr std::uint64_t overload_percents[] = {130, 300};
// From this percent of the capacity on, the search has kept just those loads whose runs happened to
// stay calm. So their latencies are only lower limits, and longer runs would not sharpen them.
constexpr std::uint64_t lucky_percent = 90;
// A guess is trusted up to this factor beyond a load that was measured.
constexpr std::uint64_t max_guess_factor = 16;
// At the lightest load, the gap between requests is this many times their latency.
constexpr std::uint64_t max_idle_factor = 1000;

using Ladder = std::vector<OfferedLoad>;

Ladder ladder_from(OfferedLoad least, Ratio precision) {
  Ladder ladder{least};
  for (std::uint64_t exact = millionths; ladder.back().milli < OfferedLoad::max_milli;
       exact += precision.of(2 * exact) / Boundary::interval_rungs) {
    const OfferedLoad load{three_digits(exact / millionths)};
    if (load > ladder.back()) ladder.push_back(load);
  }
  return ladder;
}

// The utilisation law: the busiest resource is full at this throughput. It is 0 if none was busy.
// A system that batches can do much more, and one with a limit on its window much less.
std::uint64_t guess_capacity(const CurvePoint& point) {
  std::uint64_t share = 0;
  for (std::size_t g = 0; g < point.busiest_by_group.size(); ++g)
    share = std::max(share, point.utilisation(g));
  return share == 0 ? 0 : point.throughput * millionths / share;
}

// Returns how many requests the servers got for a million of the clients.
std::uint64_t amplification(const RunRow& run) {
  return run.load.arrivals_at_servers * millionths / std::max<std::uint64_t>(run.load.invoked, 1);
}

// The search for the last load of the ladder at which a claim is true.
class LoadBoundary : public Boundary {
 public:
  OfferedLoad load_at(Rung rung) const {
    return ladder_[static_cast<std::size_t>(std::clamp<Rung>(rung, 0, std::ssize(ladder_) - 1))];
  }
  Rung rung_of(std::uint64_t milli) const {
    return std::ranges::lower_bound(ladder_, OfferedLoad{milli}) - ladder_.begin();
  }
  const LoadCells::Measured& at(Rung rung) const { return cells_.at(load_at(rung)); }

 protected:
  LoadBoundary(LoadCells& cells, const Ladder& ladder, Certainty CurvePoint::* claim, Effort effort,
               Rung unclear_rungs)
      : Boundary(std::ssize(ladder) - 1, effort, unclear_rungs),
        cells_(cells),
        ladder_(ladder),
        claim_(claim) {}

  RungAnswers answers() const override {
    RungAnswers all;
    for (const auto& [load, each] : cells_.measured())
      all[rung_of(load.milli)] = {each.point.*claim_, each.effort};
    return all;
  }

  bool want(const std::vector<Rung>& rungs, Effort effort) override {
    std::vector<OfferedLoad> loads;
    for (const Rung rung : rungs) loads.push_back(load_at(rung));
    return cells_.want(loads, effort);
  }

  // A short queue may refuse 1 % of the requests at a load of 1 %. So while no load is good, this
  // goes down to the one at which requests hardly ever meet. It gives up sooner if even the
  // requests of a single client, which never meet, are not good.
  bool look_lower() {
    const std::uint64_t lower = cells_.measured().begin()->first.milli / 4;
    return lower * (has_hope() ? max_idle_factor : max_guess_factor) >= cells_.single_rate() &&
           want({rung_of(lower)}, LoadCells::few_runs);
  }
  bool has_hope() const {
    return is_likely(cells_.single_client().*claim_) && cells_.scenario().faults.empty();
  }
  // Without a true load, the lightest one decides.
  const LoadCells::Measured& inner(const Bracket& known) const {
    return at(known.last_true ? *known.last_true : *known.first_false);
  }

  LoadCells& cells_;

 private:
  const Ladder& ladder_;
  Certainty CurvePoint::* claim_;
};

// --- The capacity --------------------------------------------------------------------------------

// Its interval may be a rung wider than that of an objective, because the answer lies in the
// middle.
class CapacitySearch : public LoadBoundary {
 public:
  CapacitySearch(LoadCells& cells, const Ladder& ladder)
      : LoadBoundary(cells, ladder, &CurvePoint::keeps_up, LoadCells::one_run, interval_rungs) {}

  // Returns false if there is nothing to search for.
  bool begin() {
    const CurvePoint& single = cells_.single_client();
    const std::uint64_t most = single.throughput * max_guess_factor, guess = guess_capacity(single);
    return single.ok > 0 &&
           want({rung_of((guess == 0 ? most : std::min(guess, most)) / 2)}, LoadCells::few_runs);
  }

  // Retries can keep a system overloaded at a load that it has carried for a long time (Bronson et
  // al., "Metastable failures in distributed systems", HotOS 2021). Such a collapse begins by
  // chance, so only the longest runs find it. Its sign is a run just beyond the boundary that falls
  // behind, and in which the servers got a tenth more requests for each one of the clients.
  bool has_collapsed(const Bracket& known) const {
    if (!known.has_both_sides()) return false;
    const std::uint64_t usual = amplification(*at(*known.last_true).cell.rows.front());
    return std::ranges::any_of(at(*known.first_false).cell.rows, [&](const RunRow* run) {
      return !counts_of(*run).keep_up(cells_.cost_of_faults()) &&
             amplification(*run) > usual + usual / 10;
    });
  }

  CurveLine line() const {
    const Bracket known = bracket();
    CurveLine line = cells_.line_of(points(known));
    if (line.capacity == 0) return line;
    // A load whose runs have not completed their window may be no overload.
    if (known.first_false && at(*known.first_false).point.invoked == 0) return line;
    line.is_saturated = known.first_false.has_value();
    line.imprecision.of_capacity = is_imprecise();
    line.has_sharp_capacity = !is_imprecise() && cells_.runs_for(effort()) == min_steady_runs;
    if (has_collapsed(known)) line.requests_without_collapse = at(*known.last_true).point.invoked;
    if (!known.clearly_false) return line;
    const LoadInterval exact{known.clearly_true ? at(*known.clearly_true).point.throughput : 0,
                             line.successes_at(load_at(*known.clearly_false))};
    line.capacity_interval = interval_around(line.capacity, exact, cells_.options().precision);
    return line;
  }

 protected:
  bool explore(const Bracket& known) override {
    if (!known.last_true) return look_lower();
    return known.first_false ? guess_within(known) : look_higher(*known.last_true);
  }
  Effort least_effort(Rung rung) const override { return cells_.least_effort(load_at(rung)); }
  bool can_grow() const override { return true; }

  // Near the capacity, timeouts come in rare bursts: behind one huge job, or in a collapse. Only
  // long runs see enough of those. Admission control refuses far more evenly.
  bool should_grow(const Bracket& known) const override {
    const CurvePoint& outer = known.first_false ? at(*known.first_false).point : inner(known).point;
    const bool has_rare_bursts = outer.failed > 0 && outer.refused == 0;
    return (is_imprecise() || has_collapsed(known)) &&
           cells_.may_grow(inner(known),
                           has_rare_bursts ? LoadCells::Budget::large : LoadCells::Budget::usual);
  }

 private:
  // Goes up while the system keeps up with all loads.
  bool look_higher(Rung top) {
    const std::uint64_t load = load_at(top).milli, most = load * max_guess_factor / 2;
    const std::uint64_t guess = guess_capacity(at(top).point);
    if (guess == 0 || guess > most) return want({rung_of(most)}, LoadCells::one_run);
    // A resource that is nearly full may be one that batches. Small steps would then take long.
    if (guess * 3 < load * 4)
      return want({top + interval_rungs, rung_of(2 * load)}, LoadCells::one_run);
    return want({rung_of(guess) - 2, rung_of(guess) + 1}, LoadCells::one_run);
  }

  bool guess_within(const Bracket& known) {
    const Rung low = *known.last_true, high = *known.first_false;
    if (high - low <= interval_rungs) return false;
    if (effort() > LoadCells::one_run) {
      // Further runs have overturned the answer at one end, so the boundary lies just beyond it.
      const Rung rungs = std::max<Rung>((high - low) / 8, 2);
      return at(low).effort != at(high).effort &&
             want({at(low).effort < at(high).effort ? high - rungs : low + rungs}, effort());
    }
    // An overloaded system works as fast as it can, at least until its requests time out.
    for (const std::uint64_t guess : {at(high).point.throughput, guess_capacity(at(low).point)}) {
      const Rung below = rung_of(guess) - 2, above = rung_of(guess) + 1;
      if (low + interval_rungs < above && below < high - 1)
        return want({below, std::min(above, high)}, LoadCells::one_run);
    }
    return false;
  }

  // Beyond the boundary, most runs have given up, and the others were lucky.
  std::vector<CurvePoint> points(const Bracket& known) const {
    std::vector<CurvePoint> shown;
    for (const auto& [load, each] : cells_.measured()) {
      const Rung rung = rung_of(load.milli);
      const bool is_overloaded = each.point.is_overloaded();
      const bool is_beyond = known.clearly_false && rung > *known.clearly_false;
      const bool is_guess =
          each.effort == LoadCells::one_run && is_overloaded && rung != known.first_false;
      if (!is_guess && (!is_beyond || (is_overloaded && each.is_lasting_overload())))
        shown.push_back(each.point);
    }
    return shown;
  }
};

// Three runs give a clear answer only if their mean lies 2.92 standard errors from the limit, which
// is 1.69 standard deviations of one run. So if three were enough for the original system, a single
// run at an end of its interval errs with a probability below 5 %. The upgraded system is taken to
// vary as little. Near the least gain, one lucky run would name a false bottleneck, so more decide.
class UpgradeSearch final : public CapacitySearch {
 public:
  UpgradeSearch(LoadCells& cells, const Ladder& ladder, const CurveLine& original)
      : CapacitySearch(cells, ladder), original_(original) {}

  CurveLine search() {
    want({0}, LoadCells::one_run);
    // Unless the capacity is sharp, one run rejects an upgrade only if it has missed half of the
    // additional load.
    if (const CurvePoint& first = at(0).point;
        first.is_overloaded() && !original_.has_sharp_capacity &&
        first.unserved() * 200 < first.invoked * CapacityGain::least_percent)
      want({0}, LoadCells::few_runs);
    while (!at(0).point.is_overloaded() && narrow()) continue;
    CurveLine found = line();
    if (const Bracket known = bracket(); single_runs_decide(known)) {
      const LoadInterval& before = original_.capacity_interval.value();
      const std::uint64_t too_much = found.successes_at(load_at(*known.first_false));
      found.capacity_interval = interval_around(found.capacity,
                                                {found.capacity * before.low / original_.capacity,
                                                 too_much * before.high / original_.capacity},
                                                cells_.options().precision);
    }
    return found;
  }

 private:
  bool single_runs_decide(const Bracket& known) const {
    return original_.has_sharp_capacity && known.has_both_sides() &&
           *known.last_true >= interval_rungs &&
           *known.first_false - *known.last_true <= interval_rungs;
  }

  bool narrow() override {
    const Bracket known = bracket();
    return single_runs_decide(known) ? want({*known.last_true + 1}, LoadCells::one_run)
                                     : CapacitySearch::narrow();
  }

  const CurveLine& original_;
};

// --- The objective -------------------------------------------------------------------------------

class ObjectiveSearch final : public LoadBoundary {
 public:
  ObjectiveSearch(LoadCells& cells, const Ladder& ladder, const CapacitySearch& capacity)
      : LoadBoundary(cells, ladder, &CurvePoint::meets_objective, LoadCells::few_runs,
                     interval_rungs - 1),
        capacity_(capacity) {}

  // If fresh seeds leave the load unclear, the search goes on.
  bool confirm() {
    const std::optional<Rung> best = bracket().clearly_true;
    return best && (want({*best}, effort()) || cells_.confirm(load_at(*best)));
  }

  void add_to(CurveLine& line) const {
    const Bracket known = bracket();
    if (known.clearly_true && at(*known.clearly_true).cell.is_confirmation)
      line.confirmed = at(*known.clearly_true).point;
    if (known.clearly_false) line.clear_miss = at(*known.clearly_false).point;
    line.imprecision.of_objective = is_imprecise();
  }

 private:
  // No run is long enough to show that a load never collapses. But the rate of collapses falls
  // steeply with the load: a queue that collapsed once in 50,000 requests at 548/s did so once in
  // 600,000 at 497/s. So a load that somebody will plan with keeps its distance from the capacity.
  RungAnswers answers() const override {
    RungAnswers all = LoadBoundary::answers();
    const Bracket known = capacity_.bracket();
    if (!capacity_.has_collapsed(known)) return all;
    const std::uint64_t safe =
        load_at(*known.last_true).milli * (100 - CurveLine::collapse_headroom_percent) / 100;
    for (auto& [rung, answer] : all) {
      if (load_at(rung).milli > safe) answer.certainty = Certainty::clearly_false;
    }
    return all;
  }

  bool explore(const Bracket& known) override {
    if (known.last_true) return false;
    std::map<Rung, MissedBounds> missed;
    for (const auto& [load, each] : cells_.measured())
      missed[rung_of(load.milli)] = each.point.missed;
    if (const std::optional<Rung> between = between_different_misses(missed))
      return want({*between}, LoadCells::few_runs);
    return has_hope() && look_lower();
  }
  Effort least_effort(Rung rung) const override {
    return std::max(cells_.least_effort(load_at(rung)), LoadCells::all_runs);
  }
  bool can_grow() const override { return !cells_.options().bounds_maximum(); }
  bool should_grow(const Bracket& known) const override {
    return is_imprecise() && cells_.may_grow(inner(known), LoadCells::Budget::usual);
  }

  const CapacitySearch& capacity_;
};

// --- The other points ----------------------------------------------------------------------------

// Adds a point for each of the percents, unless the search has passed near it.
bool add_points(LoadCells& cells, const CapacitySearch& search) {
  const Bracket known = search.bracket();
  if (!known.last_true) return false;
  const OfferedLoad capacity = search.load_at(*known.last_true);
  std::vector<OfferedLoad> light, overloads;
  for (const std::uint64_t percent : light_percents) {
    const std::uint64_t milli = capacity.milli * percent / 100;
    const std::uint64_t reach = std::min(milli * 2 / 3, (capacity.milli - milli) / 4);
    if (cells.measured().lower_bound({milli - reach})->first.milli > milli + reach)
      light.push_back(search.load_at(search.rung_of(milli)));
  }
  for (const std::uint64_t percent : overload_percents) {
    const Rung rung = search.rung_of(capacity.milli * percent / 100);
    if (known.first_false && rung > known.clearly_false.value_or(0))
      overloads.push_back(search.load_at(rung));
  }
  return cells.want(light, LoadCells::few_runs) ||
         cells.want_lasting_overloads(overloads, capacity);
}

std::vector<OfferedLoad> vague_loads(const LoadCells& cells, const CapacitySearch& search) {
  const std::optional<Rung> limit = search.bracket().last_true;
  if (!limit) return {};
  const std::uint64_t lucky = search.at(*limit).point.throughput * lucky_percent / 100;
  std::vector<OfferedLoad> vague = cells.vague_loads(search.load_at(*limit));
  std::erase_if(vague, [&](OfferedLoad load) {
    return cells.at(load).point.throughput >= lucky && cells.at(load).effort > LoadCells::one_run;
  });
  return vague;
}

// A run near the capacity may seem settled because it has missed the rare long queues.
void doubt_lucky_points(const LoadCells& cells, CurveLine& line) {
  if (!line.is_saturated || keeps_its_times(cells.scenario())) return;
  const auto doubt = [&](CurvePoint& point) {
    if (line.successes_at(point.load) * 100 < line.capacity * lucky_percent) return;
    for (const Metric& metric : cells.options().metrics) {
      if (!metric.is_latency() || !point.estimate(metric.name).high) continue;
      MetricEstimate& estimate = point.estimates.at(metric.name);
      estimate.high.reset();
      estimate.is_settled = false;
    }
  };
  std::ranges::for_each(line.points, doubt);
  if (line.confirmed) doubt(*line.confirmed);
}

bool sharpen_points(LoadCells& cells, const CapacitySearch& search) {
  std::vector<OfferedLoad> vague = vague_loads(cells, search);
  std::erase_if(vague, [&](OfferedLoad load) {
    return !cells.may_grow(cells.at(load), LoadCells::Budget::small);
  });
  return cells.grow(vague);
}

}  // namespace

CurveLine search_line(LoadCells cells, const std::function<void(const CurveLine&)>& preview) {
  const Ladder ladder = ladder_from({1}, cells.options().precision);
  CapacitySearch capacity(cells, ladder);
  ObjectiveSearch objective(cells, ladder, capacity);
  const bool has_objective = !cells.options().objectives.empty();
  const auto line = [&] {
    CurveLine known = capacity.line();
    if (has_objective) objective.add_to(known);
    doubt_lucky_points(cells, known);
    known.imprecision.latencies = vague_loads(cells, capacity);
    return known;
  };
  // Each step may overturn an answer of an earlier one, so the search begins again after it.
  const auto take_step = [&] {
    return capacity.narrow() || add_points(cells, capacity) ||
           (has_objective && (objective.narrow() || objective.confirm())) ||
           sharpen_points(cells, capacity);
  };
  until_ended([&] {
    for (bool goes_on = capacity.begin(); goes_on; goes_on = take_step()) preview(line());
  });
  return line();
}

CurveLine search_capacity(LoadCells cells) {
  const Ladder ladder = ladder_from({1}, cells.options().precision);
  CapacitySearch capacity(cells, ladder);
  until_ended([&] {
    for (bool goes_on = capacity.begin(); goes_on;) goes_on = capacity.narrow();
  });
  return capacity.line();
}

CurveLine search_upgrade(LoadCells cells, const CurveLine& original) {
  const std::uint64_t least =
      original.heaviest()->load.milli * (100 + CapacityGain::least_percent) / 100;
  const Ladder ladder = ladder_from({three_digits(least)}, cells.options().precision);
  CurveLine found;
  until_ended([&] { found = UpgradeSearch(cells, ladder, original).search(); });
  return found;
}

}  // namespace ballast
