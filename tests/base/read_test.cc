#include "sim/base/read.h"

#include <doctest/doctest.h>

#include <array>

#include "sim/base/random.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"
#include "tests/support/read_text.h"

namespace ballast::read_test {
namespace {

using namespace literals;

enum class Mode { fast, careful, reckless };
constexpr auto enumerators(Mode) {
  return std::array<std::string_view, 3>{"fast", "careful", "reckless"};
}

using Slot = Id<struct SlotTag>;

struct Retry {
  Duration wait = 1_ms;
  std::uint32_t attempts = 3;
  friend bool operator==(const Retry&, const Retry&) = default;
  static constexpr auto fields =
      Fields{field("wait", &Retry::wait, "The time between two attempts."),
             field("attempts", &Retry::attempts, "How often to try.").at_least(1).at_most(10)};
};

struct Poisson {
  Rate rate;
  friend bool operator==(const Poisson&, const Poisson&) = default;
  static constexpr std::string_view name = "poisson";
  static constexpr auto fields = Fields{field("rate", &Poisson::rate, "Mean rate.").needed()};
};
struct Closed {
  std::uint32_t clients = 1;
  Duration think;
  friend bool operator==(const Closed&, const Closed&) = default;
  static constexpr std::string_view name = "closed";
  static constexpr auto fields =
      Fields{field("clients", &Closed::clients), field("think", &Closed::think)};
};
struct Silent {
  friend bool operator==(const Silent&, const Silent&) = default;
  static constexpr std::string_view name = "silent";
  static constexpr Fields<> fields{};
};
using Arrivals = std::variant<Silent, Poisson, Closed>;

struct Config {
  Mode mode = Mode::fast;
  Ratio loss = {1, 50};
  Ratio slowdown = {1, 1};
  DurationRange election_timeout = {150_ms, 300_ms};
  Duration offset;
  Retry retry = {5_ms, 7};
  Arrivals arrivals = Silent{};
  std::vector<std::vector<NodeId>> groups;
  std::vector<Retry> retries;
  std::optional<std::uint64_t> seed;
  std::optional<Retry> last;
  bool durable = false;
  Slot slot;
  Time at;
  std::string title;
  friend bool operator==(const Config&, const Config&) = default;
  static constexpr auto fields =
      Fields{field("mode", &Config::mode),
             field("loss", &Config::loss),
             field("slowdown", &Config::slowdown).at_most(100),
             field("election_timeout", &Config::election_timeout).at_least((1_ms).ns),
             field("offset", &Config::offset).at_least(-1'000'000),
             field("retry", &Config::retry),
             field("arrivals", &Config::arrivals),
             field("groups", &Config::groups).at_least(1),
             field("retries", &Config::retries),
             field("seed", &Config::seed),
             field("last", &Config::last),
             field("durable", &Config::durable),
             field("slot", &Config::slot),
             field("at", &Config::at),
             field("title", &Config::title)};
};

// --- Single values -----------------------------------------------------------------------------

TEST_CASE("true and false are read, and nothing else is a boolean") {
  CHECK(read_text<bool>("true").value);
  CHECK_FALSE(read_text<bool>("false", {}, true).value);
  CHECK(read_text<bool>("1").codes == "wrong_value");
  CHECK(read_text<bool>("\"true\"").codes == "wrong_value");
  CHECK(read_text<bool>("null").codes == "wrong_value");
}

TEST_CASE("integers reach to both ends of their type and no further") {
  CHECK(read_text<std::uint64_t>("18446744073709551615").value == 18446744073709551615u);
  CHECK(read_text<std::int64_t>("-9223372036854775808").value ==
        std::numeric_limits<std::int64_t>::min());
  CHECK(read_text<std::int64_t>("9223372036854775807").value == 9223372036854775807);
  CHECK(read_text<std::uint8_t>("255").value == 255);
  CHECK(read_text<std::int8_t>("-128").value == -128);
  CHECK(read_text<Slot>("7").value == Slot{7});

  CHECK(read_text<std::uint64_t>("18446744073709551616").codes == "wrong_value");
  CHECK(read_text<std::int64_t>("9223372036854775808").codes == "wrong_value");
  CHECK(read_text<std::uint8_t>("300").codes == "wrong_value");
  CHECK(read_text<std::uint64_t>("-1").codes == "wrong_value");
  CHECK(read_text<NodeId>("-1").codes == "wrong_value");
}

TEST_CASE("an integer is never a fraction, an exponent, a string or infinite") {
  for (const std::string_view text :
       {"1.7", "1.0", "1e3", "1E2", "\"1\"", "true", "[1]", "1e400"}) {
    CAPTURE(text);
    CHECK(read_text<int>(text).codes == "wrong_value");
  }
}

TEST_CASE("limits narrow an integer, and those of a vector are those of its elements") {
  const Limits limits{1, 10};
  CHECK(read_text<int>("1", limits).good);
  CHECK(read_text<int>("10", limits).good);
  CHECK(read_text<int>("0", limits).codes == "wrong_value");
  CHECK(read_text<std::uint64_t>("11", limits).codes == "wrong_value");
  CHECK(read_text<std::vector<std::uint8_t>>("[1, 0, 10, 11]", limits).placed_codes ==
        "1:5 wrong_value, 1:12 wrong_value");
}

TEST_CASE("a duration carries its unit, and a bare number is refused") {
  CHECK(read_text<Duration>("\"1.5s\"").value == 1500_ms);
  CHECK(read_text<Time>("\"3s\"").value == Time{(3_s).ns});
  CHECK(read_text<Duration>("250").codes == "wrong_value");
  CHECK(read_text<Time>("0").codes == "wrong_value");
  CHECK(read_text<Duration>("\"250\"").codes == "wrong_value");
  CHECK(read_text<Duration>("\"250msec\"").codes == "wrong_value");
  CHECK(read_text<Duration>("[\"1ms\"]").codes == "wrong_value");
  CHECK(read_text<Duration>("\"0.5ns\"").codes == "wrong_value");
}

TEST_CASE("a duration is negative only where its field says so, and stays within its limits") {
  CHECK(read_text<Duration>("\"-1ms\"").codes == "wrong_value");
  CHECK(read_text<Duration>("\"-1ms\"", {-5'000'000, 0}).value == -(1_ms));
  CHECK(read_text<Duration>("\"-6ms\"", {-5'000'000, 0}).codes == "wrong_value");
  CHECK(read_text<Duration>("\"1ns\"", {-5'000'000, 0}).codes == "wrong_value");
  CHECK(read_text<Duration>("\"0s\"", {1'000'000, Limits{}.max}).codes == "wrong_value");
}

struct Clock {
  Duration offset;
  Ratio speed = {1, 1};
  static constexpr auto fields =
      Fields{field("offset", &Clock::offset).at_least(std::numeric_limits<std::int64_t>::min()),
             field("speed", &Clock::speed).at_most(std::numeric_limits<std::int64_t>::max())};
};

TEST_CASE("a field without any real bound may still ask for negative durations and large ratios") {
  const auto reading = read_text<Clock>(R"({"offset": "-2562047h", "speed": 1e18})");
  CHECK(reading.problems.empty());
  CHECK(reading.value.offset.ns == -9'223'369'200'000'000'000);
  CHECK(reading.value.speed == Ratio{1'000'000'000'000'000'000, 1});
}

TEST_CASE("a range has two bounds in order, or one duration for both") {
  CHECK(read_text<DurationRange>(R"(["150ms", "300ms"])").value == DurationRange{150_ms, 300_ms});
  CHECK(read_text<DurationRange>("\"5ms\"").value == DurationRange{5_ms, 5_ms});
  CHECK(read_text<DurationRange>(R"(["5ms", "5ms"])").good);
  CHECK(read_text<DurationRange>(R"(["2s", "1s"])").codes == "wrong_value");
  CHECK(read_text<DurationRange>("5").codes == "wrong_value");
  for (const std::string_view text : {"[]", "[\"1s\"]", "[\"1s\", \"2s\", \"3s\"]"}) {
    CAPTURE(text);
    CHECK(read_text<DurationRange>(text).placed_codes == "1:1 wrong_value");
  }
  CHECK(read_text<DurationRange>("[1, \"-1s\"]").placed_codes ==
        "1:2 wrong_value, 1:5 wrong_value");
}

TEST_CASE("a ratio is a probability unless its field says otherwise") {
  for (const std::string_view text : {"\"2%\"", "\"1/50\"", "0.02", "\"0.02\"", "2e-2", "2.0E-2"}) {
    CAPTURE(text);
    CHECK(read_text<Ratio>(text).value == Ratio{1, 50});
  }
  CHECK(read_text<Ratio>("1").value == Ratio{1, 1});
  CHECK(read_text<Ratio>("0.0").value == Ratio{0, 1});
  CHECK(read_text<Ratio>("1.5").codes == "wrong_value");
  CHECK(read_text<Ratio>("-0.1").codes == "wrong_value");
  CHECK(read_text<Ratio>("\"101%\"").codes == "wrong_value");
  CHECK(read_text<Ratio>("\"often\"").codes == "wrong_value");
  CHECK(read_text<Ratio>("false").codes == "wrong_value");
  CHECK(read_text<Ratio>("1e400").codes == "wrong_value");

  CHECK(read_text<Ratio>("\"150%\"", {0, 10}).value == Ratio{3, 2});
  CHECK(read_text<Ratio>("10.1", {1, 10}).codes == "wrong_value");
  CHECK(read_text<Ratio>("0.9", {1, 10}).codes == "wrong_value");
}

TEST_CASE("a rate is text with its unit of time") {
  CHECK(read_text<Rate>("\"50/s\"").value == Rate{50, 1_s});
  CHECK(read_text<Rate>("50").codes == "wrong_value");
  CHECK(read_text<Rate>("\"50\"").codes == "wrong_value");
}

TEST_CASE("an enumeration takes one of its words and suggests the nearest") {
  CHECK(read_text<Mode>("\"reckless\"").value == Mode::reckless);
  CHECK(read_text<Mode>("\"carefull\"").codes == "unknown_name [careful]");
  CHECK(read_text<Mode>("1").codes == "wrong_value");
}

TEST_CASE("text is text, an optional may be null, a list is a list") {
  CHECK(read_text<std::string>("\"a\\u00e9\\n\"").value == "a\xC3\xA9\n");
  CHECK(read_text<std::string>("5").codes == "wrong_value");
  using Maybe = std::optional<int>;
  CHECK_FALSE(read_text<Maybe>("null", {}, 5).value.has_value());
  CHECK(read_text<Maybe>("6", {}, 5).value == 6);
  CHECK(read_text<Maybe>("11", {0, 10}).codes == "wrong_value");
  CHECK(read_text<std::vector<bool>>("[true, false]").value == std::vector<bool>{true, false});
  CHECK(read_text<std::vector<int>>("[]", {}, {1, 2}).value.empty());
  CHECK(read_text<std::vector<int>>("5").codes == "wrong_value");
}

// --- Structs -----------------------------------------------------------------------------------

TEST_CASE("absent members keep their values, also in nested structs") {
  const auto reading = read_text<Config>(R"({"retry": {"attempts": 2}, "loss": 0})");
  CHECK(reading.problems.empty());
  Config expected;
  expected.retry.attempts = 2;
  expected.loss = {0, 1};
  CHECK(reading.value == expected);
  CHECK(reading.value.retry.wait == 5_ms);
}

TEST_CASE("comment keys are skipped at every level") {
  const auto reading = read_text<Config>(
      R"({"//": 1, "$comment": {}, "//": 2, "retry": {"//": "why"},
          "arrivals": {"//": "why", "poisson": "2/s"}})");
  CHECK(reading.problems.empty());
  CHECK(reading.value.arrivals == Arrivals(Poisson{{2, 1_s}}));
}

TEST_CASE("all errors of a document are reported at once, each with its position") {
  const std::string_view document = R"({
  "mode": "carefull", "loss": 1.5,
  "sede": 7,
  "retry": {"wait": 250, "attempts": 11, "atempts": 1, "wait": "1s"},
  "retries": [{}, {"attempts": -1}, 3],
  "groups": [[1, 2], [0], 3],
  "arrivals": {"poison": "50/s"},
  "election_timeout": ["300ms", "0.5ms"]
})";
  const auto reading = read_text<Config>(document);
  CHECK_FALSE(reading.good);
  CHECK(reading.placed_codes ==
        "2:11 unknown_name [careful], 2:31 wrong_value, 3:3 unknown_key [seed], "
        "4:21 wrong_value, 4:38 wrong_value, 4:42 unknown_key, 4:56 duplicate, "
        "5:32 wrong_value, 5:37 wrong_value, 6:23 wrong_value, 6:27 wrong_value, "
        "7:16 unknown_name [poisson], 8:33 wrong_value");
  check_golden("base/read_document", formatted("{}\n{}", document, reading.problems));
}

