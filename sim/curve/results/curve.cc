#include "sim/curve/results/curve.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/measure/latency.h"
#include "sim/run/figures.h"

namespace ballast {
namespace {

using Rows = std::vector<std::vector<std::string>>;

constexpr std::array<std::string_view, resource_count> resource_words{"processor", "network card",
                                                                      "disk", "workers"};
constexpr std::string_view curve_latencies[] = {"mean", "p50", "p99"};
// Lines that differ by less are level, in percent. The search itself is good to about 2 %.
constexpr std::uint64_t level_percent = 5;
// A resource below this share, in millionths, is not what limits a line.
constexpr std::uint64_t limiting_share = 750'000;

std::string rate_text(std::uint64_t milli) { return to_text(OfferedLoad{milli}); }
std::string busy_text(const Busiest& most) {
  return std::to_string((most.share + 5'000) / 10'000) + " %";
}

std::string latency_text(const CurvePoint* point, std::string_view measure) {
  const auto ns = point == nullptr ? std::nullopt : point->mean(measure);
  return ns ? rounded({static_cast<std::int64_t>(*ns)}) : "-";
}

std::string objective_text(const Requirement& objective) {
  return std::string(objective.measure.name) + " " + std::string(objective.sign()) + " " +
         figure_words(objective.measure.unit, objective.bound);
}

std::string capacity_text(const CurveLine& line) {
  if (line.capacity == 0) return "-";
  if (line.is_saturated) return rate_text(line.capacity);
  const CurvePoint& limit = *line.at_limit();
  if (!limit.is_overloaded() || limit.load.clients > 0) return ">= " + rate_text(line.capacity);
  return rate_text(line.capacity) + " to " + to_text(limit.load);
}

std::string why_not_sustained(const CurveLine& line) {
  const RequestCounts& counts = line.points.empty() ? line.lightest_failure : line.points.front();
  const std::string text = "no load was sustained";
  if (counts.ok == 0) return text + ": no request succeeded";
  if (counts.failed * 100 <= counts.invoked) return text + ": the backlog grew";
  return text + ": " + share_text(counts.failed, counts.ok + counts.failed) + " failed";
}

// "n1's processor, 99 % busy, mostly sending AppendEntries"
std::string bottleneck_text(const CurveLine& line) {
  if (line.heaviest() == nullptr) return why_not_sustained(line);
  const CurvePoint& limit = *line.at_limit();
  const std::optional<Resource> resource = line.bottleneck();
  std::string text;
  if (resource) {
    const auto index = static_cast<std::size_t>(*resource);
    const Busiest& most = limit.busiest[index];
    text = to_text(most.node) + "'s " + std::string(resource_words[index]) + ", " +
           busy_text(most) + " busy";
    if (most.share >= limiting_share)
      return most.mostly.empty() ? text : text + ", mostly " + most.mostly;
    text = " (" + text + ")";
  }
  if (!line.is_saturated && !limit.is_overloaded()) return "not reached" + text;
  const auto refuses = [](const CurvePoint& point) { return point.refused > 0; };
  if (std::none_of(line.points.begin(), line.points.end(), refuses))
    return "no measured resource" + text;
  return "admission control, while requests wait for flushes or the network";
}

// The p99 at a throughput, between the neighbouring points; nothing beyond the heaviest.
std::optional<std::uint64_t> p99_at(const CurveLine& line, std::uint64_t milli) {
  const CurvePoint* below = nullptr;
  for (const CurvePoint& point : line.points) {
    if (point.is_overloaded()) continue;
    const std::uint64_t high = point.mean("p99").value_or(0);
    if (point.throughput() >= milli) {
      if (below == nullptr) return high;
      const Wide to_below = milli - below->throughput();
      const Wide to_above = point.throughput() - milli;
      const Wide sum = high * to_below + below->mean("p99").value_or(0) * to_above;
      return static_cast<std::uint64_t>(sum / (to_below + to_above));
    }
    below = &point;
  }
  return std::nullopt;
}

// The lines whose p99 at this throughput is the lowest, or level with it.
std::vector<std::size_t> fastest_at(const std::vector<CurveLine>& lines, std::uint64_t milli) {
  std::uint64_t least = Figure::most;
  for (const CurveLine& line : lines) least = std::min(least, p99_at(line, milli).value_or(least));
  std::vector<std::size_t> fastest;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto p99 = p99_at(lines[i], milli);
    if (p99 && *p99 * 100 <= least * (100 + level_percent)) fastest.push_back(i);
  }
  return fastest;
}

// "a has", "a and b have"
std::string subject_of(const std::vector<std::size_t>& chosen,
                       const std::vector<std::string>& labels) {
  if (chosen.size() == labels.size()) return "all have";
  std::string text;
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    text += (i == 0 ? "" : i + 1 == chosen.size() ? " and " : ", ") + labels[chosen[i]];
  }
  return text + (chosen.size() == 1 ? " has" : " have");
}

// The lines that are among the fastest from the lowest load on for longest, and where that ends.
struct Lead {
  std::vector<std::size_t> lines;
  std::uint64_t until = 0;  // a throughput; 0 if they lead to the end
};
Lead lead_of(const std::vector<CurveLine>& lines) {
  std::uint64_t most = 0;
  for (const CurveLine& line : lines) most = std::max(most, line.capacity);
  std::vector<std::uint64_t> loads;
  for (const CurveLine& line : lines) {
    for (const CurvePoint& point : line.points) {
      // Points at the last knee have no steady order.
      if (!point.is_overloaded() && point.throughput() * 100 <= most * 94)
        loads.push_back(point.throughput());
    }
    if (line.lightest() != nullptr) loads.push_back(line.lightest()->throughput());
  }
  std::stable_sort(loads.begin(), loads.end());
  Lead lead;
  for (std::size_t i = 0; i < loads.size(); ++i) {
    std::vector<std::size_t> fastest = fastest_at(lines, loads[i]);
    if (i > 0) {
      std::erase_if(fastest, [&](std::size_t line) {
        return std::count(lead.lines.begin(), lead.lines.end(), line) == 0;
      });
    }
    if (fastest.empty()) return {lead.lines, (loads[i - 1] + loads[i]) / 2};
    lead.lines = fastest;
  }
  return lead;
}

std::string about_rate(std::uint64_t milli) {
  std::uint64_t unit = 1;
  while (milli / unit >= 100) unit *= 10;
  return rate_text((milli + unit / 2) / unit * unit);
}

std::string html_table(const Rows& rows) {
  std::string text = "<div class=\"wide\"><table>\n";
  for (const std::vector<std::string>& row : rows) {
    const std::string tag = &row == &rows.front() ? "th>" : "td>";
    text += "<tr>";
    for (const std::string& cell : row) text += "<" + tag + xml(cell) + "</" + tag;
    text += "</tr>\n";
  }
  return text + "</table></div>\n";
}

Rows points_table(const CurveLine& line) {
  Rows rows{{"offered", "throughput", "failed", "p50", "p99"}};
  for (const CurvePoint& point : line.points) {
    const CurvePoint* steady = point.is_overloaded() ? nullptr : &point;
    rows.push_back({to_text(point.load) + (steady == nullptr ? ", overload" : ""),
                    rate_text(point.throughput()),
                    share_text(point.failed, std::max<std::uint64_t>(point.ok + point.failed, 1)),
                    latency_text(steady, "p50"), latency_text(steady, "p99")});
  }
  for (std::size_t r = 0; r < resource_count; ++r) {
    const auto is_used = [&](const CurvePoint& point) { return bool(point.busiest[r].node); };
    if (std::none_of(line.points.begin(), line.points.end(), is_used)) continue;
    rows.front().emplace_back(resource_words[r]);
    for (std::size_t i = 0; i < line.points.size(); ++i) {
      const Busiest& most = line.points[i].busiest[r];
      rows[i + 1].push_back(most.node ? busy_text(most) + " on " + to_text(most.node) : "-");
    }
  }
  return rows;
}

// The mean and the half width of a measure, as two cells; empty where they are unknown.
std::string csv_cells(const CurvePoint& point, std::string_view measure, MetricUnit unit) {
  const auto found = point.measures.find(measure);
  if (found == point.measures.end()) return ",,";
  const Estimate estimate = found->second.estimate({95, 100});
  return "," + figure_decimal(unit, estimate.mean, 1 << fine_bits) + "," +
         (estimate.values < 2 ? "" : figure_decimal(unit, estimate.half_width, 1 << fine_bits));
}

void write_point(JsonWriter& w, const CurvePoint& point) {
  w.begin_object();
  if (point.load.clients > 0) {
    w.member("clients", point.load.clients);
  } else {
    w.key("offered").raw(fixed_point(static_cast<std::int64_t>(point.load.milli), 3));
  }
  w.member("overloaded", point.is_overloaded()).member("invoked", point.invoked);
  w.member("ok", point.ok).member("failed", point.failed).member("refused", point.refused);
  const auto write_measure = [&](std::string_view name, MetricUnit unit) {
    const auto found = point.measures.find(name);
    w.key(figure_key(name, unit)).begin_object();
    write_figure(w, unit, found == point.measures.end() ? OverRuns{} : found->second);
    w.end_object();
  };
  write_measure("throughput", MetricUnit::number);
  for (const std::string_view name : curve_latencies) write_measure(name, MetricUnit::duration);
  w.key("busy").begin_object();
  for (std::size_t r = 0; r < resource_count; ++r) {
    const Busiest& most = point.busiest[r];
    if (!most.node) continue;
    w.key(name_of(static_cast<Resource>(r))).begin_object().member("node", most.node.value);
    w.key("share").raw(figure_decimal(MetricUnit::share, most.share)).end_object();
  }
  w.end_object().end_object();
}

constexpr std::string_view curve_style =
    "body{font:15px/1.5 system-ui,sans-serif;max-width:62rem;margin:2rem auto;padding:0 1rem;"
    "color:#1c1c1c;background:#fff}img{width:100%}.wide{overflow-x:auto}"
    "table{border-collapse:collapse;font-variant-numeric:tabular-nums}"
    "th,td{padding:.2rem .7rem;border-bottom:1px solid #ddd;text-align:left;white-space:nowrap}"
    "h1{font-size:1.4rem}h2{font-size:1.1rem;margin-top:2rem}.note{color:#555}";

}  // namespace

