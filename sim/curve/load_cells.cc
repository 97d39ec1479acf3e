#include "sim/curve/load_cells.h"

#include <algorithm>
#include <utility>

#include "sim/scenario/programs.h"

namespace ballast {
namespace {

constexpr std::uint64_t single_client_requests = 200;
// The cost of faults is measured with this many requests, or else with this many runs.
constexpr std::uint64_t enough_light_requests = 5'000;
constexpr std::uint64_t max_light_runs = 30;
constexpr int max_halvings = 8;

// A first window has at least this many requests, and lasts this many latencies of a light load.
constexpr std::uint64_t first_requests = 1'000;
constexpr std::uint64_t first_latencies = 15;
// Near the capacity it lasts longer, so that a backlog which only settles is a small share of it.
constexpr std::uint64_t first_latencies_near_capacity = 60;
// Over long links, most open requests are only on their way, so that rule has a limit.
constexpr std::uint64_t max_requests_near_capacity = 20'000;
// These two hold at the default precision.
constexpr std::uint64_t least_boundary_requests = 24'000;  // in all runs of a load
constexpr std::uint64_t max_runs_with_faults = 24;
// An overload has only a goodput, which varies little.
constexpr std::uint64_t overload_runs = 2;

// The work that halves an error is four times as much.
std::uint64_t for_precision(std::uint64_t work, Ratio precision) {
  const Wide usual = CurveOptions{}.precision.of(millionths), asked = precision.of(millionths);
  return std::max<std::uint64_t>(static_cast<std::uint64_t>(work * usual * usual / asked / asked),
                                 1);
}

}  // namespace

std::uint64_t three_digits(std::uint64_t milli) {
  const std::uint64_t unit = unit_below(milli, 1000);
  return std::clamp<std::uint64_t>((milli + unit / 2) / unit * unit, 1, OfferedLoad::max_milli);
}

LoadInterval interval_around(std::uint64_t capacity, LoadInterval exact, Ratio precision) {
  const std::uint64_t low = std::min(exact.low, capacity - precision.of(capacity));
  const std::uint64_t high = std::max(exact.high, capacity);
  const std::uint64_t low_unit = unit_below(low, 1000), high_unit = unit_below(high, 1000);
  return {low / low_unit * low_unit, (high + high_unit - 1) / high_unit * high_unit};
}

LoadCells::LoadCells(const Scenario& scenario, const CurveOptions& options, Trials& trials)
    : scenario_(&scenario),
      options_(&options),
      trials_(&trials),
      fixed_requests_(options.requests) {
  measure_light_loads();
}

LoadCells LoadCells::for_experiment(const Scenario& scenario, std::uint64_t requests) const {
  LoadCells cells = *this;
  cells.measured_.clear();
  cells.trouble_.reset();
  cells.has_checks_ = false;
  cells.has_few_runs_ = &scenario != scenario_;
  cells.scenario_ = &scenario;
  if (requests > 0) cells.fixed_requests_ = requests;
  return cells;
}

// A fault might block the single client. Then this finds a load at which next to no request fails
// without the faults, and counts what they cost there.
void LoadCells::measure_light_loads() {
  Scenario calm = *scenario_;
  calm.faults.clear();
  const auto point_at = [&](const Scenario& s, OfferedLoad load, std::uint64_t requests,
                            std::uint64_t runs) {
    const MeasuredCell cell =
        trials_->measure({order_for(s, load, {requests}, options_->seeds.first(runs))}).front();
    // With faults, the single client may spend its small budget, and that is no trouble.
    const bool matters = s.faults.empty() || cell.totals.violated > 0;
    if (load.clients > 0 && options_->loads.empty() && matters)
      note_trouble(load, cell, !s.faults.empty());
    return point_of(load, cell, options_->metrics, options_->objectives, /*cost_of_faults=*/0);
  };
  single_client_ = point_at(calm, {.clients = 1}, single_client_requests, 1);
  single_rate_ = single_client_.throughput;
  if (scenario_->faults.empty()) return;
  // One client overloads nothing, so it shows how much the faults slow the system down.
  // If errors take no time, it may never get past such a fault.
  Scenario limited = *scenario_;
  limited.budget.events = std::min<std::uint64_t>(limited.budget.events, 5'000'000);
  const std::uint64_t slowed =
      point_at(limited, {.clients = 1}, single_client_requests, 1).throughput;
  if (slowed > 0) single_rate_ = std::min(single_rate_, slowed);
  OfferedLoad light{three_digits(single_rate_ / 2)};
  for (int halvings = 0; halvings < max_halvings && single_client_.keep_up(); ++halvings) {
    const CurvePoint control = point_at(calm, light, first_requests, 1);
    if (control.failed * first_requests <= control.invoked) break;
    light = {three_digits(light.milli / 2)};
  }
  const auto cost_at = [&](OfferedLoad load) -> std::uint64_t {
    CurvePoint faulty;
    for (std::uint64_t runs = min_runs_for_interval;
         runs <= max_light_runs && faulty.invoked < enough_light_requests;
         runs += min_runs_for_interval)
      faulty = point_at(*scenario_, load, first_requests, runs);
    if (faulty.unserved() * 200 <= faulty.invoked) return 0;
    return faulty.unserved() * millionths / faulty.invoked;
  };
  // Faults cost the same share at any load. A share that falls with the load is overload.
  cost_of_faults_ = cost_at(light);
  for (int halvings = 0; halvings < max_halvings && cost_of_faults_ > 0; ++halvings) {
    light = {three_digits(light.milli / 2)};
    const std::uint64_t lighter = light.milli > 0 ? cost_at(light) : cost_of_faults_;
    if (2 * lighter > cost_of_faults_) break;
    cost_of_faults_ = lighter;
  }
}

// --- Effort --------------------------------------------------------------------------------------

std::uint64_t LoadCells::runs_for(Effort effort) const {
  const std::uint64_t given = options_->seeds.size();
  if (effort == one_run) return 1;
  if (effort == few_runs) return has_few_runs_ ? min_steady_runs : std::max(given, min_steady_runs);
  const std::uint64_t all = std::max(given, min_runs_for_interval);
  return keeps_its_times(*scenario_) ? all << (effort - all_runs) : all;
}

// Whether the load is known to lie clearly below the capacity.
bool LoadCells::is_light(OfferedLoad load) const {
  const auto carries_more = [&](const auto& each) {
    return each.first.milli > load.milli + options_->precision.of(2 * load.milli) &&
           !each.second.point.is_overloaded();
  };
  const auto is_overloaded = [](const auto& each) { return each.second.point.is_overloaded(); };
  return std::ranges::any_of(measured_, carries_more) &&
         std::ranges::any_of(measured_, is_overloaded);
}

// Whether more runs tell as much as longer ones. They cost less, because the earlier ones count.
bool LoadCells::has_long_runs(const Measured& measured) const {
  return measured.effort >= all_runs && fixed_requests_ == 0 && !keeps_its_times(*scenario_) &&
         is_light(measured.point.load) &&
         measured.cell.totals.metrics.steadiness.level() == Steadiness::Level::well_settled;
}

std::uint64_t LoadCells::requests_for(OfferedLoad load, Effort effort) const {
  if (fixed_requests_ > 0 || keeps_its_times(*scenario_)) return fixed_requests_;
  // By Little's law, so many requests are open if they take as long as at the lightest load.
  const std::uint64_t single = single_client_.throughput;
  std::uint64_t open = load.clients + (single == 0 ? 0 : load.milli / single);
  if (!measured_.empty() && load.milli > 0) {
    const auto& [light, lightest] = *measured_.begin();
    if (!lightest.point.is_overloaded())
      open = std::max(open, lightest.cell.rows[0]->load.mean_backlog * load.milli / light.milli);
  }
  const std::uint64_t near_capacity =
      std::min(open * first_latencies_near_capacity, max_requests_near_capacity);
  std::uint64_t requests =
      std::max({first_requests, open * first_latencies, is_light(load) ? 0 : near_capacity});
  for (Effort level = all_runs; level < effort; ++level) requests *= level == all_runs ? 4 : 3;
  return requests;
}

Effort LoadCells::least_effort(OfferedLoad load) const {
  if (fixed_requests_ > 0 || keeps_its_times(*scenario_)) return few_runs;
  const std::uint64_t least = for_precision(least_boundary_requests, options_->precision);
  Effort effort = few_runs;
  // Many seeds do not make up for short runs.
  while (std::min(runs_for(effort), min_runs_for_interval) * requests_for(load, effort) < least)
    ++effort;
  return effort;
}

// The budget counts events, because a request costs a hundred times more in some systems.
bool LoadCells::may_grow(const Measured& measured, Budget budget) const {
  const Effort next = measured.effort + 1;
  const CellTotals& totals = measured.cell.totals;
  if (has_few_runs_ || totals.held < totals.runs() || measured.is_lasting_overload()) return false;
  if (next <= all_runs) return true;
  std::uint64_t events = totals.events / totals.runs() * min_runs_for_interval;
  if (keeps_its_times(*scenario_)) {
    if (runs_for(next) > for_precision(max_runs_with_faults, options_->precision)) return false;
    events <<= next - all_runs;
  } else {
    if (fixed_requests_ > 0) return false;
    events = std::max(events * requests_for(measured.point.load, next) / measured.plan.requests,
                      events * 2 * measured.runs / runs_for(all_runs));
  }
  return events <= for_precision(static_cast<std::uint64_t>(budget), options_->precision);
}

// --- Measuring -----------------------------------------------------------------------------------

CellOrder LoadCells::order_for(const Scenario& scenario, OfferedLoad load, LoadPlan plan,
                               const SeedList& seeds) const {
  // Checks may double the cost of a run. Without faults, further seeds give them little to find,
  // unless the user has asked for many.
  const bool checks_all = options_->seeds.size() > min_steady_runs || !scenario.faults.empty() ||
                          !std::ranges::all_of(options_->shown, &Metric::is_pooled);
  const std::uint64_t key =
      digest(identity_of(scenario) + to_json(options_->metrics) +
             to_json(std::vector<std::uint64_t>{load.milli, load.clients, plan.requests,
                                                plan.warms_up_for, plan.checks, checks_all,
                                                static_cast<std::uint64_t>(plan.in_overload)}));
  const auto run = [&scenario, &metrics = options_->metrics, load, plan,
                    checks_all](RunPlace place) {
    LoadPlan own = plan;
    own.checks &= checks_all || place.index_of_seed == 0;
    return measure_load(scenario, load, own, metrics, place);
  };
  return {key, run, seeds};
}

// Returns nothing if the runs that the load has are enough.
std::optional<LoadCells::Measured> LoadCells::next_plan(OfferedLoad load, Effort effort) {
  Measured next{
      effort, {requests_for(load, effort), has_checks_, InOverload::gives_up}, runs_for(effort)};
  if (!measured_.contains(load)) return next;
  Measured& known = measured_.at(load);
  const bool stays_overloaded =
      known.is_lasting_overload() && known.point.keeps_up == Certainty::clearly_false;
  if (known.effort >= effort || stays_overloaded) return std::nullopt;
  if (has_long_runs(known)) {
    const std::uint64_t runs = next.runs * next.plan.requests / known.plan.requests;
    return Measured{effort, known.plan, std::max(runs, known.runs)};
  }
  const bool keeps_runs = effort <= all_runs || keeps_its_times(*scenario_) || fixed_requests_ > 0;
  if (keeps_runs && known.cell.rows.size() >= runs_for(effort)) {
    known.effort = effort;
    return std::nullopt;
  }
  // The first run was a long one if the load might then have been near the capacity.
  const bool is_too_long = known.effort == one_run && known.plan.requests > next.plan.requests * 2;
  if (keeps_runs && !is_too_long && !known.is_lasting_overload()) next.plan = known.plan;
  return next;
}

bool LoadCells::want(const std::vector<OfferedLoad>& loads, Effort effort) {
  std::map<OfferedLoad, Measured> planned;
  for (const OfferedLoad load : loads) {
    if (std::optional<Measured> next = next_plan(load, effort)) planned[load] = std::move(*next);
  }
  return measure(std::move(planned));
}

bool LoadCells::grow(const std::vector<OfferedLoad>& loads) {
  std::map<OfferedLoad, Measured> planned;
  for (const OfferedLoad load : loads) {
    const Measured& known = at(load);
    if (has_long_runs(known)) {
      planned[load] = {known.effort, known.plan, 2 * known.runs};
    } else if (std::optional<Measured> next = next_plan(load, known.effort + 1)) {
      planned[load] = std::move(*next);
    }
  }
  measure(std::move(planned));
  return !loads.empty();
}

bool LoadCells::want_lasting_overloads(const std::vector<OfferedLoad>& loads,
                                       OfferedLoad capacity) {
  const std::uint64_t at_capacity = requests_for(capacity, least_effort(capacity));
  LoadPlan plan{at_capacity, has_checks_, InOverload::settles, at_capacity};
  // Far beyond the capacity, a window need not tell a slow drift from an overload.
  if (options_->loads.empty() && fixed_requests_ == 0) {
    const std::uint64_t enough = for_precision(least_boundary_requests, options_->precision);
    plan.requests = std::min(at_capacity, enough / min_runs_for_interval);
  }
  // If a load keeps up after all, its warm-up has been as long as the runs of two levels more.
  const bool grows = !keeps_its_times(*scenario_) && fixed_requests_ == 0;
  const Effort effort = std::max(least_effort(capacity), all_runs) + (grows ? 2 : 0);
  std::map<OfferedLoad, Measured> planned;
  for (const OfferedLoad load : loads) {
    const Effort earlier = measured_.contains(load) ? at(load).effort : one_run;
    if (!measured_.contains(load) || !at(load).is_lasting_overload())
      planned[load] = {std::max(effort, earlier), plan, overload_runs};
  }
  return measure(std::move(planned));
}

bool LoadCells::measure(std::map<OfferedLoad, Measured> planned) {
  std::vector<CellOrder> orders;
  for (const auto& [load, each] : planned)
    orders.push_back(order_for(*scenario_, load, each.plan, options_->seeds.first(each.runs)));
  std::vector<MeasuredCell> cells = trials_->measure(std::move(orders));
  for (std::size_t i = 0; auto& [load, each] : planned) {
    each.cell = std::move(cells[i++]);
    // A part of the longer runs is worth less than all of the earlier ones.
    const bool is_whole = each.cell.rows.size() == each.cell.order.seeds.size();
    if (is_whole || (!each.cell.rows.empty() && !measured_.contains(load)))
      keep(load, std::move(each));
  }
  end_if_over();
  return !planned.empty();
}

bool LoadCells::confirm(OfferedLoad load) {
  Measured fresh = at(load);
  if (fresh.cell.is_confirmation || has_few_runs_) return false;
  fresh.cell = trials_->confirm(fresh.cell, /*factor=*/1);  // The runs are long enough.
  keep(load, std::move(fresh));
  end_if_over();
  return true;
}

void LoadCells::end_if_over() const {
  throw_if_cancelled();
  if (trouble_ && trouble_->row->verdict == Verdict::violated) throw LineViolated{};
}

void LoadCells::keep(OfferedLoad load, Measured measured) {
  note_trouble(load, measured.cell, /*has_faults=*/true);
  measured.point =
      point_of(load, measured.cell, options_->metrics, options_->objectives, cost_of_faults_);
  measured_[load] = std::move(measured);
}

void LoadCells::note_trouble(OfferedLoad load, const MeasuredCell& cell, bool has_faults) {
  for (const RunRow* row : cell.rows) {
    const bool is_first_violation = row->verdict == Verdict::violated && trouble_ &&
                                    trouble_->row->verdict != Verdict::violated;
    if (row->verdict != Verdict::held && (!trouble_ || is_first_violation))
      trouble_ = {load, row, has_faults};
  }
}

// --- The result ----------------------------------------------------------------------------------

// `lighter` is the point before this one, or null.
bool LoadCells::is_precise(const Measured& measured, const Measured* lighter) const {
  const CurvePoint& point = measured.point;
  if (measured.effort == one_run) return false;
  if (point.is_overloaded()) return point.keeps_up == Certainty::clearly_false;
  const Ratio precision = options_->precision;
  for (const Metric& metric : options_->shown) {
    if (!metric.is_latency() || metric.is_heavy_tailed) continue;
    const MetricEstimate latency = point.estimate(metric.name);
    // Enough runs have no interval if they all agree.
    if (!latency.is_settled || (!latency.low && measured.effort < all_runs)) return false;
    if (!latency.low) continue;
    if (!latency.high) return false;
    const auto value = static_cast<std::uint64_t>(latency.value >> fine_bits);
    // The line is convex, so it is at least as steep here as on the way from the lighter point.
    Wide change = Wide{value} * CurveOptions::latency_precision_factor;
    const std::uint64_t own = point.throughput;
    if (lighter != nullptr && lighter->point.throughput < own) {
      const MetricEstimate other = lighter->point.estimate(metric.name);
      const auto before =
          other.runs == 0 ? value : static_cast<std::uint64_t>(other.value >> fine_bits);
      change = std::max(
          change, Wide{value - std::min(before, value)} * own / (own - lighter->point.throughput));
    }
    const Wide half_width = static_cast<Wide>(*latency.high - *latency.low) >> (fine_bits + 1);
    if (half_width > change * precision.numerator / precision.denominator) return false;
  }
  return true;
}

std::vector<OfferedLoad> LoadCells::vague_loads(OfferedLoad most) const {
  std::vector<OfferedLoad> vague;
  const Measured* lighter = nullptr;
  for (const auto& [load, each] : measured_) {
    if (load > most) break;
    if (!each.is_lasting_overload() && !is_precise(each, lighter)) vague.push_back(load);
    if (!each.point.is_overloaded()) lighter = &each;
  }
  return vague;
}

CurveLine LoadCells::line_of(std::vector<CurvePoint> points) const {
  std::erase_if(points, [](const CurvePoint& each) { return each.invoked == 0; });
  CurveLine line;
  line.points = std::move(points);
  line.cost_of_faults = cost_of_faults_;
  line.trouble = trouble_;
  line.lightest_failure = single_client_;
  if (const CurvePoint* most = line.heaviest()) {
    line.capacity = three_digits(most->throughput);
    line.requests_at_capacity = at(most->load).plan.requests;
    line.misses_faults = at(most->load).cell.rows.front()->load.misses_faults;
  }
  return line;
}

}  // namespace ballast
