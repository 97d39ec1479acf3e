#include "sim/curve/results/curve.h"

#include <algorithm>
#include <limits>
#include <map>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/command/arguments.h"
#include "sim/curve/load_cells.h"
#include "sim/curve/upgrades.h"
#include "sim/measure/latency.h"
#include "sim/measure/metric.h"

namespace ballast {
namespace {

std::string rate_text(std::uint64_t milli) { return to_text(OfferedLoad{milli}); }
std::string objective_text(const CurveOptions& options) {
  std::vector<std::string> bounds;
  for (const Requirement& each : options.objectives) {
    bounds.push_back(formatted("{} {} {}", each.metric.name, each.sign(),
                               metric_words(each.metric.unit, each.bound)));
  }
  return enumerated(bounds);
}

ResultCell rate_cell(std::uint64_t milli, const std::string& text) {
  ResultCell cell = number_cell(milli == 0 ? "" : fixed_point(static_cast<std::int64_t>(milli), 3));
  cell.text = text;
  return cell;
}

std::string capacity_text(const CurveLine& line) {
  if (line.capacity == 0) return "-";
  if (line.is_saturated) return rate_text(line.capacity);
  const CurvePoint& limit = *line.at_limit();
  if (!limit.is_overloaded() || limit.load.clients > 0) return ">= " + rate_text(line.capacity);
  return rate_text(line.capacity) + " to " + rate_text(line.successes_at(limit.load));
}

// "654/s [630, 690]", or "<= 690/s" if a retry storm or a rare fault may still bring it down
std::string capacity_with_interval(const CurveLine& line) {
  if (line.has_only_upper_limit() && line.is_saturated)
    return "<= " + rate_text(line.capacity_interval ? line.capacity_interval->high : line.capacity);
  if (!line.capacity_interval || !line.is_saturated) return capacity_text(line);
  const auto number = [](std::uint64_t milli) { return replaced(rate_text(milli), "/s", ""); };
  return formatted("{} [{}, {}]", capacity_text(line), number(line.capacity_interval->low),
                   number(line.capacity_interval->high));
}

std::string why_not_sustained(const CurveLine& line) {
  const RequestCounts& counts = line.points.empty() ? line.lightest_failure : line.points.front();
  const std::string text = "no load was sustained";
  if (counts.invoked == 0) return "no load was measured";
  if (counts.ok == 0) return text + ": no request succeeded";
  if (counts.failed * 100 <= counts.invoked)
    return text + (line.points.empty() ? ": no run completed its window" : ": the backlog grew");
  return formatted("{}: {} failed", text, share_text(counts.failed, counts.ok + counts.failed));
}

std::string groups_text(const CapacityGain& gain) {
  return gain.groups.size() > 3 ? first_few(gain.groups, 2) : enumerated(gain.groups);
}

// "CPU of store"
std::string upgrade_text(const CapacityGain& gain) {
  return formatted("{} of {}", gain.what, groups_text(gain));
}

std::string bottleneck_text(const CurveLine& line) {
  if (line.heaviest() == nullptr) return why_not_sustained(line);
  if (!line.is_saturated && !line.at_limit()->is_overloaded()) return "not reached";
  if (line.gains.empty()) return "not measured";
  return line.bottleneck() == nullptr ? "no single resource or limit"
                                      : upgrade_text(*line.bottleneck());
}

// "+60 % [45, 77]"
std::string gain_text(const CapacityGain& gain) {
  // The search has found no load that is clearly too much.
  if (!gain.low) return formatted(">= +{} %", gain.percent);
  return formatted("+{} % [{}, {}]", gain.percent, *gain.low,
                   gain.high ? std::to_string(*gain.high) : "...");
}

// Returns a row for each upgrade that adds capacity. The last rows have those that add none.
std::vector<std::string> gain_rows(const CurveLine& line, bool names_groups) {
  std::vector<std::pair<std::string, std::string>> rows;
  std::map<std::string, std::vector<std::string>> useless;  // The key names the groups.
  for (const CapacityGain& gain : line.gains) {
    if (gain.percent == 0) {
      useless[names_groups ? " of " + groups_text(gain) : ""].push_back(gain.what);
      continue;
    }
    const std::string next = gain.full_resource.empty() ? "" : "then full: " + gain.full_resource;
    rows.emplace_back(gain_text(gain),
                      joined({names_groups ? upgrade_text(gain) : gain.what, next}, "; "));
  }
  for (const auto& [groups, things] : useless)
    rows.emplace_back(formatted("< {} %", CapacityGain::least_percent), joined(things) + groups);
  std::size_t width = 0;
  for (const auto& [gain, what] : rows) width = std::max(width, gain.size());
  std::vector<std::string> texts;
  for (const auto& [gain, what] : rows)
    texts.push_back(gain + std::string(width + 2 - gain.size(), ' ') + what);
  return texts;
}

// A metric at a throughput, between the neighbouring points. It has no runs beyond the heaviest.
MetricEstimate value_at(const CurveLine& line, std::string_view metric, std::uint64_t milli) {
  const CurvePoint* below = nullptr;
  for (const CurvePoint& point : line.points) {
    if (point.is_overloaded()) continue;
    if (point.throughput < milli) {
      below = &point;
      continue;
    }
    MetricEstimate high = point.estimate(metric);
    const MetricEstimate low = below ? below->estimate(metric) : high;
    if (below == nullptr || low.runs == 0 || high.runs == 0) return high;
    if (std::max(low.value, high.value) >> fine_bits == failed_latency)
      return low.value > high.value ? low : high;
    const WideSigned to_below = milli - below->throughput, to_above = point.throughput - milli;
    const auto between = [&](WideSigned a, WideSigned b) {
      return (b * to_below + a * to_above) / (to_below + to_above);
    };
    high.value = between(low.value, high.value);
    high.low = low.low && high.low ? std::optional(between(*low.low, *high.low)) : std::nullopt;
    high.limited_runs += low.limited_runs;
    high.is_settled &= low.is_settled;
    return high;
  }
  return {};
}

// The lines whose p99 at this throughput is the lowest, or within the precision of it.
std::vector<std::size_t> fastest_at(const Curves& curves, std::uint64_t milli) {
  std::vector<std::uint64_t> p99s;
  for (const CurveLine& line : curves.lines) {
    const MetricEstimate p99 = value_at(line, p99_metric.info.name, milli);
    p99s.push_back(p99.runs == 0 ? MetricValue::most
                                 : static_cast<std::uint64_t>(p99.value >> fine_bits));
  }
  const std::uint64_t lowest = std::ranges::min(p99s);
  std::vector<std::size_t> fastest;
  for (std::size_t i = 0; i < p99s.size(); ++i) {
    if (p99s[i] - lowest <=
        curves.options.precision.of(lowest * CurveOptions::latency_precision_factor))
      fastest.push_back(i);
  }
  return fastest;
}

LoadInterval interval_of_capacity(const CurveLine& line) {
  const LoadInterval found =
      line.capacity_interval.value_or(LoadInterval{line.capacity, line.capacity});
  return {line.has_only_upper_limit() ? 0 : found.low, found.high};
}

// The lines whose interval reaches above the low end of all others, or that have the same load.
std::vector<std::size_t> highest_by(LoadInterval (*interval_of)(const CurveLine&),
                                    const std::vector<CurveLine>& lines) {
  std::vector<LoadInterval> loads;
  for (const CurveLine& line : lines) loads.push_back(interval_of(line));
  const std::uint64_t best = std::ranges::max(loads, {}, &LoadInterval::low).low;
  std::vector<std::size_t> highest;
  for (std::size_t i = 0; i < loads.size(); ++i) {
    if (loads[i].low == best || loads[i].high > best) highest.push_back(i);
  }
  return highest;
}

// "a has the lowest", "a and b have the lowest", "all have about the same"
std::string leaders_text(const Curves& curves, const std::vector<std::size_t>& chosen,
                         std::string_view superlative) {
  if (chosen.size() == curves.labels.size()) return "all have about the same";
  std::vector<std::string> names;
  for (const std::size_t line : chosen) names.push_back(curves.labels[line]);
  return formatted("{} {} the {}", enumerated(names), names.size() == 1 ? "has" : "have",
                   superlative);
}

// At a light load all lines look alike, so they are compared where the weakest begins to queue.
// Returns 0 if no load was sustained.
std::uint64_t compared_load(const Curves& curves) {
  std::vector<std::uint64_t> loads;
  for (const CurveLine& line : curves.lines) {
    const CurvePoint* chosen = line.lightest();
    for (const CurvePoint& point : line.points) {
      if (!point.is_overloaded() && point.throughput <= line.capacity * 4 / 5) chosen = &point;
    }
    if (chosen != nullptr) loads.push_back(chosen->throughput);
  }
  return loads.empty() ? 0 : std::ranges::min(loads);
}

std::uint64_t lightest_common_load(const Curves& curves) {
  std::uint64_t load = 0;
  for (const CurveLine& line : curves.lines) {
    if (line.lightest() != nullptr) load = std::max(load, line.lightest()->throughput);
  }
  return load;
}

// Two digits. It hardly rounds up, because it must not promise more than the capacity.
std::string about_rate(std::uint64_t milli) {
  const std::uint64_t unit = unit_below(milli, 100);
  return rate_text((milli + milli / 200) / unit * unit);
}

// A point in the unit of its line. A closed loop has no offered rate.
std::uint64_t rate_of(const CurveLine& line, const CurvePoint& point) {
  if (point.load.clients > 0) return three_digits(point.throughput);
  return line.cost_of_faults == 0 ? point.load.milli : three_digits(line.successes_at(point.load));
}

// The highest load that was confirmed to meet the objective; 0 if there is none.
std::uint64_t load_within(const CurveLine& line) {
  if (!line.confirmed) return 0;
  const std::uint64_t rate = rate_of(line, *line.confirmed);
  return line.is_saturated ? std::min(rate, line.capacity) : rate;
}

// The next load that clearly misses the objective; 0 if there is none.
std::uint64_t load_beyond(const CurveLine& line) {
  const bool has_rate = line.confirmed && line.clear_miss && line.clear_miss->load.milli > 0;
  return has_rate ? rate_of(line, *line.clear_miss) : 0;
}

// Bounds the highest load that meets the objective. Until some load clearly misses it, the line may
// carry any load, so that no other line beats it.
LoadInterval interval_within(const CurveLine& line) {
  if (line.clear_miss) return {load_within(line), rate_of(line, *line.clear_miss)};
  return {load_within(line), line.points.empty() ? 0 : std::numeric_limits<std::uint64_t>::max()};
}

bool has_met_objective(const CurveLine& line) {
  return std::ranges::any_of(line.points, is_likely, &CurvePoint::meets_objective);
}

// Holds the figures of the point that has confirmed the load.
ResultCell confirmation_cell(const Curves& curves, const CurveLine& line) {
  if (!line.confirmed) return {};
  const CurvePoint& point = *line.confirmed;
  ResultRow row{{"seeds", point.seeds},
                {"offered", rate_cell(point.load.milli, "")},
                {"throughput", rate_cell(point.throughput, "")}};
  for (const Metric& metric : curves.options.shown) {
    if (metric.name == throughput_metric.info.name) continue;
    row.push_back({metric.key(), estimate_cell(metric.unit, point.estimate(metric.name))});
  }
  return object_cell(row);
}

// Returns the metric of an objective that no run has exactly, unless another one is missed anyway.
std::optional<std::string> unjudged_metric(const Curves& curves, const CurveLine& line) {
  if (line.lightest() == nullptr) return std::nullopt;
  std::optional<std::string> unjudged;
  for (const Requirement& each : curves.options.objectives) {
    const MetricEstimate value = line.lightest()->estimate(each.metric.name);
    const bool may_be_met = each.is_met_by(static_cast<std::uint64_t>(value.value >> fine_bits));
    if (value.runs == 0 || (value.limited_runs > 0 && may_be_met == each.is_limit())) {
      if (!unjudged) unjudged = each.metric.name;
    } else if (!may_be_met) {
      return std::nullopt;
    }
  }
  return unjudged;
}

std::string within_text(const Curves& curves, const CurveLine& line) {
  if (line.confirmed) return rate_text(load_within(line));
  if (has_met_objective(line)) return "not confirmed";
  return unjudged_metric(curves, line) ? "not judged" : "never";
}

std::string objective_headline(const Curves& curves) {
  const std::string objective = objective_text(curves.options);
  const std::vector<CurveLine>& lines = curves.lines;
  const CurveLine& winner = *std::ranges::max_element(lines, {}, load_within);
  if (load_within(winner) == 0) {
    if (std::ranges::any_of(lines, has_met_objective)) {
      return formatted(
          "Some loads met {}, but fresh seeds confirmed none of them; longer runs may tell.",
          objective);
    }
    if (const auto metric = unjudged_metric(curves, winner))
      return *metric + " has no exact value in these runs, so the objective cannot be judged.";
    return formatted("No measured load meets {}.", objective);
  }
  const auto best = static_cast<std::size_t>(&winner - lines.data());
  std::vector<std::string> level, beaten;
  const std::vector<std::size_t> highest = highest_by(interval_within, lines);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i == best) continue;
    const std::uint64_t load = load_within(lines[i]);
    const std::string text = load == 0 ? "no confirmed load"
                                       : (lines[i].clear_miss ? "" : "at least ") + rate_text(load);
    (std::ranges::contains(highest, i) ? level : beaten)
        .push_back(formatted("{} ({})", curves.labels[i], text));
  }
  const std::string others = beaten.size() > 4 ? first_few(beaten, 3) : enumerated(beaten);
  const bool is_last = winner.confirmed->load == winner.points.back().load;
  return formatted("{} carries {}{}{} within {}{}.{}", curves.labels[best],
                   lines.size() > 1 ? "the most load, " : "", is_last ? "at least " : "",
                   rate_text(load_within(winner)) + (lines.size() > 1 ? "," : ""), objective,
                   level.empty() ? "" : formatted(", tied with {}", enumerated(level)),
                   beaten.empty() ? "" : formatted(" That beats {}.", others));
}