Rows CurveReport::table() const {
  Rows rows{{varied, "p50", "p99", "capacity"}};
  if (objective) rows.front().push_back(objective_text(*objective));
  rows.front().emplace_back("bottleneck");
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const CurveLine& line = lines[i];
    rows.push_back({labels[i], latency_text(line.lightest(), "p50"),
                    latency_text(line.lightest(), "p99"), capacity_text(line)});
    if (objective) {
      const CurvePoint* last = line.within(*objective);
      rows.back().push_back(last == nullptr ? "at no load" : about_rate(last->throughput()));
    }
    rows.back().push_back(bottleneck_text(line));
  }
  return rows;
}

std::string CurveReport::conclusion() const {
  const Lead lead = lead_of(lines);
  if (lines.size() < 2 || lead.lines.empty()) return {};
  std::uint64_t most = 0;
  bool are_known = true;
  for (const CurveLine& line : lines) {
    most = std::max(most, line.capacity);
    are_known = are_known && (line.is_saturated || line.capacity == 0);
  }
  std::vector<std::size_t> largest;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (lines[i].capacity * (100 + level_percent) >= most * 100) largest.push_back(i);
  }
  const auto superlative = [&](const std::vector<std::size_t>& chosen, const char* word) {
    return std::string(chosen.size() == lines.size() ? " about the same" : word);
  };
  const auto leads = [&](std::size_t i) { return lines[i].capacity > lead.until; };
  const bool is_overtaken =
      lead.until > 0 && (are_known || std::any_of(lead.lines.begin(), lead.lines.end(), leads));
  std::string text = subject_of(lead.lines, labels) + superlative(lead.lines, " the lowest") +
                     " p99 " +
                     (is_overtaken ? "up to about " + about_rate(lead.until) : "below the knee");
  if (are_known) {
    text += (largest == lead.lines ? ", and" : "; " + subject_of(largest, labels)) +
            superlative(largest, " the highest") + " capacity";
  }
  return text + ".";
}

