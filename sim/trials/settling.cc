#include "sim/trials/settling.h"

#include <algorithm>
#include <numeric>

#include "sim/base/text.h"
#include "sim/scenario/selection.h"
#include "sim/trials/judge.h"

namespace ballast {
namespace {

// The measured runs must not have been chosen for looking calm, so the pilot has other seeds.
constexpr std::uint64_t first_pilot_seed = 9'000'000'001;
constexpr std::uint64_t pilot_runs = 4;
// Runs do not grow beyond these limits: a second or two for each, and minutes for all.
constexpr std::uint64_t max_run_events = 4'000'000;
constexpr std::uint64_t max_total_events = 400'000'000;
// A pilot with few independent requests may seem settled by chance. While it is cheap, it grows.
constexpr std::uint64_t sure_requests = 512;
constexpr std::uint64_t cheap_run_events = 100'000;
constexpr std::uint64_t max_backlog = 50'000;
constexpr Duration max_length = 30 * 24 * 3600_s;

Duration rounded_up(Duration time, Duration unit) {
  return unit == Duration{} ? time : unit * ((time.ns + unit.ns - 1) / unit.ns);
}

Duration median_of(const Distribution& times) { return times.at(std::uint64_t{1} << 63); }
bool is_constant(const Distribution& times) { return times.min() == times.max(); }

std::optional<Duration> cycle_of(const Scenario& scenario, const Bursts* bursts) {
  if (!scenario.open_keys.duration || scenario.until || !scenario.workload) return std::nullopt;
  std::vector<std::pair<Duration, bool>> gaps;  // Each says whether it is constant.
  if (bursts != nullptr) {
    gaps.emplace_back(median_of(bursts->on) + median_of(bursts->off),
                      is_constant(bursts->on) && is_constant(bursts->off));
  }
  for (const Fault& fault : scenario.faults) {
    const bool ends = fault.lasts || fault.random_duration || fault.until ||
                      own_duration(fault.action) || !has_duration(fault.action);
    if (fault.when || fault.after || ends != fault.every.has_value()) return std::nullopt;
    if (fault.every) gaps.emplace_back(median_of(*fault.every), is_constant(*fault.every));
    const Duration latest = fault.every ? gaps.back().first : scenario.workload->earliest_start();
    if (fault.at - Time{} > latest) return std::nullopt;
  }
  // Random gaps have no cycle, but a stretch of several is much like the next.
  Duration period = 1_ns, least;
  for (const auto& [gap, is_exact] : gaps) {
    if (gap > max_length) return std::nullopt;
    least = std::max(least, is_exact ? gap : gap * 4);
    if (!is_exact || gap == Duration{}) continue;
    const std::int64_t factor = period.ns / std::gcd(period.ns, gap.ns);
    if (factor > max_length / gap) return std::nullopt;
    period = gap * factor;
  }
  return rounded_up(least, period);
}

std::optional<Duration> cycle_of(const Scenario& scenario) {
  return cycle_of(scenario,
                  scenario.workload ? std::get_if<Bursts>(&scenario.workload->arrivals) : nullptr);
}

// A bound on a count or an extreme means something else in a longer run.
bool depends_on_duration(const Requirement& bound) {
  const Metric& metric = bound.metric;
  if (metric.is_pooled()) return metric.statistic == RequestStatistic::max;
  return metric.unit == MetricUnit::count || metric.unit == MetricUnit::duration;
}

bool has_steady_state(const CellPlan& cell) {
  const Scenario& s = cell.scenario;
  if (cell.profile || !cycle_of(s) || s.statistics || s.budget.duration_events ||
      s.client_count() == 0 || !s.all_have(Ability::simulated_capacity) ||
      !s.all_have(Ability::cheap_experiments))
    return false;
  const Workload& workload = *s.workload;
  const auto names_time = [&](const Metric& each) {
    const Period span = selection_of(each.selection(), s).span;
    return span.from > Time{} || span.to < Time::max();
  };
  return !workload.is_finite() && !std::holds_alternative<RateCurve>(workload.arrivals) &&
         !workload.has_final_reads_within_duration() && workload.earliest_start() < s.duration &&
         std::ranges::none_of(s.asked_metrics, names_time) &&
         (!s.expect || (s.expect->verdict == Verdict::held &&
                        std::ranges::none_of(s.expect->bounds, depends_on_duration)));
}

// `length` counts from the start of the workload. The warm-up and the window have whole cycles.
void set_length(CellPlan& cell, Duration length) {
  const Duration start = cell.scenario.workload->earliest_start();
  length = rounded_up(length, *cycle_of(cell.scenario) * 4);
  cell.spec.warmup = start + length / 4;
  cell.spec.length = cell.scenario.duration = start + length;
}

struct Pilot {
  CellPlan cell;
  Duration length = {};
  CellTotals totals = {};
  bool is_cut_short = false;

