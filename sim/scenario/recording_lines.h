// The lines of a file of measurements, and the columns that the user has named for it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/note.h"
#include "sim/protocol/job_model.h"
#include "sim/scenario/read_file.h"

namespace ballast {

// The name of a file may end in "#ROLE=COLUMN:UNIT,...", as in "load.csv#at=time,service=took:us".
// This returns the name without that ending.
std::string file_without_columns(const std::string& name);

struct NamedColumn {
  std::string role;
  std::string column;  // It is empty if the user gives only a unit.
  std::string unit;
};

// Leaves out blank lines and comments. Call next() for the first line.
class RecordingLines final : public RecordingFile {
 public:
  // So many fit into a result; see result_file_bytes.
  static constexpr std::uint32_t max_lines = 20'000'000;

  // `name` may name columns. If the file's text is given, errors quote its lines.
  RecordingLines(const std::string& name, Problems& problems, std::vector<Note>& notes,
                 std::optional<std::string_view> text = {});

  std::string_view line() const { return line_; }
  Position at() const override { return at_; }
  bool next();
  // Also stops at blank lines and at those that begin with #.
  bool next_of_any_kind();
  Problems& problems() override { return problems_; }
  // Tells the user, once, that a column is ignored.
  void skip_column(std::string_view name);
  bool read_rows(const TraceFormat& format,
                 const std::function<void(Duration, std::span<const Value>)>& take) override;

  // Returns null if the user has not named the column of this role.
  const NamedColumn* named(std::string_view role) const;
  // Reports a named role that is not among these, and a unit that is none of time. A table with
  // rates and shares may have theirs too.
  void allow_roles(std::span<const std::string_view> roles, bool has_rates = false);
  // Whether the user has named a column, and not only a unit.
  bool has_named_columns() const;
  // Returns the file's name with `words`, such as "service=took:ms", and the user's other words.
  std::string name_with(const std::string& words) const;
  // Returns the advice to use that name. It ends with the first rows, so that the user can choose.
  std::string advice_to_name(const std::string& words) const;

  // Why the file could not be read to its end, or empty.
  const std::string& why() const { return reader_.why(); }
  // Adds the note `before`, the file's name, `after`, unless it is there.
  void note(NoteCode code, const std::string& before, const std::string& after);

 private:
  void unfold_line();
  std::string read_first_rows() const;

  std::string path_;
  std::optional<std::string_view> text_;
  LineReader reader_;
  std::string name_;
  std::vector<NamedColumn> columns_;
  Problems& problems_;
  std::vector<Note>& notes_;
  std::string_view line_;
  std::string unfolded_;
  std::uint32_t copies_left_ = 0;  // `unfolded_` comes so many more times.
  std::uint64_t line_count_ = 0;   // It includes the copies.
  Position at_;
  mutable std::optional<std::string> first_rows_;
};

}  // namespace ballast