std::string CurveReport::csv() const {
  std::string text =
      "line,offered_per_second,clients,overloaded,failed_share,throughput,throughput_half";
  for (const std::string_view name : curve_latencies) {
    text += "," + figure_key(name, MetricUnit::duration) + "," +
            figure_key(name, MetricUnit::duration, "_half");
  }
  for (const std::string_view name : enumerators(Resource{}))
    text += "," + std::string(name) + "_busy";
  text += "\n";
  for (std::size_t i = 0; i < lines.size(); ++i) {
    for (const CurvePoint& point : lines[i].points) {
      const auto& [milli, clients] = point.load;
      text += csv_field(labels[i]) + "," +
              (clients > 0 ? "," + std::to_string(clients)
                           : fixed_point(static_cast<std::int64_t>(milli), 3) + ",") +
              (point.is_overloaded() ? ",true," : ",false,") +
              share_decimal(point.failed, point.ok + point.failed) +
              csv_cells(point, "throughput", MetricUnit::number);
      for (const std::string_view name : curve_latencies) {
        text += point.is_overloaded() ? ",," : csv_cells(point, name, MetricUnit::duration);
      }
      for (const Busiest& most : point.busiest)
        text += "," + (most.node ? figure_decimal(MetricUnit::share, most.share) : "");
      text += "\n";
    }
  }
  return text;
}

