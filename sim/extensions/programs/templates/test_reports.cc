#include "sim/extensions/programs/templates/test_reports.h"

#include <array>
#include <utility>

#include "sim/base/sentence.h"
#include "sim/extensions/programs/child.h"
#include "sim/extensions/programs/last_words.h"
#include "sim/extensions/programs/regex.h"

namespace ballast::external {
namespace {

struct Framework {
  Regex banner;   // A report begins with such a line, or else with its first failure.
  Regex failure;  // One of its groups names it.
  Regex report;   // This matches the other lines with which the framework may end.
};

const std::array<Framework, 5>& frameworks() {
  static const std::array<Framework, 5> all{
      {// pytest; the parameters of a case may have blanks
       {Regex(R"(^=+ (?:test session starts|FAILURES|ERRORS) =+$)"),
        Regex(R"(^((?:FAILED|ERROR) \S+\.py[^\s\[]*\[.*?\])(?: - |\s*$))"
              R"(|^((?:FAILED|ERROR) \S+\.py\S*|INTERNALERROR))"),
        Regex(R"(^!+ .* !+$|^=* ?(?:no tests ran|\d+ (?:deselected|x\w+|warnings?)\b.*) in \d)")},
       // unittest; a subtest has its parameters after the name
       {Regex(R"(^\w+ \([\w.]+\) \.\.\. )"), Regex(R"(^((?:FAIL|ERROR): \w+ \([\w.]+\).*))"),
        Regex(R"(^(?:FAILED \(\w+=\d+|Ran \d+ tests? in))")},
       // go test; subtests are indented
       {Regex("^=== RUN "),
        Regex(R"(^\s*(--- FAIL: \S+|FAIL\s+\S+ \[\w+ failed\]|(?:panic|fatal error): .*))"),
        Regex(R"(^(?:PASS$|FAIL$|FAIL\t|ok  \t|\?   \t|coverage: |exit status \d+$))")},
       // cargo test
       {Regex(R"(^running \d+ tests?$)"), Regex(R"(^(test .+ \.\.\. FAILED))"),
        Regex(R"(^(?:test result: |error: test failed|error: \d+ targets? failed|    `?-))")},
       // TAP
       {Regex("^TAP version "), Regex(R"(^\s*(not ok \d+.*|Bail out!.*))"),
        Regex(R"(^(?:(?:not )?ok \d+|1\.\.\d+|#|Result: FAIL$))")}}};
  return all;
}

bool is_summary(std::string_view line) {
  static const Regex summary(R"(^=* ?\d+ (?:failed|passed|errors?|skipped)(?:$|, \d| in \d))");
  return summary.search(line).has_value();
}

std::size_t number_in(std::string_view digits) { return std::stoull(std::string(digits)); }

}  // namespace

// These are the words of sh, bash, go test and cargo.
bool tells_of_signal(std::string_view line) {
  static const Regex death(
      R"((?:^|: line \d+: +\d+ )(?:Segmentation fault|Bus error|Illegal instruction|Aborted))"
      R"((?:$|  | \(core dumped\))|^signal: \w|\(signal: \d+)");
  return death.search(line).has_value();
}

void TestReport::read(std::string_view line) {
  static const Regex expected_in_tap(R"((?i)^\s*not ok .*# *(?:todo|skip))");
  if (tells_of_signal(line)) death_ = excerpt(line);
  count(line);
  for (std::size_t i = 0; i < frameworks().size(); ++i) {
    const auto found = frameworks()[i].failure.search(line);
    if (!found || expected_in_tap.search(line)) continue;
    failures_.insert(excerpt((*found)[1].empty() ? found->back() : (*found)[1]));
    ++named_failures_;
    framework_ = i;
    follows_failure_ = true;
    return read_line_of_report(/*ends_report=*/false);
  }
  for (std::size_t i = 0; i < frameworks().size() && !is_in_report_; ++i) {
    if (!frameworks()[i].banner.search(line)) continue;
    framework_ = i;
    return read_line_of_report(/*ends_report=*/false);
  }
  if (line.empty()) return;
  follows_failure_ &= line.front() == ' ' || line.front() == '\t';
  if (framework_ && (is_summary(line) || frameworks()[*framework_].report.search(line)))
    return read_line_of_report(/*ends_report=*/true);
  constexpr std::size_t longest_rest = 1 << 16;
  if (rest_.size() > 2 * longest_rest) rest_.erase(0, rest_.size() - longest_rest);
  if (!follows_failure_) rest_.append(line) += '\n';
}

// The errors within a report are those of its failed tests.
void TestReport::read_line_of_report(bool ends_report) {
  if (!std::exchange(is_in_report_, !ends_report) && has_error(rest_))
    earlier_errors_.push_back(LastWords::of(rest_));
  rest_.clear();
}

void TestReport::count(std::string_view line) {
  static const Regex failures(R"(\b(\d{1,9}) (?:failed|errors?)\b)");
  static const Regex tap(R"(^(?:1\.\.(\d{1,9})\b|(?:not )?ok \d+))");
  if (is_summary(line) && line.contains(" in ")) {
    for (const auto& found : failures.search_all(line)) counted_failures_ += number_in(found[1]);
  } else if (const auto test = tap.search(line)) {
    (*test)[1].empty() ? ++tap_tests_ : planned_tap_tests_ += number_in((*test)[1]);
  }
}

std::vector<LastWords> TestReport::further_failures() const {
  std::vector<LastWords> all;
  if (!death_.empty()) all.push_back({death_});
  if (LastWords words = LastWords::of(rest_); !words.text.empty()) all.push_back(std::move(words));
  if (counted_failures_ > named_failures_)
    all.push_back(
        {formatted("({} failures are counted, and {} named)", counted_failures_, named_failures_)});
  if (tap_tests_ < planned_tap_tests_)
    all.push_back({formatted("({} of {} planned tests have run)", tap_tests_, planned_tap_tests_)});
  return all;
}

bool is_exit_code_of_tests(int code, std::size_t failed_tests) {
  constexpr int of_cargo = 101;
  // Perl's Test::More ends with the number of failures.
  return code == 1 || code == of_cargo || static_cast<std::size_t>(code) == failed_tests;
}

}  // namespace ballast::external
