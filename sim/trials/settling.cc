#include "sim/trials/settling.h"

#include <algorithm>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/scenario/selection.h"
#include "sim/trials/judge.h"
#include "sim/trials/steady_window.h"

namespace ballast {
namespace {

// The measured runs must not have been chosen for looking calm, so the pilot has other seeds.
constexpr std::string_view pilot_seeds = "9000000001..9000000004";
constexpr std::uint64_t pilot_runs = 4;
// Runs do not grow beyond these limits: a second or two for each, and minutes for all.
constexpr std::uint64_t max_run_events = 4'000'000;
constexpr std::uint64_t max_total_events = 400'000'000;
// A pilot with few independent requests may seem settled by chance, and one near a bound may miss
// it by chance. While it is cheap, it grows.
constexpr std::uint64_t sure_requests = 512;
constexpr std::uint64_t cheap_run_events = 100'000;
// A pilot that looks for a retry storm grows until its runs have so many events.
constexpr std::uint64_t storm_run_events = 500'000;
constexpr std::uint64_t max_backlog = 50'000;

std::size_t bounds_on_usual_duration(const Scenario& s) {
  if (!s.expect) return 0;
  const auto is_usual = [&](const Requirement& bound) {
    return is_about_usual_duration(bound, s, s.duration);
  };
  return static_cast<std::size_t>(std::ranges::count_if(s.expect->bounds, is_usual));
}

bool asks_only_about_usual_duration(const Scenario& s) {
  return s.expect &&
         (s.expect->verdict != Verdict::held ||
          (!s.expect->bounds.empty() && bounds_on_usual_duration(s) == s.expect->bounds.size()));
}

bool has_steady_state(const CellPlan& cell) {
  const Scenario& s = cell.scenario;
  const bool ends_itself = s.statistics && (s.statistics->precision || s.statistics->max_requests);
  if (cell.profile || !cycle_of(s) || ends_itself || s.budget.duration_events ||
      s.client_count() == 0 || !s.all_have(Ability::simulated_capacity) ||
      !s.all_have(Ability::cheap_experiments))
    return false;
  const Workload& workload = *s.workload;
  return !workload.is_finite() && !workload.measure_from &&
         !workload.has_final_reads_within_duration() && workload.earliest_start() < s.duration &&
         !asks_only_about_usual_duration(s);
}

// `length` counts from the start of the workload. The warm-up and the window have whole cycles,
// unless the run is too short to settle anyway.
void set_length(CellPlan& cell, Duration length) {
  Workload& workload = *cell.scenario.workload;
  const Duration cycle = *cycle_of(cell.scenario);
  if (length >= cycle * 2) length = in_whole_cycles(length, cycle * 4);
  cell.spec.warmup = workload.measure_from = workload.earliest_start() + length / 4;
  cell.spec.length = cell.scenario.duration = workload.earliest_start() + length;
}

struct Pilot {
  CellPlan cell;
  Duration length = {};
  CellTotals totals = {};
  bool is_cut_short = false;
  bool is_near_bound = false;

  std::uint64_t events() const { return totals.events / pilot_runs; }
  Steadiness::Level level() const { return totals.metrics.steadiness.level(); }
  bool has_settled() const { return !is_cut_short && level() >= Steadiness::Level::settled; }

  // In a run with few requests, a high percentile is only the maximum.
  bool lacks_tail() const {
    constexpr std::uint64_t least_requests_above = 10;
    return std::ranges::any_of(cell.scenario.asked_metrics, [&](const Metric& each) {
      const std::optional<Ratio> share = percentile_of(each.figure());
      if (!share) return false;
      const std::uint64_t count = totals.metrics.requests_of(each).count() / pilot_runs;
      const bool may_gain = selection_of(each.selection(), cell.scenario).span.to == Time::max() &&
                            (count > 0 || events() <= cheap_run_events);
      return may_gain && count - share->of(count) < least_requests_above;
    });
  }

  bool may_collapse() const {
    return events() <= storm_run_events && totals.dropped_messages == 0 &&
           has_rare_retries(cell.scenario, totals.metrics.requests.answered);
  }

