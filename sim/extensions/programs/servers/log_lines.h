// Turns what a server writes to its terminal and its log files into the lines of one log.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

namespace ballast::external {

// Removes the control sequences of ECMA-48, such as colours.
std::string without_colours(std::string_view line);

// Finds the events that a server has written to several logs. Such an event has happened as often
// as its fullest log says. The files that several processes write for themselves count together,
// because each may have done the work.
class CopiedEvents {
 public:
  // Returns whether the event only repeats one of another log. `stream` is 0 for the output, and
  // else that of a log file; see files_per_process.
  bool is_copy(const std::string& event, std::int64_t stream);

 private:
  using CountsByStream = std::map<std::int64_t, std::uint64_t>;
  static std::uint64_t occurrences(const CountsByStream& counts);

  // A copy follows soon, so only the latest events are kept.
  std::map<std::string, CountsByStream> events_;
  std::deque<std::string> oldest_first_;
};

}  // namespace ballast::external
