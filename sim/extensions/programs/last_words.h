// Finds the reason for a program's death in what it wrote to standard error.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "sim/base/time.h"

namespace ballast::external {

// Returns the exception, panic or report that ends the log, without its stack trace. Failing that,
// it returns the errors of the last step and the last line, but no usage text. The result is one
// line that is safe for a sentence.
//
// The log should hold only what the program wrote while it ended. It wrote the last
// `size_of_last_step` bytes at the very instant of its end, and those are the most telling.
std::string last_words(std::string_view log, std::size_t size_of_last_step = 0);

// Whether the log has an exception, a panic, or a line of the level of an error.
bool has_error(std::string_view log);

// Whether the last words of this log tell its failure from others. A plain last line among several,
// such as "giving up", may follow any error.
bool has_distinct_last_words(std::string_view log);

// Keeps the end of a server's output. A server may give its reason well before it ends, and Go
// sleeps between the reason for a panic and its stacks.
class RecentOutput {
 public:
  // Takes the output of each step, also if it is empty.
  void add(Time now, std::string output);
  // Returns the last words in the output after this time or, if there was none, in all of it.
  std::string last_words_since(Time since) const;
  // Returns the output in which that function looks.
  std::string output_since(Time since) const;

 private:
  struct Step {
    Time at;
    std::string output;
  };
  std::deque<Step> steps_;  // Only the last one may have no output.
  std::size_t bytes_ = 0;
};

}  // namespace ballast::external
