// Reads a table with named columns from CSV, TSV or JSON Lines, as people and their tools save it.
#pragma once

#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/measured.h"
#include "sim/scenario/recording_lines.h"

namespace ballast {

struct Column {
  std::size_t index = 0;
  std::string_view unit = {};  // Bare numbers have this unit of time, if it is known.
};

// Returns a heading in lower case, with "_" for blanks and punctuation: "RTT (ms)" gives "rtt_ms".
std::string plain_heading(std::string_view heading);

class Table {
 public:
  // Takes the present line for the headings. Tabs, or else semicolons, or else commas
  // separate the cells. A JSON object is also the first row, and {"a": {"b": 1}} has the column
  // a_b. Given `headings`, the line is the first row of a CSV file that has none.
  explicit Table(RecordingLines& file, std::string_view headings = {});

  bool is_json() const { return is_json_; }
  const std::vector<std::string>& headings() const { return headings_; }
  // Whether the line may be a title above the headings, because it has only its first cell.
  bool is_title() const;
  // Finds the first of these plain headings, perhaps followed by a unit.
  std::optional<Column> find(std::span<const std::string_view> names) const;
  std::optional<Column> find(std::string_view name) const { return find({&name, 1}); }
  // Does the same, but the user's word for the role comes first. A later row of JSON may have a
  // column that the first lacks, so `may_come` lets such a table have the first name.
  std::optional<Column> column_for(std::string_view role, std::span<const std::string_view> names,
                                   bool may_come = false);
  // Lets a row begin with #, if it has all its cells. Call it if the first column has free text.
  void allow_hash_in_first_column() { allows_hash_ = true; }

  // Skips and counts the lines of JSON that are no objects, and does not note new members.
  void read_as_log() { is_log_ = true; }
  std::size_t skipped_lines() const { return skipped_lines_; }

  // Moves to the next row that has anything in it. Reports rows with too few or too many cells.
  bool next();
  std::string_view cell(std::size_t index) const { return cells_[index]; }
  // Returns the cell with a point in place of a decimal comma. Reports a mark that may group
  // thousands: that of "1,250", or in a file with semicolons or decimal commas that of "1.250".
  std::string number(std::size_t index);
  // Reports a cell that is no duration, and one whose unit is unknown.
  std::optional<Duration> duration(const Column& column, std::string_view role);
  // Reports a cell that is no time stamp. For `is_date`, see parse_date().
  std::optional<TimeStamp> time_stamp(const Column& column, bool is_date = false);
  // Reads the first rows, and returns words that quote them. A file that is no table of
  // measurements may be private, so they show only numbers and times, and nothing without those.
  std::string first_rows();
  Position at(std::size_t index) const;
  // Reports the present cell, unless the table has had this mistake before.
  void wrong(std::size_t index, std::string_view expected);

 private:
  std::optional<Column> find_exactly(std::string_view name) const;
  bool read_cells();
  bool is_comment();
  bool read_object();
  void add_heading(std::string heading);
  void add_members(const Value& object, const std::string& prefix);

  RecordingLines& file_;
  bool is_json_ = false;
  char separator_ = ',';
  bool has_semicolons_ = false;
  bool has_decimal_comma_ = false;
  bool has_doubtful_point_ = false;
  bool allows_hash_ = false;
  bool is_log_ = false;
  std::size_t skipped_lines_ = 0;
  bool is_at_first_row_ = false;
  std::vector<std::string> headings_;
  std::vector<std::string> plain_headings_;
  std::map<std::string, std::size_t> places_;  // A key is a heading, as written or plain.
  std::vector<std::string> cells_;
  std::set<std::string> reported_;  // These were expected in vain.
};

}  // namespace ballast
