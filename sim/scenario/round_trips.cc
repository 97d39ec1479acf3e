#include "sim/scenario/round_trips.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "sim/base/csv.h"
#include "sim/base/embedded.h"
#include "sim/base/escape.h"
#include "sim/base/measured.h"
#include "sim/base/text.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

constexpr Duration longest_delay{std::int64_t{86'400} * 1'000'000'000};

constexpr std::string_view headings_of_senders[] = {
    "from",          "source",     "src",       "origin",      "from_region",
    "source_region", "src_region", "from_zone", "source_zone", "src_zone"};
constexpr std::string_view headings_of_receivers[] = {
    "to",        "destination",        "dst",        "dest",    "target",
    "to_region", "destination_region", "dst_region", "to_zone", "destination_zone",
    "dst_zone"};
// Bare numbers under the first of these are milliseconds, as ping prints them.
constexpr std::string_view headings_of_pings[] = {"rtt", "rtt_avg", "avg_rtt", "avg"};
constexpr std::string_view headings_of_other_times[] = {"round_trip", "rtt_median", "median", "p50",
                                                        "mean",       "latency",    "ping",   "ms"};

bool is_unmeasured(std::string_view cell) {
  constexpr std::string_view unmeasured[] = {"", "-", "-1", "null", "nan", "n/a"};
  return std::ranges::contains(unmeasured, lower(cell));
}

// Nothing if the time was not measured, or is wrong. Between two places, 0 stands for a lost ping
// or for the empty half of a matrix.
std::optional<Duration> round_trip_in(Table& table, const Column& column, bool is_within_place) {
  if (is_unmeasured(table.cell(column.index))) return {};
  const std::optional<Duration> time = table.duration(column, "rtt");
  if (time == Duration{} && !is_within_place) return {};
  if (time > longest_delay) table.wrong(column.index, "a round trip of at most a day");
  return time > longest_delay ? std::nullopt : time;
}

// Returns whether a word of a text names a unit other than milliseconds. It may mean something else
// there, as in "Latency in the US", or belong to another figure, so the user must then decide.
bool mentions_other_unit(std::string_view text) {
  constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz'\u00b5\u03bc";
  const auto are_joined = [&](char a, char b) {
    return letters.contains(a) && letters.contains(b);
  };
  std::string words = lower(text);
  constexpr std::string_view region = " us-";  // as in us-east-1
  for (std::size_t at = 0; (at = words.find(region, at)) != words.npos;)
    words.replace(at, region.size(), " ");
  for (const auto& each : words | std::views::chunk_by(are_joined)) {
    std::string_view word(each);
    while (word.starts_with('\'')) word.remove_prefix(1);
    const std::string_view unit = unit_named(word.substr(0, word.find('\'')));
    if (!unit.empty() && unit != "ms") return true;
  }
  return false;
}

// Returns the unit of bare numbers below these titles. It is empty if the user must name it.
std::string_view unit_below(std::string_view titles) {
  return mentions_other_unit(titles) ? "" : "ms";
}

// Finds a heading such as "unit", "time_unit", or "rtt_unit" beside "rtt_avg".
std::optional<std::size_t> column_of_units(const Table& table, const Column& time) {
  const std::string of_time = '_' + plain_heading(table.headings()[time.index]) + '_';
  for (std::size_t i = 0; i < table.headings().size(); ++i) {
    std::string heading = plain_heading(table.headings()[i]);
    if (heading.ends_with('s')) heading.pop_back();
    if (!heading.ends_with("unit")) continue;
    const std::string subject = plain_heading(heading.substr(0, heading.rfind("unit")));
    if (subject.empty() || of_time.contains('_' + subject + '_') || subject == "time" ||
        subject == "rtt")
      return i;
  }
  return std::nullopt;
}

RoundTrips read_pings(RecordingLines& file, Table& table, const Column& from, const Column& to,
                      std::string_view titles) {
  std::optional<Column> time = table.column_for("rtt", headings_of_pings);
  if (time && time->unit.empty() &&
      table.find(headings_of_pings).value_or(from).index == time->index)
    time->unit = unit_below(titles);
  if (!time) time = table.column_for("rtt", headings_of_other_times);
  if (!time) {
    file.problems().add(ErrorCode::missing_key, file.at(),
                        "no column is called \"rtt\" or \"avg\"; to use another, " +
                            file.advice_to_name("rtt=COLUMN:ms"));
    return {};
  }
  std::map<std::pair<std::string, std::string>, std::vector<Duration>> pings;
  std::map<std::string, std::string> spellings;  // The first of each name counts.
  const auto name_in = [&](const Column& column) {
    const std::string_view name = table.cell(column.index);
    if (name.empty()) table.wrong(column.index, "the name of a zone in each row");
    return spellings.try_emplace(lower(name), name).first->second;
  };
  const std::optional<std::size_t> units = column_of_units(table, *time);
  const std::string_view usual_unit = time->unit;
  while (table.next()) {
    if (units) {
      const std::string_view unit = table.cell(*units);
      // Beside other units, an empty cell is milliseconds only if the user says so.
      time->unit =
          unit.empty() && file.named("rtt") != nullptr ? usual_unit : unit_named(lower(unit));
    }
    const bool is_within_place = lower(table.cell(from.index)) == lower(table.cell(to.index));
    if (const std::optional<Duration> ping = round_trip_in(table, *time, is_within_place))
      pings[{name_in(from), name_in(to)}].push_back(*ping);
  }
  RoundTrips matrix;
  std::set<std::string> places;
  for (auto& [ends, all] : pings) {
    std::ranges::stable_sort(all);
    matrix.times[ends] = (all[(all.size() - 1) / 2] + all[all.size() / 2]) / 2;
    places.insert({ends.first, ends.second});
  }
  matrix.places.assign(places.begin(), places.end());
  matrix.column_of_pings = table.headings()[time->index];
  return matrix;
}

// Reports a name that is empty or among the `known` ones, and adds it to them.
void add_name(const std::string& name, Position at, std::set<std::string>& known,
              Problems& problems) {
  if (name.empty()) {
    problems.add(ErrorCode::wrong_value, at, "expected the name of a zone");
  } else if (!known.insert(name).second) {
    problems.add(ErrorCode::duplicate, at, in_quotes(name) + " is named twice");
  }
}

// The first heading of a matrix may be that of a column of times, such as rtt_us or "from/to (us)".
std::string_view unit_of_matrix(RecordingLines& file, const Table& table, std::string_view titles) {
  if (const NamedColumn* const named = file.named("rtt"); named != nullptr && !named->unit.empty())
    return named->unit;
  for (const auto time : {table.find(headings_of_pings), table.find(headings_of_other_times),
                          table.find("from_to")}) {
    if (time && time->index == 0 && !time->unit.empty()) return time->unit;
  }
  return unit_below(table.headings().front() + '\n' + std::string(titles));
}

RoundTrips read_matrix(RecordingLines& file, Table& table, std::string_view titles) {
  if (file.has_named_columns()) {
    file.problems().add(ErrorCode::missing_key, file.at(),
                        "the file lacks the columns that its name gives; for a matrix, " +
                            file.advice_to_name("rtt=:ms"));
  }
  const std::vector<std::string>& headings = table.headings();
  const std::string_view unit = unit_of_matrix(file, table, titles);
  if (unit.empty()) {
    file.problems().add(ErrorCode::wrong_value, file.at(),
                        "a title, a remark or the first heading leaves the unit in doubt; " +
                            file.advice_to_name("rtt=:ms"));
    return {};
  }
  RoundTrips matrix;
  std::set<std::string> receivers, senders;
  std::map<std::string, std::string> spellings;
  for (std::size_t i = 1; i < headings.size(); ++i) {
    add_name(headings[i], table.at(i), receivers, file.problems());
    matrix.places.push_back(spellings[lower(headings[i])] = headings[i]);
  }
  while (table.next()) {
    std::string sender(table.cell(0));
    if (!receivers.contains(sender)) {
      const auto [spelling, is_new] = spellings.try_emplace(lower(sender), sender);
      sender = spelling->second;
      if (is_new) matrix.places.push_back(sender);
    }
    add_name(sender, table.at(0), senders, file.problems());
    for (std::size_t i = 1; i < headings.size(); ++i) {
      if (const auto time = round_trip_in(table, {i, unit}, sender == headings[i]))
        matrix.times[{sender, headings[i]}] = *time;
    }
  }
  if (senders.empty()) matrix.places.clear();
  return matrix;
}

// Whether the present line is a row of a matrix: it has a time, or the mark of a missing one. A
// title may have commas too, so the headings are the line above the first such row.
bool is_row_of_times(RecordingLines& file) {
  const Table table(file);
  const auto is_time = [](const std::string& cell) {
    const bool is_date =
        cell.contains(':') || cell.contains('/') || std::ranges::count(cell, '-') > 1;
    return is_unmeasured(cell) ||
           (std::string_view("0123456789+-.,#<>").contains(cell.front()) && !is_date);
  };
  return std::ranges::any_of(table.headings() | std::views::drop(1), is_time);
}

// Moves to the next line that has several cells, and adds the others to the titles.
bool next_row(RecordingLines& file, std::string& titles) {
  while (file.next()) {
    if (!Table(file).is_title()) return true;
    titles.append(file.line()) += '\n';
  }
  return false;
}

// Returns the comments and footers, which may state the unit as a title does. A footer is a row
// that has only its first cell, unless that names a zone of the headings.
std::string remarks_in(RecordingLines& file) {
  std::string remarks, before;
  std::vector<std::string> cells;
  while (file.next_of_any_kind()) {
    const std::string_view line = file.line();
    const auto is_footer_with = [&](char separator) {
      split_cells(line, separator, cells);
      const bool is_split = cells.size() > 1 || line.find_first_of(",;\t") == line.npos;
      std::erase(cells, "");
      return is_split && cells.size() == 1 && mentions_other_unit(cells[0]) &&
             !before.contains(cells[0]);
    };
    if (line.starts_with('#') || std::ranges::any_of(std::string_view(",;\t"), is_footer_with))
      remarks.append(line) += '\n';
    before.append(line) += '\n';
  }
  return remarks;
}

// `ahead` reads the same text.
RoundTrips read_either_form(RecordingLines& file, RecordingLines& ahead, std::string titles) {
  std::string ignored;
  next_row(ahead, ignored);
  while (next_row(file, titles)) {
    const bool has_next_row = next_row(ahead, ignored);
    Table table(file);
    const std::optional<Column> from = table.column_for("from", headings_of_senders);
    const std::optional<Column> to = table.column_for("to", headings_of_receivers);
    if (from && to) return read_pings(file, table, *from, *to, titles);
    if (table.is_json()) return {};
    if (!has_next_row || is_row_of_times(ahead)) return read_matrix(file, table, titles);
    titles.append(file.line()) += '\n';
  }
  return {};
}

}  // namespace

