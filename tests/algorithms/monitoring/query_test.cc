// Queries and alert states against known values of Prometheus 3 and 2.
#include <doctest/doctest.h>

#include <bit>
#include <cstdio>
#include <sstream>

#include "algorithms/monitoring/monitor.h"
#include "algorithms/monitoring/pattern.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"

namespace ballast::monitoring {
namespace {

Time minute(int n) { return Time{} + 60_s * n; }

Query query(std::string_view text) {
  Query parsed;
  REQUIRE(parsed.parse(text) == "");
  return parsed;
}

// Returns -1 for an empty result.
Number value_of(const Engine& engine, std::string_view text, int at) {
  const Samples result = engine.evaluate(query(text).root, minute(at));
  return result.empty() ? -1 : result[0].value;
}

// Loads the series x, in promtool's notation: "a+bxn" is a and n more values, b apart.
Engine loaded(Dialect dialect, const char* series, int step) {
  Engine engine(dialect, 60_s);
  std::istringstream words(series);
  int at = 0;
  for (std::string word; words >> word;) {
    int a = 0, b = 0, n = 0;
    std::sscanf(word.c_str(), "%d+%dx%d", &a, &b, &n);
    for (int i = 0; i <= n; ++i, at += step)
      engine.store.append({Labels::metric("x"), Number(a + b * i)}, minute(at));
  }
  return engine;
}

// Takes one value of `up` for each minute, and marks the minutes in which the alert fires.
std::string fires(std::string_view up, Duration keep = {}) {
  MonitorConfig config;
  config.rules.push_back({"Down", "", query("up == 0"), 300_s, keep, {}});
  Monitor monitor(config);
  std::string marks;
  for (const char value : up) {
    Round round{minute(static_cast<int>(marks.size())), {}};
    if (value != '_') monitor.store.append({Labels::metric("up"), Number(value - '0')}, round.at);
    monitor.evaluate_rules(round);
    marks += !round.alerts.empty() && round.alerts[0].firing ? 'F' : '.';
  }
  return marks;
}

}  // namespace

TEST_CASE("rate and increase handle resets and extrapolate in both dialects") {
  const struct {
    const char* series;
    int step;
    const char* text;
    int at;
    Number v3, v2;
  } rows[] = {{"0+10x10", 5, "increase(x[50m])", 50, 100, 100},
              {"0+18x5 0+18x5", 5, "increase(x[50m])", 50, 160, 162},
              {"10+10x10", 5, "increase(x[100m])", 50, 105, 110},
              {"0 1 2 3 2 3 4", 5, "increase(x[30m])", 30, 7, 7},
              {"0+27x4 0+27x5", 5, "rate(x[50m])", 50, .08, .081},
              {"0+10x9 0 10", 5, "rate(x[5m])", 50, -1, 0},
              {"60+240x10", 4, "rate(x[20m])", 10, .55, .55},
              {"180+240x10", 4, "rate(x[20m])", 10, .6, .65},
              {"7", 1, "x", 4, 7, 7},
              {"7", 1, "x", 5, -1, 7},
              {"7", 1, "x", 6, -1, -1}};
  for (const auto& row : rows) {
    CHECK(value_of(loaded(Dialect::v3, row.series, row.step), row.text, row.at) ==
          doctest::Approx(row.v3));
    CHECK(value_of(loaded(Dialect::v2, row.series, row.step), row.text, row.at) ==
          doctest::Approx(row.v2));
  }
}

TEST_CASE("numbers, durations and names have the forms of Prometheus 3") {
  const Engine engine = loaded(Dialect::v3, "0+60x10", 1);
  for (const auto& [text, value] : {std::pair<const char*, Number>{"rate(x[300])", 1},
                                    {"x offset 60", 540},
                                    {"vector(1_000 + 0x10)", 1016},
                                    {"vector(1e20)", 1e20},
                                    {"sum by (\"job\") ({\"x\", \"a.b\"=\"\"})", 600}})
    CHECK(value_of(engine, text, 10) == doctest::Approx(value));
}

TEST_CASE("only Prometheus 3 stores the bound of a bucket as a float") {
  const auto stored = [](const char* bound, Dialect dialect) {
    return std::string(as_ingested(Labels::metric("x").with("le", bound), dialect)["le"]);
  };
  CHECK(stored("1", Dialect::v3) == "1.0");
  CHECK(stored("1", Dialect::v2) == "1");
  CHECK(stored("+Inf", Dialect::v3) == "+Inf");
}

TEST_CASE("an average does not cross a threshold by rounding") {
  for (unsigned ups = 0; ups < 1024; ++ups) {
    Engine engine(Dialect::v3, 60_s);
    for (int i = 0; i < 10; ++i)
      engine.store.append({Labels::metric("x"), Number(ups >> i & 1)}, minute(i));
    REQUIRE(value_of(engine, "avg_over_time(x[10m])", 9) == std::popcount(ups) / 10.0);
  }
}

TEST_CASE("a series that is gone from a scrape is stale at once") {
  Engine engine = loaded(Dialect::v3, "1 2", 1);
  engine.store.replace({}, minute(2));
  engine.store.append({Labels::metric("x"), 9}, minute(1));
  CHECK(value_of(engine, "x", 1) == 2);
  CHECK(value_of(engine, "x", 2) == -1);
  CHECK(value_of(engine, "count_over_time(x[9m])", 2) == 2);
}

TEST_CASE("histogram_quantile interpolates within a bucket") {
  Engine engine(Dialect::v3, 60_s);
  const auto bucket = [&](const char* metric, const char* le, Number count) {
    engine.store.append({Labels::metric(metric).with("le", le), count}, {});
  };
  const auto quantile = [&](const std::string& of) {
    return value_of(engine, "histogram_quantile(" + of + ")", 0);
  };
  bucket("x", ".1", 50);
  bucket("x", ".2", 70);
  bucket("x", "1", 110);
  bucket("x", "+Inf", 120);
  CHECK(quantile(".2, x") == doctest::Approx(.048));
  CHECK(quantile(".5, x") == doctest::Approx(.15));
  CHECK(quantile(".8, x") == doctest::Approx(.72));
  CHECK(quantile("1, x") == 1);
  CHECK(quantile("-1, x") == -infinity);
  CHECK(quantile("2, x") == infinity);
  CHECK(is_nan(quantile(".5, x * 0")));
  bucket("falling", "-2", 10);
  bucket("falling", "1", 5);
  bucket("falling", "3", 20);
  bucket("falling", "+Inf", 15);
  CHECK(quantile(".25, falling") == -2);
  CHECK(quantile(".75, falling") == 2);
}

TEST_CASE("an alert is pending before it fires, and may keep firing") {
  CHECK(fires("11111110000000000000") == "............FFFFFFFF");
  CHECK(fires("1111111000_000000000") == "............FFFFFFFF");
  CHECK(fires("11111110001000000000") == "................FFFF");
  CHECK(fires("11111110000000011111") == "............FFF.....");
  CHECK(fires("11111110000000011111", 180_s) == "............FFFFFF..");
}

TEST_CASE("the index finds exactly the series that a scan finds") {
  const char* values[] = {"", "x", "y", "xy", "x.*|y"};
  Store store;
  for (int i = 0; i < 64; ++i) {
    store.append(
        {Labels::metric(values[i / 16]).with("a", values[i % 4]).with("b", values[i / 4 % 4]), 1},
        {});
  }
  for (int i = 0; i < 400; ++i) {
    const auto matcher = [&](const char* label, const char* value, int bits) {
      return Matcher{label, value, (bits & 1) != 0, (bits & 2) ? Pattern::compile(value) : nullptr};
    };
    const Matcher both[] = {matcher("a", values[i / 16 % 5], i),
                            matcher("b", values[i / 80], i / 4)};
    std::vector<const Series*> scanned;
    for (const Series& series : store.all()) {
      if (matches(both, series.labels)) scanned.push_back(&series);
    }
    CHECK((store.select(both) == scanned));
  }
}

TEST_CASE("a pattern matches the whole text") {
  for (const char* pattern : {"5..", "^(?:4|5)[0-9]{2}$", "\\d+", "(5*)*0+?[^a-z]", "(.?){1000}"})
    CHECK_MESSAGE(Pattern::compile(pattern)->matches("503"), std::string(pattern));
  for (const char* pattern : {"", "5.", "5\\.3", ".{4,}", ".{1,2}", "5^03", "[]-]+", "\\D+"})
    CHECK_MESSAGE(!Pattern::compile(pattern)->matches("503"), std::string(pattern));
  for (const char* pattern :
       {"(", ")", "[a", "[z-a]", "a**", "a{2,1}", "\\", "\\b", "(?m)a", "(a{1000}){1000}"})
    CHECK_MESSAGE(!Pattern::compile(pattern), std::string(pattern));
  for (const std::string part : {"\\b", "\\Q", "(?s)", "(?U:", "[:digit:]"})
    CHECK(Pattern::unsupported_part("(?i)(?:a)(?P<n>\\d)\\\\b" + part) == part);
  CHECK(Pattern::unsupported_part("(?:a").empty());
  CHECK(Pattern::compile("/{id}/a{")->matches("/{id}/a{"));
  CHECK(!Pattern::compile(std::string(100'000, '(')));
  CHECK(!Pattern::compile("(a*)*b")->matches(std::string(10'000, 'a')));
}

TEST_CASE("a replacement takes the groups that a backtracking matcher finds first") {
  CHECK(Pattern::compile("(.*):(.*)")->replace("a:b:c", "$2/$1") == "c/a:b");
  CHECK(Pattern::compile("(.*?):(.*)")->replace("a:b:c", "${1}x$1x$$") == "ax$");
  CHECK(Pattern::compile("(?i)(a|ab)(?P<rest>c|bc)(d)?")->replace("ABC", "$rest$3") == "BC");
  CHECK(!Pattern::compile("(?i:a)b")->matches("AB"));
  CHECK(Pattern::compile("(?i:a)b")->matches("Ab"));
  CHECK(!Pattern::compile("a")->replace("ab", "x"));
}

TEST_CASE("a subquery evaluates at the multiples of its step") {
  for (const Dialect dialect : {Dialect::v3, Dialect::v2}) {
    const Engine engine = loaded(dialect, "0+1x20", 1);
    const bool has_start = dialect == Dialect::v2;
    CHECK(value_of(engine, "sum_over_time((2 * x)[6m:3m])", 10) == 2 * (6 + 9));
    CHECK(value_of(engine, "sum_over_time(x[6m:2m] offset 2m)", 10) == (has_start ? 20 : 18));
    CHECK(value_of(engine, "count_over_time(vector(1)[3m:])", 0) == (has_start ? 4 : 3));
    CHECK(value_of(engine, "timestamp(x)", 22) == 20 * 60);
    CHECK(value_of(engine, "quantile_over_time(0.25, x[150s])", 10) == 8.5);
  }
  CHECK(query("max_over_time(rate(x[10m])[1h:] offset 1m)").root.reach() == 71 * 60_s);
}

TEST_CASE("operators bind as in Prometheus") {
  const Engine engine = loaded(Dialect::v3, "7", 1);
  CHECK(value_of(engine, "-2 ^ 2 + 2 * x ^ 2 % 10", 0) == 4);
  CHECK(value_of(engine, "-x % 4 * 2 ^ -1", 0) == -1.5);
  CHECK(value_of(engine, "x * 1m", 0) == 420);
  CHECK(value_of(engine, "topk(1, x or on (__name__) vector(9))", 0) == 9);
  CHECK(value_of(engine, "bottomk(1, x or on (__name__) vector(nan))", 0) == 7);
}

TEST_CASE("a valid query outside the subset names the part") {
  ErrorTable table;
  for (const char* text : {"ln(x)", "x @ 5", "x offset -1m", "x ^ y", "stddev by (a) (x)",
                           "x{a=~'[[:alpha:]]'}", "x{a='\\t'}"})
    table.add(text, query(text).unsupported);
  check_golden("algorithms/monitoring/unsupported_queries", table.text());
}

TEST_CASE("a malformed query is refused") {
  for (const char* text : {"",
                           "x[5m]",
                           "rate(x)",
                           "1 > 0",
                           "x and 1",
                           "x{a=b}",
                           "x{a='",
                           "{}",
                           "x + bool 1",
                           "x offset",
                           "x[1.5m]",
                           "x[5us]",
                           "x[1s1m]",
                           "x[4000000000y]",
                           "x{a:b='c'}",
                           "x{__name__='y'}",
                           "010",
                           "x * group_left y",
                           "x * on (a) group_left (a) y",
                           "clamp(x, 1)",
                           "time(x)",
                           "x{a='\\",
                           "x{a=~'(b'}",
                           "x{a=~'*'}",
                           "sum by (",
                           "x[0s]",
                           "rate(x[5m])[1h]",
                           "x[5m][1h:]",
                           "x[1h:0s]",
                           "1[1h:]",
                           "topk(x)",
                           "label_replace(x, '', '', '', '')",
                           "label_join(x, a)",
                           "x offset 1m offset 1m",
                           "."}) {
    CHECK_MESSAGE(Query().parse(text) != "", std::string(text));
  }
  CHECK(Query().parse(std::string(100'000, '(')) != "");
}

}  // namespace ballast::monitoring
