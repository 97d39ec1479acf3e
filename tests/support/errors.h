// Lets a test compare errors without their wording.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

#include "sim/base/describe.h"
#include "sim/base/errors.h"
#include "sim/base/problems.h"
#include "sim/base/sentence.h"

namespace ballast {

enum class ErrorPlaces { omitted, shown };

// Returns the code and the suggestion of each problem, as in "wrong_value, unknown_key [seed]", or
// with lines and columns as in "2:31 wrong_value, 3:3 unknown_key [seed]".
inline std::string codes_of(const Problems& problems, ErrorPlaces places = ErrorPlaces::omitted) {
  std::string text;
  for (const Problem& problem : problems.sorted()) {
    if (!text.empty()) text += ", ";
    if (places == ErrorPlaces::shown)
      text += formatted("{}:{} ", problem.at.line, problem.at.column);
    text += name_of(problem.code);
    if (!problem.suggestion.empty()) text += formatted(" [{}]", problem.suggestion);
  }
  return text;
}

// Whether a message has all these tokens, which any wording must contain: paths, names and values.
inline bool has_tokens(std::string_view message, std::initializer_list<std::string_view> tokens) {
  return std::ranges::all_of(
      tokens, [&](std::string_view token) { return message.find(token) != message.npos; });
}

// Collects error messages for check_golden, each below its input.
class ErrorTable {
 public:
  // Fails the test case if there is no message, so that no update of the file can hide that.
  void add(std::string_view input, std::string_view message) {
    CHECK_MESSAGE(!message.empty(), "no error for ", std::string(input));
    text_ += formatted("> {}\n{}", input, message);
    if (!text_.ends_with('\n')) text_ += '\n';
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// Empty if the function throws no UsageError.
std::string usage_error_of(const auto& function) try {
  function();
  return {};
} catch (const UsageError& error) {
  return error.text;
}

}  // namespace ballast
