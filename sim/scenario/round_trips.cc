#include "sim/scenario/round_trips.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>

#include "sim/base/embedded.h"
#include "sim/base/measured.h"
#include "sim/base/text.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

constexpr Duration longest_delay{std::int64_t{86'400} * 1'000'000'000};

constexpr std::string_view headings_of_senders[] = {"from",   "source",      "src",
                                                    "origin", "from_region", "source_region"};
constexpr std::string_view headings_of_receivers[] = {
    "to", "destination", "dst", "dest", "target", "to_region", "destination_region"};
// Bare numbers under the first of these are milliseconds, as ping prints them.
constexpr std::string_view headings_of_pings[] = {"rtt", "rtt_avg", "avg_rtt", "avg"};
constexpr std::string_view headings_of_other_times[] = {"round_trip", "rtt_median", "median", "p50",
                                                        "mean",       "latency",    "ping",   "ms"};

bool is_unmeasured(std::string_view cell) {
  constexpr std::string_view unmeasured[] = {"", "-", "-1", "null", "nan", "n/a"};
  return std::ranges::contains(unmeasured, lower(cell));
}

// Nothing if the time was not measured, or is wrong.
std::optional<Duration> round_trip_in(Table& table, const Column& column) {
  if (is_unmeasured(table.cell(column.index))) return {};
  const std::optional<Duration> time = table.duration(column, "rtt");
  if (time > longest_delay) table.wrong(column.index, "a round trip of at most a day");
  return time > longest_delay ? std::nullopt : time;
}

// A unit that a title or the first heading mentions. "us" is also a region and "s" an ending, so
// the place of such a word decides how much it says.
struct MentionedUnit {
  enum class Weight : std::uint8_t { none, doubtful, clear, bracketed } weight = Weight::none;
  std::string_view unit = "ms";

  // Bare numbers have this unit. It is empty if the user must name it.
  std::string_view of_numbers() const {
    return weight == Weight::doubtful && unit != "ms" ? "" : unit;
  }
};

MentionedUnit weightier(MentionedUnit first, MentionedUnit second) {
  return second.weight > first.weight ? second : first;
}

// `previous` is the word before this one, and `before` and `after` are all the text around it.
MentionedUnit::Weight weight_of(std::string_view word, std::string_view previous,
                                std::string_view before, std::string_view after) {
  using enum MentionedUnit::Weight;
  constexpr std::string_view announcing[] = {"in",    "unit", "units", "rtt",  "latency",
                                             "ping",  "trip", "trips", "time", "times",
                                             "delay", "avg",  "mean"};
  const bool is_announced = before.empty() || before.ends_with('_') || before.ends_with('-') ||
                            std::ranges::contains(announcing, lower(previous));
  if ((before.ends_with('(') && after.starts_with(')')) ||
      (before.ends_with('[') && after.starts_with(']'))) {
    const bool is_plural = word == "s" && !before.ends_with(" (");
    return (word != "US" && !is_plural) || is_announced ? bracketed : none;
  }
  const bool is_quantity = before.ends_with(' ') && parse_measured(previous, "s");
  if (unit_named(lower(word)) != "s" && lower(word) != "us") return is_quantity ? doubtful : clear;
  if (is_quantity || word == "US" || word == "S" || lower(word) == "second" ||
      before.ends_with('\'') || after.starts_with('-'))
    return none;
  const bool ends_phrase = after.empty() || std::string_view(",;.\t)]\"").contains(after[0]);
  return is_announced && (ends_phrase || word != "us") ? clear : doubtful;
}

MentionedUnit unit_in_words(std::string_view text) {
  constexpr std::string_view separators = " \t,;:.'\"#/_-()[]";
  MentionedUnit found;
  std::string_view previous;
  for (std::size_t at = 0; (at = text.find_first_not_of(separators, at)) != text.npos;) {
    const std::string_view before = text.substr(0, at);
    const std::string_view word = text.substr(at, text.find_first_of(separators, at) - at);
    const std::string_view after = text.substr(at += word.size());
    if (const std::string_view unit = unit_named(lower(word)); !unit.empty())
      found = weightier(found, {weight_of(word, previous, before, after), unit});
    previous = word;
  }
  return found;
}

RoundTrips read_pings(RecordingLines& file, Table& table, const Column& from, const Column& to,
                      MentionedUnit of_title) {
  std::optional<Column> time = table.column_for("rtt", headings_of_pings);
  if (time && time->unit.empty() &&
      table.find(headings_of_pings).value_or(from).index == time->index)
    time->unit = of_title.of_numbers();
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
  const std::optional<Column> unit = table.find(std::array<std::string_view, 2>{"unit", "units"});
  while (table.next()) {
    if (unit) time->unit = unit_named(lower(table.cell(unit->index)));
    if (const std::optional<Duration> ping = round_trip_in(table, *time))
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

RoundTrips read_matrix(RecordingLines& file, Table& table, MentionedUnit of_title) {
  if (file.has_named_columns()) {
    file.problems().add(ErrorCode::missing_key, file.at(),
                        "the file lacks the columns that its name gives; for a matrix, " +
                            file.advice_to_name("rtt=:ms"));
  }
  const std::vector<std::string>& headings = table.headings();
  const NamedColumn* const named = file.named("rtt");
  const std::string_view unit =
      named != nullptr && !named->unit.empty()
          ? named->unit
          : weightier(unit_in_words(headings.front()), of_title).of_numbers();
  if (unit.empty()) {
    file.problems().add(ErrorCode::wrong_value, file.at(),
                        "the title or the first heading leaves the unit in doubt; " +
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
      if (const auto time = round_trip_in(table, {i, unit}))
        matrix.times[{sender, headings[i]}] = *time;
    }
  }
  if (senders.empty()) matrix.places.clear();
  return matrix;
}

// Whether the present line has only names after its first cell. A title may have commas too, so
// only such a line below it shows that it is one.
bool has_only_names(RecordingLines& file) {
  const Table table(file);
  const auto is_name = [](const std::string& cell) {
    return !is_unmeasured(cell) && !std::string_view("0123456789+-.,#<>").contains(cell.front());
  };
  return !table.is_title() && std::ranges::all_of(table.headings() | std::views::drop(1), is_name);
}

// `ahead` reads the same text.
RoundTrips read_either_form(RecordingLines& file, RecordingLines& ahead) {
  ahead.next();
  MentionedUnit of_title;
  while (file.next()) {
    const bool has_next_line = ahead.next();
    Table table(file);
    if (!table.is_title()) {
      const std::optional<Column> from = table.column_for("from", headings_of_senders);
      const std::optional<Column> to = table.column_for("to", headings_of_receivers);
      if (from && to) return read_pings(file, table, *from, *to, of_title);
      if (table.is_json()) return {};
      if (!has_next_line || !has_only_names(ahead)) return read_matrix(file, table, of_title);
    }
    of_title = weightier(of_title, unit_in_words(file.line()));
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
  Problems ignored;
  RecordingLines ahead(name, ignored, notes, text);
  RoundTrips matrix = read_either_form(file, ahead);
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
