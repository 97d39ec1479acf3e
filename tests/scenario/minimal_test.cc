// The minimal form of a scenario reads back as the same scenario.
#include "sim/scenario/minimal.h"

#include <array>
#include <filesystem>
#include <map>
#include <set>
#include <variant>

#include "sim/nemesis/random_faults.h"
#include "sim/protocol/register.h"
#include "sim/sweep/shrink/recorded_items.h"
#include "tests/support/needs.h"
#include "tests/support/recorded.h"
#include "tests/support/run.h"
#include "tests/support/shrinking.h"

namespace ballast::minimal_test {

// Breaks a rule when it starts. Its option `size` is required.
class Sized : public Algorithm {
 public:
  struct Config : AlgorithmConfig {
    std::uint32_t size = 0;
    bool spare = false;
    static constexpr std::string_view name = "sized";
    static constexpr auto fields =
        Fields{field("size", &Config::size).needed(), field("spare", &Config::spare)};
  };
  static constexpr std::string_view name = "sized";
  static constexpr std::string_view summary = "Has a required option, for a test.";
  static constexpr std::array operations = {Operation::work};
  enum Unhandled { on_connection_error };

  explicit Sized(const Config& config) : size_(config.size) {}
  void on_start(Step<Sized>&) { ensure(size_ < 7, "the size is below seven"); }
  void on_request(const Request&, Step<Sized>&) {}