// Returns the line that carries the most load, if faults cost it clearly more requests than
// another.
std::optional<std::size_t> leader_with_costlier_faults(const Curves& curves) {
  constexpr std::uint64_t clear_difference = millionths / 50;
  const std::vector<CurveLine>& lines = curves.lines;
  const auto carried = [&](const CurveLine& line) {
    return curves.options.objectives.empty() ? line.capacity : load_within(line);
  };
  const auto leader = std::ranges::max_element(lines, {}, carried);
  const auto is_spared = [&](const CurveLine& other) {
    return carried(other) > 0 && other.cost_of_faults + clear_difference < leader->cost_of_faults;
  };
  if (std::ranges::none_of(lines, is_spared)) return std::nullopt;
  return static_cast<std::size_t>(leader - lines.begin());
}

std::string curve_headline(const Curves& curves) {
  const std::vector<CurveLine>& lines = curves.lines;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (lines[i].is_violated())
      return formatted("{} violates a property, so its speed means little.", curves.labels[i]);
  }
  const std::uint64_t load = compared_load(curves);
  if (load == 0) return "No load was sustained.";
  if (const std::optional<std::size_t> line = leader_with_costlier_faults(curves)) {
    return formatted("No line wins: {} carries the most, but its faults cost {} of the requests.",
                     curves.labels[*line], share_text(lines[*line].cost_of_faults, millionths));
  }
  if (!curves.options.objectives.empty()) return objective_headline(curves);
  if (lines.size() == 1) {
    const CapacityGain* limit = lines[0].bottleneck();
    return formatted("The capacity is {}{}.", capacity_with_interval(lines[0]),
                     limit == nullptr ? "" : ", and the bottleneck is the " + upgrade_text(*limit));
  }
  const std::vector<std::size_t> highest = highest_by(interval_of_capacity, lines);
  const auto has_limit = [&](std::size_t i) { return lines[i].has_only_upper_limit(); };
  const auto has_end = [](const CurveLine& line) {
    return line.is_saturated || line.capacity == 0;
  };
  const bool are_known =
      std::ranges::all_of(lines, has_end) && std::ranges::none_of(highest, has_limit);
  const std::string most =
      formatted("{} capacity, {}", leaders_text(curves, highest, "highest"),
                rate_text(std::ranges::max(lines, {}, &CurveLine::capacity).capacity));
  const std::uint64_t light = lightest_common_load(curves);
  if (are_known && light > 2 * load) return most + ".";
  const std::vector<std::size_t> fastest = fastest_at(curves, load);
  const auto may_be_slower = [&](std::size_t i) {
    return value_at(lines[i], p99_metric.info.name, load).is_one_sided();
  };
  if (std::ranges::any_of(fastest, may_be_slower))
    return are_known ? most + "." : "No line wins: the best figures are only limits.";
  const std::vector<std::size_t> when_idle = fastest_at(curves, std::min(light, load));
  const bool changes = std::ranges::find_first_of(fastest, when_idle) == fastest.end();
  const bool leads_twice = are_known && highest == fastest && highest.size() < lines.size();
  return formatted(
      "{} p99 at {}{}.",
      leads_twice ? most + ", and the lowest"
                  : joined({are_known ? most : "", leaders_text(curves, fastest, "lowest")}, "; "),
      about_rate(load),
      changes
          ? formatted("; {} at {}", leaders_text(curves, when_idle, "lowest"), about_rate(light))
          : "");
}

