#include "sim/curve/results/curve.h"

#include <algorithm>

#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/command/arguments.h"
#include "sim/curve/upgrades.h"
#include "sim/measure/latency.h"
#include "sim/measure/metric.h"

namespace ballast {
namespace {

// Lines that differ by less are level, in percent. Queues settle slowly near the capacity, so that
// is known less well.
constexpr std::uint64_t level_percent = 5;
constexpr std::uint64_t level_capacity_percent = 10;

std::string rate_text(std::uint64_t milli) { return to_text(OfferedLoad{milli}); }
std::string objective_text(const Requirement& objective) {
  return formatted("{} {} {}", objective.metric.name, objective.sign(),
                   metric_words(objective.metric.unit, objective.bound));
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
  if (!limit.is_overloaded || limit.load.clients > 0) return ">= " + rate_text(line.capacity);
  return rate_text(line.capacity) + " to " + to_text(limit.load);
}

// "654/s [630, 690]"
std::string capacity_with_interval(const CurveLine& line) {
  if (!line.capacity_interval) return capacity_text(line);
  const auto number = [](std::uint64_t milli) { return replaced(rate_text(milli), "/s", ""); };
  return formatted("{} [{}, {}]", capacity_text(line), number(line.capacity_interval->low),
                   number(line.capacity_interval->high));
}

std::string why_not_sustained(const CurveLine& line) {
  const RequestCounts& counts = line.points.empty() ? line.lightest_failure : line.points.front();
  const std::string text = "no load was sustained";
  if (counts.ok == 0) return text + ": no request succeeded";
  if (counts.failed * 100 <= counts.invoked) return text + ": the backlog grew";
  return formatted("{}: {} failed", text, share_text(counts.failed, counts.ok + counts.failed));
}

// "CPU of store"
std::string upgrade_text(const CapacityGain& gain) {
  return formatted("{} of {}", gain.what,
                   gain.groups.size() > 3 ? first_few(gain.groups, 2) : enumerated(gain.groups));
}

std::string bottleneck_text(const CurveLine& line) {
  if (line.heaviest() == nullptr) return why_not_sustained(line);
  if (!line.is_saturated && !line.at_limit()->is_overloaded) return "not reached";
  if (line.gains.empty()) return "not measured";
  return line.bottleneck() == nullptr ? "no single resource or limit"
                                      : upgrade_text(*line.bottleneck());
}

// Returns a row for each upgrade that adds capacity, unless upgrading fewer groups does as well.
// The last row has those that add none.
std::vector<std::string> gain_rows(const CurveLine& line, bool names_groups) {
  const auto row = [](const std::string& gain, const std::string& what) {
    constexpr std::size_t width = sizeof "+100 %";
    return formatted("{}{}  {}", std::string(width - std::min(width, gain.size()), ' '), gain,
                     what);
  };
  std::vector<std::string> rows, useless;
  for (const CapacityGain& gain : line.gains) {
    const auto does_as_well = [&](const CapacityGain& other) {
      return other.what == gain.what && other.groups.size() < gain.groups.size() &&
             other.percent + CapacityGain::least_percent >= gain.percent;
    };
    if (gain.percent == 0) {
      useless.push_back(gain.what);
    } else if (std::ranges::none_of(line.gains, does_as_well)) {
      rows.push_back(
          row(formatted("+{} %", gain.percent), names_groups ? upgrade_text(gain) : gain.what));
    }
  }
  if (useless.empty()) return rows;
  const std::string rest = rows.empty() ? "anything" : "anything else";
  rows.push_back(
      row(formatted("< {} %", CapacityGain::least_percent), names_groups ? rest : joined(useless)));
  return rows;
}

// A metric at a throughput, between the neighbouring points; nothing beyond the heaviest.
std::optional<std::uint64_t> value_at(const Curves& curves, std::size_t line,
                                      std::string_view metric, std::uint64_t milli) {
  const CurvePoint* below = nullptr;
  for (const CurvePoint& point : curves.lines[line].points) {
    if (point.is_overloaded) continue;
    if (point.throughput() >= milli) {
      const auto high = point.value(curves.options.metrics, metric);
      const auto low =
          below == nullptr ? std::nullopt : below->value(curves.options.metrics, metric);
      if (!low || !high) return high;
      const Wide to_below = milli - below->throughput();
      const Wide to_above = point.throughput() - milli;
      return static_cast<std::uint64_t>((*high * to_below + *low * to_above) /
                                        (to_below + to_above));
    }
    below = &point;
  }
  return std::nullopt;
}

// The lines whose p99 at this throughput is the lowest, or level with it.
std::vector<std::size_t> fastest_at(const Curves& curves, std::uint64_t milli) {
  std::vector<std::uint64_t> p99s;
  for (std::size_t i = 0; i < curves.lines.size(); ++i)
    p99s.push_back(value_at(curves, i, p99_metric.info.name, milli).value_or(MetricValue::most));
  std::vector<std::size_t> fastest;
  for (std::size_t i = 0; i < p99s.size(); ++i) {
    if (p99s[i] * 100 <= std::ranges::min(p99s) * (100 + level_percent)) fastest.push_back(i);
  }
  return fastest;
}

// The lines whose load is the highest, or level with it.
std::vector<std::size_t> highest_of(const std::vector<std::uint64_t>& loads,
                                    std::uint64_t percent) {
  std::vector<std::size_t> highest;
  for (std::size_t i = 0; i < loads.size(); ++i) {
    if (loads[i] * (100 + percent) >= std::ranges::max(loads) * 100) highest.push_back(i);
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
      if (!point.is_overloaded && point.throughput() <= line.capacity * 4 / 5) chosen = &point;
    }
    if (chosen != nullptr) loads.push_back(chosen->throughput());
  }
  return loads.empty() ? 0 : std::ranges::min(loads);
}

std::uint64_t lightest_common_load(const Curves& curves) {
  std::uint64_t load = 0;
  for (const CurveLine& line : curves.lines) {
    if (line.lightest() != nullptr) load = std::max(load, line.lightest()->throughput());
  }
  return load;
}

// Two digits. It hardly rounds up, because it must not promise more than the capacity.
std::string about_rate(std::uint64_t milli) {
  std::uint64_t unit = 1;
  while (milli / unit >= 100) unit *= 10;
  return rate_text((milli + milli / 200) / unit * unit);
}

// The highest load that was confirmed to meet the objective; 0 if there is none.
std::uint64_t load_within(const CurveLine& line) {
  if (!line.confirmed) return 0;
  const OfferedLoad load = line.confirmed->load;
  return load.clients > 0 ? round_rate_down(line.confirmed->throughput()) : load.milli;
}

std::string within_text(const Curves& curves, const CurveLine& line) {
  if (line.confirmed) return rate_text(load_within(line));
  return curves.options.objective && line.within(curves.options) ? "not confirmed" : "never";
}

// Holds the figures of the runs that have confirmed the load.
ResultCell confirmation_cell(const Curves& curves, const CurveLine& line) {
  if (!line.confirmed) return {};
  const std::vector<Metric>& metrics = curves.options.metrics;
  const Metric& metric = curves.options.objective->metric;
  const MetricEstimate value =
      line.confirmed->totals.estimate(metrics, index_of(metrics, metric.name));
  return object_cell({{"seeds", confirming_seeds(curves.seeds).text()},
                      {metric.key(), estimate_cell(metric.unit, value)}});
}

std::string objective_headline(const Curves& curves) {
  const std::string objective = objective_text(*curves.options.objective);
  std::vector<std::uint64_t> loads;
  for (const CurveLine& line : curves.lines) loads.push_back(load_within(line));
  const auto best = static_cast<std::size_t>(std::ranges::max_element(loads) - loads.begin());
  const std::string& metric = curves.options.objective->metric.name;
  const auto has_met = [&](const CurveLine& line) { return line.within(curves.options); };
  if (loads[best] == 0 && std::ranges::any_of(curves.lines, has_met)) {
    return formatted(
        "Some loads met {}, but fresh seeds confirmed none of them; longer runs may tell.",
        objective);
  }
  if (loads[best] == 0 && curves.lines[best].capacity > 0 && !value_at(curves, best, metric, 0))
    return formatted("{} has no value in these runs, so the objective cannot be judged.", metric);
  if (loads[best] == 0) return formatted("No measured load meets {}.", objective);
  std::vector<std::string> level;
  for (const std::size_t line : highest_of(loads, level_percent)) {
    if (line != best)
      level.push_back(formatted("{} ({})", curves.labels[line], rate_text(loads[line])));
  }
  const bool is_last = curves.lines[best].confirmed->load == curves.lines[best].points.back().load;
  return formatted("{} carries {}{}{} within {}{}.", curves.labels[best],
                   loads.size() > 1 ? "the most load, " : "", is_last ? "at least " : "",
                   rate_text(loads[best]) + (loads.size() > 1 ? "," : ""), objective,
                   level.empty() ? "" : formatted(", tied with {}", enumerated(level)));
}

std::string curve_headline(const Curves& curves) {
  const std::vector<CurveLine>& lines = curves.lines;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (lines[i].own_violation.empty() && !(lines[i].trouble && lines[i].trouble->violated))
      continue;
    return formatted("{} violates a property, so its speed means little.", curves.labels[i]);
  }
  const std::uint64_t load = compared_load(curves);
  if (load == 0) return "No load was sustained.";
  if (curves.options.objective) return objective_headline(curves);
  if (lines.size() == 1) {
    const CapacityGain* limit = lines[0].bottleneck();
    return formatted("The capacity is {}{}.", capacity_with_interval(lines[0]),
                     limit == nullptr ? "" : ", and the bottleneck is the " + upgrade_text(*limit));
  }
  std::vector<std::uint64_t> capacities;
  for (const CurveLine& line : lines) capacities.push_back(line.capacity);
  const bool are_known = std::ranges::all_of(
      lines, [](const CurveLine& line) { return line.is_saturated || line.capacity == 0; });
  const std::vector<std::size_t> highest = highest_of(capacities, level_capacity_percent);
  const std::string most = formatted("{} capacity, {}", leaders_text(curves, highest, "highest"),
                                     rate_text(std::ranges::max(capacities)));
  const std::uint64_t light = lightest_common_load(curves);
  if (are_known && light > 2 * load) return most + ".";
  const std::vector<std::size_t> fastest = fastest_at(curves, load);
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
  const std::vector<Metric>& metrics = curves.options.metrics;
  const std::vector<CurvePoint>& points = curves.lines[line].points;
  std::vector<ResultRow> rows;
  for (const CurvePoint& point : points) {
    ResultRow row{
        {"line", curves.labels[line]},
        {"offered", "offered", rate_cell(point.load.milli, to_text(point.load))},
        {"clients", point.load.clients == 0 ? ResultCell() : std::uint64_t{point.load.clients}},
        {"overloaded", "overloaded", point.is_overloaded},
        {"invoked", point.invoked},
        {"ok", point.ok},
        {"refused", point.refused}};
    for (std::size_t k = 0; k < metrics.size(); ++k) {
      const Metric& metric = metrics[k];
      const bool is_shown = metric.is_share_of_failures() ||
                            metric.statistic == RequestStatistic::throughput ||
                            index_of(curves.shown, metric.name) < curves.shown.size();
      const bool is_steady = !point.is_overloaded || !metric.is_latency();
      row.push_back({metric.key(), is_shown ? metric.name : "",
                     estimate_cell(metric.unit, is_steady ? point.totals.estimate(metrics, k)
                                                          : MetricEstimate{})});
    }
    for (std::size_t r = 0; r < resource_count; ++r) {
      const BusiestNode& most = point.busiest[r];
      ResultCell busy = most.node ? metric_cell(MetricUnit::share, most.share) : ResultCell();
      if (most.node)
        busy.text =
            joined({formatted("{} on {}", busy.text, most.node), most.main_activity}, ", mostly ");
      const auto resource = static_cast<Resource>(r);
      row.push_back({formatted("{}_busy", resource),
                     points.back().busiest[r].node ? formatted("busiest {}", resource) : "", busy});
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

ResultTable line_table(const Curves& curves) {
  const std::uint64_t load = compared_load(curves);
  ResultTable table{"lines"};
  const std::optional<Requirement>& objective = curves.options.objective;
  for (std::size_t i = 0; i < curves.lines.size(); ++i) {
    const CurveLine& line = curves.lines[i];
    ResultRow row{{"label", curves.varied.empty() ? "line" : curves.varied, curves.labels[i]}};
    for (const Metric& metric : curves.shown)
      row.push_back(
          {"", metric.name, metric_cell(metric.unit, value_at(curves, i, metric.name, load))});
    const CapacityInterval interval = line.capacity_interval.value_or(CapacityInterval{});
    std::vector<ResultRow> gains;
    for (const CapacityGain& gain : line.gains)
      gains.push_back({{"doubled", gain.what},
                       {"groups", json_cell(to_json(gain.groups))},
                       {"percent", gain.percent}});
    row.insert(
        row.end(),
        {{"settings", object_cell(curves.settings[i])},
         {"capacity", "capacity", rate_cell(line.capacity, capacity_with_interval(line))},
         {"capacity_low", line.capacity_interval
                              ? number_cell(fixed_point(static_cast<std::int64_t>(interval.low), 3))
                              : ResultCell()},
         {"capacity_high", rate_cell(interval.high, "")},
         {"saturated", line.is_saturated},
         {"within_objective", objective ? objective_text(*objective) : "",
          rate_cell(load_within(line), within_text(curves, line))},
         {"confirmation", confirmation_cell(curves, line)},
         {"bottleneck", "bottleneck", bottleneck_text(line)},
         {"gains", list_cell(gains)},
         {"cost_of_faults", metric_cell(MetricUnit::share, line.cost_of_faults)},
         {"points", list_cell(point_rows(curves, i))}});
    table.rows.push_back(std::move(row));
  }
  if (load > 0)
    table.footnotes.push_back(formatted(
        "the metrics are those at about {}{}", about_rate(load),
        lightest_common_load(curves) > load * 5 / 4 ? ", or at a line's lightest load" : ""));
  if (std::ranges::any_of(curves.lines, load_within))
    table.footnotes.push_back(formatted("the fresh seeds {} have confirmed each load within {}",
                                        confirming_seeds(curves.seeds).text(),
                                        objective_text(*objective)));
  return table;
}

}  // namespace

ResultTable point_table(const Curves& curves) {
  ResultTable table;
  for (std::size_t i = 0; i < curves.lines.size(); ++i)
    std::ranges::move(point_rows(curves, i), std::back_inserter(table.rows));
  return table;
}

Result curve_result(const Curves& curves) {
  Result result{.tables = {line_table(curves)}, .headline = curve_headline(curves)};
  for (std::size_t i = 0; i < curves.lines.size(); ++i) {
    const CurveLine& line = curves.lines[i];
    const std::string label = curves.lines.size() == 1 ? "" : curves.labels[i];
    result.tables.push_back(
        {.key = "", .rows = point_rows(curves, i), .page_title = curves.labels[i]});
    if (!line.gains.empty()) {
      result.explanation.push_back(
          {"", formatted("The capacity {} by doubling one thing:",
                         label.empty() ? "gained" : "that " + label + " gains")});
    }
    for (const std::string& row : gain_rows(line, curves.variants[i].groups.size() > 1))
      result.explanation.push_back({"", row});
    if (line.gain_in_order > 0) {
      const std::string gain = formatted("the capacity is {} % higher", line.gain_in_order);
      result.notes.push_back(reordering_note(gain).labelled(label));
    }
    if (line.cost_of_faults == 0) continue;
    const Note note("faults_cost_requests",
                    formatted("the faults cost {} of the requests even at a "
                              "light load; the capacity ends where more fail",
                              share_text(line.cost_of_faults, 1'000'000)));
    result.notes.push_back(note.labelled(label));
  }
  result.tables.back().footnotes = {
      std::string(failures_count),
      "in overload no latency is steady: the backlog grows, or requests are refused"};
  std::vector<std::string> shown;
  for (const Metric& metric : curves.shown) shown.push_back(metric.name);
  result.data = {{"varied", curves.varied}, {"asked_metrics", json_cell(to_json(shown))}};
  if (const std::optional<Requirement>& objective = curves.options.objective) {
    result.data.push_back(
        {"objective",
         object_cell({{"metric", objective->metric.name},
                      {"bound", metric_cell(objective->metric.unit, objective->bound)}})});
  }
  return result;
}

}  // namespace ballast
