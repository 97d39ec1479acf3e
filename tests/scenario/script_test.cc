// Scripted workloads and messages happen exactly as the scenario lists them.
#include <algorithm>

#include "sim/sweep/shrink/recorded_items.h"
#include "tests/support/errors.h"
#include "tests/support/golden.h"
#include "tests/support/print.h"
#include "tests/support/read_text.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"

using namespace ballast;
using namespace ballast::literals;

namespace {

constexpr std::string_view scripted = R"({
  "name": "scripted", "seed": 1, "duration": "2s",
  "nodes": { "server": { "count": 3, "algorithm": "raft" } },
  "network": { "latency": "1ms" },
  "workload": { "clients": 2, "script": [
    { "at": "1200ms", "client": 2, "write": { "key": 3, "value": 7 } },
    { "at": "1s", "write": 5 },
    { "at": "1s", "read": 3 },
    { "at": "1.5s", "client": 2, "cas": { "value": 8, "expected": 7, "key": 3 } } ] } })";

class Lines final : public Recorder {
 public:
  OccurrenceMask wants() const override {
    return mask_of(OccurrenceKind::dropped) | mask_of(OccurrenceKind::received);
  }
  void see(const Occurrence& seen, const World& world) override {
    const std::string name(world.pools()[seen.payload].message_name(seen.payload.slot));
    all.push_back(std::string(name_of(seen.what)) + " " + name + " " + to_text(seen.node) + " " +
                  to_text(seen.peer) + " " + to_text(seen.at));
  }
  void line(const HistoryLine& line) override {
    if (line.invocation) begun.push_back(*line.operation);
    if (!line.invocation) results.push_back(line.operation->result);
  }
  std::vector<ClientOperation> begun;
  std::vector<std::int64_t> results;
  std::vector<std::string> all;
};

Lines watch(const Scenario& scenario) {
  Lines lines;
  run(scenario, {.recorder = &lines});
  return lines;
}

Problems problems_of(std::string_view text, const std::vector<std::string>& settings) {
  Problems problems;
  std::optional<Value> value = parse_json(text, "test.json", problems);
  for (const std::string& setting : settings) set_value(*value, setting, problems);
  read_scenario(*value, problems);
  return problems;
}

TEST_CASE("clients send exactly the scripted operations, at the scripted times") {
  const std::vector<ClientOperation> begun = watch(scenario_of(scripted)).begun;
  REQUIRE(begun.size() == 4);
  CHECK(begun[0].invoked == Time{} + 1_s);
  CHECK(begun[0].operation == Operation::write);
  CHECK(begun[0].value == 5);
  CHECK(begun[0].key == 0);
  CHECK(begun[1].operation == Operation::read);
  CHECK(begun[1].key == 3);
  CHECK(begun[2].client == NodeId{5});
  CHECK(begun[2].invoked == Time{} + 1200_ms);
  CHECK(begun[3].operation == Operation::cas);
  CHECK(begun[3].expected == 7);
}

TEST_CASE("each state machine gets its own operations and its own history model") {
  const auto story = [](std::string_view machine, std::string_view operations) {
    return scenario_of(scripted, {"nodes.server.config.machine=" + std::string(machine),
                                  "workload.script=" + std::string(operations),
                                  R"(check=[{"linearizable": ")" + std::string(machine) + "\"}]"});
  };
  const auto results = [&](std::string_view machine, std::string_view operations) {
    const Scenario scenario = story(machine, operations);
    Lines lines;
    CHECK(run(scenario, {.recorder = &lines}).verdict == Verdict::held);
    return lines.results;
  };
  CHECK(results("counter", R"([{"at": "1s", "add": 5}, {"at": "1.2s", "add": 2},
                               {"at": "1.4s", "read": 0}])") == std::vector<std::int64_t>{5, 7, 7});
  CHECK(results("queue", R"([{"at": "1s", "enqueue": 5}, {"at": "1.2s", "dequeue": 0},
                             {"at": "1.4s", "dequeue": 0}])") ==
        std::vector<std::int64_t>{0, 5, 0});
  CHECK(results("lock", R"([{"at": "1s", "acquire": 3}, {"at": "1.2s", "client": 2, "acquire": 3},
                            {"at": "1.4s", "release": 3},
                            {"at": "1.6s", "client": 2, "acquire": 3}])") ==
        std::vector<std::int64_t>{1, 0, 1, 2});
  CHECK(results("kv", R"([{"at": "1s", "write": 5}, {"at": "1.2s", "delete": 0},
                          {"at": "1.4s", "read": 0}, {"at": "1.6s", "delete": 0}])") ==
        std::vector<std::int64_t>{0, 1, 0, 0});
}