std::vector<ResultRow> point_rows(const Curves& curves, std::size_t line) {
  const std::vector<CurvePoint>& points = curves.lines[line].points;
  std::vector<ResultRow> rows;
  for (const CurvePoint& point : points) {
    ResultRow row{
        {"of", curves.labels[line]},
        {"offered", "offered", rate_cell(point.load.milli, to_text(point.load))},
        {"clients", point.load.clients == 0 ? ResultCell() : std::uint64_t{point.load.clients}},
        {"overloaded", "overloaded", point.is_overloaded()},
        {"invoked", point.invoked},
        {"ok", point.ok},
        {"refused", point.refused}};
    for (const Metric& metric : curves.options.metrics) {
      const bool is_shown =
          metric.is_share_of_failures() || metric.statistic == RequestStatistic::throughput ||
          index_of(curves.options.shown, metric.name) < curves.options.shown.size();
      const bool is_steady = !point.is_overloaded() || !metric.is_latency();
      row.push_back(
          {metric.key(), is_shown ? metric.name : "",
           estimate_cell(metric.unit, is_steady ? point.estimate(metric.name) : MetricEstimate{})});
    }
    for (std::size_t r = 0; r < resource_count; ++r) {
      const auto resource = static_cast<Resource>(r);
      const BusiestNode most = point.busiest(resource);
      ResultCell busy = most.node ? metric_cell(MetricUnit::share, most.share) : ResultCell();
      if (most.node)
        busy.text =
            joined({formatted("{} on {}", busy.text, most.node), most.main_activity}, ", mostly ");
      row.push_back({formatted("{}_busy", resource),
                     points.back().busiest(resource).node ? formatted("busiest {}", resource) : "",
                     busy});
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

ResultTable line_table(const Curves& curves) {
  const std::uint64_t load = compared_load(curves);
  ResultTable table{"lines"};
  for (std::size_t i = 0; i < curves.lines.size(); ++i) {
    const CurveLine& line = curves.lines[i];
    ResultRow row{{"label", curves.varied.empty() ? "line" : curves.varied, curves.labels[i]}};
    for (const Metric& metric : curves.options.shown)
      row.push_back(
          {"", metric.name, brief_estimate_cell(metric.unit, value_at(line, metric.name, load))});
    const LoadInterval interval =
        line.is_saturated ? line.capacity_interval.value_or(LoadInterval{}) : LoadInterval{};
    std::vector<ResultRow> gains;
    for (const CapacityGain& gain : line.gains)
      gains.push_back({{"doubled", gain.what},
                       {"groups", json_cell(to_json(gain.groups))},
                       {"percent", gain.percent},
                       {"low", number_cell(gain.low ? std::to_string(*gain.low) : "")},
                       {"high", number_cell(gain.high ? std::to_string(*gain.high) : "")},
                       {"then_full", gain.full_resource.empty() ? ResultCell()
                                                                : ResultCell(gain.full_resource)}});
    row.insert(
        row.end(),
        {{"settings", object_cell(curves.settings[i])},
         {"capacity", "capacity", rate_cell(line.capacity, capacity_with_interval(line))},
         {"capacity_low", interval.high > 0 && !line.has_only_upper_limit()
                              ? number_cell(fixed_point(static_cast<std::int64_t>(interval.low), 3))
                              : ResultCell()},
         {"capacity_high", rate_cell(interval.high, "")},
         {"saturated", line.is_saturated},
         {"within_objective", objective_text(curves.options),
          rate_cell(load_within(line), within_text(curves, line))},
         {"beyond_objective", rate_cell(load_beyond(line), "")},
         {"confirmation", confirmation_cell(curves, line)},
         {"bottleneck", "bottleneck", bottleneck_text(line)},
         {"gains", list_cell(gains)},
         {"cost_of_faults", metric_cell(MetricUnit::share, line.cost_of_faults)}});
    table.rows.push_back(std::move(row));
  }
  table.add_caveats_of_cells();
  if (load > 0)
    table.footnotes.push_back(formatted(
        "loads are successful requests per second; the metrics are those at about {}{}",
        about_rate(load),
        lightest_common_load(curves) > load * 5 / 4 ? ", or at a line's lightest load" : ""));
  if (std::ranges::any_of(curves.lines, load_within))
    table.footnotes.push_back("fresh seeds have confirmed each load within " +
                              objective_text(curves.options));
  return table;
}

// Says what limits a line besides its bottleneck, and which figures are less precise than promised.
std::vector<Note> notes_on(const CurveLine& line, const CurveOptions& options) {
  std::vector<Note> notes;
  if (line.gain_in_order > 0)
    notes.push_back(reordering_note(formatted("the capacity is {} % higher", line.gain_in_order)));
  const auto& [of_capacity, of_objective, latencies] = line.imprecision;
  std::vector<std::string> vague, loads;
  if (of_capacity) vague.emplace_back("the capacity");
  const bool bounds_max = options.bounds_maximum();
  if (bounds_max && line.confirmed) {
    notes.push_back(
        Note("maximum_grows", formatted("the bound has held for {}, but a maximum grows with their "
                                        "number; a percentile such as p999 does not",
                                        counted(line.confirmed->invoked, "request"))));
  }
  if (of_objective && !bounds_max) vague.emplace_back("the load within the objective");
  for (const CurvePoint& point : line.points) {
    if (!point.is_overloaded() && std::ranges::count(latencies, point.load) > 0)
      loads.push_back(point.load.clients > 0 ? to_text(point.load)
                                             : rate_text(line.successes_at(point.load)));
  }
  if (!loads.empty()) vague.push_back("the latencies at " + first_few(loads, 3));
  if (line.misses_faults) {
    notes.push_back(Note("faults_too_rare",
                         "the faults recur too rarely for runs at this load, so the figures are "
                         "only limits; set a duration to measure one span"));
  } else if (!vague.empty() && options.requests == 0) {
    notes.push_back(
        Note("imprecise", formatted("even the longest runs leave wide intervals for {}; "
                                    "a smaller --precision allows longer ones",
                                    joined(vague, " and for "))));
  }
  if (line.requests_without_collapse > 0) {
    std::string text = formatted(
        "retries make the system collapse by chance; the capacity has held for {}, and a longer "
        "time or a burst may bring a collapse at less",
        counted(line.requests_without_collapse, "request"));
    if (!options.objectives.empty())
      text += formatted(". So no load within {} % of it counts as meeting the objective",
                        CurveLine::collapse_headroom_percent);
    notes.push_back(Note("retry_storm", text));
  }
  if (line.cost_of_faults > 0) {
    notes.push_back(Note("faults_cost_requests",
                         formatted("the faults fail or hold up {} of the requests even at a "
                                   "light load; the capacity ends where more fail",
                                   share_text(line.cost_of_faults, millionths))));
  }
  return notes;
}

}  // namespace

std::string preview_text(const Curves& curves, const std::vector<CurveLine>& lines) {
  std::size_t width = 0;
  for (const std::string& label : curves.labels) width = std::max(width, label.size());
  std::string text;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const CurveLine& line = lines[i];
    const std::string& label = curves.labels[i];
    text += formatted("  {}{}  capacity {}", label, std::string(width - label.size(), ' '),
                      capacity_with_interval(line));
    const auto last =
        std::ranges::find_last_if(line.points, is_likely, &CurvePoint::meets_objective);
    if (!last.empty())
      text += formatted(", {} up to about {}", objective_text(curves.options),
                        rate_text(rate_of(line, last.front())));
    text += '\n';
  }
  return text;
}

ExitCode exit_code_of_objectives(const Curves& curves) {
  if (curves.options.objectives.empty() || std::ranges::any_of(curves.lines, load_within))
    return ExitCode::held;
  const auto has_missed = [&](const CurveLine& line) {
    return line.clear_miss && !has_met_objective(line) && !unjudged_metric(curves, line);
  };
  return std::ranges::all_of(curves.lines, has_missed) ? ExitCode::too_slow
                                                       : ExitCode::inconclusive;
}

ResultTable point_table(const Curves& curves) {
  ResultTable table;
  for (std::size_t i = 0; i < curves.lines.size(); ++i)
    table.rows.append_range(point_rows(curves, i));
  return table;
}

Result curve_result(const Curves& curves) {
  Result result{.tables = {line_table(curves)}, .headline = curve_headline(curves)};
  for (std::size_t i = 0; i < curves.lines.size(); ++i) {
    const CurveLine& line = curves.lines[i];
    const std::string label = curves.lines.size() == 1 ? "" : curves.labels[i];
    result.tables.push_back(
        {.key = "", .rows = point_rows(curves, i), .page_title = curves.labels[i]});
    result.tables.back().add_caveats_of_cells();
    if (!line.gains.empty()) {
      result.explanation.push_back(
          {"", formatted("The capacity {} by doubling one thing:",
                         label.empty() ? "gained" : "that " + label + " gains")});
    }
    for (const std::string& row : gain_rows(line, curves.variants[i].groups.size() > 1))
      result.explanation.push_back({"", row});
    for (const Note& each : notes_on(line, curves.options))
      result.notes.push_back(each.labelled(label));
  }
  std::vector<std::string>& footnotes = result.tables.back().footnotes;
  footnotes.emplace_back(failures_count);
  footnotes.emplace_back(
      "in overload no latency is steady: the backlog grows, or requests are refused");
  result.data = {
      {"values", list_cell(point_table(curves).rows)},
      {"varied", curves.varied},
      {"asked_metrics", json_cell(to_json(names_of_metrics(curves.options.shown)))},
      {"precision", curves.options.requests > 0
                        ? ResultCell()
                        : metric_cell(MetricUnit::share, curves.options.precision.of(1'000'000))}};
  std::vector<ResultRow> objectives;
  for (const Requirement& each : curves.options.objectives) {
    objectives.push_back(
        {{"metric", each.metric.name}, {"bound", metric_cell(each.metric.unit, each.bound)}});
  }
  if (!objectives.empty()) result.data.push_back({"objective", object_cell(objectives.front())});
  result.data.push_back({"objectives", list_cell(objectives)});
  return result;
}

}  // namespace ballast
