// The list of steps fits the stored test data, and each successor keeps what it promises.
#include "sim/stored/upgrade.h"

#include <doctest/doctest.h>

#include <cmath>
#include <filesystem>

#include "sim/base/mean.h"
#include "sim/base/random.h"
#include "sim/load/workload.h"
#include "sim/stored/edit.h"
#include "sim/stored/migration.h"
#include "sim/stored/successors.h"

using namespace ballast;
using namespace ballast::stored;

namespace {

// Returns the upgraded scenario of a failure that this version has recorded.
Value upgraded(std::string_view version, std::string_view scenario) {
  Problems problems;
  const std::optional<StoredDocument> document = parse_stored(
      formatted(R"({"format": 1, "tool": "ballast {}", "scenario": {}})", version, scenario),
      "repro.json", problems);
  REQUIRE(document.has_value());
  return *document->value.find("scenario");
}

std::string json_at(Value scenario, std::string_view path) {
  const std::vector<Value*> found = all_at(scenario, path);
  return found.empty() ? "absent" : to_json(*found.front());
}

template <class Process>
Process arrivals_in(const Value& value) {
  Problems problems;
  Reader reader(problems, "arrivals");
  Arrivals arrivals;
  REQUIRE(read(value, arrivals, reader));
  return std::get<Process>(arrivals);
}

double per_second(const Rate& rate) {
  return static_cast<double>(rate.count) * 1e9 / static_cast<double>(rate.per.ns);
}

}  // namespace

TEST_CASE("each stored version has a step, and the last step has the present formats") {
  const std::filesystem::directory_iterator versions(BALLAST_SOURCE_DIR "/tests/stored/versions");
  // Version 0.5.0 has the formats of the step before it.
  CHECK(std::ranges::distance(versions) == std::ssize(steps()) + 1);
  CHECK(steps().back().formats == present_formats);
  for (std::size_t i = 1; i < steps().size(); ++i) CHECK_FALSE(steps()[i].migrations.empty());
}

TEST_CASE("a file of the last step can be told from those that its migrations change") {
  const FormatStep& last = steps().back();
  const FormatStep& before = steps()[steps().size() - 2];
  for (const Migration& migration : last.migrations) {
    const Part part = migration.part;
    CAPTURE(static_cast<int>(part));
    if (part == Part::trace_record) CHECK(last.formats.trace > before.formats.trace);
    if (last.version > before.version) continue;
    const bool is_scenario = part == Part::scenario;
    if (is_scenario || part == Part::repro) CHECK(last.formats.repro > before.formats.repro);
    if (is_scenario || part == Part::run_summary) CHECK(last.formats.run > before.formats.run);
    if (is_scenario || part == Part::sweep_summary || part == Part::sweep_table)
      CHECK(last.formats.sweep > before.formats.sweep);
  }
}

TEST_CASE("the names that version 0.3.0 still read get their successors") {
  const std::string_view old = R"({
    "nodes": {"a": {"server": "db", "patience": "1s"},
              "b": {"program": "b", "protocol": "maelstrom", "config": {"patience": "2s"}},
              "c": {"program": "c", "config": {"patience": "3s"}},
              "d": {"algorithm": "raft", "config": {"initial_log": 0}}},
    "check": [{"availability": {"timeout_multiple": 9}}], "expect": {"property": "ensure"}})";
  for (const std::string_view version : {"0.2.0", "0.3.0"}) {
    const Value scenario = upgraded(version, old);
    CHECK(json_at(scenario, "nodes.a.max_timeout") == R"("1s")");
    CHECK(json_at(scenario, "nodes.b.config") == R"({"max_timeout":"2s"})");
    CHECK(json_at(scenario, "nodes.c.config") == R"({"patience":"3s"})");
    CHECK(json_at(scenario, "nodes.d.config.initial_log") == "absent");
    CHECK(json_at(scenario, "check") == R"([{"quorum_liveness":{"timeout_multiple":9}}])");
    CHECK(json_at(scenario, "expect.property") == R"("assertion")");
  }
  CHECK(to_json(upgraded("0.4.0", old)) == to_json(json(old)));
}

TEST_CASE("a short scenario gets the defaults of its own version") {
  const Value scenario = upgraded("0.3.0", R"({
    "nodes": {"lb": {"algorithm": "balancer"}, "log": {"algorithm": "raft"},
              "db": {"count": 3, "server": "db", "client": {"failed": "^500.*x"}}},
    "faults": [{"at": "1s", "administer": {"command": "remove", "node": "follower"}}]})");
  CHECK(json_at(scenario, "nodes.lb.config.independent_attempts") == "false");
  CHECK(json_at(scenario, "nodes.log.config.max_batch_bytes") == "null");
  CHECK(json_at(scenario, "nodes.db.voters") == R"("all")");
  CHECK(json_at(scenario, "nodes.db.client.failed") == R"("(?s)^500.*x")");
  CHECK(json_at(scenario, "faults.*.optional") == "true");
  CHECK(json_at(scenario, "faults.*.administer.node") == R"("lb/follower")");
}

TEST_CASE("bursts have the mean rate of the states that they replace") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Stream random(seed, Purpose::arrival, 0);
    std::vector<std::string> states;
    double requests = 0;
    double time = 0;
    for (std::uint64_t count = 2 + random.below(4); count > 0; --count) {
      const std::uint64_t rate = 1 + random.below(5000);
      const std::uint64_t ms = 1 + random.below(2000);
      states.push_back(formatted(R"({"rate": "{}/s", "holding_time": "{}ms"})", rate, ms));
      requests += static_cast<double>(rate * ms);
      time += static_cast<double>(ms);
    }
    const auto bursts = arrivals_in<Bursts>(
        bursts_for_mmpp(json(formatted(R"({"states": [{}]})", joined(states)))));
    const auto on = static_cast<double>(mean_of(bursts.on).ns);
    const auto off = static_cast<double>(mean_of(bursts.off).ns);
    CHECK((per_second(bursts.rate) * on + per_second(bursts.base_rate) * off) / (on + off) ==
          doctest::Approx(requests / time).epsilon(1e-4));
  }
}

TEST_CASE("a curve follows the cosine of the day that it replaces") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Stream random(seed, Purpose::arrival, 0);
    const std::uint64_t percent = random.below(101);
    const std::uint64_t period = 1 + random.below(100'000);
    const std::uint64_t peak = random.below(200'000);
    const auto day = arrivals_in<RateCurve>(curve_for_diurnal(
        json(formatted(R"({"mean": "1000/s", "amplitude": "{}%", "period": "{}s", "peak": "{}s"})",
                       percent, period, peak))));
    CHECK(day.points.back().at == Duration{static_cast<std::int64_t>(period) * 1'000'000'000});
    for (const RatePoint& point : day.points) {
      const double days = (static_cast<double>(point.at.ns) / 1e9 - static_cast<double>(peak)) /
                          static_cast<double>(period);
      const double wanted = 1000 + 10 * static_cast<double>(percent) * std::cos(2 * M_PI * days);
      CHECK(std::abs(per_second(point.rate) - wanted) < 1);
    }
  }
}
