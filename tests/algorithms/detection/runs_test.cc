// Whole runs: the metrics of the meter, the claims of the scenarios, and random faults.
#include "sim/nemesis/random_faults.h"
#include "sim/scenario/minimal.h"
#include "tests/algorithms/detection/fixture.h"
#include "tests/support/effort.h"
#include "tests/support/run.h"

namespace ballast::detection {
namespace {

RunOutcome run_shipped(const std::string& name, const std::string& option = "bug=none") {
  return run(load_file("scenarios/detection/" + name + ".json", {"nodes.member.config." + option}));
}

TEST_CASE("detection: without faults, no detector suspects anybody") {
  for (const std::string method : {"fixed_timeout", "phi_akka", "phi_cassandra", "nfd_e"}) {
    const std::string setting = "nodes.member.config.detector.method=" + method;
    CHECK(metric(run(cluster("heartbeat", 4, "", {setting})), "false_suspicions") == 0);
  }
  CHECK(metric(run(cluster("swim", 8, "", {})), "false_suspicions") == 0);
}

TEST_CASE("detection: a crash that is shorter than the timeout counts as undetected") {
  const RunOutcome outcome = run(cluster("heartbeat", 3, "", {R"(faults=[
      {"at": "10s", "crash": "n1", "for": "500ms"}, {"at": "30s", "crash": "n2"}])"}));
  CHECK(metric(outcome, "undetected") == 0.5);
  CHECK(metric(outcome, "detection_time") > 2);
  CHECK(metric(outcome, "false_suspicions") == 0);
}

TEST_CASE("detection: the scenarios show what they describe") {
  // Four mistakes in five node-minutes.
  CHECK(metric(run_shipped("long_pause"), "false_failures") == 48);
  CHECK(metric(run_shipped("long_pause"), "healthy_failures") == 0);
  CHECK(metric(run_shipped("one_way_cut"), "false_suspicions") == 0);
  CHECK(metric(run_shipped("one_way_cut", "indirect_checks=0"), "false_suspicions") > 100);
  CHECK(metric(run_shipped("partition"), "mistake_duration") < 150);
  CHECK(metric(run_shipped("partition", "reconnect_interval=1h"), "mistake_duration") > 300);
  CHECK(metric(run_shipped("slow_member", "lifeguard=false"), "healthy_failures") >
        50 * metric(run_shipped("slow_member"), "healthy_failures"));
}

TEST_CASE("detection: a node that has lost its disk is believed alive again") {
  const RunOutcome outcome = run(cluster("heartbeat", 3, "", {R"(faults=[
      {"at": "5s", "crash": 1, "for": "1s"}, {"at": "30s", "wipe": 1, "for": "5s"}])"}));
  CHECK(outcome.verdict == Verdict::held);
}

constexpr const char* balanced = "scenarios/detection/balancer_health.json";

// The dead endpoint gets 40 requests per second, and they all fail.
TEST_CASE("detection: a balancer loses requests for as long as its failure_detector needs") {
  for (const std::string method : {"fixed_timeout", "phi_akka", "phi_cassandra", "nfd_e", ""}) {
    CAPTURE(method);
    const std::string heartbeat =
        R"(failure_detector={"heartbeat": {"detector": {"interval": "100ms", "method": ")" +
        method + R"("}}})";
    const RunOutcome outcome = run(load_file(balanced, {method.empty() ? "seed=1" : heartbeat}));
    CHECK(outcome.verdict == Verdict::held);
    CHECK(metric(outcome, "undetected") == 0);
    const double seconds_lost =
        static_cast<double>(outcome.operations.fail + outcome.operations.info) / 40;
    CHECK(seconds_lost > metric(outcome, "detection_time") * 0.8);
    CHECK(seconds_lost < metric(outcome, "detection_time") * 1.2 + 0.15);
  }
}

TEST_CASE("detection: a failure_detector is checked, and survives the writing of its scenario") {
  const Scenario broken =
      load_file(balanced, {"failure_detector.swim.bug=suspects_before_helpers"});
  for (const std::string& text : {resolved_json(broken), minimal_json(broken, {})}) {
    const RunOutcome outcome = run(load(text, "written", {}));
    REQUIRE_FALSE(outcome.violations.empty());
    CHECK(outcome.violations.front().property == "detector_probed_first");
  }
}

TEST_CASE("detection: every detector holds under random faults, which a quiet period follows") {
  const Profile profile = *find_profile("default");
  for (const auto& [algorithm, option] : {std::pair{"heartbeat", "detector.method=fixed_timeout"},
                                          {"heartbeat", "detector.method=phi_akka"},
                                          {"heartbeat", "detector.method=phi_cassandra"},
                                          {"heartbeat", "detector.method=nfd_e"},
                                          {"swim", "lifeguard=true"},
                                          {"swim", "lifeguard=false"}}) {
    const std::string setting = std::string("nodes.member.config.") + option;
    const Scenario base =
        cluster(algorithm, 4, "", {setting, R"(faults=[{"at": "59s", "crash": "n4"}])"});
    for (std::uint64_t seed = 1; seed <= tries(40); ++seed) {
      INFO(setting << ", seed " << seed);
      const RunOutcome outcome = run(with_random_faults(base, profile, seed));
      CHECK(outcome.violations.empty());
      CHECK(outcome.ended >= Time{} + 70_s);
    }
  }
}

}  // namespace
}  // namespace ballast::detection
