// Meters: what they see of a run, and how their metrics reach sweeps and comparisons.
#include "sim/protocol/checking/meter.h"

#include <doctest/doctest.h>

#include "sim/curve/compare.h"
#include "sim/measure/metric.h"
#include "sim/output/result.h"
#include "sim/sweep/part.h"
#include "tests/support/needs.h"
#include "tests/support/run.h"
#include "tests/support/scenario_text.h"

namespace ballast::metering {
namespace {

constexpr MetricInfo messages{"test_messages", MetricUnit::count, ""};
constexpr MetricInfo delay{"test_delay", MetricUnit::duration, ""};
constexpr MetricInfo paused_for{"test_paused", MetricUnit::duration, ""};
constexpr MetricInfo boots_per_crash{"test_boots", MetricUnit::number, ""};

struct TestMeter final : Meter {
  void subscribe(Subscriptions& to) override {
    to.faults(this);
    to.messages(this);
  }
  void crashed(NodeId, Time) override { ++crashes; }
  void on_fault(const FaultPeriod& fault, Time) override {
    if (fault.is_open()) return;
    boots += fault.target == FaultTarget::crash;
    if (fault.target == FaultTarget::pause) pause += fault.until - fault.from;
  }
  void sent(NodeId, NodeId, Time at, std::optional<Time> arrives) override {
    ++count;
    if (arrives) longest = std::max(longest, *arrives - at);
  }
  void report(MetricValues& out, Time) override {
    out.set(messages, count);
    out.set(delay, longest);
    out.set(paused_for, std::max(pause, Duration{}));
    out.set(boots_per_crash, boots, crashes);
  }
  std::uint64_t count = 0, boots = 0, crashes = 0;
  Duration longest, pause;
};
const RegisterMeter<TestMeter> test_meter({"echo"}, {messages, delay, paused_for, boots_per_crash});

Scenario metered(const std::string& algorithm, const std::string& latency,
                 const std::string& faults = "") {
  return scenario_from(R"({"name": "m", "duration": "200ms", "workload": {"clients": 1},
      "nodes": {"s": {"count": 2, "algorithm": ")" +
                       algorithm + R"("}},
      "network": {"latency": ")" +
                       latency + R"("}, "faults": [)" + faults + "]}");
}

TEST_CASE("meters: a meter sees the truth, and runs only for its algorithms" * needs({"paxos"})) {
  const RunOutcome outcome = run(metered("echo", "3ms", R"(
      {"at": "10ms", "for": "7ms", "pause": "n1"},
      {"at": "50ms", "for": "5ms", "crash": ["n1", "n2"]})"));
  for (const MetricInfo& each : {messages, delay, paused_for, boots_per_crash})
    REQUIRE(outcome.metrics.others.of(each.name).is_observed());
  CHECK(outcome.metrics.others.of(messages.name).value == outcome.counters.sent);
  CHECK(outcome.metrics.others.of(delay.name).value == 3'000'000);
  CHECK(outcome.metrics.others.of(paused_for.name).value == 7'000'000);
  CHECK(outcome.metrics.others.of(boots_per_crash.name).value == 1'000'000);
  CHECK(!run(metered("paxos", "3ms")).metrics.others.of(delay.name).is_observed());
}

TEST_CASE("meters: a sweep has a column for each metric, and skips runs without a value") {
  LoadedPlan loaded;
  CellTotals totals;
  for (const std::string millis : {"2", "5"}) {
    CellPlan cell{{}, metered("echo", millis + "ms")};
    cell.describe();
    loaded.add_cell(cell);
    const JudgedRun judged = judge_seed(cell, {loaded.plan.metrics}, {1});
    CHECK(run_columns_line(loaded.plan, judged).ends_with("," + millis + "000000,0,,\n"));
    totals.add(judged.row.totals);
  }
  CHECK(csv_header(loaded.plan)
            .ends_with(",test_messages,test_delay_ns,test_paused_ns,test_boots,lower_limits\n"));
  CellTotals merged;
  merged.add(totals);
  const auto text = [&](const MetricInfo& info) {
    const std::vector<Metric>& metrics = loaded.plan.metrics;
    return estimate_cell(info.unit, merged.metrics.estimate(metrics, index_of(metrics, info.name)))
        .text;
  };
  CHECK(text(delay) == "3.5 ms");
  CHECK(text(boots_per_crash) == "-");
}

TEST_CASE("meters: a comparison pairs the variants that have a metric" * needs({"paxos"})) {
  SeedList seeds = SeedList::parse("1..7");
  WorkerPool pool(1);
  Trials trials(pool);
  std::vector<CellPlan> cells{
      {{}, metered("paxos", "1ms")}, {{}, metered("echo", "2ms")}, {{}, metered("echo", "5ms")}};
  for (CellPlan& each : cells) each.describe();
  const PairedComparison result =
      compare_variants(cells, metrics_for(metered("echo", "2ms")), seeds, {95, 100}, trials);
  REQUIRE(result.of(delay.name).differences.size() == 1);
  const Difference& pair = result.of(delay.name).differences.front();
  CHECK((pair.a == 1 && pair.b == 2 && pair.is_significant));
  CHECK(metric_words(delay.unit, pair.estimate.value, 1 << fine_bits) == "-3 ms");
}

TEST_CASE("meters: small values keep their digits") {
  CHECK(metric_words(MetricUnit::count, 1, 5000) == "0.0002");
  CHECK(metric_words(MetricUnit::count, 123'456) == "123456");
  CHECK(metric_words(MetricUnit::share, 7'812) == "0.781 %");
  CHECK(metric_words(MetricUnit::share, 999'999) == "99.999 %");
  CHECK(metric_decimal(MetricUnit::share, 7'812) == "0.007812");
  CHECK(metric_decimal(MetricUnit::duration, 5, 3) == "2");
}

}  // namespace
}  // namespace ballast::metering
