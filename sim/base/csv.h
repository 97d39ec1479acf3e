// Splits a line of CSV, as RFC 4180 defines it.
#pragma once

#include <string_view>
#include <vector>

namespace ballast {

// The cells refer to the line, and have no blanks or quotes around them. A quote within a cell
// stays doubled. Returns false if the line ends within quotes.
bool split_cells(std::string_view line, char separator, std::vector<std::string_view>& cells);

}  // namespace ballast
