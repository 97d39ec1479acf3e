#include <doctest/doctest.h>

#include "sim/base/distribution.h"
#include "sim/base/random.h"
#include "sim/base/type_info.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"
#include "tests/support/read_text.h"

namespace ballast::distribution_json_test {
namespace {

using namespace literals;

TEST_CASE("each distribution is read in the forms of the scenario format") {
  const auto parsed = [](std::string_view text) {
    const auto reading = read_text<Distribution>(text, {}, Distribution::constant(99_s));
    CAPTURE(text);
    CHECK(reading.problems.empty());
    return reading.value;
  };
  CHECK(parsed(R"("5ms")") == Distribution::constant(5_ms));
  CHECK(parsed(R"({"constant": "5ms"})") == Distribution::constant(5_ms));
  CHECK(parsed(R"({"uniform": ["1ms", "20ms"]})") == Distribution::uniform(1_ms, 20_ms));
  CHECK(parsed(R"({"exponential": "10ms"})") == Distribution::exponential(10_ms));
  CHECK(parsed(R"({"exponential": {"mean": "10ms", "min": "1ms", "max": "1s"}})") ==
        Distribution::exponential(10_ms, 1_ms, 1_s));
  CHECK(parsed(R"({"normal": {"mean": "10ms", "deviation": "2ms", "min": "1ms", "max": "1s"}})") ==
        Distribution::normal(10_ms, 2_ms, 1_ms, 1_s));
  CHECK(parsed(R"({"lognormal": {"median": "5ms", "sigma": "1/2"}})") ==
        Distribution::lognormal(5_ms, {1, 2}));
  CHECK(parsed(R"({"lognormal": {"median": "5ms", "sigma": 1.5}})") ==
        Distribution::lognormal(5_ms, {3, 2}));
  CHECK(parsed(R"({"pareto": {"min": "1ms", "max": "1s", "alpha": "1.1"}})") ==
        Distribution::pareto(1_ms, 1_s, {11, 10}));
  CHECK(parsed(R"({"bimodal": {"fast": "1ms", "slow": "1s", "slow_share": "1%"}})") ==
        Distribution::bimodal(1_ms, 1_s, {1, 100}));
  CHECK(parsed(R"({"empirical": [["50%", "1ms"], ["99%", "9ms"], ["100%", "20ms"]]})") ==
        Distribution::empirical({{{1, 2}, 1_ms}, {{99, 100}, 9_ms}, {{1, 1}, 20_ms}}));
}

TEST_CASE("a misspelt, incomplete or invalid distribution is reported with its position") {
  ErrorTable table;
  const auto errors = [&](std::string_view text) {
    const auto reading = read_text<Distribution>(text);
    table.add(text, reading.problems);
    return reading.placed_codes;
  };
  CHECK(errors("5") == "1:1 wrong_value");
  CHECK(errors("\"5\"") == "1:1 wrong_value");
  CHECK(errors(R"({"uniforn": ["1ms", "2ms"]})") == "1:2 unknown_name [uniform]");
  CHECK(errors(R"({"uniform": ["2ms", "1ms"]})") == "1:13 wrong_value");
  CHECK(errors(R"({"normal": "1ms"})") == "1:12 missing_key");
  CHECK(errors(R"({"lognormal": {"median": "5ms", "sigma": 9}})") == "1:42 wrong_value");
  CHECK(errors(R"({"bimodal": {"fast": "1ms", "slow": "2ms", "slow_share": 2}})") ==
        "1:58 wrong_value");
  CHECK(errors(R"({"empirical": [["50%", 1], ["x", "9ms"], "2ms", ["1%"]]})") ==
        "1:24 wrong_value, 1:29 wrong_value, 1:42 wrong_value, 1:49 wrong_value");
  check_golden("base/distribution_json", table.text());
}

TEST_CASE("each distribution reports invalid parameters with its own message") {
  for (const std::string_view text :
       {R"({"exponential": {"mean": "1ms", "min": "2s", "max": "1s"}})",
        R"({"normal": {"mean": "1ms", "deviation": "1ms", "min": "2s", "max": "1s"}})",
        R"({"pareto": {"min": "2s", "max": "1s", "alpha": 1.1}})",
        R"({"pareto": {"min": "1s", "max": "2s", "alpha": 0}})",
        R"({"bimodal": {"fast": "2s", "slow": "1s", "slow_share": 0.1}})", R"({"empirical": []})",
        R"({"empirical": [["50%", "1ms"]]})",
        R"({"empirical": [["50%", "1ms"], ["40%", "2ms"], ["100%", "3ms"]]})",
        R"({"empirical": [["50%", "5ms"], ["100%", "3ms"]]})"}) {
    CAPTURE(text);
    const auto reading = read_text<Distribution>(text, {}, Distribution::constant(99_ms));
    CHECK_FALSE(reading.good);
    CHECK_FALSE(reading.problems.empty());
    CHECK(reading.value == Distribution::constant(99_ms));
  }
}

TEST_CASE("a distribution is written in its short form and reads back unchanged") {
  const auto round_trip = [](const Distribution& distribution) {
    const std::string text = to_json(distribution);
    CAPTURE(text);
    const auto reading = read_text<Distribution>(text);
    CHECK(reading.problems.empty());
    CHECK(reading.value == distribution);
    return text;
  };
  CHECK(round_trip(Distribution::constant(5_ms)) == "\"5ms\"");
  CHECK(round_trip(Distribution::uniform(1_ms, 20_ms)) == R"({"uniform":["1ms","20ms"]})");
  CHECK(round_trip(Distribution::empirical({{{1, 2}, 1_ms}, {{1, 1}, 20_ms}})) ==
        R"({"empirical":[["1/2","1ms"],["1","20ms"]]})");
  Stream stream(5, Purpose::choice, 0);
  for (int i = 0; i < 1000; ++i) {
    const auto duration = [&] {
      const std::uint64_t shift = 2 + stream.below(60);
      return Duration{static_cast<std::int64_t>(stream.next() >> shift) + 1};
    };
    const Duration a = duration();
    const Duration b = a + duration();
    const Duration c = b + duration();
    const Ratio share{stream.below(1000), 1000};
    const Ratio factor{100 + stream.below(3900), 1000};
    round_trip(Distribution::constant(a));
    round_trip(Distribution::uniform(a, b));
    round_trip(Distribution::exponential(b));
    round_trip(Distribution::exponential(b, a, c));
    round_trip(Distribution::normal(b, a, b - a, b + a));
    round_trip(Distribution::lognormal(b, factor, a, c));
    round_trip(Distribution::pareto(a, b, factor));
    round_trip(Distribution::bimodal(a, b, share));
    round_trip(Distribution::empirical({{share, a}, {{999, 1000}, b}, {{1, 1}, c}}));
  }
}

TEST_CASE("a distribution is one definition in the schema and one word in a table") {
  const TypeInfo info = type_info<Distribution>();
  CHECK(to_text(info) == "distribution");
  const std::string schema = json_schema(
      TypeInfo::object("x", "",
                       {FieldInfo::optional("a", info, ""), FieldInfo::optional("b", info, "")}),
      "T");
  CHECK(schema.contains("\"$ref\": \"#/definitions/distribution\""));
  CHECK(schema.find("\"lognormal\"") == schema.rfind("\"lognormal\": {"));
}

}  // namespace
}  // namespace ballast::distribution_json_test