  bool should_grow(std::uint64_t max_events) const {
    const std::uint64_t least_factor =
        std::max<std::uint64_t>(level() == Steadiness::Level::drifting ? 8 : 2,
                                shortfall_of(cell.scenario, cell.spec.length - *cell.spec.warmup,
                                             totals.metrics.requests.count() / pilot_runs));
    const bool is_sure = events() > cheap_run_events ||
                         (!is_near_bound &&
                          totals.metrics.steadiness.independent_of(sure_requests) == sure_requests);
    // A request may take longer than the whole run so far.
    const bool may_succeed = totals.ok_operations > 0 || length < cell.scenario.workload->timeout;
    return (level() < Steadiness::Level::well_settled || !is_sure || lacks_tail() ||
            may_collapse()) &&
           !is_cut_short && may_succeed && events() <= max_events / least_factor &&
           totals.open_operations <= max_backlog * pilot_runs && length < max_steady_length;
  }
};

// Each run must meet a bound, so runs must be too long for chance to decide that. The range of four
// runs is about two standard deviations.
bool may_miss_by_chance(const Requirement& bound, const Scenario& s, const MeasuredCell& runs) {
  constexpr std::uint64_t ranges = 2;
  const std::size_t index = index_of(s.asked_metrics, bound.metric.name);
  if (!bound.metric.is_pooled() || is_about_usual_duration(bound, s, s.duration)) return false;
  std::vector<WideSigned> values;
  for (const RunRow* run : runs.rows) values.push_back(run->value(s.asked_metrics, index).value);
  const auto [low, high] = std::ranges::minmax(values);
  const WideSigned reach = (high - low) * ranges, limit = bound.bound;
  const bool may_be_met = std::ranges::any_of(
      values, [&](WideSigned each) { return bound.is_met_by(static_cast<std::uint64_t>(each)); });
  return may_be_met && low - reach < limit && limit < high + reach;
}

void run_pilots(const std::vector<Pilot*>& pilots, Duration length, Trials& trials) {
  std::vector<CellOrder> orders;
  for (Pilot* each : pilots) {
    set_length(each->cell, each->length = length);
    const auto run = [&cell = each->cell](RunPlace place) {
      return run_variant(cell, {.metrics = cell.scenario.asked_metrics, .judges = false}, place, {})
          .row;
    };
    const std::string asked = joined(names_of_metrics(each->cell.scenario.asked_metrics));
    orders.push_back({digest(formatted("pilot {} {} {}", each->cell.spec.digest, length, asked)),
                      run, SeedList::parse(pilot_seeds)});
  }
  const std::vector<MeasuredCell> cells = trials.measure(std::move(orders));
  throw_if_cancelled();
  for (std::size_t p = 0; p < pilots.size(); ++p) {
    const Scenario& s = pilots[p]->cell.scenario;
    pilots[p]->totals = cells[p].totals;
    pilots[p]->is_near_bound =
        s.expect && std::ranges::any_of(s.expect->bounds, [&](const Requirement& bound) {
          return may_miss_by_chance(bound, s, cells[p]);
        });
    pilots[p]->is_cut_short = std::ranges::any_of(cells[p].rows, [&](const RunRow* run) {
      return run->totals.violated > 0 ||
             run->totals.events >= pilots[p]->cell.scenario.budget.events;
    });
  }
}

// A side that cannot settle does not make the others run longer. No side may exceed its budget.
Duration common_length(const std::vector<Pilot>& pilots, Duration first, std::uint64_t max_events) {
  const bool has_settled = std::ranges::any_of(pilots, &Pilot::has_settled);
  Duration length = first;
  for (const Pilot& each : pilots) {
    if (each.has_settled() == has_settled) length = std::max(length, each.length);
  }
  for (const Pilot& each : pilots) {
    const std::uint64_t most = std::min(max_events, each.cell.scenario.budget.events / 2);
    while (length > first && WideSigned{each.events()} * (length.ns / first.ns) >
                                 WideSigned{most} * (each.length.ns / first.ns))
      length = length / 2;
  }
  return length;
}

}  // namespace

void settle(std::span<CellPlan> sides, std::uint64_t seeds, Trials& trials) {
  if (!std::ranges::all_of(sides, has_steady_state)) return;
  const std::uint64_t max_events =
      std::min(max_run_events, max_total_events / seeds / sides.size());
  std::vector<Pilot> pilots;
  Duration first;
  for (const CellPlan& side : sides) {
    const Scenario& s = side.scenario;
    // The warm-up covers each time that a metric names, so a span that ends keeps its beginning.
    const Duration start = s.workload->earliest_start();
    const Duration named = std::min(latest_selected_time(s) - Time{}, max_steady_length / 4);
    first = std::max({first, s.duration - start, (named - start) * 4});
    pilots.push_back({side});
    pilots.back().cell.scenario.budget.events = std::min(s.budget.events, 2 * max_run_events);
  }
  std::vector<Pilot*> growing;
  for (Pilot& each : pilots) growing.push_back(&each);
  for (Duration length = first; !growing.empty(); length = length * 2) {
    run_pilots(growing, length, trials);
    std::erase_if(growing, [&](const Pilot* each) { return !each->should_grow(max_events); });
  }
  const Duration length = common_length(pilots, first, max_events);
  for (std::size_t i = 0; i < sides.size(); ++i) {
    CellPlan& side = sides[i];
    const Duration usual = side.scenario.duration;
    const bool needs_usual_run = bounds_on_usual_duration(side.scenario) > 0;
    set_length(side, length);
    side.spec.has_settled_pilot = pilots[i].has_settled() && pilots[i].length <= length;
    if (needs_usual_run) {
      side.usual_duration = usual;
      side.spec.notes.push_back(
          {"bounds_judged_as_written",
           formatted("the bounds on counts, max and outages are judged in a second run of each "
                     "seed, which lasts the usual {}",
                     to_text(usual)),
           "expect"});
    }
    if (side.scenario.duration != usual)
      side.note_setting("duration", to_text(side.scenario.duration));
    side.note_setting("workload.measure_from", to_text(*side.spec.warmup));
  }
}

}  // namespace ballast
