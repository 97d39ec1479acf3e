#include "sim/output/result.h"

#include <algorithm>

#include "sim/base/escape.h"
#include "sim/base/rounded.h"
#include "sim/base/text.h"
#include "sim/measure/latency.h"

namespace ballast {
namespace {

// Indents the further lines of a nested value. A JSON string holds no line break.
std::string one_level_deeper(std::string_view json) {
  std::string text;
  for (const char c : json) text.append(1, c).append(c == '\n' ? 2 : 0, ' ');
  return text;
}

// Returns "[1.49, 1.58]" if both ends have the unit of the value, and otherwise "[882 ms, 1.48 s]".
std::string interval_text(const std::string& value, std::string low, std::string high) {
  const auto has_unit_of_value = [&](const std::string& end) {
    const std::size_t space = end.find(' ');
    if (space == std::string::npos) return end != "failed";
    return end.starts_with("0 ") || value.ends_with(end.substr(space));
  };
  if (has_unit_of_value(low) && has_unit_of_value(high)) {
    low = low.substr(0, low.find(' '));
    high = high.substr(0, high.find(' '));
  }
  return formatted("[{}, {}]", low, high);
}

ResultCell quotient_cell(MetricUnit unit, WideSigned total, std::uint64_t divisor) {
  ResultCell cell =
      number_cell(metric_decimal(unit, total, divisor), metric_words(unit, total, divisor));
  if (is_failed_latency(unit, total, divisor)) cell.csv = cell.text;
  return cell;
}

}  // namespace

ResultCell::ResultCell(std::string_view words)
    : text(visible(words)), json(to_json(utf8(words))), csv(csv_field(words)), is_words(true) {}
ResultCell::ResultCell(std::uint64_t count)
    : text(with_commas(count)), json(std::to_string(count)), csv(json) {}
ResultCell::ResultCell(bool truth)
    : text(truth ? "yes" : "no"), json(truth ? "true" : "false"), csv(json) {}
ResultCell::ResultCell(Duration time)
    : text(rounded(time)), json(std::to_string(time.ns)), csv(json) {}

NamedCell::NamedCell(std::string in_files, std::string for_people, ResultCell value)
    : key(std::move(in_files)), heading(std::move(for_people)), cell(std::move(value)) {}
NamedCell::NamedCell(std::string in_files, ResultCell value)
    : NamedCell(std::move(in_files), "", std::move(value)) {}

ResultCell number_cell(std::string decimal, std::string text) {
  ResultCell cell;
  if (decimal.empty()) return cell;
  cell.text = text.empty() ? decimal : std::move(text);
  cell.json = cell.csv = std::move(decimal);
  return cell;
}

ResultCell share_cell(std::uint64_t part, std::uint64_t whole) {
  return number_cell(share_decimal(part, whole), share_text(part, whole));
}

ResultCell metric_cell(MetricUnit unit, std::optional<std::uint64_t> value) {
  return value ? quotient_cell(unit, *value, 1) : ResultCell();
}

ResultCell estimate_cell(MetricUnit unit, const MetricEstimate& estimate) {
  const auto part = [&](std::optional<WideSigned> fine) {
    if (estimate.runs == 0 || !fine) return ResultCell();
    return quotient_cell(unit, *fine, 1 << fine_bits);
  };
  const auto is_failed = [&](WideSigned fine) {
    return is_failed_latency(unit, fine, 1 << fine_bits);
  };
  ResultCell cell = part(estimate.value);
  const ResultCell low = part(estimate.low), high = part(estimate.high);
  std::optional<WideSigned> half_width;
  if (estimate.low && estimate.high && !is_failed(*estimate.high))
    half_width = std::max(estimate.value - *estimate.low, *estimate.high - estimate.value);
  ResultRow members{{"unit", name_of(unit)}, {"runs", estimate.runs},
                    {"value", cell},         {"low", low},
                    {"high", high},          {"half_width", part(half_width)}};
  if (estimate.limited_runs > 0) members.push_back({"limited_runs", estimate.limited_runs});
  if (!estimate.is_settled) members.push_back({"settled", false});
  const bool has_failed = estimate.runs > 0 && is_failed(estimate.value);
  const ResultCell of_successes = metric_cell(unit, estimate.of_successes);
  if (has_failed) members.insert(members.end(), {{"failed", true}, {"of_successes", of_successes}});
  cell.json = object_cell(members).json;
  cell.interval = low.csv + "," + high.csv;
  if (has_failed) {
    if (estimate.of_successes) cell.text += formatted(" (ok: {})", of_successes.text);
    return cell;
  }
  if (estimate.runs > 1 && estimate.runs < min_runs_for_interval && !estimate.low)
    cell.caveat = formatted("an interval needs {} runs that have a value; give more --seeds",
                            min_runs_for_interval);
  if (estimate.runs > 1 && estimate.lacks_lost_leader)
    cell.caveat =
        "no interval: the faults spared the leader in all runs, which may be luck; give more "
        "--seeds";
  const std::string number = cell.text;
  if (!estimate.is_settled) {
    cell.text = estimate.low ? ">=" + low.text : number + "?";
    cell.caveat =
        ">= and ?: the runs have not reached a steady state, so the figure may still move";
    return cell;
  }
  if (estimate.limited_runs > 0) {
    cell.text = ">=" + number;
    cell.caveat = ">=: some runs gave only a lower limit, as when they ended during an outage";
    return cell;
  }
  if (!estimate.low || low.text == high.text) return cell;
  if (!estimate.high)
    cell.caveat =
        "?: too few runs had such slow requests to give an upper end; give more --seeds, or a "
        "longer duration";
  cell.text += " " + interval_text(number, low.text, estimate.high ? high.text : "?");
  return cell;
}

ResultCell brief_estimate_cell(MetricUnit unit, const MetricEstimate& estimate) {
  if (estimate.is_one_sided()) return estimate_cell(unit, estimate);
  ResultCell cell = estimate_cell(
      unit,
      {.runs = estimate.runs, .value = estimate.value, .of_successes = estimate.of_successes});
  cell.caveat.clear();
  return cell;
}

std::string estimate_words(MetricUnit unit, const MetricEstimate& estimate) {
  const std::string value = metric_words(unit, estimate.value, 1 << fine_bits);
  if (is_failed_latency(unit, estimate.value, 1 << fine_bits)) return value;
  if (estimate.is_settled) return (estimate.limited_runs > 0 ? "at least " : "") + value;
  return estimate.low ? "at least " + metric_words(unit, *estimate.low, 1 << fine_bits)
                      : value + " so far";
}

void ResultTable::add_caveats_of_cells() {
  for (const ResultRow& row : rows) {
    for (const auto& [name, heading, cell] : row) {
      if (!heading.empty() && !cell.caveat.empty() &&
          std::ranges::count(footnotes, cell.caveat) == 0)
        footnotes.push_back(cell.caveat);
    }
  }
}

ResultCell json_cell(std::string json) {
  ResultCell cell;
  cell.json = std::move(json);
  return cell;
}

ResultCell object_cell(const ResultRow& row) {
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  w.begin_object();
  for (const auto& [key, heading, cell] : row) {
    if (!key.empty()) w.key(key).raw(one_level_deeper(cell.json));
  }
  w.end_object();
  return json_cell(std::move(json));
}

ResultCell list_cell(const std::vector<ResultRow>& rows) {
  std::string json;
  JsonWriter w(json, JsonWriter::Style::indented);
  w.begin_array();
  for (const ResultRow& row : rows) w.raw(one_level_deeper(object_cell(row).json));
  w.end_array();
  return json_cell(std::move(json));
}

std::vector<std::vector<std::string>> ResultTable::texts() const {
  std::vector<std::vector<std::string>> all(rows.size() + 1);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    for (const NamedCell& each : rows[i]) {
      if (each.heading.empty()) continue;
      if (i == 0) all[0].push_back(each.heading);
      all[i + 1].push_back(each.cell.text);
    }
  }
  if (all[0].empty()) all.clear();
  return all;
}