 private:
  std::uint32_t size_;
};

namespace {

const Register<Sized> sized;

constexpr std::string_view three_nodes =
    R"({"name": "three", "nodes": {"server": {"count": 3, "algorithm": "raft"}}})";

// Returns the minimal form.
std::string check_round_trip(const Scenario& scenario) {
  const std::string text = minimal_json(scenario, {"A remark.", "Another."});
  CHECK_MESSAGE(resolved_json(scenario_of(text)) == resolved_json(scenario), text);
  return text;
}

std::vector<std::string> shipped_files() {
  std::set<std::string> files;
  for (const auto& folder : std::filesystem::directory_iterator("scenarios")) {
    // The programs of scenarios/external may not be installed.
    if (!folder.is_directory() || folder.path().filename() == "external") continue;
    for (const auto& entry : std::filesystem::directory_iterator(folder)) {
      if (entry.path().extension() == ".json")
        files.insert(entry.path().lexically_relative("scenarios").string());
    }
  }
  return {files.begin(), files.end()};
}

TEST_CASE("minimal form: every shipped scenario reads back" * needs({"paxos"})) {
  for (const std::string& file : shipped_files()) {
    CAPTURE(file);
    const Scenario scenario = shipped(file);
    CHECK(check_round_trip(scenario).size() < resolved_json(scenario).size());
  }
}

// Appends the members of all objects in the tree.
void list_members(Value& v, std::vector<Value*>& members) {
  for (Value& child : v.children) {
    if (v.is(Value::Kind::object)) members.push_back(&child);
    list_members(child, members);
  }
}

// A variation gives one key the value that it has in another scenario, where it is often the
// default. So it meets the defaults that depend on other keys from both sides.
TEST_CASE("minimal form: random variations of the shipped scenarios read back" * needs({"paxos"})) {
  std::vector<Value> trees;
  std::map<std::string, std::set<std::string>> values_by_key;
  for (const std::string& file : shipped_files()) {
    std::vector<Value*> members;
    list_members(trees.emplace_back(tree_of(resolved_json(shipped(file)))), members);
    for (const Value* each : members) values_by_key[each->key].insert(to_json(*each));
  }
  Stream random(1, Purpose{}, 0);
  constexpr int rounds = 60;
  int changed_count = 0;
  for (int round = 0; round < rounds; ++round) {
    Value tree = trees[random.below(trees.size())];
    const std::string original = to_json(tree);
    std::optional<Scenario> varied;
    for (int attempt = 0; attempt < 8; ++attempt) {
      Value candidate = tree;
      std::vector<Value*> members;
      list_members(candidate, members);
      std::erase_if(members,
                    [&](const Value* each) { return values_by_key[each->key].size() < 2; });
      Value& member = *members[random.below(members.size())];
      const std::set<std::string>& values = values_by_key[member.key];
      Value other =
          tree_of(*std::next(values.begin(), static_cast<int>(random.below(values.size()))));
      other.key = member.key;
      member = std::move(other);
      Problems problems;
      if (std::optional<Scenario> valid = read_scenario(candidate, problems)) {
        varied = std::move(valid);
        tree = std::move(candidate);
      }
    }
    if (to_json(tree) == original) continue;
    ++changed_count;
    check_round_trip(*varied);
  }
  CHECK(changed_count > rounds / 2);
}

TEST_CASE("minimal form: a value stays if it is the plain default, but not the derived one") {
  const std::string etcd = R"(nodes.server.config={"like": "etcd 3.4"})";
  const std::string script = R"("script": [{"at": "1s", "read": 0}])";
  const std::vector<std::vector<std::string>> cases{
      {etcd, R"(workload={"retry_after": "250ms"})"},
      {etcd, "workload={}"},
      {etcd, R"(network.transport=datagram)"},
      {R"(workload={"arrivals": {"replay": [{"at": "0s"}, {"at": "30s"}]}})", "duration=10s"},
      {"workload={" + script + R"(, "stop": "2s", "operations": {"read": 7}})"},
      {R"(cpu={"cores": 4})", R"(nodes.server.cpu={"cores": 1})", "nodes.server.disk={}"},
      {R"(clock={"drift_ppm": 5})", "nodes.server.clock={}"},
      {R"(nodes.server.config={"pre_vote": true})",
       R"(nodes.server.variants=[{"nodes": 1, "config": {"pre_vote": false}}])"},
      {"workload={}", "expect={}", "statistics={}"}};
  for (const std::vector<std::string>& settings : cases)
    check_round_trip(scenario_of(three_nodes, settings));
}

TEST_CASE("minimal form: defaults are left out at any depth, derived ones too") {
  const Scenario scenario = scenario_of(
      three_nodes,
      {R"(workload={"arrivals": {"poisson": "5/s"}, "operations": {"read": 1, "write": 1},
                                 "final_reads": {"at": "1s"}, "target": "server"})",
       R"(check=["linearizable", {"liveness": {"timeout_multiple": 9}}, "stable_leader"])"});
  CHECK(to_json(tree_of(minimal_json(scenario))) == to_json(tree_of(R"({
      "name": "three", "seed": 1, "duration": "10s",
      "nodes": {"server": {"count": 3, "algorithm": "raft"}},
      "workload": {"arrivals": {"poisson": "5/s"}, "final_reads": {"at": "1s"}},
      "check": [{"liveness": {"timeout_multiple": 9}}, "stable_leader"]})")));
}

// A search that runs out of time returns such a scenario.
TEST_CASE("minimal form: the explicit schedule of a run with random faults reads back") {
  const Scenario fault_free = scenario_of(
      three_nodes, {"duration=1s", "network.loss=5%", "network.duplicate=5%",
                    R"(workload={"clients": 2, "keys": 2, "arrivals": {"poisson": "40/s"}})"});
  for (const NamedProfile& each : built_in_profiles()) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
      Scenario drawn = with_random_faults(fault_free, *find_profile(each.name), seed);
      check_round_trip(drawn);
      drawn.check.liveness.reset();  // these checks add operations after the end
      Scenario happened = as_it_happened(drawn, run(drawn));
      happened.network.messages =
          record_message_fates(drawn, seed == 1 ? MessageDelays::record : MessageDelays::omit);
      happened.workload->script = record_operations(drawn);
      // The clients may go on after the duration, but a script must lie within it.
      std::erase_if(*happened.workload->script, [&](const ScriptedOperation& op) {
        return op.at > Time{} + happened.duration;
      });
      happened.workload->arrivals = Workload{}.arrivals;
      happened.workload->operations = {};
      happened.workload->start = {};
      check_round_trip(scenario_of(resolved_json(happened)));
    }
  }
}

