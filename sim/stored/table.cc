#include "sim/stored/table.h"

#include "sim/base/csv.h"
#include "sim/base/text.h"

namespace ballast::stored {
namespace {

std::string line_of(const Value& row, std::string Value::* part) {
  std::string line;
  for (const Value& cell : row.children) {
    line += line.empty() ? "\"" : ",\"";
    for (const char c : cell.*part) line.append(c == '"' ? 2 : 1, c);
    line += '"';
  }
  return line + "\n";
}

}  // namespace

Value rows_of_table(std::string_view text) {
  std::vector<std::string> header;
  split_cells(take_line(text), ',', header);
  Value rows{Value::Kind::array};
  for (std::vector<std::string> line; !text.empty();) {
    split_cells(take_line(text), ',', line);
    line.resize(header.size());
    Value& row = rows.children.emplace_back(Value{Value::Kind::object});
    for (std::size_t i = 0; i < line.size(); ++i) {
      row.children.push_back({.kind = Value::Kind::string, .text = line[i], .key = header[i]});
    }
  }
  return rows;
}

std::string table_of_rows(const Value& rows) {
  if (rows.children.empty()) return {};
  std::string text = line_of(rows.children.front(), &Value::key);
  for (const Value& row : rows.children) text += line_of(row, &Value::text);
  return text;
}

}  // namespace ballast::stored
