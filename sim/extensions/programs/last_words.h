// Finds the reason for a program's death in what it wrote to standard error.
#pragma once

#include <string>
#include <string_view>

namespace ballast::external {

// The exception, panic or report that ends the log, without its stack trace; failing that, the last
// line. The result is one line that is safe for a sentence.
std::string last_words(std::string_view log);

}  // namespace ballast::external
