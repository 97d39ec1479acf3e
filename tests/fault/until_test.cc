// Faults that end at events, and the leader of nodes that state no facts, in whole runs.
#include <doctest/doctest.h>

#include "sim/nemesis/random_faults.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"
#include "tests/support/needs.h"
#include "tests/support/read_text.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"

namespace until_test {

using namespace ballast;
using namespace ballast::literals;

std::string text_with(const std::string& faults, const std::string& algorithm = "raft") {
  return R"({ "name": "until", "duration": "3s",
    "nodes": { "server": { "count": 3, "algorithm": ")" +
         algorithm + R"(" } },
    "network": { "latency": { "uniform": ["1ms", "3ms"] } },
    "workload": { "clients": 1, "start": "0s", "arrivals": { "poisson": "50/s" } },
    "faults": [)" +
         faults + "] }";
}

// Also checks that the recorded faults replay the run without their triggers.
std::vector<FaultRecord> fault_records(const Scenario& scenario) {
  const RunOutcome outcome = run(scenario);
  const Scenario explicit_form = as_it_happened(scenario, outcome);
  for (const Fault& fault : explicit_form.faults) CHECK(!fault.until);
  CHECK(run(scenario_of(resolved_json(explicit_form))).fingerprint == outcome.fingerprint);
  return outcome.faults;
}
std::vector<FaultRecord> fault_records(const std::string& faults) {
  return fault_records(scenario_of(text_with(faults)));
}

TEST_CASE("a fault ends a nanosecond after its event") {
  const auto all = fault_records(R"(
    { "at": "1s", "isolate": "leader", "until": { "what": "stated", "of": "elected" } },
    { "at": "1s", "when": { "what": "stated", "of": "elected" },
      "clock_jump": { "nodes": 1, "by": "1s" } })");
  REQUIRE(all.size() == 2);
  REQUIRE(all[0].fault.lasts);
  CHECK(all[0].fault.at + *all[0].fault.lasts == all[1].fault.at + 1_ns);
}

TEST_CASE("the earlier of for and until ends a fault") {
  const auto lasts = [](const std::string& ends) {
    return fault_records(R"({ "at": "1s", "isolate": "leader", )" + ends + "}").front().fault.lasts;
  };
  const std::string elected = R"("until": { "what": "stated", "of": "elected" })";
  CHECK(lasts(elected + R"(, "for": "10ms")") == 10_ms);
  CHECK(lasts(elected + R"(, "for": "1900ms")") == lasts(elected));
  CHECK(lasts(R"("until": { "what": "any", "nth": 50 })") > lasts(R"("until": "any")"));
  CHECK(!lasts(R"("until": "crashed")"));
}

TEST_CASE("each firing waits for its own end, at the node that triggered it") {
  const auto all = fault_records(R"(
    { "when": { "what": "persisted", "node": "all", "nth": 40, "repeated": true },
      "clock_freeze": "trigger", "until": { "what": "fired", "node": "trigger" } },
    { "at": "1s", "when": { "what": "fired", "node": "leader" }, "pause": "trigger",
      "until": { "what": "received", "node": "trigger" }, "for": "70ms" })");
  std::size_t ended = 0;
  for (const FaultRecord& each : all) {
    ended += each.fault.lasts.has_value();
    if (each.fault.action.is<Pause>()) CHECK(each.fault.lasts == 70_ms);  // it receives nothing
  }
  CHECK(ended > 2);
}

TEST_CASE("an until that never comes is noted") {
  const auto notes = [](const std::string& message) {
    const std::string until = R"({ "what": "sent", "of": ")" + message + "\" }";
    return run(scenario_of(text_with(R"({ "at": "1s", "pause": 1, "until": )" + until + "}")))
        .notes;
  };
  CHECK(notes("AppendEntries").empty());
  REQUIRE(notes("AppendEntrys").size() == 1);
  CHECK(notes("AppendEntrys").front().code == "until_never_came");
}