TEST_CASE("the error for an unsupported operation names a machine or model that supports it") {
  const std::string asked = R"(workload.script=[{"at": "1s", "enqueue": 5}])";
  const Problems served = problems_of(scripted, {asked});
  CHECK(codes_of(served) == "unsupported");
  CHECK(has_tokens(served.sorted().at(0).sentence,
                   {"workload.script", "\"enqueue\"", "raft", "\"read\"", "\"write\"", "\"cas\"",
                    "\"administer\"", R"("machine": "queue")"}));
  const Problems judged = problems_of(scripted, {asked, "nodes.server.config.machine=queue",
                                                 R"(check=[{"linearizable": "register"}])"});
  CHECK(codes_of(judged) == "conflict");
  CHECK(has_tokens(judged.sorted().at(0).sentence, {"linearizable", "\"register\"", "\"enqueue\"",
                                                    "workload.script", "\"queue\""}));
}

TEST_CASE("a client skips the operations scheduled while it is down") {
  const Scenario scenario =
      scenario_of(scripted, {R"(faults=[{"at": "1.1s", "crash": "c2", "for": "300ms"}])"});
  CHECK(watch(scenario).begun.size() == 3);
}

TEST_CASE("a random workload can be replayed as a script") {
  const Scenario random = scenario_of(small_raft);
  Scenario same = random;
  same.workload->script = record_operations(random);
  const std::vector<ClientOperation> before = watch(random).begun;
  const std::vector<ClientOperation> after = watch(same).begun;
  REQUIRE(before.size() == after.size());
  REQUIRE(before.size() > 50);
  for (std::size_t i = 0; i < before.size(); ++i) {
    CHECK(before[i].invoked == after[i].invoked);
    CHECK(before[i].client == after[i].client);
    CHECK(before[i].value == after[i].value);
  }
}

TEST_CASE("scripted messages reproduce a run on a random network") {
  const Scenario lucky =
      scenario_of(small_raft, {"network.loss=10%", "network.duplicate=10%", "workload.start=0s"});
  Scenario pinned = lucky;
  pinned.network.messages = record_message_fates(lucky, MessageDelays::record);
  pinned.network.loss = {};
  pinned.network.duplicate = {};
  pinned.network.latency = Distribution::constant(3_ms);
  CHECK(run(lucky).counters.all_dropped() > 20);
  CHECK(run(pinned).fingerprint == run(lucky).fingerprint);
  pinned.network.messages.erase(pinned.network.messages.begin());
  CHECK(run(pinned).fingerprint != run(lucky).fingerprint);
}

TEST_CASE("the third RequestVote is lost, and only that") {
  const Scenario scenario = scenario_of(
      scripted,
      {R"(network.messages=[{"from": "c1", "to": "n1", "message": "Request", "lost": true}])"});
  std::vector<std::string> lost;
  for (const std::string& line : watch(scenario).all) {
    if (line.starts_with("dropped")) lost.push_back(line);
  }
  REQUIRE(lost.size() == 1);
  CHECK(lost[0] == "dropped Request n4 n1 1.000 s");
}

TEST_CASE("errors in scripts and messages are reported") {
  ErrorTable table;
  const auto errors = [&](const std::string& setting) {
    const Problems problems = problems_of(scripted, {setting});
    table.add(setting, short_text(problems));
    return codes_of(problems);
  };
  CHECK(errors("workload.clients=1") == "unknown_name");
  CHECK(errors("duration=1100ms") == "conflict, conflict");
  CHECK(errors(R"(workload.script=[{"at": "1s", "work": 1}])") == "unsupported");
  CHECK(errors(R"(workload.script=[{"at": "1s", "raed": 1}])") == "unknown_key [read]");
  CHECK(errors(R"(workload.script=[{"at": "1s", "read": 1, "write": 1}])") == "conflict");
  const auto message = [&](const std::string& rest) {
    return errors(R"(network.messages=[{"from": 1, "message": "X")" + rest + "}]");
  };
  CHECK(message(R"(, "to": 9, "lost": true)") == "unknown_name");
  CHECK(message(R"(, "to": "server", "lost": true)") == "wrong_value");
  CHECK(message(R"(, "to": 2)") == "invalid_config");
  CHECK(message(R"(, "to": 2, "lost": true, "copy": "1ms")") == "invalid_config");
  check_golden("scenario/script_errors", table.text());
}

}  // namespace