TEST_CASE("a value that must be an object is reported once, without its members") {
  CHECK(read_text<Config>("[]").placed_codes == "1:1 wrong_value");
  CHECK(read_text<Poisson>("5").placed_codes == "1:1 wrong_value");
}

TEST_CASE("a missing required member is reported at the object") {
  const auto reading = read_text<Poisson>("\n {}");
  CHECK(reading.placed_codes == "2:2 missing_key");
  CHECK(has_tokens(reading.problems, {"\"rate\""}));
}

struct Lease {
  Duration lease = 5_s;
  Duration session = 10_s;
  std::string problem() const {
    return session < lease ? "the lease outlasts the session" : std::string();
  }
  static constexpr auto fields =
      Fields{field("lease", &Lease::lease), field("session", &Lease::session)};
};

TEST_CASE("problem() is called only after all members were read without error") {
  CHECK(read_text<Lease>(R"({"lease": "9s"})").good);
  const auto too_long = read_text<Lease>(R"({"lease": "11s"})");
  CHECK(too_long.placed_codes == "1:1 invalid_config");
  CHECK(has_tokens(too_long.problems, {Lease{11_s}.problem()}));
  CHECK(read_text<Lease>(R"({"lease": "11s", "session": 5})").placed_codes == "1:29 wrong_value");
}

