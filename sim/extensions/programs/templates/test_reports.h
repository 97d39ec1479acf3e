// Reads what pytest, unittest, go test, cargo test and TAP print, to tell the failures of one
// command apart. Their last line only counts the failures.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ballast::external {

// Returns the words with which a line names a failed test, or another failure of the framework's.
std::optional<std::string> failed_test_in(std::string_view line);

// Returns the last words of whatever the command has printed after the framework's report. Such a
// text may be a failure of its own.
std::string words_after_report(const std::vector<std::string>& lines);

// Whether a framework ends with this code after so many failed tests.
bool is_exit_code_of_tests(int code, std::size_t failed_tests);

}  // namespace ballast::external
