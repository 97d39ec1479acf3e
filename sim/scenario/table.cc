#include "sim/scenario/table.h"

#include <algorithm>
#include <utility>

#include "sim/base/csv.h"
#include "sim/base/escape.h"
#include "sim/base/measured.h"
#include "sim/base/text.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

constexpr std::size_t max_columns = 10'000;
constexpr std::size_t max_lines_of_row = 100;
constexpr std::string_view whole_row = "a whole row";

char commonest_separator(std::string_view line) {
  std::vector<std::string> cells;
  return std::ranges::max({';', ',', '\t'}, {}, [&](char separator) {
    split_cells(line, separator, cells);
    return cells.size();
  });
}

// Takes a cell such as "at,service" or "at,", but not "Service, ms".
bool has_separator(std::string_view cell) {
  const auto separates = [](char mark, char next) { return mark == ',' && next != ' '; };
  return cell.ends_with(',') || cell.ends_with(';') ||
         std::ranges::adjacent_find(cell, separates) != cell.end();
}

// A spreadsheet that separates by tabs or semicolons does not quote the commas of its headings.
char separator_of_headings(std::string_view line) {
  std::vector<std::string> cells;
  for (const char separator : {'\t', ';'}) {
    split_cells(line, separator, cells);
    std::erase(cells, "");
    if (cells.size() > 1 && std::ranges::none_of(cells, has_separator)) return separator;
  }
  return commonest_separator(line);
}

bool is_blank(const std::vector<std::string>& cells) {
  return std::ranges::all_of(cells, &std::string::empty);
}

// Syslog and Docker Compose put a prefix before each line, which ends in ": " or "| ". That of
// kubectl ends in a blank, and is neither a comment nor a part of a row of CSV.
std::optional<Value> object_in(std::string_view line) {
  const std::size_t start = line.find('{');
  const std::string_view prefix = line.substr(0, start);
  const bool is_prefix = prefix.find_first_not_of(" \t") == prefix.npos || prefix.ends_with(": ") ||
                         prefix.ends_with("| ") ||
                         (prefix.ends_with(' ') && !prefix.starts_with('/') &&
                          prefix.find_first_of("\",;\t") == prefix.npos);
  if (start == line.npos || !is_prefix) return std::nullopt;
  Problems ignored;
  return parse_limited_json(line.substr(start), "", ignored);
}

}  // namespace

std::string plain_heading(std::string_view heading) {
  std::string plain;
  for (const char c : lower(heading)) {
    const bool is_letter = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c & 0x80) != 0;
    if (is_letter || (!plain.empty() && plain.back() != '_')) plain += is_letter ? c : '_';
  }
  if (plain.ends_with('_')) plain.pop_back();
  return plain;
}

Table::Table(RecordingLines& file, std::string_view headings) : file_(file) {
  const std::optional<Value> object = object_in(file.line());
  is_json_ = object.has_value();
  is_at_first_row_ = is_json_ || !headings.empty();
  if (is_json_) {
    add_members(*object, "");
    return;
  }
  separator_ =
      headings.empty() ? separator_of_headings(file.line()) : commonest_separator(file.line());
  headings.empty() ? split_cells(file.line(), separator_, cells_)
                   : split_cells(headings, ',', cells_);
  while (!cells_.empty() && cells_.back().empty()) cells_.pop_back();
  cells_.resize(std::min(cells_.size(), max_columns));
  for (const std::string& each : cells_) add_heading(each);
  has_semicolons_ = separator_ == ';' && file.line().contains(';');
}

void Table::add_heading(std::string heading) {
  places_[heading] = headings_.size();
  places_.try_emplace(plain_headings_.emplace_back(plain_heading(heading)), headings_.size());
  heading.erase(heading.find_last_not_of(' ') + 1).erase(0, heading.find_first_not_of(' '));
  headings_.push_back(std::move(heading));
}

bool Table::is_title() const { return !is_json_ && headings_.size() < 2; }

std::optional<Column> Table::find_exactly(std::string_view name) const {
  const auto found = std::ranges::find(plain_headings_, name);
  if (found == plain_headings_.end()) return std::nullopt;
  return Column{static_cast<std::size_t>(found - plain_headings_.begin()),
                unit_named(name.substr(name.rfind('_') + 1))};
}