std::string row_json(const ResultRow& row) { return utf8(object_cell(row).json) + "\n"; }

ResultRow result_members(const Result& result) {
  ResultRow all{{"scenario", result.title},
                {"method", result.method},
                {"headline", result.headline},
                {"notes", json_cell(to_json(result.notes))},
                {"warnings", json_cell(to_json(result.warnings))}};
  for (const NamedCell& own : result.data)
    std::erase_if(all, [&](const NamedCell& common) { return common.key == own.key; });
  all.insert(all.end(), result.data.begin(), result.data.end());
  for (const ResultTable& table : result.tables) {
    if (!table.key.empty()) all.push_back({table.key, "", list_cell(table.rows)});
  }
  return all;
}

std::string result_json(const Result& result) { return row_json(result_members(result)); }

std::string csv_heading(const ResultRow& row) {
  std::vector<std::string> keys;
  for (const auto& [key, heading, cell] : row) {
    if (key.empty()) continue;
    keys.push_back(csv_field(key));
    if (!cell.interval) continue;
    // The unit stays at the end: p99_ns, p99_low_ns, p99_high_ns.
    for (const char* end : {"_low", "_high"})
      keys.push_back(
          csv_field(std::string(key).insert(key.size() - (key.ends_with("_ns") ? 3 : 0), end)));
  }
  return joined(keys, ",") + "\n";
}

std::string csv_line(const ResultRow& row) {
  std::string line;
  for (const auto& [key, heading, cell] : row) {
    if (key.empty()) continue;
    line.append(",").append(cell.csv);
    if (cell.interval) line.append(",").append(*cell.interval);
  }
  return line.erase(0, 1) + "\n";
}

std::string table_csv(const ResultTable& table) {
  std::string text = table.rows.empty() ? "" : csv_heading(table.rows.front());
  for (const ResultRow& row : table.rows) text += csv_line(row);
  return text;
}

std::string table_markdown(const ResultTable& table) {
  std::string text;
  for (const std::vector<std::string>& row : table.texts()) {
    const bool is_heading = text.empty();
    for (const std::string& cell : row) text += formatted("| {} ", markdown(cell));
    text += "|\n";
    if (!is_heading) continue;
    for (std::size_t i = 0; i < row.size(); ++i) text += i == 0 ? "|---|" : "---:|";
    text += "\n";
  }
  for (const std::string& footnote : table.footnotes)
    text += formatted("\n{}\n", markdown(footnote));
  return text;
}

}  // namespace ballast
