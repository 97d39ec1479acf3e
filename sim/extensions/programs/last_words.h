// Finds the reason for a program's death in what it wrote to standard error.
#pragma once

#include <string>
#include <string_view>

namespace ballast::external {

// The exception, panic or report that ends the log, without its stack trace; failing that, the last
// line. The result is one line that is safe for a sentence.
// A server has written the last `size_of_last_step` bytes as it ended, so an error there counts
// too.
std::string last_words(std::string_view log, std::size_t size_of_last_step = 0);

}  // namespace ballast::external
