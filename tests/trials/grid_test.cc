#include "sim/trials/grid.h"

#include <doctest/doctest.h>

#include "tests/support/errors.h"
#include "tests/support/golden.h"

using namespace ballast;

namespace {

std::vector<std::string> values(std::string_view text) {
  const GridAxis axis = parse_grid(text);
  return axis.values;
}
using List = std::vector<std::string>;

}  // namespace

TEST_CASE("a range is stepped exactly and its end is included") {
  CHECK(values("network.loss=0:0.3:0.05") ==
        List{"0", "0.05", "0.1", "0.15", "0.2", "0.25", "0.3"});
  // Ten times a tenth is one, which it is not in floating point.
  CHECK(values("x=0:1:0.1").size() == 11);
  CHECK(values("x=0:1:0.1").back() == "1");
  CHECK(values("x=3:7:2") == List{"3", "5", "7"});
  CHECK(values("x=3:8:2") == List{"3", "5", "7"});
  CHECK(values("x=0%:1%:0.5%") == List{"0%", "0.5%", "1%"});
  CHECK(values("x=50/s:150/s:50/s") == List{"50/s", "100/s", "150/s"});
  CHECK(values("x=-10:10:10") == List{"-10", "0", "10"});
  CHECK(values("x=5:5:1") == List{"5"});
}

TEST_CASE("a range of durations may mix units") {
  CHECK(values("x=500us:2ms:500us") == List{"500us", "1ms", "1.5ms", "2ms"});
  CHECK(values("x=100ms:300ms:100ms") == List{"100ms", "200ms", "300ms"});
  CHECK(values("x=-1s:1s:1s") == List{"-1s", "0s", "1s"});
}

TEST_CASE("a list is split at commas outside brackets and quotes") {
  const GridAxis axis = parse_grid("a.b=3,5,7");
  CHECK(axis.path == "a.b");
  CHECK(axis.values == List{"3", "5", "7"});
  CHECK(values("x=[\"1ms\",\"2ms\"],[\"3ms\",\"4ms\"]") ==
        List{"[\"1ms\",\"2ms\"]", "[\"3ms\",\"4ms\"]"});
  CHECK(values("x={\"a\":1,\"b\":{\"c\":2}}") == List{"{\"a\":1,\"b\":{\"c\":2}}"});
  CHECK(values("x=\"a,b:c:d\",e") == List{"\"a,b:c:d\"", "e"});
  CHECK(values("x=raft") == List{"raft"});
}

TEST_CASE("an invalid grid is refused with the reason") {
  struct Wrong {
    std::string text;
    ErrorCode code;
  };
  using enum ErrorCode;
  ErrorTable table;
  for (const Wrong& wrong :
       std::vector<Wrong>{{"", wrong_value},
                          {"network.loss", wrong_value},
                          {"=1,2", wrong_value},
                          {"x=", wrong_value},
                          {"x=1,,2", wrong_value},
                          {"x=1,2,1", duplicate},
                          {"x=1:2:0", wrong_value},
                          {"x=1:2:-1", wrong_value},
                          {"x=2:1:1", wrong_value},
                          {"x=a:b:c", wrong_value},
                          {"x=0:30%:5%", wrong_value},
                          {"x=1ms:1:1ms", wrong_value},
                          {"x=1.:2:1", wrong_value},
                          {"x=0:0.0000000000000000001:1", wrong_value},
                          {"x=1:99999999999999999:1", too_large},
                          {"x=0:99999999999999999:0.0000000000000001", wrong_value},
                          {"x=1:1001:1", too_large}}) {
    CAPTURE(wrong.text);
    try {
      parse_grid(wrong.text);
      FAIL_CHECK("the grid was accepted");
    } catch (const UsageError& error) {
      CHECK(error.reports.at(0).code == wrong.code);
      table.add('"' + wrong.text + '"', error.text);
    }
  }
  check_golden("trials/grid_errors", table.text());
}

TEST_CASE("a short name is the shortest end of a path that no other path has") {
  CHECK(short_names({"network.loss", "nodes.web.count", "nodes.db.count", "duration"}) ==
        List{"loss", "web.count", "db.count", "duration"});
  CHECK(short_names({"nodes.lb.config.weights.0"}) == List{"weights.0"});
}
