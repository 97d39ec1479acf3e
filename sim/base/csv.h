// Reads simple CSV: a comma between cells, and quotes around a cell that has commas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/base/problems.h"
#include "sim/base/value.h"

namespace ballast {

// A line of a file. Its cells refer to the text, and have no blanks around them.
struct CsvRow {
  std::uint32_t source = 0;  // see Problems::add_source()
  std::uint32_t line = 0;
  std::vector<std::string_view> cells;

  // In a header: the place of the first of these names that a cell has, in any case.
  std::optional<std::size_t> find(std::initializer_list<std::string_view> names) const;
  // Reports a row that has another number of cells, and returns false.
  bool has_cells(std::size_t count, Problems& problems) const;
  // The cell as the member `key` of an object, with its place: a number if it has only digits,
  // and else a string. `unit` follows the text.
  Value cell(std::size_t place, std::string_view key, std::string_view unit = {}) const;
};

// Splits one line into `row.cells`.
void split_cells(std::string_view line, CsvRow& row);

// Nanoseconds since 1970 for a time of ISO 8601, such as 2023-11-16T18:15:46.68+01:00. A blank may
// stand for the T, and the default zone is UTC.
std::optional<std::int64_t> parse_instant(std::string_view text);

// Skips blank lines and lines that begin with #.
std::vector<CsvRow> csv_rows(std::string_view text, std::uint32_t source);

}  // namespace ballast
