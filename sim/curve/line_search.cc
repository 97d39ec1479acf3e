#include "sim/curve/line_search.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/sentence.h"
#include "sim/scenario/metrics.h"

namespace ballast {
namespace {

constexpr std::uint64_t million = 1'000'000;

// A first window has at least this many requests, and lasts this many latencies of a light load.
constexpr std::uint64_t first_requests = 1'000;
// Near the capacity it lasts longer, so that a backlog which only settles is a small share of it.
constexpr std::uint64_t first_latencies = 15;
constexpr std::uint64_t first_latencies_near_capacity = 60;
// Over long links, most open requests are only on their way, so that rule has a limit.
constexpr std::uint64_t max_requests_near_capacity = 20'000;
constexpr std::uint64_t least_few_runs = 3;
// The next five hold at the default precision. They grow with the inverse square of it.
constexpr std::uint64_t least_boundary_requests = 24'000;  // in all runs of a load
// The runs of one load stop growing before they have more events than this, over six seeds.
constexpr std::uint64_t max_boundary_events = 4'000'000;
constexpr std::uint64_t max_events_for_bursts = 12'000'000;
constexpr std::uint64_t max_latency_events = 1'000'000;
constexpr std::uint64_t max_runs_with_faults = 24;

// The picture has points near these percents of the capacity, and in overload.
constexpr std::uint64_t light_percents[] = {5, 25, 50, 65, 80};
constexpr std::uint64_t overload_percents[] = {130, 300};
// An overload has only a goodput, which varies little.
constexpr std::uint64_t overload_runs = 2;

// The interval of a boundary spans this many steps of the ladder, which is twice the precision.
constexpr std::int64_t interval_steps = 3;
// A guess is trusted up to this factor beyond a load that was measured.
constexpr std::uint64_t max_guess_factor = 16;
// At the lightest load, the gap between requests is this many times their latency.
constexpr std::uint64_t max_idle_factor = 1000;

std::uint64_t third_digit_of(std::uint64_t milli) {
  std::uint64_t unit = 1;
  while (milli / unit >= 1000) unit *= 10;
  return unit;
}

// The work that halves an error is four times as much.
std::uint64_t for_precision(std::uint64_t work, Ratio precision) {
  const Wide usual = CurveOptions{}.precision.of(million), asked = precision.of(million);
  return std::max<std::uint64_t>(static_cast<std::uint64_t>(work * usual * usual / asked / asked),
                                 1);
}

std::vector<OfferedLoad> ladder_for(Ratio precision) {
  std::vector<OfferedLoad> ladder;
  for (std::uint64_t exact = million;
       ladder.empty() || ladder.back().milli < OfferedLoad::max_milli;
       exact += precision.of(2 * exact) / interval_steps) {
    const OfferedLoad load{three_digits(exact / million)};
    if (ladder.empty() || ladder.back() != load) ladder.push_back(load);
  }
  return ladder;
}

// The utilisation law: the busiest resource is full at this throughput. It is 0 if none was busy.
// A system that batches can do much more, and one with a limit on its window much less.
std::uint64_t guess_capacity(const CurvePoint& point) {
  std::uint64_t share = 0;
  for (std::size_t g = 0; g < point.busiest_by_group.size(); ++g)
    share = std::max(share, point.utilisation(g));
  return share == 0 ? 0 : point.throughput * million / share;
}

// Returns how many requests the servers got for a million of the clients.
std::uint64_t amplification(const LoadRun& run) {
  return run.arrivals_at_servers * million / std::max<std::uint64_t>(run.invoked, 1);
}

}  // namespace

std::uint64_t three_digits(std::uint64_t milli) {
  const std::uint64_t unit = third_digit_of(milli);
  return std::clamp<std::uint64_t>((milli + unit / 2) / unit * unit, 1, OfferedLoad::max_milli);
}

LineSearch::LineSearch(const Scenario& scenario, const SeedList& seeds, const CurveOptions& options,
                       LightLoad light)
    : scenario_(&scenario),
      seeds_(&seeds),
      options_(&options),
      light_(std::move(light)),
      ladder_(options.loads.empty() ? ladder_for(options.precision) : options.loads),
      has_given_loads_(!options.loads.empty()),
      fixed_requests_(options.requests) {
  const LoadRun& single = light_.single_client;
  if (!has_given_loads_ && !single.trouble.empty())
    trouble_ = {{.clients = 1}, seeds[0], single.trouble, single.violated, single.ended};
}

LineSearch LineSearch::for_capacity() const {
  LineSearch search(*scenario_, *seeds_, *options_, light_);
  search.purpose_ = Purpose::capacity;
  search.ladder_ = ladder_for(options_->precision);
  search.has_given_loads_ = false;
  return search;
}

LineSearch LineSearch::for_upgrade(const Scenario& upgraded) const {
  LineSearch search = for_capacity();
  search.scenario_ = &upgraded;
  search.purpose_ = Purpose::upgrade;
  const CurveLine own = line();
  const OfferedLoad heaviest = own.heaviest()->load;
  search.fixed_requests_ = measured_.at(heaviest).plan.requests;
  search.has_given_loads_ = heaviest.clients > 0;
  if (!has_given_loads_ && !capacity_.is_imprecise && runs_for(capacity_.effort) == least_few_runs)
    search.steady_original_ = {own.capacity, own.capacity_interval.value()};
  search.least_gain_ =
      heaviest.clients > 0
          ? heaviest
          : OfferedLoad{three_digits(heaviest.milli * (100 + CapacityGain::least_percent) / 100)};
  std::erase_if(search.ladder_, [&](OfferedLoad load) {
    return search.has_given_loads_ || load <= search.least_gain_;
  });
  search.ladder_.insert(search.ladder_.begin(), search.least_gain_);
  return search;
}

// --- Rounds --------------------------------------------------------------------------------------

std::vector<LineSearch::WantedRun> LineSearch::begin_round() {
  SIM_ASSERT(planned_.empty() && round_.empty(), "the last round has ended");
  if ((trouble_ && trouble_->violated) || begin()) return round_;
  const bool seeks_capacity = narrow(capacity_);
  if (seeks_capacity || purpose_ != Purpose::whole_line) return round_;
  place_points();
  measure_overload();
  keep_objective_from_collapse();
  if (options_->objective && round_.empty() && !narrow(objective_)) confirm_objective();
  for (const Measured* each : vague_points()) {
    if (may_grow(*each, max_latency_events)) want(each->point.load, each->effort + 1);
  }
  return round_;
}

void LineSearch::add(const WantedRun& wanted, LoadRun run) {
  if (!run.trouble.empty() && (!trouble_ || run.violated > trouble_->violated))
    trouble_ = {wanted.load, wanted.seed, run.trouble, run.violated, run.ended};
  SIM_ASSERT(!round_.empty(), "a run arrives within the round that has asked for it");
  planned_.at(wanted.load).runs.push_back(std::move(run));
}

void LineSearch::end_round() {
  PointCriteria criteria{options_->metrics, options_->objective, light_.cost_of_faults,
                         !scenario_->faults.empty()};
  for (auto& [load, measured] : std::exchange(planned_, {})) {
    SIM_ASSERT(!measured.runs.empty(), "a point rests on some runs");
    criteria.is_confirmation = measured.has_fresh_seeds;
    measured.point = point_of(load, measured.runs, criteria);
    measured_[load] = std::move(measured);
  }
  round_.clear();
}

// --- Ordering runs -------------------------------------------------------------------------------

std::uint64_t LineSearch::runs_for(Effort effort) const {
  if (effort == one_run) return 1;
  if (effort == few_runs)
    return purpose_ == Purpose::upgrade ? least_few_runs : std::max(seeds_->size(), least_few_runs);
  const std::uint64_t all = std::max(seeds_->size(), min_runs_for_interval);
  return scenario_->faults.empty() ? all : all << (effort - all_runs);
}

std::uint64_t LineSearch::requests_for(OfferedLoad load, Effort effort) const {
  if (fixed_requests_ > 0 || !scenario_->faults.empty()) return fixed_requests_;
  // By Little's law, so many requests are open if they take as long as at the lightest load.
  const std::uint64_t single = light_.single_client.metrics.requests.throughput.milli();
  std::uint64_t open = load.clients + (single == 0 ? 0 : load.milli / single);
  if (!measured_.empty() && !has_given_loads_) {
    const auto& [light, lightest] = *measured_.begin();
    if (!lightest.point.is_overloaded())
      open = std::max(open, lightest.runs.front().mean_backlog * load.milli / light.milli);
  }
  const Around known = around(capacity_);
  const bool is_light = known.last_true != nullptr && known.first_false != nullptr &&
                        load < moved(known.last_true->point.load, -interval_steps);
  const std::uint64_t near_capacity =
      std::min(open * first_latencies_near_capacity, max_requests_near_capacity);
  std::uint64_t requests =
      std::max({first_requests, open * first_latencies, is_light ? 0 : near_capacity});
  for (Effort level = all_runs; level < effort; ++level) requests *= level == all_runs ? 4 : 3;
  return requests;
}

// Returns the effort that a boundary near this load needs.
LineSearch::Effort LineSearch::least_effort(OfferedLoad load) const {
  if (purpose_ == Purpose::upgrade || !scenario_->faults.empty() || fixed_requests_ > 0)
    return few_runs;
  const std::uint64_t least = for_precision(least_boundary_requests, options_->precision);
  Effort effort = few_runs;
  // Many seeds do not make up for short runs.
  while (std::min(runs_for(effort), min_runs_for_interval) * requests_for(load, effort) < least)
    ++effort;
  return effort;
}

std::uint64_t LineSearch::seed_of_run(std::uint64_t index) const {
  const std::uint64_t given = seeds_->size();
  return index < given ? (*seeds_)[index] : seeds_->fresh(index - given + 1)[index - given];
}

void LineSearch::order(OfferedLoad load, Measured next, std::uint64_t runs) {
  SIM_ASSERT(!measured_.contains(load) || measured_.at(load).effort <= next.effort,
             "the effort at a load never falls, so the search ends");
  // Checks may double the cost of a run. Without faults, further seeds give them little to find,
  // unless the user has asked for many.
  const bool checks_all = seeds_->size() > least_few_runs || !scenario_->faults.empty() ||
                          !std::ranges::all_of(options_->shown, &Metric::is_pooled);
  for (std::uint64_t i = next.runs.size(); i < runs; ++i) {
    round_.push_back({load, seed_of_run(i), next.plan});
    round_.back().plan.checks = purpose_ == Purpose::whole_line && (checks_all || i == 0);
  }
  planned_[load] = std::move(next);
}

bool LineSearch::want_both(OfferedLoad first, OfferedLoad second, Effort effort) {
  const bool wants_first = want(first, effort);
  return want(second, effort) || wants_first;
}

bool LineSearch::want(OfferedLoad load, Effort effort) {
  if (planned_.contains(load)) return true;
  Measured next{effort, {requests_for(load, effort), false, InOverload::gives_up}, {}, {}};
  if (const auto found = measured_.find(load); found != measured_.end()) {
    Measured& known = found->second;
    const bool stays_overloaded =
        known.is_settled_overload && known.point.keeps_up == Certainty::clearly_false;
    if (known.effort >= effort || stays_overloaded) return false;
    const bool keeps_runs = effort <= all_runs || !scenario_->faults.empty();
    if (keeps_runs && known.runs.size() >= runs_for(effort)) {
      known.effort = effort;
      return false;
    }
    // The first run was a long one if the load might then have been near the capacity.
    const bool is_too_long =
        known.effort == one_run && known.plan.requests > next.plan.requests * 2;
    if (keeps_runs && !is_too_long) next = {effort, known.plan, known.runs, {}};
  }
  order(load, std::move(next), runs_for(effort));
  return true;
}

// The limit counts events, because a request costs a hundred times more in some systems.
bool LineSearch::may_grow(const Measured& measured, std::uint64_t max_events) const {
  const Effort next = measured.effort + 1;
  const auto has_trouble = [](const LoadRun& run) { return !run.trouble.empty(); };
  if (purpose_ == Purpose::upgrade || std::ranges::any_of(measured.runs, has_trouble)) return false;
  if (next <= all_runs) return true;
  std::uint64_t events = 0;
  for (const LoadRun& run : measured.runs) events += run.events;
  events = events / measured.runs.size() * min_runs_for_interval;
  if (!scenario_->faults.empty()) {
    if (runs_for(next) > for_precision(max_runs_with_faults, options_->precision)) return false;
    events <<= next - all_runs;
  } else {
    if (fixed_requests_ > 0) return false;
    events = events * requests_for(measured.point.load, next) / measured.plan.requests;
  }
  return events <= for_precision(max_events, options_->precision);
}

// --- The ladder ----------------------------------------------------------------------------------

std::int64_t LineSearch::step_of(OfferedLoad load) const {
  return std::ranges::lower_bound(ladder_, load) - ladder_.begin();
}

OfferedLoad LineSearch::moved(OfferedLoad load, std::int64_t steps) const {
  SIM_ASSERT(!ladder_.empty(), "the ladder has a load");
  const std::int64_t step =
      std::clamp<std::int64_t>(step_of(load) + steps, 0, std::ssize(ladder_) - 1);
  return ladder_[static_cast<std::size_t>(step)];
}

// --- Boundaries ----------------------------------------------------------------------------------

// The boundary ends the first stretch of loads at which the claim is likely true. The lightest
// loads may come before that stretch, because one failure is a large share of their few requests.
LineSearch::Around LineSearch::around(const Boundary& boundary) const {
  Around known;
  for (const auto& [load, each] : measured_) {
    const Certainty certainty = each.point.*boundary.claim;
    if (is_likely(certainty)) {
      known = {certainty == Certainty::clearly_true ? &each : known.clearly_true, &each};
      continue;
    }
    if (known.first_false == nullptr) known.first_false = &each;
    if (certainty == Certainty::likely_false || known.clearly_false != nullptr) continue;
    known.clearly_false = &each;
    if (known.last_true != nullptr) break;
  }
  return known;
}

// Orders the first runs. Also returns true if there is nothing to search for.
bool LineSearch::begin() {
  if (purpose_ == Purpose::upgrade) {
    if (want(least_gain_, has_given_loads_ ? all_runs : one_run) || has_given_loads_) return true;
    // Unless the system is steady, one run rejects an upgrade only if it has missed half of the
    // additional load.
    const CurvePoint& first = measured_.at(least_gain_).point;
    if (first.is_overloaded() && !steady_original_ &&
        first.unserved() * 200 < first.invoked * CapacityGain::least_percent)
      want(least_gain_, few_runs);
    return first.is_overloaded();
  }
  if (!measured_.empty()) return false;
  if (has_given_loads_) {
    for (const OfferedLoad load : ladder_) want(load, load.clients > 0 ? all_runs : few_runs);
  } else if (light_.single_client.ok > 0) {
    const CurvePoint single = point_of({}, {&light_.single_client, 1}, {options_->metrics, {}});
    const std::uint64_t most = single.throughput * max_guess_factor;
    const std::uint64_t guess = guess_capacity(single);
    want(on_ladder((guess == 0 ? most : std::min(guess, most)) / 2), few_runs);
  }
  return true;
}

// A short queue may refuse 1 % of the requests at a load of 1 %. So while no load is good, this
// goes down to the one at which requests hardly ever meet. It gives up sooner if even the requests
// of a single client, which never meet, are not good.
bool LineSearch::look_lower(const Boundary& boundary) {
  const CurvePoint single =
      point_of({}, {&light_.single_client, 1}, {options_->metrics, options_->objective});
  const bool has_hope = is_likely(single.*boundary.claim) && scenario_->faults.empty();
  if (!has_hope && &boundary == &objective_) return false;
  const std::uint64_t lower = measured_.begin()->first.milli / 4;
  return lower * (has_hope ? max_idle_factor : max_guess_factor) >= single.throughput &&
         want(on_ladder(lower), few_runs);
}

// Goes up while the system keeps up with all loads.
bool LineSearch::look_higher(const Around& known) {
  if (known.last_true == nullptr || known.first_false != nullptr) return false;
  const CurvePoint& top = known.last_true->point;
  const std::uint64_t guess = guess_capacity(top), most = top.load.milli * max_guess_factor / 2;
  if (guess == 0 || guess > most) return want(on_ladder(most), one_run);
  // A resource that is nearly full may be one that batches. Small steps would then take long.
  if (guess * 3 < top.load.milli * 4)
    return want_both(moved(top.load, interval_steps), on_ladder(2 * top.load.milli), one_run);
  return want_both(moved({guess}, -2), moved({guess}, 1), one_run);
}

// Orders loads between the last true and the first false one, if those are far apart.
bool LineSearch::split_gap(const Boundary& boundary, const Around& known) {
  const CurvePoint &low = known.last_true->point, &high = known.first_false->point;
  const std::int64_t gap = step_of(high.load) - step_of(low.load);
  if (gap <= interval_steps) return false;
  if (&boundary == &capacity_ && boundary.effort == one_run) {
    // An overloaded system works as fast as it can, at least until its requests time out.
    for (const std::uint64_t guess : {high.throughput, guess_capacity(low)}) {
      const OfferedLoad below = moved({guess}, -2), above = moved({guess}, 1);
      if (moved(low.load, interval_steps) < above && below < moved(high.load, -1))
        return want_both(below, std::min(above, high.load), one_run);
    }
  }
  // Further runs have overturned the answer at one end, so the boundary has moved just beyond it.
  const Effort at_low = known.last_true->effort, at_high = known.first_false->effort;
  if (&boundary == &capacity_ && boundary.effort > one_run && at_low != at_high) {
    const std::int64_t steps = std::max<std::int64_t>(gap / 8, 2);
    return want(at_low < at_high ? moved(high.load, -steps) : moved(low.load, steps),
                boundary.effort);
  }
  return want_both(moved(low.load, gap / 3), moved(high.load, -gap / 3), boundary.effort);
}

// A maximum rises with the length of the runs, so longer ones would only push its boundary down.
bool LineSearch::recedes(const Boundary& boundary) const {
  return &boundary == &objective_ && options_->objective->metric.statistic == RequestStatistic::max;
}

// A slow transient, such as that of an autoscaler, makes short runs fail. It shows when longer runs
// succeed at a heavier load.
bool LineSearch::repeat_refuted(Boundary& boundary, const Around& known) {
  if (known.clearly_false == nullptr || fixed_requests_ > 0 || recedes(boundary)) return false;
  const OfferedLoad load = known.clearly_false->point.load;
  for (auto heavier = measured_.upper_bound(load); heavier != measured_.end(); ++heavier) {
    const Measured& each = heavier->second;
    if (!is_likely(each.point.*boundary.claim) || !want(load, each.effort)) continue;
    boundary.effort = std::max(boundary.effort, each.effort);
    return true;
  }
  return false;
}

// Three runs give a clear answer only if their mean lies 2.92 standard errors from the limit, which
// is 1.69 standard deviations of one run. So if three were enough for the original system, a single
// run at an end of its interval errs with a probability below 5 %. The upgraded system is taken to
// vary as little. Near the least gain, one lucky run would name a false bottleneck, so more decide.
bool LineSearch::single_runs_decide(const Around& known) const {
  return steady_original_ && known.last_true != nullptr && known.first_false != nullptr &&
         step_of(known.last_true->point.load) >= interval_steps;
}

bool LineSearch::narrow(Boundary& boundary) {
  const Around known = around(boundary);
  if (!has_given_loads_ && known.last_true == nullptr && look_lower(boundary)) return true;
  if (!has_given_loads_ && &boundary == &capacity_ && look_higher(known)) return true;
  if (repeat_refuted(boundary, known)) return true;
  const bool has_gap = known.last_true != nullptr && known.first_false != nullptr;
  if (has_gap && split_gap(boundary, known)) return true;

  // Without a true load, the lightest one decides. Without a false one, the heaviest does.
  const Measured& inner = known.last_true != nullptr ? *known.last_true : *known.first_false;
  const Measured& outer = known.first_false != nullptr ? *known.first_false : inner;
  const OfferedLoad low = inner.point.load, high = outer.point.load;
  if (single_runs_decide(known)) return want(moved(low, 1), one_run);
  boundary.effort = std::max(
      {boundary.effort, least_effort(low), &boundary == &objective_ ? all_runs : few_runs});
  const std::int64_t gap = step_of(high) - step_of(low);
  if (gap > 1) return want_both(moved(low, 1), moved(high, -1), boundary.effort);
  if (want_both(low, high, boundary.effort)) return true;
  if (want_clear_neighbours(boundary, known)) return true;
  if (!has_gap) boundary.is_imprecise = !is_clear(inner.point.*boundary.claim);
  if (!boundary.is_imprecise && !has_collapsed(known)) return false;
  // Near the capacity, timeouts come in rare bursts: behind one huge job, or in a collapse. Only
  // long runs see enough of those. Admission control refuses far more evenly.
  const bool has_rare_bursts =
      &boundary == &capacity_ && outer.point.failed > 0 && outer.point.refused == 0;
  if (!recedes(boundary) && !inner.is_settled_overload &&
      may_grow(inner, has_rare_bursts ? max_events_for_bursts : max_boundary_events)) {
    boundary.effort = std::max(boundary.effort, inner.effort) + 1;
    return narrow(boundary);
  }
  return has_gap && find_clear_ends(boundary, known);
}

// If a load next to the boundary is not clear, its outer neighbour must be. Given loads may be far
// apart, so they must be clear themselves. The interval of a capacity may be a step wider, because
// its answer lies in the middle. Once no runs are missing, this tells the boundary how it has
// ended.
bool LineSearch::want_clear_neighbours(Boundary& boundary, const Around& known) {
  const Measured *bottom = known.last_true, *top = known.first_false;
  if (bottom == nullptr || top == nullptr) return false;
  std::int64_t spare_steps = has_given_loads_ ? 0 : interval_steps - (&boundary == &objective_);
  for (;;) {
    const std::int64_t down = !is_clear(bottom->point.*boundary.claim);
    const std::int64_t up = !is_clear(top->point.*boundary.claim);
    spare_steps -= down + up;
    if (down + up == 0 || spare_steps < 0) break;
    const OfferedLoad lowest = moved(bottom->point.load, -down),
                      highest = moved(top->point.load, up);
    if (want_both(lowest, highest, boundary.effort)) return true;
    bottom = &measured_.at(lowest);
    top = &measured_.at(highest);
  }
  boundary.is_imprecise = known.clearly_true != bottom || known.clearly_false != top;
  return false;
}

// The runs can grow no further, so the interval must widen until its ends are clear.
bool LineSearch::find_clear_ends(const Boundary& boundary, const Around& known) {
  const auto look = [&](const Measured& from, std::int64_t direction, const Measured* clear) {
    constexpr std::int64_t max_steps = 32;
    for (std::int64_t steps = 2; steps <= max_steps; steps *= 2) {
      const OfferedLoad load = moved(from.point.load, direction * steps);
      if (clear != nullptr && direction * (step_of(clear->point.load) - step_of(load)) <= 0) break;
      if (want(load, boundary.effort)) return true;
    }
    return false;
  };
  const bool wants_lower = look(*known.last_true, -1, known.clearly_true);
  return look(*known.first_false, 1, known.clearly_false) || wants_lower;
}

// Runs as many fresh seeds again at the load that would be promised. They join its point. If that
// is no longer clear, the search goes on.
bool LineSearch::confirm_objective() {
  const Measured* best = around(objective_).clearly_true;
  if (best == nullptr || best->has_fresh_seeds) return false;
  const OfferedLoad load = best->point.load;
  if (want(load, objective_.effort)) return true;
  Measured next = *best;
  next.has_fresh_seeds = true;
  order(load, std::move(next), 2 * best->runs.size());
  return true;
}

// Retries can keep a system overloaded at a load that it has carried for a long time (Bronson et
// al., "Metastable failures in distributed systems", HotOS 2021). Such a collapse begins by chance,
// so only the longest runs find it. Its sign is a run just beyond the boundary that falls behind,
// and in which the servers got a tenth more requests for each one of the clients.
bool LineSearch::has_collapsed(const Around& known) const {
  if (known.last_true == nullptr || known.first_false == nullptr || has_given_loads_) return false;
  const std::uint64_t usual = amplification(known.last_true->runs.front());
  return std::ranges::any_of(known.first_false->runs, [&](const LoadRun& run) {
    return !run.keep_up(light_.cost_of_faults) && amplification(run) > usual + usual / 10;
  });
}

// No run is long enough to show that a load never collapses. But the rate of collapses falls
// steeply with the load: a queue that collapsed once in 50,000 requests at 548/s did so once in
// 600,000 at 497/s. So a load that somebody will plan with keeps its distance from the capacity.
void LineSearch::keep_objective_from_collapse() {
  const Around known = around(capacity_);
  if (!has_collapsed(known)) return;
  const std::uint64_t safe =
      known.last_true->point.load.milli * (100 - CurveLine::collapse_headroom_percent) / 100;
  for (auto at = measured_.upper_bound({safe}); at != measured_.end(); ++at)
    at->second.point.meets_objective = Certainty::clearly_false;
}

// --- The other points ----------------------------------------------------------------------------

// Adds a point for each of the percents, unless the search has passed near it.
void LineSearch::place_points() {
  const Measured* limit = around(capacity_).last_true;
  if (has_given_loads_ || limit == nullptr) return;
  const std::uint64_t capacity = limit->point.load.milli;
  for (const std::uint64_t percent : light_percents) {
    const std::uint64_t milli = capacity * percent / 100;
    const std::uint64_t reach = std::min(milli * 2 / 3, (capacity - milli) / 4);
    const auto nearest = measured_.lower_bound({milli - reach});
    const OfferedLoad load = on_ladder(milli);
    if (nearest->first.milli > milli + reach) want(load, few_runs);
  }
}

// The runs of the search give up early, so they do not show where the goodput ends up.
void LineSearch::measure_overload() {
  const Around known = around(capacity_);
  std::vector<OfferedLoad> loads;
  if (has_given_loads_) {
    for (const auto& [load, each] : measured_) {
      if (std::ranges::any_of(each.runs, &LoadRun::has_given_up) && each.point.is_overloaded())
        loads.push_back(load);
    }
  } else if (known.last_true != nullptr && known.first_false != nullptr) {
    for (const std::uint64_t percent : overload_percents) {
      const OfferedLoad load = on_ladder(known.last_true->point.load.milli * percent / 100);
      if (known.clearly_false == nullptr || load > known.clearly_false->point.load)
        loads.push_back(load);
    }
  }
  for (const OfferedLoad load : loads) {
    const auto old = measured_.find(load);
    if (planned_.contains(load) || (old != measured_.end() && old->second.is_settled_overload))
      continue;
    const OfferedLoad limit = known.last_true != nullptr ? known.last_true->point.load : load;
    Measured next;
    const std::uint64_t at_limit = requests_for(limit, least_effort(limit));
    next.plan = {at_limit, false, InOverload::settles, at_limit};
    // Far beyond the capacity, a window need not tell a slow drift from an overload.
    if (!has_given_loads_ && fixed_requests_ == 0) {
      const std::uint64_t enough = for_precision(least_boundary_requests, options_->precision);
      next.plan.requests = std::min(at_limit, enough / min_runs_for_interval);
    }
    // If it keeps up after all, its warm-up has been as long as the runs of two levels more.
    const bool may_grow = scenario_->faults.empty() && fixed_requests_ == 0;
    next.effort = std::max(least_effort(limit), all_runs) + (may_grow ? 2 : 0);
    if (old != measured_.end()) next.effort = std::max(next.effort, old->second.effort);
    next.is_settled_overload = true;
    order(load, std::move(next), overload_runs);
  }
}

// `lighter` is the point before this one, or null.
bool LineSearch::is_precise(const Measured& measured, const Measured* lighter) const {
  const CurvePoint& point = measured.point;
  if (measured.effort == one_run) return false;
  if (point.is_overloaded()) return point.keeps_up == Certainty::clearly_false;
  const std::span<const Metric> metrics = options_->metrics;
  const Ratio precision = options_->precision;
  for (const Metric& metric : options_->shown) {
    if (!metric.is_latency() || metric.is_heavy_tailed) continue;
    const MetricEstimate latency = point.estimate(metrics, metric.name);
    // Enough runs have no interval if they all agree.
    if (!latency.low && measured.effort < all_runs) return false;
    if (!latency.low) continue;
    if (!latency.high) return false;
    const auto value = static_cast<std::uint64_t>(latency.value >> fine_bits);
    // The line is convex, so it is at least as steep here as on the way from the lighter point.
    Wide change = Wide{value} * CurveOptions::latency_precision_factor;
    const std::uint64_t own = point.throughput;
    if (lighter != nullptr && lighter->point.throughput < own) {
      const std::uint64_t before = lighter->point.value(metrics, metric.name).value_or(value);
      change = std::max(
          change, Wide{value - std::min(before, value)} * own / (own - lighter->point.throughput));
    }
    const Wide allowed = change * precision.numerator / precision.denominator;
    const Wide half_width = static_cast<Wide>(*latency.high - *latency.low) >> (fine_bits + 1);
    // By Little's law, the latencies drift as the backlog does.
    if (half_width > allowed || Wide{value} * point.drift / million > allowed) return false;
  }
  return true;
}

// The line is nearly vertical just below its capacity, so any latency there is precise enough.
std::vector<const LineSearch::Measured*> LineSearch::vague_points() const {
  const Measured* limit = around(capacity_).last_true;
  std::vector<const Measured*> vague;
  if (limit == nullptr) return vague;
  const Measured* lighter = nullptr;
  for (const auto& [load, each] : measured_) {
    if (!has_given_loads_ && load > moved(limit->point.load, -interval_steps)) {
      if (load <= limit->point.load && each.effort == one_run) vague.push_back(&each);
      continue;
    }
    if (!each.is_settled_overload && !is_precise(each, lighter)) vague.push_back(&each);
    if (!each.point.is_overloaded()) lighter = &each;
  }
  return vague;
}

// --- The result ----------------------------------------------------------------------------------

std::optional<LoadInterval> LineSearch::capacity_interval(const CurveLine& line) const {
  LoadInterval exact;
  if (const CurvePoint& most = *line.heaviest(); most.load.clients > 0) {
    const MetricEstimate rate = most.estimate(options_->metrics, throughput_metric.info.name);
    const auto milli = [&](std::optional<WideSigned> end) {
      return static_cast<std::uint64_t>(end.value_or(rate.value) >> fine_bits) / 1000;
    };
    // Answers come in waves, which the edges of a window cut in the same way with every seed.
    const std::uint64_t least = options_->precision.of(line.capacity);
    exact = {std::min(milli(rate.low), line.capacity - least),
             std::max(milli(rate.high), line.capacity + least)};
  } else if (const Around known = around(capacity_); single_runs_decide(known)) {
    const auto& [capacity, interval] = *steady_original_;
    exact = {line.capacity * interval.low / capacity,
             known.first_false->point.load.milli * interval.high / capacity};
  } else {
    if (known.clearly_false == nullptr) return std::nullopt;
    const std::uint64_t too_much = known.clearly_false->point.load.milli;
    // Runs that have missed a rare long queue all agree, so they never give less than the
    // precision.
    const std::uint64_t sustained =
        known.clearly_true == nullptr ? 0 : known.clearly_true->point.throughput;
    exact = {std::min(sustained, line.capacity - options_->precision.of(line.capacity)),
             too_much - too_much * line.cost_of_faults / million};
  }
  const std::uint64_t low = std::min(exact.low, line.capacity);
  const std::uint64_t high = std::max(exact.high, line.capacity);
  const std::uint64_t low_unit = third_digit_of(low), high_unit = third_digit_of(high);
  return LoadInterval{low / low_unit * low_unit, (high + high_unit - 1) / high_unit * high_unit};
}

CurveLine LineSearch::line() const {
  CurveLine line;
  line.cost_of_faults = light_.cost_of_faults;
  line.trouble = trouble_;
  line.lightest_failure = light_.single_client;
  const Around known = around(capacity_);
  for (const auto& [load, each] : measured_) {
    // Beyond the boundary, most runs have given up, and the others were lucky.
    const bool is_beyond = !has_given_loads_ && known.clearly_false != nullptr &&
                           load > known.clearly_false->point.load;
    const bool has_goodput = each.is_settled_overload && each.point.is_overloaded();
    const bool is_guess =
        each.effort == one_run && each.point.is_overloaded() && &each != known.first_false;
    if (each.point.invoked > 0 && !is_guess && (!is_beyond || has_goodput))
      line.points.push_back(each.point);
  }
  const CurvePoint* most = line.heaviest();
  if (most == nullptr) return line;
  line.capacity = three_digits(most->throughput);
  // With given loads, the capacity is known only if a closed loop fills a resource.
  line.is_saturated = !has_given_loads_ ? known.first_false != nullptr
                                        : most->load.clients > 0 && most->has_full_resource();
  if (line.is_saturated || most->load.clients > 0) line.capacity_interval = capacity_interval(line);
  if (has_collapsed(known)) line.requests_without_collapse = known.last_true->point.invoked;

  const Around within = around(objective_);
  if (const Measured* best = within.clearly_true; best != nullptr && best->has_fresh_seeds) {
    const std::uint64_t runs = best->runs.size();
    line.confirmed = {best->point,
                      formatted("{}..{}", seed_of_run(runs / 2), seed_of_run(runs - 1))};
  }
  if (within.clearly_false != nullptr) line.clear_miss = within.clearly_false->point;
  line.imprecision = {capacity_.is_imprecise && !has_given_loads_,
                      objective_.is_imprecise && !has_given_loads_,
                      {}};
  for (const Measured* each : vague_points()) {
    if (!each->point.is_overloaded()) line.imprecision.latencies.push_back(each->point.load);
  }
  return line;
}

}  // namespace ballast