// --- Variants ----------------------------------------------------------------------------------

TEST_CASE("a variant is an object of one key, its first member alone, or just a name") {
  CHECK(read_text<Arrivals>(R"({"poisson": {"rate": "50/s"}})").value ==
        Arrivals(Poisson{{50, 1_s}}));
  CHECK(read_text<Arrivals>(R"({"poisson": "50/s"})").value == Arrivals(Poisson{{50, 1_s}}));
  CHECK(read_text<Arrivals>(R"({"closed": 5})").value == Arrivals(Closed{5, {}}));
  CHECK(read_text<Arrivals>(R"("closed")").value == Arrivals(Closed{1, {}}));
  CHECK(read_text<Arrivals>(R"({"silent": {}})", {}, Closed{}).value == Arrivals(Silent{}));
}

TEST_CASE("a variant that cannot be read keeps its value") {
  CHECK(read_text<Arrivals>(R"({"closed": -1})", {}, Silent{}).value == Arrivals(Silent{}));
}

TEST_CASE("a variant that is none of its alternatives, or several, is refused") {
  CHECK(read_text<Arrivals>("5").codes == "wrong_value");
  CHECK(read_text<Arrivals>("{}").codes == "wrong_value");
  CHECK(read_text<Arrivals>("[]").codes == "wrong_value");
  CHECK(read_text<Arrivals>("[\"closed\"]").codes == "wrong_value");
  CHECK(read_text<Arrivals>(R"({"closed": 1, "silent": {}})").codes == "wrong_value");
  CHECK(read_text<Arrivals>("\"closd\"").codes == "unknown_name [closed]");
  CHECK(read_text<Arrivals>("\"poisson\"").codes == "missing_key");
  CHECK(read_text<Arrivals>(R"({"poisson": 5})").codes == "wrong_value");
  CHECK(read_text<Arrivals>(R"({"silent": 5})").codes == "wrong_value");
}