std::string CurveReport::json() const {
  std::string text;
  JsonWriter w(text, JsonWriter::Style::indented);
  const auto rate = [&](std::string_view key, std::uint64_t milli) {
    w.key(key);
    milli == 0 ? w.null() : w.raw(fixed_point(static_cast<std::int64_t>(milli), 3));
  };
  w.begin_object().member("scenario", std::string_view(scenario));
  w.member("method", std::string_view(method)).member("varied", std::string_view(varied));
  w.member("conclusion", std::string_view(conclusion()));
  if (objective) {
    w.key("objective").begin_object().member("measure", objective->measure.name);
    w.key("bound").raw(figure_decimal(objective->measure.unit, objective->bound)).end_object();
  }
  write_json(w.key("warnings"), warnings);
  w.key("lines").begin_array();
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const CurveLine& line = lines[i];
    w.begin_object().member("label", std::string_view(labels[i]));
    rate("capacity", line.capacity);
    w.member("saturated", line.is_saturated);
    if (objective) {
      const CurvePoint* last = line.within(*objective);
      rate("within_objective", last == nullptr ? 0 : last->throughput());
    }
    w.member("bottleneck", std::string_view(bottleneck_text(line))).key("points").begin_array();
    for (const CurvePoint& point : line.points) write_point(w, point);
    w.end_array().end_object();
  }
  w.end_array().end_object();
  return text + "\n";
}

std::string CurveReport::html() const {
  std::string text =
      "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width\">\n<title>" +
      xml(scenario) + "</title>\n<style>" + std::string(curve_style) + "</style>\n<h1>" +
      xml(scenario) + "</h1>\n<p class=\"note\">" + xml(method) + "</p>\n<p>" + xml(conclusion()) +
      "</p>\n";
  for (const std::string& warning : warnings)
    text += "<p><b>Warning:</b> " + xml(warning) + "</p>\n";
  text +=
      "<img src=\"plots/curve.svg\" alt=\"Latency against throughput. If the picture is missing, "
      "draw it with: ballast plot FOLDER\">\n" +
      html_table(table()) +
      "<p class=\"note\">p50 and p99 are those of the lowest load. The tables below give the "
      "busiest node of each resource. A disk with group commit counts only the time for its "
      "bytes. A failed request counts as at least its timeout. In overload no latency is "
      "steady: the backlog grows, or requests are refused.</p>\n";
  for (std::size_t i = 0; i < lines.size(); ++i) {
    text += "<h2>" + xml(labels[i]) + "</h2>\n" + html_table(points_table(lines[i]));
  }
  return text + "</html>\n";
}

}  // namespace ballast
