#include "sim/base/json_number.h"

#include <doctest/doctest.h>

namespace ballast {
namespace {

TEST_CASE("json number: equal values get the same text") {
  for (const auto& [given, normal] : {std::pair{"19", "19"},
                                      {"19.0", "19"},
                                      {"1.9e1", "19"},
                                      {"1900E-2", "19"},
                                      {"-0.0", "0"},
                                      {"-12.50e+1", "-125"},
                                      {"5e-3", "0.005"},
                                      {"10e99", "1e100"}})
    CHECK(normal_json_number(given) == normal);
}

TEST_CASE("json number: values that a double cannot tell apart stay different") {
  CHECK(normal_json_number("9007199254740993.0") == "9007199254740993");
  CHECK(normal_json_number("0.10000000000000000001") != normal_json_number("0.1"));
}

}  // namespace
}  // namespace ballast
