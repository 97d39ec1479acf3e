// Compares measured metrics with theory. Prints the rows of results/theory-detection.csv.
#include <cmath>
#include <cstdio>

#include "algorithms/common/beliefs.h"
#include "tests/algorithms/detection/fixture.h"
#include "tests/support/run.h"

namespace ballast::detection {
namespace {

// Holds one value for each seed.
using Samples = std::vector<double>;

// Allows 3.3 standard errors, or the share `slack` if the theory is an approximation.
void compare(const std::string& what, double theory, const Samples& samples, double slack = 0) {
  std::vector<std::int64_t> scaled;
  for (const double sample : samples) scaled.push_back(std::llround(sample * 1e8));
  const Estimate e = estimate(scaled, {95, 100});
  const double mean = static_cast<double>(e.mean) / 1e8;
  std::printf("| %s | %.5g | %.5g | +- %.3g | %zu |\n", what.c_str(), theory, mean,
              static_cast<double>(e.half_width) / 1e8, samples.size());
  INFO(what);
  CHECK(std::abs(mean - theory) <=
        std::max(3.3e-8 * static_cast<double>(e.standard_error), slack * theory));
}

Samples sample(Scenario scenario, std::uint64_t seeds, const std::string& name) {
  Samples samples;
  for (scenario.seed = 1; scenario.seed <= seeds; ++scenario.seed)
    samples.push_back(metric(run(scenario), name));
  return samples;
}

TEST_CASE("oracle: a crash is detected half an interval before the timeout, plus one delay") {
  for (const auto& [method, timeout] : {std::pair{"fixed_timeout", 3.0},
                                        {"phi_akka", 1.5226},
                                        {"phi_cassandra", 18.4207},
                                        {"nfd_e", 3.0}}) {
    const Scenario scenario = cluster("heartbeat", 2, R"("detector": {"window": 5})",
                                      {std::string("nodes.member.config.detector.method=") + method,
                                       "duration=30s", R"(faults=[{"at": "10s", "crash": "n1"}])"});
    compare(std::string("detection time in s, ") + method, timeout - 0.5 + 0.001,
            sample(scenario, 500, "detection_time"));
  }
}

TEST_CASE("oracle: lower thresholds of phi give the timeouts of Akka's and Cassandra's formulas") {
  struct Case {
    std::string method, threshold;
    double timeout;
  };
  for (const Case& c : {Case{"phi_akka", "1", 1.1282},
                        {"phi_akka", "3", 1.3059},
                        {"phi_cassandra", "1", 2.3026},
                        {"phi_cassandra", "3", 6.9078}}) {
    const Scenario scenario =
        cluster("heartbeat", 2, R"("detector": {"window": 5, "threshold": )" + c.threshold + "}",
                {"nodes.member.config.detector.method=" + c.method, "duration=20s",
                 R"(faults=[{"at": "10s", "crash": "n1"}])"});
    compare("detection time in s, " + c.method + ", threshold " + c.threshold,
            c.timeout - 0.5 + 0.001, sample(scenario, 500, "detection_time"));
  }
}

// Chen, Toueg and Aguilera 2002, theorem 5, for heartbeats every second. NFD-E's margin is delta
// minus the mean delay.
TEST_CASE("oracle: NFD-E errs as often and as long as Chen's formulas say") {
  struct Case {
    int delta_ms;
    double between, length;
  };
  for (const Case& c : {Case{500, 101, 0.530}, {1000, 101, 0.0301}, {2000, 10100, 0.0301}}) {
    Scenario scenario = cluster(
        "heartbeat", 8, R"("detector": {"method": "nfd_e"})",
        {"nodes.member.config.detector.margin=" + std::to_string(c.delta_ms - 20) + "ms",
         R"(network={"latency": {"exponential": "20ms"}, "loss": "1%"})", "duration=2000s"});
    Samples rates, lengths, wrong;
    for (scenario.seed = 1; scenario.seed <= 12; ++scenario.seed) {
      const RunOutcome outcome = run(scenario);
      rates.push_back(metric(outcome, "false_suspicions") / 7);
      lengths.push_back(metric(outcome, "mistake_duration"));
      wrong.push_back(rates.back() * lengths.back() / 3600 * 1e6);
    }
    const std::string name = "NFD-E, delta " + std::to_string(c.delta_ms) + " ms: ";
    // The formula has a step at each whole interval, and assumes the exact mean delay. An estimate
    // from i samples overshoots the step by 1 / sqrt(2 pi i) mean delays on average, which avoids
    // that share of the mistakes: 1.9 % over 2,000 heartbeats with a window of 1,000.
    const double avoided = c.delta_ms % 1000 == 0 ? 0.019 : 0;
    compare(name + "mistakes per peer and hour", 3600 / c.between * (1 - avoided), rates);
    compare(name + "length of a mistake in s", c.length, lengths);
    compare(name + "1 - accuracy, in millionths", c.length / c.between * 1e6, wrong);
  }
}

TEST_CASE("oracle: SWIM first probes a crashed member after about e / (e - 1) periods") {
  for (const auto& [n, seeds] : {std::pair{3, 1500U}, {8, 1000U}, {32, 200U}, {100, 50U}}) {
    const double m = n - 1;
    double in_turn = 0;
    for (int t = 0; t < m; ++t) in_turn += std::pow(1 - t / m, m);
    for (const bool round_robin : {false, true}) {
      Samples periods =
          sample(cluster("swim", n, round_robin ? "" : R"("round_robin": false)",
                         {"nodes.member.config.stagger=false", "nodes.member.config.gossip_nodes=0",
                          "duration=12s", R"(faults=[{"at": "1ns", "crash": "n1"}])"}),
                 seeds, "first_suspicion");
      for (double& each : periods) each -= 1;  // the probe itself
      compare("SWIM, periods to the first probe, n = " + std::to_string(n) +
                  (round_robin ? ", round robin" : ", random"),
              round_robin ? in_turn : 1 / (1 - std::pow(1 - 1 / m, m)), periods);
    }
  }
}

TEST_CASE("oracle: a SWIM probe misses a live member with probability (1 - q^2) (1 - q^4)^k") {
  for (const auto& [percent, k] : {std::pair{1, 0}, {1, 1}, {10, 0}, {10, 1}, {10, 3}}) {
    const double q = 1 - percent / 100.0;
    const std::string loss = std::to_string(percent) + "%";
    const Scenario scenario =
        cluster("swim", 8, R"("lifeguard": false, "suspicion_mult": 100, "gossip_nodes": 0)",
                {"nodes.member.config.indirect_checks=" + std::to_string(k), "network.loss=" + loss,
                 "duration=500s"});
    compare("SWIM, missed probes, loss " + loss + ", k = " + std::to_string(k),
            (1 - q * q) * std::pow(1 - std::pow(q, 4), k), sample(scenario, 12, "missed_probes"));
  }
}

TEST_CASE("oracle: a SWIM member sends two messages per period, whatever the size of the group") {
  for (const int n : {8, 100}) {
    // Joining adds two messages in the 60 periods.
    compare("SWIM, messages per node and period, n = " + std::to_string(n), 2 + 2.0 / 60,
            sample(cluster("swim", n, R"("push_pull_interval": "1h")", {}), 4, "message_rate"),
            0.001);
  }
}

// Records when each node learns that n1 has refuted a suspicion.
struct Spread final : Recorder {
  OccurrenceMask wants() const override { return mask_of(OccurrenceKind::stated); }
  void see(const Occurrence& seen, const World&) override {
    const auto* fact = seen.fact->get_if<Believes>();
    if (fact != nullptr && fact->member == n1 && fact->belief == Belief{2})
      times.push_back(seen.at);
  }
  std::vector<Time> times;
};

// The paper's n / (1 + (n - 1) e^-(2 - 1/n)t) is a mean-field approximation, so only its slope
// is compared.
TEST_CASE("oracle: an update spreads along SWIM's logistic curve") {
  for (const std::size_t n : {32U, 100U}) {
    Scenario scenario =
        cluster("swim", static_cast<int>(n),
                R"("gossip_nodes": 0, "suspicion_mult": 100, "push_pull_interval": "1h")",
                {"duration=20s", R"(faults=[{"at": "1ns", "crash": "n1", "for": "10s"}])"});
    Samples periods;
    for (scenario.seed = 1; scenario.seed <= 30; ++scenario.seed) {
      Spread spread;
      run(scenario, {.recorder = &spread});
      REQUIRE(spread.times.size() == n);
      periods.push_back(seconds(spread.times[n * 3 / 4 - 1] - spread.times[n / 4 - 1]));
    }
    compare("SWIM, periods from 25 % to 75 % informed, n = " + std::to_string(n),
            std::log(9) / (2 - 1 / static_cast<double>(n)), periods, 0.1);
  }
}

}  // namespace
}  // namespace ballast::detection