// --- Wording -----------------------------------------------------------------------------------

template <class T>
void add_errors(ErrorTable& table, std::initializer_list<std::string_view> texts,
                const Limits& limits = {}) {
  for (const std::string_view text : texts) table.add(text, read_text<T>(text, limits).problems);
}

TEST_CASE("an error says what was found, and what the type and its limits allow") {
  ErrorTable table;
  add_errors<bool>(table, {"1", "\"true\"", "null"});
  add_errors<std::uint64_t>(table, {"18446744073709551616", "-1"});
  add_errors<std::int64_t>(table, {"9223372036854775808"});
  add_errors<std::uint8_t>(table, {"300"});
  add_errors<NodeId>(table, {"-1"});
  add_errors<int>(table, {"0"}, {1, 10});
  add_errors<std::uint64_t>(table, {"11"}, {1, 10});
  add_errors<Duration>(table,
                       {"250", "\"250\"", "\"250msec\"", "[\"1ms\"]", "\"0.5ns\"", "\"-1ms\""});
  add_errors<Time>(table, {"0"});
  add_errors<Duration>(table, {"\"-6ms\"", "\"1ns\""}, {-5'000'000, 0});
  add_errors<Duration>(table, {"\"0s\""}, {1'000'000, Limits{}.max});
  add_errors<DurationRange>(
      table, {R"(["2s", "1s"])", "5", "[]", R"(["1s"])", R"(["1s", "2s", "3s"])", R"([1, "-1s"])"});
  add_errors<Ratio>(table, {"1.5", "-0.1", "\"101%\"", "\"often\"", "false", "1e400"});
  add_errors<Ratio>(table, {"10.1", "0.9"}, {1, 10});
  add_errors<Rate>(table, {"50", "\"50\""});
  add_errors<Mode>(table, {"\"carefull\"", "1"});
  add_errors<std::string>(table, {"5"});
  add_errors<std::optional<int>>(table, {"11"}, {0, 10});
  add_errors<std::vector<int>>(table, {"5"});
  add_errors<Arrivals>(
      table, {"5", "{}", "[]", "[\"closed\"]", R"({"closed": 1, "silent": {}})", "\"closd\"",
              "\"poisson\"", R"({"poisson": 5})", R"({"silent": 5})"});
  add_errors<int>(table, {"1.7", "1e3", "true", "1e400"});
  add_errors<std::vector<std::uint8_t>>(table, {"[1, 0, 10, 11]"}, {1, 10});
  add_errors<Poisson>(table, {"[]", "5", "{}"});
  add_errors<Lease>(table, {R"({"lease": "11s"})"});
  check_golden("base/read_values", table.text());
}

