// Reads the requests of a CSV file or an access log; scenarios/guide/reference/scenario-rules.md
// has the rules.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/note.h"
#include "sim/load/arrivals.h"
#include "sim/protocol/job_model.h"
#include "sim/scenario/read_file.h"

namespace ballast {

// The lines of a recording, without blank ones and comments. Call next() for the first.
class RecordingLines final : public RecordingFile {
 public:
  // So many fit into a result; see result_file_bytes.
  static constexpr std::uint32_t max_lines = 20'000'000;

  RecordingLines(const std::string& path, Problems& problems, std::vector<Note>& notes);

  std::string_view line() const override { return line_; }
  Position at() const override { return at_; }
  bool next() override;
  std::optional<Value> json() override;
  Problems& problems() override { return problems_; }
  void skip_column(std::string_view name) override;

  // Why the file could not be read to its end, or empty.
  const std::string& why() const { return reader_.why(); }
  // Adds the note `before`, the file's name, `after`, unless it is there.
  void note(NoteCode code, const std::string& before, const std::string& after);

 private:
  LineReader reader_;
  std::string name_;
  Problems& problems_;
  std::vector<Note>& notes_;
  std::string_view line_;
  Position at_;
};

struct RecordedFile {
  SharedList<ReplayedRequest> requests;  // in time order
  std::vector<std::string> key_names;    // empty if the keys are numbers
  std::uint64_t posts = 0;               // the requests whose method is not idempotent
};

// Reads from the current line on, with all `options` but `requests`. A CSV file
// must have the column `needed`: "at" or "service".
RecordedFile read_requests(RecordingLines& file, const Replay& options, std::string_view needed);

}  // namespace ballast
