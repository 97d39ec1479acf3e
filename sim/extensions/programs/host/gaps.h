// Decides whether a gap in the host, such as an unknown system call, may have caused a program's
// end. The run is then inconclusive, and accuses nobody.
//
// Most programs probe for features and do without them. Such a gap must not excuse a later failure.
// For example, a server asks for Landlock at each start, and one day cannot start because its data
// is damaged. It has become ready without Landlock before, so it has *survived* that gap.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/time.h"

namespace ballast::external {

// A program that gives up may first close its connections and wait for its threads. What it did
// longer than this before its end is taken to be unrelated to that end.
inline constexpr Duration longest_shutdown = 1_s;

// Whether the last line of a program's last words quotes the error ENOSYS, and so blames a gap
// itself.
bool blames_gap(std::string_view last_words);

// Follows the gaps that one incarnation meets. A gap is a phrase such as "the system call acct".
class Gaps {
 public:
  // Earlier incarnations, or the trial start, have survived these gaps.
  explicit Gaps(const std::vector<std::string>& survived)
      : survived_(survived.begin(), survived.end()) {}

  void note_asked(const std::set<std::string>& gaps, Time now);

  // The program is alive and ready. It has survived the gaps that it met while
  // it started, and any other after `longest_shutdown`. Returns those that it has newly survived.
  std::set<std::string> note_ready(Time now);

  bool was_ready() const { return was_ready_; }

  // Lists the gaps that may have caused an end with these last words. Empty if there are none.
  std::string suspects(std::string_view last_words) const;

 private:
  std::map<std::string, Time> first_asked_;
  std::set<std::string> survived_;
  bool was_ready_ = false;
};

}  // namespace ballast::external