TEST_CASE("faults get the names of zones and groups back where the format allows them") {
  const Scenario plain = scenario_of(R"({
    "name": "places", "duration": "1s", "workload": { "clients": 1 },
    "nodes": { "a": { "count": 3, "algorithm": "raft" }, "b": { "algorithm": "raft" } },
    "network": { "zones": [ { "name": "east", "nodes": [1, 2] } ] },
    "faults": [ { "at": "0s", "partition": [[1, 2, "c1"], [3, 4]] },
                { "at": "0s", "bridge": 4 } ] })");
  Scenario named = plain;
  name_groups(named);
  const std::string text = check_round_trip(named);
  CHECK(text.contains(R"("partition": [["east", "c1"], [3, "b"]])"));
  CHECK(text.contains(R"("bridge": 4)"));
  CHECK(run(named).fingerprint == run(plain).fingerprint);
}

TEST_CASE("minimal form: the options of checks read back") {
  check_round_trip(scenario_of(
      three_nodes,
      {"workload={}",
       R"(check=[{"liveness": {"heal": "scheduled", "within": "3s"}}, "linearizable"])"}));
}

TEST_CASE("minimal form: an operation keeps a required member whose value is zero") {
  const auto form = [](scripted::Action action) { return brief({Time{}, 1, action}); };
  CHECK(form(scripted::Cas{23, 0, 0}) ==
        R"({ "at": "0s", "cas": { "value": 23, "expected": 0 } })");
  CHECK(form(scripted::Cas{0, 0, 0}) == R"({ "at": "0s", "cas": { "value": 0, "expected": 0 } })");
  CHECK(form(scripted::Write{0, 1}) == R"({ "at": "0s", "write": { "value": 0, "key": 1 } })");
  CHECK(form(scripted::Write{0, 0}) == R"({ "at": "0s", "write": 0 })");
}

TEST_CASE("minimal form: a fault keeps a required member whose value is zero") {
  check_round_trip(scenario_of(three_nodes, {R"(faults=[
      {"at": "1s", "clock_jump": {"nodes": 1, "by": "0s"}},
      {"at": "1s", "clock_drift": {"nodes": 1, "ppm": 0}}])"}));
}

TEST_CASE("minimal form: a group and its variants keep their required options") {
  check_round_trip(scenario_of(three_nodes, {R"(nodes.server={"count": 2, "algorithm": "sized",
      "config": {"size": 0, "spare": true}})"}));
  check_round_trip(scenario_of(three_nodes, {R"(nodes.server={"count": 2, "algorithm": "sized",
      "config": {"size": 1}, "variants": [{"nodes": 2, "config": {"size": 1, "spare": true}}]})"}));
}

TEST_CASE("shrinking resets an option although another option is required") {
  const Scenario scenario =
      scenario_of(three_nodes,
                  {R"(nodes.server={"algorithm": "sized", "config": {"size": 7, "spare": true}})"});
  const Scenario written =
      scenario_of(three_nodes, {R"(nodes.server={"algorithm": "sized", "config": {"size": 7}})"});
  const ShrinkResult shrunk = shrink_fully(scenario, {.explain = false, .user_scenario = &written});
  CHECK(minimal_json(shrunk.scenario).find(R"("config": { "size": 7 })") != std::string::npos);
}

TEST_CASE("shrinking removes statistics, alone or with the workload") {
  const Scenario without_clients =
      scenario_of(three_nodes, {R"(nodes.server={"algorithm": "sized", "config": {"size": 7}})",
                                "workload={}", "statistics={}"});
  const Scenario with_clients = shipped("bugs/raft_read_without_quorum.json", {"statistics={}"});
  for (const Scenario& scenario : {without_clients, with_clients}) {
    const ShrinkResult shrunk = shrink_fully(scenario, {.explain = false});
    CHECK(shrunk.scenario.workload.has_value() == (scenario.name == with_clients.name));
    CHECK_FALSE(shrunk.scenario.statistics);
  }
}

}  // namespace
}  // namespace ballast::minimal_test
