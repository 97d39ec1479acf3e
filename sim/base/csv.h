// Splits a row of CSV, as RFC 4180 defines it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ballast {

// The cells have no blanks or quotes around them. A quote is plain text unless it encloses its
// cell. Returns false if the row ends within quotes, and then gives only the cells before those.
bool split_cells(std::string_view row, char separator, std::vector<std::string>& cells);

}  // namespace ballast
