#include "sim/scenario/recording_lines.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "sim/base/measured.h"
#include "sim/base/read.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"
#include "sim/scenario/table.h"

namespace ballast {
namespace {

constexpr std::size_t max_notes = 20;

void place_at(Value& v, Position cell) {
  v.at = cell;
  for (Value& child : v.children) place_at(child, cell);
}

Value value_of_cell(Table& table, std::size_t index) {
  const std::string text = table.number(index);
  Value value{.kind = text.empty()                                        ? Value::Kind::null
                      : text.find_first_not_of("0123456789") == text.npos ? Value::Kind::number
                                                                          : Value::Kind::string,
              .text = text};
  if (Problems ignored; text.starts_with('['))
    value = parse_limited_json(text, "", ignored).value_or(value);
  place_at(value, table.at(index));
  return value;
}

// Besides those of time, `fit` has these units.
std::string_view unit_in_name(const std::string& word) {
  constexpr std::string_view others[] = {"%", "/s"};
  const auto* const other = std::ranges::find(others, word);
  return other != std::end(others) ? *other : unit_named(word);
}

}  // namespace

std::string file_without_columns(const std::string& name) {
  const std::size_t mark = name.rfind('#');
  const std::size_t end = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_", mark + 1);
  return mark != name.npos && end != name.npos && name[end] == '=' ? name.substr(0, mark) : name;
}

RecordingLines::RecordingLines(const std::string& name, Problems& problems,
                               std::vector<Note>& notes, std::optional<std::string_view> text)
    : path_(file_without_columns(name)),
      text_(text),
      reader_(text ? LineReader(path_, std::string(*text)) : LineReader(path_)),
      name_(path_.substr(path_.rfind('/') + 1)),
      problems_(problems),
      notes_(notes),
      at_{text ? problems.add_source(path_, *text) : problems.add_source(path_), 0, 1} {
  std::string_view rest = std::string_view(name).substr(std::min(path_.size() + 1, name.size()));
  while (!rest.empty()) {
    std::string_view column = take_until(rest, ',');
    const std::string_view role = take_until(column, '=');
    const std::size_t colon = column.rfind(':');
    const std::string_view unit =
        colon == column.npos ? "" : unit_in_name(lower(column.substr(colon + 1)));
    columns_.push_back({std::string(role),
                        std::string(unit.empty() ? column : column.substr(0, colon)),
                        std::string(unit)});
  }
}

// rsyslog may write "PREFIX: message repeated 9 times: [ TEXT]" in place of so many equal lines.
void RecordingLines::unfold_line() {
  constexpr std::string_view opening = ": message repeated ", middle = " times: [";
  const std::string_view line = line_.substr(0, line_.find_last_not_of(' ') + 1);
  const std::size_t start = line.ends_with(']') ? line.find(opening) : line.npos;
  if (start == line.npos || start > line.find('"')) return;
  std::uint32_t copies = max_lines + 1;
  const std::string_view rest(
      std::from_chars(line.data() + start + opening.size(), line.end(), copies).ptr,
      line.end() - 1);
  if (!rest.starts_with(middle) || copies == 0) return;
  unfolded_.assign(line.substr(0, start + 1)).append(rest.substr(middle.size()));
  line_ = unfolded_;
  copies_left_ = copies - 1;
}

bool RecordingLines::next_of_any_kind() {
  if (copies_left_ > 0) {
    --copies_left_;
    return true;
  }
  if (!reader_.next(line_)) return false;
  ++at_.line;
  unfold_line();
  line_count_ += 1 + copies_left_;
  if (line_count_ > max_lines) {
    copies_left_ = 0;
    problems_.add(ErrorCode::too_large, at_,
                  "more than " + with_commas(max_lines) + " lines, which is the limit");
    return false;
  }
  if (at_.line > 1) return true;
  if (line_.starts_with("\x1F\x8B")) {
    problems_.add(ErrorCode::syntax, {at_.source}, "the file is compressed; unpack it with gunzip");
  } else if (line_.contains('\0')) {
    problems_.add(ErrorCode::syntax, {at_.source},
                  "the file is no text in UTF-8, but perhaps UTF-16; save it as CSV in UTF-8");
  } else {
    return true;
  }
  return false;
}

bool RecordingLines::next() {
  while (next_of_any_kind()) {
    const std::size_t first = line_.find_first_not_of(" \t");
    if (first == line_.npos || line_[first] == '#') continue;
    line_ = line_.substr(0, line_.find_last_not_of(' ') + 1);
    return true;
  }
  return false;
}

const NamedColumn* RecordingLines::named(std::string_view role) const {
  const auto found = std::ranges::find(columns_, role, &NamedColumn::role);
  return found == columns_.end() ? nullptr : &*found;
}

bool RecordingLines::has_named_columns() const {
  return std::ranges::any_of(columns_, [](const NamedColumn& each) {
    return !each.column.empty() && each.role != "totals";
  });
}

void RecordingLines::allow_roles(std::span<const std::string_view> roles, bool has_rates) {
  for (const NamedColumn& each : columns_) {
    if (!has_rates && unit_named(each.unit) != each.unit) {
      problems_.add(ErrorCode::wrong_value, {at_.source},
                    formatted("the name of the file gives the unit {}; expected s, ms, us or ns",
                              in_quotes(each.unit)));
    }
    if (std::ranges::contains(roles, each.role)) continue;
    problems_.add(ErrorCode::unknown_name, {at_.source},
                  formatted("the name of the file gives a column for {}; expected {}",
                            in_quotes(each.role), one_of(roles)));
  }
}

std::string RecordingLines::name_with(const std::string& words) const {
  std::string named_before;
  for (const auto& [role, column, unit] : columns_) {
    if (!(',' + words).contains(',' + role + '='))
      named_before += formatted("{}={}{}{},", role, column, unit.empty() ? "" : ":", unit);
  }
  return name_ + "#" + named_before + words;
}

std::string RecordingLines::advice_to_name(const std::string& words) const {
  if (!first_rows_) first_rows_ = read_first_rows();
  return formatted("name the file as {}, with one of the units s, ms, us and ns{}",
                   in_quotes(name_with(words)), *first_rows_);
}

std::string RecordingLines::read_first_rows() const {
  // A pipe cannot be read again.
  if (std::error_code error; !text_ && !std::filesystem::is_regular_file(path_, error)) return {};
  constexpr std::uint32_t max_title_lines = 20;
  Problems ignored;
  std::vector<Note> notes;
  RecordingLines again(path_, ignored, notes, text_);
  while (again.next() && again.at().line <= max_title_lines) {
    if (Table table(again); !table.is_title()) return table.first_rows();
  }
  return {};
}

bool RecordingLines::read_rows(const TraceFormat& format,
                               const std::function<void(Duration, std::span<const Value>)>& take) {
  Table table(*this);
  std::optional<Column> time = table.column_for("at", format.times);
  if (!time) return false;
  if (time->unit.empty() && table.is_json() == format.is_json) time->unit = format.unit;
  std::vector<std::size_t> places;
  for (const std::vector<std::string_view>& names : format.others) {
    const std::optional<Column> found = table.find(names);
    if (!found) return false;
    places.push_back(found->index);
  }
  if (const auto found = table.column_for({}, {&format.optional, 1}, /*may_come=*/true))
    places.push_back(found->index);
  const std::size_t errors = problems_.count();
  allow_roles(std::array<std::string_view, 1>{"at"});
  for (std::size_t i = 0; i < table.headings().size(); ++i) {
    if (i != time->index && !std::ranges::contains(places, i)) skip_column(table.headings()[i]);
  }
  while (problems_.count() == errors && table.next()) {
    const std::optional<TimeStamp> stamp = table.time_stamp(*time);
    std::vector<Value> cells;
    for (const std::size_t place : places) cells.push_back(value_of_cell(table, place));
    if (stamp) take(stamp->time, cells);
  }
  return true;
}

void RecordingLines::skip_column(std::string_view name) {
  if (notes_.size() < max_notes)
    note("column_ignored", "the column " + in_quotes(name) + " of ", " has no effect");
}

void RecordingLines::note(NoteCode code, const std::string& before, const std::string& after) {
  const Note added(code, before + in_quotes(name_) + after);
  if (!std::ranges::contains(notes_, added)) notes_.push_back(added);
}

}  // namespace ballast
