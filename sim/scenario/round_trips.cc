#include "sim/scenario/round_trips.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <span>

#include "sim/base/csv.h"
#include "sim/base/embedded.h"
#include "sim/base/parse.h"
#include "sim/base/text.h"

namespace ballast {
namespace {

// Reports a name that is empty or among the `known` ones, and adds it to them.
void add_name(const CsvRow& row, std::size_t place, std::vector<std::string>& known,
              Problems& problems) {
  const Value cell = row.cell(place, {});
  if (cell.text.empty()) {
    problems.add(ErrorCode::wrong_value, cell.at, "expected the name of a zone");
  } else if (std::ranges::count(known, cell.text) > 0) {
    problems.add(ErrorCode::duplicate, cell.at, in_quotes(cell.text) + " is named twice");
  }
  known.push_back(cell.text);
}

// Turns a bare number of milliseconds, such as 2.5, .5 or 1e-3, into whole nanoseconds.
std::string with_unit(std::string_view text) {
  const std::size_t e = std::min(text.find_first_of("eE"), text.size());
  std::string digits(text.substr(0, e));
  const std::size_t point = std::min(digits.find('.'), digits.size());
  if (point < digits.size()) digits.erase(point, 1);
  std::string_view exponent = e < text.size() ? text.substr(e + 1) : "0";
  if (exponent.starts_with('+')) exponent.remove_prefix(1);
  std::int8_t power = 0;
  const char* const end = exponent.data() + exponent.size();
  const auto parsed = std::from_chars(exponent.data(), end, power);
  if (digits.empty() || digits.find_first_not_of("0123456789") != std::string::npos ||
      parsed.ec != std::errc{} || parsed.ptr != end)
    return std::string(text);
  digits.resize(static_cast<std::size_t>(std::max(static_cast<int>(point) + power + 6, 0)), '0');
  digits.erase(0, digits.find_first_not_of('0'));
  return (digits.empty() ? "0" : digits) + "ns";
}

// Nothing if the time was not measured, or is wrong.
std::optional<Duration> round_trip_in(const CsvRow& row, std::size_t place, Problems& problems) {
  const std::string cell = lower(row.cells[place]);
  if (cell.empty() || cell == "-" || cell == "-1" || cell == "null" || cell == "nan") return {};
  const std::optional<Duration> time = parse_delay(cell);
  if (!time)
    problems.add(ErrorCode::wrong_value, row.cell(place, {}).at,
                 "the round trip is " + in_quotes(row.cells[place]) +
                     "; expected milliseconds, as in 62.5, or a time with a unit, as in 300us");
  return time;
}

// Nothing if the header is that of a matrix.
std::optional<RoundTrips> read_pings(const std::vector<CsvRow>& rows, Problems& problems,
                                     std::string& column) {
  const CsvRow& header = rows.front();
  const auto from =
      header.find({"from", "source", "src", "origin", "from_region", "source_region"});
  const auto to = header.find(
      {"to", "destination", "dst", "dest", "target", "to_region", "destination_region"});
  if (!from || !to) return {};
  const std::size_t time = header
                               .find({"rtt", "rtt_ms", "round_trip", "median", "p50", "avg", "mean",
                                      "latency", "latency_ms", "ping", "ms"})
                               .value_or(header.cells.size() - 1);
  column = header.cells[time];
  std::map<std::pair<std::string, std::string>, std::vector<Duration>> pings;
  for (const CsvRow& row : std::span(rows).subspan(1)) {
    if (!row.has_cells(header.cells.size(), problems)) continue;
    if (const std::optional<Duration> ping = round_trip_in(row, time, problems))
      pings[{std::string(row.cells[*from]), std::string(row.cells[*to])}].push_back(*ping);
  }
  RoundTrips matrix;
  std::set<std::string> places;
  for (auto& [ends, all] : pings) {
    std::ranges::stable_sort(all);
    matrix.times[ends] = (all[(all.size() - 1) / 2] + all[all.size() / 2]) / 2;
    places.insert({ends.first, ends.second});
  }
  matrix.places.assign(places.begin(), places.end());
  return matrix;
}

}  // namespace

std::optional<Duration> parse_delay(std::string_view text) {
  const std::optional<Duration> delay = parse_duration(with_unit(text)).value;
  constexpr Duration day{std::int64_t{86'400} * 1'000'000'000};
  if (!delay || *delay < Duration{} || *delay > day) return std::nullopt;
  return delay;
}

std::optional<Duration> RoundTrips::one_way(const std::string& a, const std::string& b) const {
  const auto there = times.find({a, b});
  const auto back = times.find({b, a});
  if (there == times.end() && back == times.end()) return std::nullopt;
  return ((there == times.end() ? back : there)->second +
          (back == times.end() ? there : back)->second) /
         4;
}

std::optional<RoundTrips> read_round_trips(std::string_view text, const std::string& file,
                                           Problems& problems, std::vector<Note>& notes) {
  const std::uint32_t source = problems.add_source(file, text);
  const std::vector<CsvRow> rows = csv_rows(text, source);
  if (rows.size() < 2 || rows.front().cells.size() < 2) {
    problems.add(ErrorCode::syntax, {source, rows.empty() ? 0 : rows.front().line, 1},
                 "expected a header such as \"from,east,west\", and a line for each zone");
    return std::nullopt;
  }
  const std::size_t problems_before = problems.count();
  if (std::string column; const auto pings = read_pings(rows, problems, column)) {
    notes.push_back({"round_trips_are_medians",
                     file +
                         ": the round trip of each pair is the median of its rows in the column " +
                         in_quotes(column),
                     "network.round_trips"});
    return problems.count() > problems_before ? std::nullopt : pings;
  }
  RoundTrips matrix;
  const CsvRow& header = rows.front();
  for (std::size_t i = 1; i < header.cells.size(); ++i)
    add_name(header, i, matrix.places, problems);
  std::vector<std::string> senders;
  for (const CsvRow& row : std::span(rows).subspan(1)) {
    if (!row.has_cells(header.cells.size(), problems)) continue;
    add_name(row, 0, senders, problems);
    for (std::size_t i = 1; i < header.cells.size(); ++i) {
      if (const std::optional<Duration> time = round_trip_in(row, i, problems))
        matrix.times[{senders.back(), matrix.places[i - 1]}] = *time;
    }
  }
  for (std::string& sender : senders) {
    if (std::ranges::count(matrix.places, sender) == 0) matrix.places.push_back(std::move(sender));
  }
  if (problems.count() > problems_before) return std::nullopt;
  return matrix;
}

std::optional<std::string_view> preset_round_trips(std::string_view name) {
  const std::string path = "sim/scenario/regions/" + std::string(name) + ".csv";
  for (const EmbeddedFile& file : embedded_files(path)) {
    if (file.path == path) return file.text;
  }
  return std::nullopt;
}

}  // namespace ballast