std::optional<Duration> parse_delay(std::string_view text) {
  const std::optional<Duration> delay = parse_measured(text, "ms");
  return delay > longest_delay ? std::nullopt : delay;
}

std::optional<Duration> RoundTrips::one_way(const std::string& a, const std::string& b) const {
  const auto there = times.find({a, b});
  const auto back = times.find({b, a});
  if (there == times.end() && back == times.end()) return std::nullopt;
  return ((there == times.end() ? back : there)->second +
          (back == times.end() ? there : back)->second) /
         4;
}

std::optional<RoundTrips> read_round_trips(std::string_view text, const std::string& name,
                                           Problems& problems, std::vector<Note>& notes) {
  const std::size_t problems_before = problems.count();
  RecordingLines file(name, problems, notes, text);
  file.allow_roles(std::array<std::string_view, 3>{"from", "to", "rtt"});
  // In another encoding, the sign of microseconds would pass for a letter of a title.
  if (!text.contains('\0') && utf8(text) != text) {
    problems.add(ErrorCode::syntax, {file.at().source},
                 "the file is not in UTF-8; save it as CSV in UTF-8");
    return std::nullopt;
  }
  Problems ignored;
  RecordingLines ahead(name, ignored, notes, text), whole(name, ignored, notes, text);
  RoundTrips matrix = read_either_form(file, ahead, remarks_in(whole));
  if (matrix.places.empty() && problems.count() == problems_before) {
    problems.add(ErrorCode::syntax, file.at(),
                 "expected a header such as \"from,east,west\", and a line for each zone");
  }
  if (problems.count() > problems_before) return std::nullopt;
  if (!matrix.column_of_pings.empty()) {
    notes.push_back({"round_trips_are_medians",
                     formatted("{}: the round trip of each pair is the median of its rows in the "
                               "column {}",
                               name, in_quotes(matrix.column_of_pings)),
                     "network.round_trips"});
  }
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
