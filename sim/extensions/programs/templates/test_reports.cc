#include "sim/extensions/programs/templates/test_reports.h"

#include <algorithm>

#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/last_words.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {
namespace {

// In each pattern, group 1 is the name.
const std::vector<Regex>& failure_lines() {
  static const std::vector<Regex> patterns{
      // pytest; the parameters of a case may have blanks
      Regex(R"(^((?:FAILED|ERROR) \S+\.py[^\s\[]*(?:\[.*?\])?)(?: - |\s*$))"),
      Regex(R"(^((?:FAILED|ERROR) \S+\.py\S*))"), Regex(R"(^(INTERNALERROR)>)"),
      // unittest; a subtest has its parameters after the name
      Regex(R"(^((?:FAIL|ERROR): \w+ \([\w.]+\).*))"),
      // go test; subtests are indented
      Regex(R"(^\s*(--- FAIL: \S+))"), Regex(R"(^(FAIL\s+\S+ \[\w+ failed\]))"),
      Regex(R"(^((?:panic|fatal error): .*))"),
      // cargo test
      Regex(R"(^(test .+ \.\.\. FAILED))"),
      // TAP
      Regex(R"(^\s*(not ok \d+.*))"), Regex(R"(^(Bail out!.*))")};
  return patterns;
}

bool is_part_of_report(const std::string& line) {
  static const Regex closing(
      R"(^(?:=* ?\d+ (?:failed|passed|errors?|skipped)(?:$|, \d| in \d)|!+ .* !+$)"  // pytest
      R"(|FAILED \(\w+=\d+|Ran \d+ tests? in)"                                       // unittest
      R"(|FAIL$|FAIL\t|ok  \t|\?   \t|exit status \d+$)"                             // go test
      R"(|test result: |error: test failed|error: \d+ targets? failed)"              // cargo test
      R"(|ok \d+|not ok \d+|1\.\.\d+|#))");                                          // TAP
  return closing.search(line) || failed_test_in(line);
}

}  // namespace

std::optional<std::string> failed_test_in(std::string_view line) {
  static const Regex expected_in_tap(R"((?i)^\s*not ok .*# *(?:todo|skip))");
  for (const Regex& pattern : failure_lines()) {
    const auto found = pattern.search(line);
    if (found)
      return expected_in_tap.search(line) ? std::nullopt : std::optional(excerpt((*found)[1]));
  }
  return std::nullopt;
}

std::string words_after_report(const std::vector<std::string>& lines) {
  auto after = std::find_if(lines.rbegin(), lines.rend(), is_part_of_report).base();
  // The details of a failure are indented.
  after = std::find_if(after, lines.end(), [](const std::string& line) {
    return !line.empty() && line.front() != ' ' && line.front() != '\t';
  });
  std::string rest;
  for (; after != lines.end(); ++after) rest += *after + '\n';
  return last_words(rest);
}

bool is_exit_code_of_tests(int code, std::size_t failed_tests) {
  constexpr int of_cargo = 101;
  // Perl's Test::More ends with the number of failures.
  return code == 1 || code == of_cargo || static_cast<std::size_t>(code) == failed_tests;
}

}  // namespace ballast::external
