// Fuzzes the readers of access logs and of recorded requests in CSV. An input may open with a line
// "#FORMAT", which gives the log format that a proxy's configuration would give.
#include <algorithm>
#include <fstream>

#include "sim/base/assert.h"
#include "sim/scenario/recording_file.h"

extern "C" int LLVMFuzzerTestOneInput(const char* data, std::size_t size) {
  using namespace ballast;
  const std::string_view text(data, size);
  Replay options;
  if (text.starts_with('#')) options.formats.emplace_back(text.substr(1, text.find('\n') - 1));

  // The reader takes only files, because real logs may not fit into memory.
  const std::string path = "fuzzed.log";
  SIM_ASSERT((std::ofstream(path) << text).flush().good(), "the working directory is writable");
  Problems problems;
  std::vector<Note> notes;
  RecordingLines lines(path, problems, notes);
  if (!lines.next()) return 0;
  const RecordedFile file = read_requests(lines, options, "at");
  if (!problems.to_text().empty()) return 0;
  SIM_ASSERT(std::is_sorted(file.requests.begin(), file.requests.end(),
                            [](const auto& a, const auto& b) { return a.at < b.at; }),
             "the requests are in time order");
  return 0;
}
