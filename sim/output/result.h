// The result of a command, as data. A command fills in a Result, and a writer turns it into JSON,
// CSV or Markdown (here), a page (page/page.h), or text for the terminal
// (sim/command/show_result.h).
//
//   Result result{.title = scenario.name, .headline = "raft is faster."};
//   result.tables.push_back({"lines", {{{"label", "algorithm", "raft"}, {"p99_ns", "p99", p99}}}});
//   return show_result(result, arguments);
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/base/note.h"
#include "sim/measure/metric.h"
#include "sim/scenario/scenario.h"

namespace ballast {

struct NamedCell;
using ResultRow = std::vector<NamedCell>;

// A value in the form for each reader. The default stands for no value.
struct ResultCell {
  std::string text = "-";  // for people: "1,204", "3.17 ms"
  std::string json = "null";
  std::string csv = {};
  // The two ends of an estimate's interval, as "LOW,HIGH". CSV gives them columns of their own.
  std::optional<std::string> interval = {};
  std::string caveat = {};  // A table that shows the cell to people has this as a footnote.
  bool is_words = false;    // words stand flush left, and numbers flush right

  ResultCell() = default;
  ResultCell(std::string_view words);
  ResultCell(const std::string& words) : ResultCell(std::string_view(words)) {}
  ResultCell(const char* words) : ResultCell(std::string_view(words)) {}
  ResultCell(std::uint64_t count);
  ResultCell(std::uint32_t count) : ResultCell(std::uint64_t{count}) {}
  ResultCell(bool truth);
  ResultCell(Duration time);  // files have nanoseconds
  template <class T>
  ResultCell(const std::optional<T>& maybe)
      : ResultCell(maybe ? ResultCell(*maybe) : ResultCell()) {}
};

// A number that the caller has formatted. An empty `decimal` stands for no value.
ResultCell number_cell(std::string decimal, std::string text = {});
ResultCell share_cell(std::uint64_t part, std::uint64_t whole);
// `value` is on the scale of MetricValue::value.
ResultCell metric_cell(MetricUnit unit, std::optional<std::uint64_t> value);
// People read "1.52 s [1.49, 1.58]", and JSON has {"unit", "runs", "value", "low", "high",
// "half_width"}. The last is the distance to the farther end. An end that is not known is null.
// A latency that has failed reads "failed (ok: 12 ms)". Its "value" is null, and JSON adds "failed"
// and "of_successes".
// A lower limit reads ">=1.52 s", and has `low` without `high`. JSON adds "limited_runs", or
// "settled": false.
ResultCell estimate_cell(MetricUnit unit, const MetricEstimate& estimate);
// The same for people only, without an interval but with the mark of a limit.
ResultCell brief_estimate_cell(MetricUnit unit, const MetricEstimate& estimate);
// For sentences: "1.52 s", or "at least 1.52 s".
std::string estimate_words(MetricUnit unit, const MetricEstimate& estimate);
// These three are for JSON only: an object, a list of objects, and any JSON text.
ResultCell object_cell(const ResultRow& row);
ResultCell list_cell(const std::vector<ResultRow>& rows);
ResultCell json_cell(std::string json);

struct NamedCell {
  std::string key;      // in JSON and CSV; if it is empty, only people see the cell
  std::string heading;  // for people; if it is empty, only files have the cell
  ResultCell cell;

  NamedCell(std::string in_files, std::string for_people, ResultCell value);
  // A cell for files only.
  NamedCell(std::string in_files, ResultCell value);
};

// All rows have the same keys and headings.
struct ResultTable {
  std::string key;  // in JSON; empty to leave the table out
  std::vector<ResultRow> rows = {};
  std::vector<std::string> footnotes = {};
  std::string page_title = {};  // a table with this title is for the page, and not for the terminal

  // The headings, and then the texts of each row. Empty if no cell has a heading.
  std::vector<std::vector<std::string>> texts() const;
  // Call this when the rows are complete.
  void add_caveats_of_cells();
};

struct ResultLine {
  std::string label;         // such as "latency"; may be empty
  std::string text;          // a line without text is left out
  bool is_verbatim = false;  // it is never wrapped, because the reader may copy it
};

// If a bound of `expect` was missed and nothing was violated, a headline begins with this word in
// place of the verdict.
inline constexpr std::string_view missed_word = "MISSED";

// The members stand in the order in which the terminal shows them.
struct Result {
  std::string title = {};
  std::string method = {};  // "seeds 1..3, no faults"
  std::vector<ResultLine> details = {};
  std::vector<ResultTable> tables = {};
  // The answer to the user's question. If there is a verdict, it begins with that, in capitals.
  std::string headline = {};
  bool is_headline_verbatim = false;  // It is never wrapped, because scripts read it as one line.
  // The terminal shows the notes and warnings above the headline, so that the answer comes last.
  bool ends_with_answer = false;
  std::optional<Verdict> verdict = {};
  // These whole lines have a layout of their own, such as the operations of a counterexample.
  std::string listing = {};
  std::vector<ResultLine> explanation = {};  // of the headline, without labels
  std::vector<Note> notes = {};
  std::vector<Note> warnings = {};    // reasons to doubt the answer
  std::vector<ResultLine> next = {};  // These name the written files, and commands to type.
  ResultRow data = {};                // further members for JSON
};

// Leaves out `details`, `listing`, `explanation` and `next`, which are for people. A member of
// `data` replaces a common member with the same key.
ResultRow result_members(const Result& result);
std::string result_json(const Result& result);
// A document with the members of this row.
std::string row_json(const ResultRow& row);
std::string table_csv(const ResultTable& table);
// The lines of table_csv(), for a file that is written row by row.
std::string csv_heading(const ResultRow& row);
std::string csv_line(const ResultRow& row);
std::string table_markdown(const ResultTable& table);

}  // namespace ballast
