#include "sim/output/text/json_changes.h"

#include <doctest/doctest.h>

namespace json_changes_test {
namespace {

std::string changes(std::string_view before, std::string_view after) {
  std::string out = ">";
  const bool is_listed = ballast::append_changes(out, before, after);
  CHECK(is_listed == (out != ">"));
  return out.substr(1);
}

}  // namespace

TEST_CASE("changes name the innermost values that differ") {
  CHECK(changes(R"({"a":1,"b":2})", R"({"a":1,"b":3})") == R"({"/b":3})");
  CHECK(changes(R"({"l":[{"x":1,"y":"long text"},{"x":2,"y":"long text"}]})",
                R"({"l":[{"x":1,"y":"long text"},{"x":5,"y":"long text"}]})") == R"({"/l/1/x":5})");
  CHECK(changes("{}", "{}") == "{}");
}

TEST_CASE("a value is replaced as a whole if its shape changes, or if that is shorter") {
  CHECK(changes(R"({"l":[1,2]})", R"({"l":[1,2,3]})") == R"({"/l":[1,2,3]})");
  CHECK(changes(R"({"l":[1,2,3]})", R"({"l":[]})") == R"({"/l":[]})");
  CHECK(changes(R"({"l":[1,2,3]})", R"({"l":[4,5,6]})") == R"({"/l":[4,5,6]})");
  CHECK(changes(R"({"o":{"a":1}})", R"({"o":{"b":1}})") == R"({"/o":{"b":1}})");
  CHECK(changes(R"({"o":null})", R"({"o":{"b":1}})") == R"({"/o":{"b":1}})");
  CHECK(changes(R"({"a":1,"b":1})", R"({"a":2,"c":1})").empty());
  CHECK(changes(R"({"a":1})", R"({"a":2,"b":1})").empty());
}

TEST_CASE("keys and strings may hold any character") {
  CHECK(changes(R"({"a/~\"":"],:\\","":1})", R"({"a/~\"":"{\"","":2})") ==
        R"({"/a~1~0\"":"{\"","/":2})");
}

}  // namespace json_changes_test
