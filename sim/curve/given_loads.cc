// Measures a line at the loads that the user has given.
#include <algorithm>

#include "sim/curve/load_cells.h"
#include "sim/scenario/metrics.h"

namespace ballast {
namespace {

// A rung is the index of a load among those that are measured.
const LoadCells::Measured& at_rung(const LoadCells& cells, Rung rung) {
  return std::next(cells.measured().begin(), rung)->second;
}

Bracket bracket_of_objective(const LoadCells& cells) {
  RungAnswers answers;
  for (const auto& [load, each] : cells.measured())
    answers.emplace(std::ssize(answers), RungAnswer{each.point.meets_objective});
  return bracket_of(answers);
}

// An open question is worth longer runs than a wide interval is.
bool grow_cells(LoadCells& cells, OfferedLoad most) {
  const std::vector<OfferedLoad> vague = cells.vague_loads(most);
  const CurveOptions& options = cells.options();
  std::vector<OfferedLoad> growing;
  for (const auto& [load, each] : cells.measured()) {
    const CurvePoint& point = each.point;
    const bool has_open_objective =
        !options.objectives.empty() && !is_clear(point.meets_objective) &&
        (!options.bounds_maximum() || each.effort < LoadCells::all_runs);
    const bool is_open = has_open_objective || !is_clear(point.keeps_up) ||
                         (!point.is_overloaded() && !point.is_settled);
    if (is_open
            ? cells.may_grow(each, LoadCells::Budget::large)
            : std::ranges::count(vague, load) > 0 && cells.may_grow(each, LoadCells::Budget::small))
      growing.push_back(load);
  }
  return cells.grow(growing);
}

bool follow_overloads(LoadCells& cells) {
  std::vector<OfferedLoad> overloads;
  std::optional<OfferedLoad> capacity;
  for (const auto& [load, each] : cells.measured()) {
    const auto has_given_up = [](const RunRow* run) { return run->load.has_given_up; };
    if (!each.point.is_overloaded()) {
      capacity = load;
    } else if (std::ranges::any_of(each.cell.rows, has_given_up)) {
      overloads.push_back(load);
    }
  }
  return !overloads.empty() &&
         cells.want_lasting_overloads(overloads, capacity.value_or(overloads.front()));
}

bool confirm_best(LoadCells& cells) {
  const std::optional<Rung> best = bracket_of_objective(cells).clearly_true;
  return best && cells.confirm(at_rung(cells, *best).point.load);
}

// The capacity is known only if a closed loop fills a resource. Its answers come in waves, which
// the edges of a window cut in the same way with every seed, so the interval has a least width.
void bound_closed_loop(const CurveOptions& options, CurveLine& line) {
  const CurvePoint* most = line.heaviest();
  if (most == nullptr || most->load.clients == 0) return;
  line.is_saturated = most->has_full_resource();
  const MetricEstimate rate = most->estimate(throughput_metric.info.name);
  const auto milli = [&](std::optional<WideSigned> end) {
    return static_cast<std::uint64_t>(end.value_or(rate.value) >> fine_bits) / 1000;
  };
  const std::uint64_t least_high = line.capacity + options.precision.of(line.capacity);
  line.capacity_interval = interval_around(
      line.capacity, {milli(rate.low), std::max(milli(rate.high), least_high)}, options.precision);
}

}  // namespace

CurveLine measure_given_loads(LoadCells cells, const std::vector<OfferedLoad>& loads) {
  until_ended([&] {
    cells.want(loads, loads.front().clients > 0 ? LoadCells::all_runs : LoadCells::few_runs);
    while (grow_cells(cells, loads.back()) || follow_overloads(cells) || confirm_best(cells))
      continue;
  });
  std::vector<CurvePoint> points;
  for (const auto& [load, each] : cells.measured()) points.push_back(each.point);
  CurveLine line = cells.line_of(std::move(points));
  bound_closed_loop(cells.options(), line);
  line.imprecision.latencies = cells.vague_loads(loads.back());
  if (cells.options().objectives.empty()) return line;
  const Bracket known = bracket_of_objective(cells);
  if (known.clearly_true && at_rung(cells, *known.clearly_true).cell.is_confirmation)
    line.confirmed = at_rung(cells, *known.clearly_true).point;
  if (known.clearly_false) line.clear_miss = at_rung(cells, *known.clearly_false).point;
  return line;
}

}  // namespace ballast
