// Turns what a server writes to its terminal and its log files into the lines of one log.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace ballast::external {

// Removes the control sequences of ECMA-48, such as colours.
std::string without_colours(std::string_view line);

// Finds the lines of one step that a server has written to several logs, as tee does.
class CopiedLines {
 public:
  // Returns whether the line only repeats one of another log. `stream` is 0 for the output, and
  // else that of a log file; see files_per_process. The same line in the files of two processes
  // counts twice, because each may have done the work.
  bool is_copy(const std::string& line, std::int64_t stream);

 private:
  struct Counts {
    std::map<std::int64_t, std::uint64_t> by_stream, by_process;
    std::uint64_t in_files = 0;
  };
  std::map<std::string, Counts> lines_;
};

}  // namespace ballast::external
