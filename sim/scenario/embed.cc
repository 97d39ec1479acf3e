#include "sim/scenario/embed.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/read.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

struct CsvRow {
  std::uint32_t line = 0;
  std::vector<std::string_view> cells;
};

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view blanks = " \t\r";
  const std::size_t first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

// Skips blank lines and lines that begin with #.
std::vector<CsvRow> rows_of(std::string_view text) {
  std::vector<CsvRow> rows;
  std::uint32_t line = 0;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view rest = trimmed(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    ++line;
    if (rest.empty() || rest[0] == '#') continue;
    CsvRow row{line, {}};
    while (true) {
      const std::size_t comma = rest.find(',');
      row.cells.push_back(trimmed(rest.substr(0, comma)));
      if (comma == std::string_view::npos) break;
      rest.remove_prefix(comma + 1);
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

// Maps a CSV column to a JSON member, and gives the unit to append to its numbers.
struct CsvColumn {
  std::string_view heading;
  std::string_view member;
  std::string_view unit;
  bool is_number = false;
};
constexpr std::array<CsvColumn, 5> replay_columns{{{"at", "at", "", false},
                                                   {"at_ns", "at", "ns", false},
                                                   {"service", "service", "", false},
                                                   {"service_ns", "service", "ns", false},
                                                   {"key", "key", "", true}}};

// Milliseconds since a fixed day for "2023-11-16 18:15:46.6805900"; -1 for any other form.
std::int64_t milliseconds_of(const std::string& stamp) {
  int year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0;
  char fraction[4] = {};
  if (std::sscanf(stamp.c_str(), "%4d-%2d-%2d%*1[ T]%2d:%2d:%2d.%3[0-9]", &year, &month, &day,
                  &hour, &minute, &second, fraction) < 6)
    return -1;
  if (month < 1 || month > 12 || day < 1 || day > 31 || std::min({hour, minute, second}) < 0 ||
      hour > 23 || minute > 59 || second > 60)
    return -1;
  // Years begin in March here, so that a leap day is the last day of its year.
  if (month <= 2) --year;
  const std::int64_t days =
      year * 365 + year / 4 - year / 100 + year / 400 + (153 * ((month + 9) % 12) + 2) / 5 + day;
  std::int64_t total = ((days * 24 + hour) * 60 + minute) * 60 + second;
  for (int i = 0; i < 3; ++i) total = total * 10 + (fraction[i] == 0 ? 0 : fraction[i] - '0');
  return total;
}

class Embedder {
 public:
  Embedder(const std::string& file, Problems& problems, const std::string& also)
      : folder_(file.substr(0, file.rfind('/') + 1)), also_(also), problems_(problems) {}

  const std::vector<std::string>& notes() const { return notes_; }

  void replay(Value& v) {
    const std::string text = load(v);
    const std::vector<CsvRow> rows = rows_of(text);
    const std::vector<const CsvColumn*> columns = header(rows, text, "at");
    v = list_at(v);  // even after an error, to avoid reporting it twice
    if (columns.empty()) return;
    for (const CsvRow& row : std::span(rows).subspan(1)) {
      if (!fits(row, columns.size())) continue;
      Value request{Value::Kind::object};
      request.at = {source_, row.line, 1};
      for (std::size_t i = 0; i < columns.size(); ++i) {
        if (columns[i] == nullptr || row.cells[i].empty()) continue;
        request.children.push_back(cell(row, i, *columns[i]));
      }
      v.children.push_back(std::move(request));
    }
  }

  void recorded(Value& v) {
    const std::string text = load(v);
    const std::vector<CsvRow> rows = rows_of(text);
    const std::vector<const CsvColumn*> columns = header(rows, text, "service");
    v = list_at(v);
    if (columns.empty()) return;
    const auto service = std::find_if(columns.begin(), columns.end(), [](const CsvColumn* c) {
      return c != nullptr && c->member == "service";
    });
    const auto place = static_cast<std::size_t>(service - columns.begin());
    for (const CsvRow& row : std::span(rows).subspan(1)) {
      if (fits(row, columns.size())) v.children.push_back(cell(row, place, **service));
    }
  }

  void trace(Value& v) {
    const std::string text = load(v);
    const std::string first_line = text.substr(0, text.find('\n'));
    v = list_at(v);
    if (first_line.find("\"input_length\"") != std::string::npos) {
      mooncake_trace(text, v);
    } else if (trimmed(first_line).ends_with(azure_header)) {
      azure_trace(text, v);
    } else if (!text.empty()) {
      problems_.add({source_, 1, 1},
                    "the file is not a trace; expected JSON Lines with timestamp, input_length and "
                    "output_length, or CSV with the header " +
                        std::string(azure_header));
    }
  }

 private:
  static constexpr std::string_view azure_header = "TIMESTAMP,ContextTokens,GeneratedTokens";
  // Every run of a sweep copies the trace, and every result holds it.
  static constexpr std::size_t max_trace_bytes = 16'000'000;
  static constexpr std::size_t request_bytes = 160;
  static constexpr std::size_t hash_bytes = 14;  // without the digits

  // Parses the lines as one list, so that each keeps its line number.
  void mooncake_trace(std::string_view text, Value& out) {
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    std::string list = "[";
    bool has_content = false;
    for (const char c : text.substr(0, text.find_last_not_of(" \t\r\n") + 1)) {
      if (c == '\n' && std::exchange(has_content, false)) list += ',';
      has_content = has_content || c == '}';
      if (c != '\r') list += c;
    }
    std::optional<Value> parsed = parse_limited_json(list + "]", path_, problems_);
    if (!parsed) return;
    std::size_t bytes = 0;
    for (Value& request : parsed->children) {
      bytes += request_bytes;
      for (const Value& each : request.children) {
        for (const Value& hash : each.children) bytes += hash_bytes + hash.text.size();
      }
      if (bytes > max_trace_bytes) {
        return problems_.add({source_, 0, 0}, "the trace is too long; keep its first " +
                                                  std::to_string(out.children.size()) +
                                                  " requests");
      }
      out.children.push_back(std::move(request));
    }
  }

  void azure_trace(const std::string& text, Value& out) {
    constexpr std::size_t max_rows = max_trace_bytes / request_bytes;
    const std::vector<CsvRow> rows = rows_of(text);
    if (rows.size() < 2 || rows.size() > max_rows + 1) {
      return problems_.add({source_, 0, 0},
                           "a trace must have 1 to " + std::to_string(max_rows) + " rows");
    }
    source_ = problems_.add_source(path_, text);
    std::int64_t first = 0;
    for (const CsvRow& row : std::span(rows).subspan(1)) {
      if (!fits(row, 3)) continue;
      Value stamp = cell(row, 0, {"", "timestamp", ""});
      const std::int64_t at = milliseconds_of(stamp.text);
      if (at < first) {
        problems_.add(
            stamp.at,
            "expected a time such as 2023-11-16 18:15:46.680, not before that of the first row");
        continue;
      }
      if (out.children.empty()) first = at;
      stamp.kind = Value::Kind::number;
      stamp.text = std::to_string(at - first);
      Value request{Value::Kind::object};
      request.at = stamp.at;
      request.children = {stamp, cell(row, 1, {"", "input_length", "", true}),
                          cell(row, 2, {"", "output_length", "", true})};
      out.children.push_back(std::move(request));
    }
  }

  // Reads the file that `v` names. On failure, reports the error and returns an empty string.
  std::string load(const Value& v) {
    const std::string path = v.text.substr(0, 1) == "/" ? v.text : folder_ + v.text;
    if (!lies_below(folder_.empty() ? "." : folder_, path) &&
        (also_.empty() || !lies_below(also_, path))) {
      problems_.add(v.at, "the recording " + in_quotes(v.text) +
                              " lies outside of the scenario's folder; --recordings DIR allows "
                              "those below DIR");
      return {};
    }
    FileText file = read_file(path);
    if (file.status != FileStatus::complete) {
      problems_.add(v.at, "cannot read the recording: " + file.why);
      return {};
    }
    path_ = path;
    source_ = problems_.add_source(path);
    if (file.text.find_first_not_of(" \t\r\n") == std::string::npos) {
      problems_.add({source_, 0, 0}, "the file is empty");
    }
    return std::move(file.text);
  }

  // Parses the header: null for an unknown column, and an empty result on error. A file without the
  // `needed` column is not a recording and may be private, so errors do not quote it.
  std::vector<const CsvColumn*> header(const std::vector<CsvRow>& rows, const std::string& text,
                                       std::string_view needed) {
    constexpr const auto& known = replay_columns;
    std::vector<const CsvColumn*> columns;
    if (rows.empty()) return columns;
    bool any = false;
    bool has_needed = false;
    for (const std::string_view heading : rows[0].cells) {
      const auto column = std::find_if(known.begin(), known.end(),
                                       [&](const CsvColumn& c) { return c.heading == heading; });
      columns.push_back(column == known.end() ? nullptr : &*column);
      any = any || column != known.end();
      has_needed = has_needed || (column != known.end() && column->member == needed);
    }
    if (rows.size() > max_csv_rows + 1) {
      problems_.add({source_, 0, 0},
                    "more than " + std::to_string(max_csv_rows) + " rows, which is the limit");
    } else if (has_needed) {
      source_ = problems_.add_source(path_, text);
      for (std::size_t i = 0; i < columns.size(); ++i) {
        if (columns[i] == nullptr) note_skipped(rows[0].cells[i]);
      }
      return columns;
    } else if (any) {
      const std::string name(needed);
      problems_.add({source_, rows[0].line, 1},
                    "no column is called \"" + name + "\" or \"" + name + "_ns\"");
    } else {
      std::vector<std::string_view> headings;
      for (const CsvColumn& column : known) headings.push_back(column.heading);
      problems_.add({source_, rows[0].line, 1},
                    "the first line names no known column; expected " + one_of(headings));
    }
    return {};
  }

  void note_skipped(std::string_view heading) {
    const std::string note =
        "the column " + in_quotes(heading) + " of " +
        in_quotes(path_.substr(path_.rfind('/') + 1)) +
        " has no effect: a recording has at, at_ns, service, service_ns and key";
    if (std::find(notes_.begin(), notes_.end(), note) == notes_.end()) notes_.push_back(note);
  }

  bool fits(const CsvRow& row, std::size_t columns) {
    if (row.cells.size() == columns) return true;
    problems_.add({source_, row.line, 1}, "the line has " + std::to_string(row.cells.size()) +
                                              " fields, the header " + std::to_string(columns));
    return false;
  }

  Value cell(const CsvRow& row, std::size_t place, const CsvColumn& column) const {
    std::uint32_t at = 1;  // roughly: blanks around cells are not counted
    for (std::size_t i = 0; i < place; ++i) {
      at += static_cast<std::uint32_t>(row.cells[i].size()) + 1;
    }
    const bool digits = !row.cells[place].empty() &&
                        row.cells[place].find_first_not_of("0123456789") == std::string_view::npos;
    Value v{column.is_number && digits ? Value::Kind::number : Value::Kind::string};
    v.text = std::string(row.cells[place]) + std::string(column.unit);
    v.at = v.key_at = {source_, row.line, at};
    v.key = column.member;
    return v;
  }

  static Value list_at(const Value& name) {
    Value list{Value::Kind::array};
    list.at = name.at;
    list.key = name.key;
    list.key_at = name.key_at;
    return list;
  }

  std::string folder_;
  std::string also_;
  std::string path_;  // of the file that is read
  Problems& problems_;
  std::uint32_t source_ = 0;
  std::vector<std::string> notes_;
};

Value* member(Value* object, std::string_view key) {
  if (object == nullptr) return nullptr;
  for (Value& child : object->children) {
    if (child.key == key) return &child;
  }
  return nullptr;
}

void embed_everywhere(Value& v, Embedder& embedder) {
  for (Value& child : v.children) {
    if (child.key == "recorded" && child.is(Value::Kind::string)) {
      embedder.recorded(child);
    } else {
      embed_everywhere(child, embedder);
    }
  }
}

}  // namespace

std::vector<std::string> embed_recordings(Value& scenario, const std::string& file,
                                          Problems& problems, const std::string& also) {
  Embedder embedder(file, problems, also);
  Value* replay = member(member(member(&scenario, "workload"), "arrivals"), "replay");
  if (replay != nullptr && replay->is(Value::Kind::string)) embedder.replay(*replay);
  Value* trace = member(member(member(&scenario, "workload"), "inference"), "trace");
  if (trace != nullptr && trace->is(Value::Kind::string)) embedder.trace(*trace);
  embed_everywhere(scenario, embedder);
  return embedder.notes();
}

}  // namespace ballast