std::optional<Column> Table::find(std::span<const std::string_view> names) const {
  for (const std::string_view name : names) {
    for (std::size_t i = 0; i < plain_headings_.size() && !name.empty(); ++i) {
      const std::string_view heading = plain_headings_[i];
      if (heading == name) return find_exactly(name);
      if (!heading.starts_with(name) || heading[name.size()] != '_') continue;
      if (const auto unit = unit_named(heading.substr(name.size() + 1)); !unit.empty())
        return Column{i, unit};
    }
  }
  return std::nullopt;
}

std::optional<Column> Table::column_for(std::string_view role,
                                        std::span<const std::string_view> names, bool may_come) {
  const NamedColumn* const named = file_.named(role);
  const std::string own = named == nullptr ? "" : plain_heading(named->column);
  std::optional<Column> found = own.empty() ? find(names) : find_exactly(own);
  if (!found && !own.empty()) found = find(own);
  if (!found && is_json_ && may_come && own.empty() && !names.empty() && !names[0].empty()) {
    found = Column{headings_.size()};
    add_heading(std::string(names[0]));
  }
  if (found && named != nullptr && !named->unit.empty()) found->unit = named->unit;
  if (found && std::ranges::count(plain_headings_, plain_headings_[found->index]) > 1) {
    file_.problems().add(ErrorCode::duplicate, at(found->index),
                         "the column " + in_quotes(headings_[found->index]) + " appears twice");
  }
  return found;
}

// Only the first row, which has no cells yet, brings new columns.
void Table::add_members(const Value& object, const std::string& prefix) {
  for (const Value& member : object.children) {
    const std::string name = prefix + member.key;
    if (member.is(Value::Kind::object)) {
      add_members(member, name + ".");
    } else if (cells_.empty() && headings_.size() < max_columns) {
      add_heading(name);
    } else {
      auto found = places_.find(name);
      if (found == places_.end()) found = places_.find(plain_heading(name));
      if (found != places_.end() && found->second < cells_.size()) {
        cells_[found->second] = member.children.empty() ? member.text : to_json(member);
      } else if (!is_log_) {
        file_.skip_column(name);
      }
    }
  }
}

bool Table::read_object() {
  cells_.assign(std::max<std::size_t>(headings_.size(), 1), {});
  if (file_.line().starts_with('#')) return false;
  if (const std::optional<Value> object = object_in(file_.line())) {
    add_members(*object, "");
    return !object->children.empty();
  }
  if (is_log_) {
    ++skipped_lines_;
  } else if (reported_.emplace(whole_row).second) {
    file_.problems().add(ErrorCode::syntax, file_.at(),
                         "the line is no JSON object, unlike those before it");
  }
  return false;
}

// A spreadsheet writes a failed formula as #N/A or #VALUE!, which is no comment.
bool Table::is_comment() {
  const std::string_view line = file_.line().substr(file_.line().find_first_not_of(" \t"));
  if (!line.starts_with('#')) return false;
  const std::string_view first = cells_.front();
  const bool may_be_cell =
      allows_hash_ || first == "#N/A" || first.ends_with('!') || first.ends_with('?');
  if (may_be_cell && !line.starts_with("# ") && first != "#") return false;
  if (cells_.size() >= std::max<std::size_t>(headings_.size(), line.starts_with("# ") ? 2 : 1))
    file_.note("rows_commented_out", "left out the rows of ", " that begin with #");
  return true;
}

bool Table::read_cells() {
  const Position first_line = file_.at();
  bool is_closed = split_cells(file_.line(), separator_, cells_);
  if (is_comment()) return false;
  std::string row(is_closed ? "" : file_.line());  // A quoted cell may hold line breaks.
  for (std::size_t lines = 1; !is_closed && lines < max_lines_of_row && file_.next_of_any_kind();
       ++lines)
    is_closed = split_cells(row.append("\n").append(file_.line()), separator_, cells_);
  // A stray quote in a later row does not close the cell.
  is_closed &= std::ranges::none_of(
      cells_, [](std::string_view cell) { return cell.starts_with('"') && cell.contains('\n'); });
  if (is_closed && is_blank(cells_)) return false;
  while (cells_.size() > headings_.size() && cells_.back().empty()) cells_.pop_back();
  if (is_closed && cells_.size() == headings_.size()) return true;
  if (reported_.emplace(whole_row).second) {
    file_.problems().add(
        ErrorCode::syntax, first_line,
        !is_closed
            ? formatted("a quote is not closed within {} lines", max_lines_of_row)
            : formatted("the line has {} fields, the header {}", cells_.size(), headings_.size()));
  }
  return false;
}

