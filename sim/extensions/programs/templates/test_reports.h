// Reads what pytest, unittest, go test, cargo test and TAP print, to tell the failures of one
// command apart. Their last line only counts the failures.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/extensions/programs/known_failures.h"

namespace ballast::external {

class TestReport {
 public:
  // Takes each line of the command's output.
  void read(std::string_view line);

  // Returns the words with which lines have named a failed test, or another failure.
  std::vector<std::string> failures() const { return {failures_.begin(), failures_.end()}; }
  // Returns what shows that those are not all: a death, any words after the last report, or a count
  // that does not fit.
  std::vector<LastWords> further_failures() const;
  // Returns the errors that stand before a report. Each may be the failure of an earlier step of
  // the command, or only a line that a test has logged: plain unittest prints nothing when it
  // begins.
  const std::vector<LastWords>& earlier_errors() const { return earlier_errors_; }

 private:
  void count(std::string_view line);
  void read_line_of_report(bool ends_report);

  std::set<std::string> failures_;
  std::vector<LastWords> earlier_errors_;
  std::optional<std::size_t> framework_;  // This one has printed the latest report.
  bool is_in_report_ = false;
  bool follows_failure_ = false;  // The details of a failure are indented.
  std::string death_;             // This line tells that a signal has killed a child.
  std::string rest_;              // The end of the text after the last line of a report.
  std::size_t named_failures_ = 0, counted_failures_ = 0;
  std::size_t tap_tests_ = 0, planned_tap_tests_ = 0;
};

// Whether the line says that a signal has killed a child of the command.
bool tells_of_signal(std::string_view line);

// Whether a framework ends with this code after so many failed tests.
bool is_exit_code_of_tests(int code, std::size_t failed_tests);

}  // namespace ballast::external