// --- Reading by hand ---------------------------------------------------------------------------

TEST_CASE("objects and names that the author chose are read by hand in the same way") {
  Problems problems;
  const auto v = parse_json(R"({"count": 5, "nodes": {"//": "", "a.b": 1, "c": "x"}, "chek": 1})",
                            "t", problems);
  REQUIRE(v);
  Reader reader(problems, "scenario");
  ObjectReader object(*v, reader);
  int count = 0;
  std::string name;
  object.may_have("count", count, {1, 4});
  object.must_have("name", name);
  std::string seen;
  const Value* nodes = object.take("nodes");
  REQUIRE(nodes != nullptr);
  {
    const Reader::Level level = reader.enter("nodes");
    for_each_member(*nodes, reader, [&](std::string_view key, const Value& node) {
      int number = 0;
      read(node, number, reader);
      seen += std::string(key) + "=" + std::to_string(number) + " ";
    });
  }
  CHECK(object.take("check") == nullptr);
  CHECK_FALSE(object.finish());
  CHECK(seen == "a.b=1 c=0 ");
  CHECK(codes_of(problems, ErrorPlaces::shown) ==
        "1:1 missing_key, 1:11 wrong_value, 1:49 wrong_value, 1:55 unknown_key [check]");
  CHECK(has_tokens(short_text(problems), {"\"name\"", "scenario", "count", "nodes.c", "\"chek\""}));
}

