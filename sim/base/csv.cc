#include "sim/base/csv.h"

#include <algorithm>
#include <string>
#include <utility>

#include "sim/base/text.h"

namespace ballast {
namespace {

std::string_view trimmed_cell(std::string_view text) {
  constexpr std::string_view blanks = " \t\r";
  const std::size_t first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

}  // namespace

std::optional<std::size_t> CsvRow::find(std::initializer_list<std::string_view> names) const {
  for (const std::string_view name : names) {
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (lower(cells[i]) == name) return i;
    }
  }
  return {};
}

bool CsvRow::has_cells(std::size_t count, Problems& problems) const {
  if (cells.size() == count) return true;
  problems.add(ErrorCode::syntax, {source, line, 1},
               "the line has " + std::to_string(cells.size()) + " fields, the header " +
                   std::to_string(count));
  return false;
}

Value CsvRow::cell(std::size_t place, std::string_view key, std::string_view unit) const {
  std::uint32_t column = 1;  // roughly: blanks around cells are not counted
  for (std::size_t i = 0; i < place; ++i) column += static_cast<std::uint32_t>(cells[i].size()) + 1;
  const std::string text = std::string(cells[place]) + std::string(unit);
  const bool digits = !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
  Value v{digits ? Value::Kind::number : Value::Kind::string};
  v.text = text;
  v.at = v.key_at = {source, line, column};
  v.key = key;
  return v;
}

void split_cells(std::string_view line, CsvRow& row) {
  row.cells.clear();
  while (true) {
    std::size_t end = 0;
    const bool is_quoted = trimmed_cell(line).starts_with('"');
    for (bool inside = false; end < line.size() && (inside || line[end] != ','); ++end) {
      if (is_quoted && line[end] == '"') inside = !inside;
    }
    std::string_view cell = trimmed_cell(line.substr(0, end));
    if (is_quoted && cell.size() > 1 && cell.ends_with('"')) cell = cell.substr(1, cell.size() - 2);
    row.cells.push_back(cell);
    if (end == line.size()) return;
    line.remove_prefix(end + 1);
  }
}

std::optional<std::int64_t> parse_instant(std::string_view text) {
  const auto skip = [&](std::string_view any) {
    const bool found = !text.empty() && any.contains(text[0]);
    if (found) text.remove_prefix(1);
    return found;
  };
  const auto at_digit = [&] { return !text.empty() && text[0] >= '0' && text[0] <= '9'; };
  bool good = true;
  const auto number = [&](int digits, int least, int most, std::string_view then = {}) {
    std::int64_t n = 0;
    for (; digits > 0 && at_digit(); --digits, text.remove_prefix(1)) n = n * 10 + (text[0] - '0');
    good = good && digits == 0 && n >= least && n <= most && (then.empty() || skip(then));
    return n;
  };
  std::int64_t year = number(4, 1971, 2200, "-");
  const std::int64_t month = number(2, 1, 12, "-");
  const std::int64_t day = number(2, 1, 31, "T ");
  // Years begin in March here, so that a leap day is the last day of its year.
  if (month <= 2) --year;
  const std::int64_t days = year * 365 + year / 4 - year / 100 + year / 400 +
                            (153 * ((month + 9) % 12) + 2) / 5 + day - 719'469;
  std::int64_t seconds = days * 86'400 + number(2, 0, 23, ":") * 3'600;
  seconds += number(2, 0, 59, ":") * 60;
  seconds += number(2, 0, 60);
  std::int64_t ns = 0;
  if (skip(".")) {
    for (std::int64_t unit = 100'000'000; at_digit(); unit /= 10) ns += number(1, 0, 9) * unit;
  }
  skip(" ");
  const std::int64_t sign = text.starts_with('-') ? -1 : 1;
  if (!skip("Z") && skip("+-")) {
    seconds -= sign * number(2, 0, 23) * 3'600;
    skip(":");
    if (!text.empty()) seconds -= sign * number(2, 0, 59) * 60;
  }
  if (!good || !text.empty()) return std::nullopt;
  return seconds * 1'000'000'000 + ns;
}

std::vector<CsvRow> csv_rows(std::string_view text, std::uint32_t source) {
  std::vector<CsvRow> rows;
  std::uint32_t line = 0;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view rest = trimmed_cell(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    ++line;
    if (rest.empty() || rest[0] == '#') continue;
    CsvRow row{source, line, {}};
    split_cells(rest, row);
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace ballast