  std::uint64_t events() const { return totals.events / pilot_runs; }
  Steadiness::Level level() const { return totals.metrics.steadiness.level(); }
  bool has_settled() const { return !is_cut_short && level() >= Steadiness::Level::settled; }

  bool should_grow(std::uint64_t max_events) const {
    const std::uint64_t least_factor = level() == Steadiness::Level::drifting ? 8 : 2;
    const bool is_sure = events() > cheap_run_events ||
                         totals.metrics.steadiness.independent_of(sure_requests) == sure_requests;
    return (level() < Steadiness::Level::well_settled || !is_sure) && !is_cut_short &&
           totals.ok_operations > 0 && events() * least_factor <= max_events &&
           totals.open_operations <= max_backlog * pilot_runs && length < max_length;
  }
};

void run_pilots(const std::vector<Pilot*>& pilots, Duration length, WorkerPool& pool) {
  for (Pilot* each : pilots) set_length(each->cell, length);
  std::vector<CellTotals> runs(pilots.size() * pilot_runs);
  pool.run_all(runs.size(), [&](std::size_t i) {
    const RunPlace place{first_pilot_seed + i % pilot_runs};
    runs[i] = run_variant(pilots[i / pilot_runs]->cell, {.judges = false}, place, {}).row.totals;
  });
  for (std::size_t p = 0; p < pilots.size(); ++p) {
    Pilot& pilot = *pilots[p];
    pilot.length = length;
    pilot.totals = {};
    for (const CellTotals& run : std::span(runs).subspan(p * pilot_runs, pilot_runs)) {
      pilot.totals.add(run);
      pilot.is_cut_short |= run.violated > 0 || run.events >= pilot.cell.scenario.budget.events;
    }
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
    while (length > first &&
           Wide{each.events()} * (length.ns / first.ns) > Wide{most} * (each.length.ns / first.ns))
      length = length / 2;
  }
  return length;
}

}  // namespace

std::optional<Duration> cycle_of_faults(const Scenario& scenario) {
  return cycle_of(scenario, /*bursts=*/nullptr);
}

void settle(std::span<CellPlan> sides, std::uint64_t seeds, WorkerPool& pool) {
  if (!std::ranges::all_of(sides, has_steady_state)) return;
  const std::uint64_t max_events =
      std::min(max_run_events, max_total_events / seeds / sides.size());
  std::vector<Pilot> pilots;
  Duration first;
  for (const CellPlan& side : sides) {
    const Scenario& s = side.scenario;
    first = std::max(first, s.duration - s.workload->earliest_start());
    pilots.push_back({side});
    pilots.back().cell.scenario.budget.events = std::min(s.budget.events, 2 * max_run_events);
  }
  std::vector<Pilot*> growing;
  for (Pilot& each : pilots) growing.push_back(&each);
  for (Duration length = first; !growing.empty(); length = length * 2) {
    run_pilots(growing, length, pool);
    // A shorter run than a few cycles would miss the faults, and only seem to have settled.
    const auto lacks_cycles = [&](const Pilot* each) {
      return length == first && *cycle_of(each->cell.scenario) * 4 > first &&
             each->events() > max_events;
    };
    if (std::ranges::any_of(growing, lacks_cycles)) return;
    std::erase_if(growing, [&](const Pilot* each) { return !each->should_grow(max_events); });
  }
  const Duration length = common_length(pilots, first, max_events);
  for (std::size_t i = 0; i < sides.size(); ++i) {
    CellPlan& side = sides[i];
    const Duration usual = side.scenario.duration;
    set_length(side, length);
    side.spec.has_settled_pilot = pilots[i].has_settled() && pilots[i].length <= length;
    if (side.scenario.duration != usual)
      side.note_setting("duration", to_text(side.scenario.duration));
  }
}

}  // namespace ballast