bool Table::next() {
  while (std::exchange(is_at_first_row_, false) || file_.next_of_any_kind()) {
    if (file_.line().find_first_not_of(" \t") == std::string_view::npos) continue;
    if (is_json_ ? read_object() : read_cells()) return true;
  }
  return false;
}

std::string Table::number(std::size_t index) {
  constexpr std::string_view digits = "0123456789";
  std::string text(cells_[index]);
  const std::size_t mark = text.find_first_not_of(digits);
  if (mark == text.npos) return text;
  const std::size_t end = std::min(text.find_first_not_of(digits, mark + 1), text.size());
  const bool may_group = mark >= 1 && mark <= 3 && text[0] != '0' && end - mark == 4;
  const bool is_comma = text[mark] == ',' && mark > 0 && !text.contains('.');
  // A point marks decimals, unless the table has semicolons or a decimal comma anywhere.
  has_doubtful_point_ |= may_group && text[mark] == '.';
  has_decimal_comma_ |= is_comma && !may_group;
  if (may_group && text[mark] == (has_semicolons_ ? '.' : ',')) {
    wrong(index, "a number without a mark that may group thousands");
  } else if (has_doubtful_point_ && has_decimal_comma_ && !has_semicolons_) {
    wrong(index, "one decimal mark in the whole file; beside commas, a point may group thousands");
  }
  if (is_comma) text[mark] = '.';
  return text;
}

std::optional<Duration> Table::duration(const Column& column, std::string_view role) {
  const std::string text = number(column.index);
  const std::optional<Duration> time = parse_measured(text, column.unit);
  if (time) return time;
  if (column.unit.empty() && parse_measured(text, "ns")) {
    wrong(column.index,
          "a unit: add it to the values or to the heading, or " +
              file_.advice_to_name(formatted("{}={}:ms", role, headings_[column.index])));
  } else if (text.starts_with('-') && parse_measured(text.substr(1), "ns")) {
    wrong(column.index, "a duration that is not negative");
  } else {
    wrong(column.index, column.unit.empty() ? "a duration such as \"250ms\""
                                            : formatted("a number of {}, or a duration such as "
                                                        "\"250ms\"",
                                                        column.unit));
  }
  return std::nullopt;
}

std::optional<TimeStamp> Table::time_stamp(const Column& column, bool is_date) {
  const std::string text = number(column.index);
  if (const auto stamp = is_date ? parse_date(text) : parse_time_stamp(text, column.unit))
    return stamp;
  std::string expected =
      "a duration such as \"250ms\", seconds since 1970, or a time such as "
      "2025-01-31T12:00:00.250Z";
  const bool is_number = parse_measured(text, "ns").has_value();
  if (is_number && text.contains("E+")) {
    expected += ", with all its digits; a spreadsheet has rounded this one";
  } else if (is_number) {
    expected += "; for other numbers, " +
                file_.advice_to_name(formatted("at={}:ms", headings_[column.index]));
  }
  wrong(column.index, expected);
  return std::nullopt;
}

std::string Table::first_rows() {
  constexpr std::size_t shown_rows = 2, shown_columns = 12;
  const std::size_t columns = std::min(headings_.size(), shown_columns);
  std::vector<std::string> rows{joined({headings_.data(), headings_.data() + columns}, " | ")};
  bool has_number = false;
  while (rows.size() <= shown_rows && next()) {
    std::vector<std::string> shown;
    for (std::size_t i = 0; i < columns; ++i) {
      const bool is_number = parse_time_stamp(number(i), "ns").has_value();
      shown.push_back(is_number ? cells_[i] : "...");
      has_number |= is_number && !parse_time_stamp(headings_[i], "ns");
    }
    rows.push_back(joined(shown, " | "));
  }
  return has_number ? "; the file begins with " + visible(joined(rows, ", then ")) : "";
}

// The column is rough, because it does not count the blanks and quotes around cells.
Position Table::at(std::size_t index) const {
  Position place = file_.at();
  for (std::size_t i = 0; i < index && !is_json_; ++i)
    place.column += static_cast<std::uint32_t>(cells_[i].size()) + 1;
  return place;
}

void Table::wrong(std::size_t index, std::string_view expected) {
  if (!reported_.emplace(expected).second) return;
  constexpr std::size_t longest_quote = 60;
  file_.problems().add(ErrorCode::wrong_value, at(index),
                       formatted("{} is {}; expected {}", in_quotes(headings_[index]),
                                 in_quotes(cells_[index].substr(0, longest_quote)), expected));
}

}  // namespace ballast
