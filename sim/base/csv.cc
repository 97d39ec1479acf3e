#include "sim/base/csv.h"

namespace ballast {
namespace {

std::string_view trimmed_cell(std::string_view text) {
  constexpr std::string_view blanks = " \t\r";
  const std::size_t first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

}  // namespace

// Boost.Tokenizer would drop a doubled quote, and take one within a bare cell for an opening one.
bool split_cells(std::string_view line, char separator, std::vector<std::string_view>& cells) {
  cells.clear();
  while (true) {
    const bool is_quoted = trimmed_cell(line.substr(0, line.find(separator))).starts_with('"');
    std::size_t end = 0;
    bool inside = false;
    for (; end < line.size() && (inside || line[end] != separator); ++end) {
      if (is_quoted && line[end] == '"') inside = !inside;
    }
    std::string_view cell = trimmed_cell(line.substr(0, end));
    if (is_quoted && cell.size() > 1 && cell.ends_with('"')) cell = cell.substr(1, cell.size() - 2);
    cells.push_back(cell);
    if (end == line.size()) return !inside;
    line.remove_prefix(end + 1);
  }
}

}  // namespace ballast
