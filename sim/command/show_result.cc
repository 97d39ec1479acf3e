#include "sim/command/show_result.h"

#include <algorithm>

#include "sim/base/text.h"

namespace ballast {
namespace {

constexpr std::size_t text_column = 15;
// A scenario may have a note for each of thousands of groups.
constexpr std::size_t max_remarks = 20;

std::string label_column(std::string_view label) {
  std::string text = formatted("  {}", label);
  text.resize(text_column, ' ');
  return text;
}

std::string table_text(const ResultTable& table, const Painter& paint) {
  const auto rows = table.texts();
  if (rows.empty() || !table.page_title.empty()) return {};
  std::vector<std::string> lines(rows.size());
  std::size_t column = 0;
  for (const NamedCell& first : table.rows.front()) {
    if (first.heading.empty()) continue;
    std::size_t width = 0;
    for (const auto& row : rows) width = std::max(width, row[column].size());
    for (std::size_t i = 0; i < rows.size(); ++i) {
      std::string cell = rows[i][column];
      lines[i] +=
          "  " + cell.insert(first.cell.is_words ? cell.size() : 0, width - cell.size(), ' ');
    }
    ++column;
  }
  std::string text;
  for (const std::string& line : lines)
    text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  for (const std::string& footnote : table.footnotes) text += paint(Color::dim, wrapped(footnote));
  return text;
}

// Scripts look for a verdict, so its line is not wrapped.
std::string headline_text(const Result& result, const Painter& paint) {
  if (result.headline.empty()) return "";
  if (!result.verdict)
    return result.is_headline_verbatim ? result.headline + "\n" : wrap("", result.headline, 0);
  Color color = result.verdict == Verdict::held ? Color::green : Color::yellow;
  if (result.verdict == Verdict::violated || result.headline.starts_with(missed_word))
    color = Color::red;
  const std::size_t length = std::min(
      {result.headline.find("  "), result.headline.find_first_of(":,"), result.headline.size()});
  return formatted("{}{}\n", paint(color, result.headline.substr(0, length)),
                   result.headline.substr(length));
}

std::string remarks_text(std::string_view label, std::vector<std::string> remarks,
                         std::size_t indent) {
  if (remarks.size() > max_remarks + 1) {
    remarks[max_remarks] =
        formatted("and {} more; --json has all", with_commas(remarks.size() - max_remarks));
    remarks.resize(max_remarks + 1);
  }
  std::string text;
  for (const std::string& remark : remarks) text += wrap(label, remark, indent);
  return text;
}

}  // namespace

std::string labelled(std::string_view label, const std::string& text) {
  return formatted("{}{}\n", label_column(label), text);
}

std::string details_text(const std::vector<ResultLine>& lines) {
  std::string text;
  std::string_view before;
  for (const auto& [label, line, is_verbatim] : lines) {
    if (line.empty()) continue;
    const std::string shown = std::exchange(before, label) == label ? "" : label;
    text += is_verbatim ? labelled(shown, line) : wrap(label_column(shown), line, text_column);
  }
  return text;
}

std::string wrapped(std::string_view sentence) { return wrap("  ", sentence, 4); }

std::string result_text(const Result& result, const Painter& paint) {
  std::string text;
  if (!result.method.empty())
    text = formatted("{}  {}\n", paint(Color::bold, visible(result.title)),
                     paint(Color::dim, visible(result.method)));
  text += details_text(result.details);
  std::vector<std::string> tables;
  for (const ResultTable& table : result.tables) tables.push_back(table_text(table, paint));
  text += joined(tables, "\n");
  const std::string remarks = remarks_text("  note: ", messages_of(result.notes), 4) +
                              remarks_text("WARNING  ", messages_of(result.warnings), 9);
  if (result.ends_with_answer) text += remarks;
  text += headline_text(result, paint) + result.listing;
  for (const ResultLine& line : result.explanation) {
    if (!line.text.empty())
      text += line.is_verbatim ? formatted("    {}\n", line.text) : wrapped(line.text);
  }
  if (!result.ends_with_answer) text += remarks;
  for (const ResultLine& line : result.next) {
    if (!line.text.empty()) text += labelled(line.label, line.text);
  }
  return text;
}

ExitCode show_result(const Result& result, const Arguments& arguments, ExitCode code) {
  const bool is_json = format_of(arguments) == Format::json;
  return print(is_json ? result_json(result) : result_text(result, painter_of(arguments)))
             ? code
             : ExitCode::io_error;
}

ExitCode show_results(const std::vector<Result>& results, const Arguments& arguments,
                      ExitCode code) {
  if (results.size() == 1) return show_result(results.front(), arguments, code);
  std::string text;
  if (format_of(arguments) == Format::json) {
    std::vector<ResultRow> rows;
    for (const Result& each : results) rows.push_back(result_members(each));
    text = utf8(list_cell(rows).json) + "\n";
  } else {
    for (const Result& each : results)
      text += (text.empty() ? "" : "\n") + result_text(each, painter_of(arguments));
  }
  return print(text) ? code : ExitCode::io_error;
}

void show_notes_before_error(const std::vector<Note>& notes) {
  for (const Note& note : notes) complain(formatted("ballast: {}\n", note.message));
}

}  // namespace ballast
