#include "sim/base/problems.h"

#include <doctest/doctest.h>

#include <array>

#include "sim/base/similar_names.h"
#include "tests/support/figures.h"
#include "tests/support/golden.h"

namespace ballast::problems_test {
namespace {

// The text without its last line, which counts the errors.
std::string listing(const Problems& problems) {
  const std::string text = problems.to_text();
  return text.substr(0, text.rfind('\n', text.size() - 2) + 1);
}

// The number in that last line.
MessageFigures total(const Problems& problems) {
  return MessageFigures(problems.to_text().substr(listing(problems).size()));
}

TEST_CASE("a problem shows file, line, column, the line itself and what was probably meant") {
  Problems problems;
  const std::uint32_t file = problems.add_source("raft-5.json", "{\n\n\n\n  \"sede\": 7,\n}\n");
  problems.add(ErrorCode::unknown_key, {file, 5, 3}, "unknown key \"sede\" in scenario", "seed");
  check_golden("base/problem_in_file", problems.to_text());
}

TEST_CASE("problems are sorted by position and deduplicated") {
  Problems problems;
  const std::uint32_t file = problems.add_source("s.json", "[1,\n2]");
  problems.add(ErrorCode::wrong_value, {file, 2, 1}, "b");
  problems.add(ErrorCode::wrong_value, {file, 1, 2}, "z");
  problems.add(ErrorCode::wrong_value, {file, 1, 2}, "a");
  problems.add(ErrorCode::wrong_value, {file, 2, 1}, "b");
  CHECK(listing(problems) ==
        "s.json:1:2: error: a\n"
        "    1 | [1,\n"
        "      |  ^\n"
        "s.json:1:2: error: z\n"
        "    1 | [1,\n"
        "      |  ^\n"
        "s.json:2:1: error: b\n"
        "    2 | 2]\n"
        "      | ^\n");
  CHECK(total(problems) == "3");
}

TEST_CASE("no problem, no text") {
  const Problems problems;
  CHECK(problems.empty());
  CHECK(problems.to_text().empty());
}

TEST_CASE("an option of the command line has a name but no line") {
  Problems problems;
  problems.add_source("s.json", "{}");
  const std::uint32_t option = problems.add_source("--set network.los");
  problems.add(ErrorCode::unknown_key, {option, 0, 0}, "unknown key \"los\" in network", "loss");
  check_golden("base/problem_in_option", problems.to_text());
}

TEST_CASE("the marks line up with the text, whatever characters the line contains") {
  Problems problems;
  // A tab, a letter of two bytes and a control character.
  const std::uint32_t file = problems.add_source("s.json", "\t\"\xC3\xA9\": \x01\"x\"\r\n");
  problems.add(ErrorCode::wrong_value, {file, 1, 8}, "bad");
  CHECK(listing(problems) ==
        "s.json:1:8: error: bad\n"
        "    1 | \t\"\xC3\xA9\": ?\"x\"\n"
        "      | \t      ^~~\n");
}

TEST_CASE("a long line is cut to the part around the error") {
  Problems problems;
  const std::string line = std::string(1000, 'a') + "\"here\"" + std::string(1000, 'b');
  const std::uint32_t file = problems.add_source("s.json", line);
  problems.add(ErrorCode::wrong_value, {file, 1, 1001}, "bad");
  CHECK(listing(problems) ==
        "s.json:1:1001: error: bad\n"
        "    1 | ..." +
            std::string(80, 'a') + "\"here\"" + std::string(74, 'b') + "...\n" + "      | " +
            std::string(83, ' ') + "^~~~~~\n");
}

TEST_CASE("a million errors are counted and the first hundred are shown" *
          doctest::test_suite("long")) {
  Problems problems;
  const std::uint32_t file = problems.add_source("s.json", "x");
  for (int i = 0; i < 1'000'000; ++i)
    problems.add(ErrorCode::wrong_value, {file, 1, 1}, std::to_string(i));
  CHECK(problems.count() == 1'000'000);
  CHECK(problems.sorted().size() == Problems::max_kept);
  CHECK(MessageFigures(listing(problems)).include("100 of 1,000,000"));
  CHECK(total(problems) == "1,000,000");
}

TEST_CASE("a repeated error is reported once") {
  Problems problems;
  for (int i = 0; i < 1'000; ++i) {
    const std::uint32_t option = problems.add_source("--vary x");
    problems.add(ErrorCode::wrong_value, {option, 0, 0}, i % 2 == 0 ? "even" : "odd");
  }
  CHECK(listing(problems) == "--vary x: error: even\n--vary x: error: odd\n");
  CHECK(total(problems) == "2");
}

TEST_CASE("positions outside the text are harmless") {
  Problems problems;
  const std::uint32_t file = problems.add_source("s.json", "x");
  problems.add(ErrorCode::wrong_value, {file, 7, 9}, "beyond");
  problems.add(ErrorCode::wrong_value, {99, 1, 1}, "no such source");
  CHECK(listing(problems) ==
        "s.json:7:9: error: beyond\n"
        "    7 | \n"
        "      | ^\n"
        "input:1:1: error: no such source\n");
  CHECK(total(problems) == "2");
}

TEST_CASE("the nearest word is suggested, if it is near for its length") {
  constexpr std::array<std::string_view, 5> words = {"loss", "latency", "duplicate", "at", "for"};
  CHECK(closest("los", words) == "loss");
  CHECK(closest("LOSS", words) == "loss");
  CHECK(closest("latnecy", words) == "latency");
  CHECK(closest("dupilcte", words) == "duplicate");
  CHECK(closest("duplic", words).empty());
  CHECK(closest("boss", words) == "loss");
  CHECK(closest("bows", words).empty());
  CHECK(closest("x", words).empty());
  CHECK(closest("", words).empty());
  CHECK(closest(std::string(1'000'000, 'l'), words).empty());
}

}  // namespace
}  // namespace ballast::problems_test