TEST_CASE("a name of any length and content leaves sentences readable") {
  const std::string key = "\\u001b[31m" + std::string(1'000'000, 'x');
  const std::string problem = problem_of<std::vector<Retry>>("[{\"" + key + "\": 1}]");
  CHECK(problem.size() < 200);
  CHECK(problem.contains("\\u001b[31mxxx"));
  CHECK(problem.find('\x1b') == std::string::npos);
}

// --- Round trip --------------------------------------------------------------------------------

class Random {
 public:
  explicit Random(std::uint64_t seed) : stream_(seed, Purpose::choice, 0) {}
  std::uint64_t below(std::uint64_t n) { return stream_.below(n); }
  // Small and large alike.
  std::uint64_t word() {
    const std::uint64_t shift = stream_.below(64);
    return stream_.next() >> shift;
  }
  Duration duration() { return {static_cast<std::int64_t>(word() >> 1)}; }
  Ratio probability() {
    const std::uint64_t under = word() | 1;
    return Ratio{below(under), under};
  }
  Retry retry() {
    const Duration wait = duration();
    return {wait, static_cast<std::uint32_t>(1 + below(10))};
  }
  std::string text() {
    static constexpr std::array<std::string_view, 6> parts = {"a",  "\"",   "\\",
                                                              "\n", "\x01", "\xE2\x82\xAC"};
    std::string out;
    for (std::uint64_t n = below(8); n > 0; --n) out += parts[below(parts.size())];
    return out;
  }
  Arrivals arrivals() {
    switch (below(3)) {
      case 0:
        return Silent{};
      case 1: {
        const std::uint64_t count = word();
        return Poisson{{count, duration() + 1_ns}};
      }
      default: {
        const auto clients = static_cast<std::uint32_t>(word());
        return Closed{clients, duration()};
      }
    }
  }
  Config config() {
    Config c;
    c.mode = static_cast<Mode>(below(3));
    c.loss = probability();
    c.slowdown = Ratio{below(100'000), 1000};
    const Duration min = {1'000'000 + duration().ns / 4};
    c.election_timeout = {min, min + duration() / 4};
    c.offset = {static_cast<std::int64_t>(below(2'000'000)) - 1'000'000};
    c.retry = retry();
    c.arrivals = arrivals();
    c.groups.resize(below(3));
    for (auto& group : c.groups)
      group.resize(below(4), NodeId{static_cast<std::uint32_t>(1 + below(9))});
    for (std::uint64_t n = below(3); n > 0; --n) c.retries.push_back(retry());
    if (below(2) == 0) c.seed = word();
    if (below(2) == 0) c.last = retry();
    c.durable = below(2) == 0;
    c.slot = Slot{word()};
    c.at = Time{duration().ns};
    c.title = text();
    return c;
  }

 private:
  Stream stream_;
};

TEST_CASE("the output of write_json reads back to the same value, for every type") {
  Random random(7);
  for (int i = 0; i < 3000; ++i) {
    const Config written = random.config();
    const std::string text = to_json(written);
    CAPTURE(text);
    const auto reading = read_text<Config>(text);
    REQUIRE(reading.problems.empty());
    REQUIRE(reading.good);
    REQUIRE(reading.value == written);
    REQUIRE(read_text<Config>(to_json(written, JsonWriter::Style::indented)).value == written);
  }
}

}  // namespace
}  // namespace ballast::read_test