TEST_CASE("a triggered fault that finds no target can be read back") {
  const Scenario s = scenario_of(text_with(R"({ "when": "booted", "pause": "lock_holder",
    "until": { "what": "sent", "node": "trigger" } })"));
  CHECK(scenario_of(resolved_json(as_it_happened(s, run(s)))).faults.size() == 1);
}

TEST_CASE("an until that cannot work is refused") {
  ErrorTable table;
  const auto errors = [&](const std::string& fault) {
    Problems problems;
    const std::optional<Value> value = parse_json(text_with(fault), "s", problems);
    CHECK(!read_scenario(*value, problems));
    table.add(fault, short_text(problems));
    return codes_of(problems);
  };
  CHECK(errors(R"({ "at": "1s", "pause": 1, "until": "2s" })") == "wrong_value");
  CHECK(errors(R"({ "at": "1s", "restart": 1, "until": "any" })") == "unknown_key");
  CHECK(errors(R"({ "at": "1s", "pause": 1, "until": { "what": "stated", "of": "electd" } })") ==
        "unknown_name [elected]");
  CHECK(errors(R"({ "at": "1s", "pause": 1, "until": { "what": "any", "of": "Vote" } })") ==
        "unknown_key");
  CHECK(errors(R"({ "at": "1s", "pause": 1, "until": { "what": "any", "node": "trigger" } })") ==
        "conflict");
  CHECK(errors(R"({ "at": "1s", "pause": 1, "until": { "what": "leaderless", "node": 2 } })") ==
        "unknown_key");
  CHECK(errors(R"({ "at": "1s", "pause": 1, "until": { "what": "any", "node": 9 } })") ==
        "unknown_name");
  check_golden("fault/until_errors", table.text());
}

TEST_CASE("event-driven faults and episodes replay as an ordinary scenario" * needs({"epaxos"})) {
  Profile profile = *find_profile("default");
  profile.event_driven_share = {1, 1};
  profile.episode_share = {1, 2};
  profile.dense_share = {};
  for (const std::string algorithm : {"raft", "epaxos"}) {
    std::size_t ended_by_event = 0;
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
      CAPTURE(seed);
      const Scenario s = with_random_faults(scenario_of(text_with("", algorithm)), profile, seed);
      for (const FaultRecord& each : fault_records(s)) {
        const auto is_its_limit = [&](const Fault& f) { return f.lasts == each.fault.lasts; };
        ended_by_event += each.fired && std::ranges::none_of(s.faults, is_its_limit);
      }
    }
    CHECK(ended_by_event > 5);
  }
}

TEST_CASE("a timer can be fired many times in a row") {
  const auto forced = [](const std::string& more) {
    const std::string fault = R"({ "at": "1s", "fire_timer": { "nodes": "follower")" + more + "} }";
    return run(scenario_of(text_with(fault))).counters.node_faults.timers_forced;
  };
  CHECK(forced("") == 1);
  CHECK(forced(R"(, "times": 7)") == 7);
}

TEST_CASE("without elections, the node that answers the clients is the leader" *
          needs({"epaxos"})) {
  Scenario s =
      scenario_of(text_with(R"({ "at": "2s", "pause": "leader", "for": "1ms" })", "epaxos"));
  for (const NodeId server : {NodeId{2}, NodeId{3}}) {
    s.workload->script.emplace();
    for (std::int64_t i = 1; i < 20; ++i)
      s.workload->script->push_back({Time{} + 100_ms * i, 1, scripted::Write{i}, server});
    const RunOutcome outcome = run(s);
    REQUIRE(outcome.faults.front().fired);
    CHECK(nodes_of(outcome.faults.front().fault.action.get<Pause>().nodes) == std::vector{server});
  }
}

TEST_CASE("a group with an inferred leader is not leaderless" * needs({"epaxos"})) {
  const std::string fault = R"({ "at": "2s", "when": "leaderless", "pause": 1, "for": "1ms" })";
  CHECK(!run(scenario_of(text_with(fault, "epaxos"))).faults.front().fired);
}

}  // namespace until_test
