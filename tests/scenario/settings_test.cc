// An assignment names a setting by its full path or by the end of that path.
#include "sim/scenario/settings.h"

#include <filesystem>

#include "tests/support/errors.h"
#include "tests/support/recorded.h"

namespace ballast::settings_test {
namespace {

struct Edited {
  std::string path;      // of the last assignment
  std::string resolved;  // empty if there are errors
  std::string errors;
  std::string codes;
};

Edited edit(std::string_view file, const std::vector<std::string>& assignments) {
  ScenarioEditor editor(tree_of(file), "test.json", "");
  Problems problems;
  Edited edited;
  for (const std::string& each : assignments) {
    edited.path = editor.set(each, "--set", problems).value_or("");
  }
  const std::optional<Scenario> scenario = editor.scenario(problems);
  edited.errors = problems.to_text();
  edited.codes = codes_of(problems);
  if (problems.empty()) edited.resolved = resolved_json(*scenario);
  return edited;
}

constexpr std::string_view cluster = R"({
  "name": "cluster",
  "nodes": {"server": {"count": 3, "algorithm": "raft",
                       "variants": [{"nodes": 2, "config": {"pre_vote": true}}]}},
  "network": {"links": [{"from": 1, "to": 2, "fifo": true}]},
  "workload": {"arrivals": {"poisson": "50/s"}, "keys": 9, "popularity": "zipf"},
  "faults": [{"at": "1s", "slow_node": 3, "for": "1s"}],
  "check": [{"liveness": {"heal": "scheduled", "within": "3s"}}]})";

// The reference is an assignment that needs neither a short name nor a lengthened body.
void check_same(const std::string& assignment, const std::string& path, const std::string& plain) {
  const Edited edited = edit(cluster, {assignment});
  CHECK_MESSAGE(edited.path == path, edited.errors);
  CHECK(edited.resolved == resolved_json(scenario_of(cluster, {plain})));
  CHECK(edited.resolved != resolved_json(scenario_of(cluster)));
}

TEST_CASE("settings: a short name stands for the only path that ends in it") {
  check_same("loss=2%", "network.loss", "network.loss=2%");
  check_same("server.count=5", "nodes.server.count", "nodes.server.count=5");
  check_same("election_timeout=1s", "nodes.server.config.election_timeout",
             "nodes.server.config.election_timeout=1s");
  check_same("within=4s", "check.0.liveness.within", "check.0.liveness.within=4s");
  check_same("for=2s", "faults.0.for", "faults.0.for=2s");
}

TEST_CASE("settings: a path leads into a shortened body") {
  check_same("rate=70/s", "workload.arrivals.poisson.rate", "workload.arrivals.poisson=70/s");
  check_same("workload.arrivals.poisson.rate=70/s", "workload.arrivals.poisson.rate",
             "workload.arrivals.poisson=70/s");
  check_same("service=7ms", "faults.0.slow_node.service",
             R"(faults.0.slow_node={"nodes": 3, "service": "7ms"})");
  check_same("exponent=2", "workload.popularity.zipf.exponent",
             R"(workload.popularity={"zipf": {"exponent": 2}})");
}

TEST_CASE("settings: a short name sees the earlier assignments") {
  CHECK(edit(cluster, {R"(arrivals="closed")", "sessions=4"}).resolved ==
        resolved_json(scenario_of(cluster, {R"(workload.arrivals={"closed": 4})"})));
}

TEST_CASE("settings: a short name works while the scenario is invalid") {
  // Node 3 is slow, so two nodes are too few until the fault is removed.
  CHECK(edit(cluster, {"count=2", "loss=1%", "faults=[]"}).errors == "");
  CHECK(edit(R"({"name": "x", "nodes": {"a": {"count": 0, "algorithm": "raft"}}})", {"count=1"})
            .errors == "");
}

TEST_CASE("settings: a later assignment never undoes an earlier one in silence") {
  CHECK(edit(cluster, {"arrivals=periodik", "rate=5/s"}).errors != "");
  CHECK(edit(cluster, {"count=0", "arrivals=closed", "rate=5/s", "count=3"}).errors != "");
  CHECK(edit(cluster, {"count=0", "rate=5/s", "count=3"}).resolved ==
        edit(cluster, {"rate=5/s"}).resolved);
}

TEST_CASE("settings: an error in the file is not blamed on a short name") {
  const Edited edited =
      edit(R"({"name": "x", "sede": 1, "nodes": {"a": {"algorithm": "raft"}}})", {"loss=1%"});
  // Only "sede" is called unknown.
  CHECK(edited.codes == "ambiguous, unknown_key [seed]");
}

TEST_CASE("settings: an unknown or ambiguous name is an error") {
  const auto check_refused = [](const std::string& assignment, const std::string& code,
                                std::initializer_list<std::string_view> tokens) {
    const Edited edited = edit(cluster, {assignment});
    INFO(edited.errors);
    CHECK(edited.codes == code);
    CHECK(has_tokens(edited.errors, tokens));
  };
  check_refused("los=1%", "unknown_key [loss]", {"--set los:"});
  check_refused("netwrk.loss=1%", "unknown_key [network.loss]", {"--set netwrk.loss:"});
  check_refused("oss=1%", "unknown_key [loss]", {"--set oss:"});
  check_refused("fifo=true", "ambiguous", {"network.fifo", "network.links.0.fifo"});
  check_refused("loss", "syntax", {"--set loss:"});
  check_refused("workload.arrivals.poisson.rat=1/s", "unknown_key", {"\"rat\""});
}

TEST_CASE("settings: no key of a scenario is taken for a short name") {
  for (const FieldInfo& field : scenario_info().fields) {
    CHECK(edit(R"({"name": "x"})", {field.name + "=1"}).path == field.name);
  }
  CHECK(edit(cluster, {"$comment=note"}).errors == "");
}

// Appends "path=value" for every value below `v` that is not an object, except in lists.
void list_assignments(const Value& v, const std::string& path, std::vector<std::string>& all) {
  if (path == "faults") {
    for (std::size_t i = 0; i < v.children.size(); ++i) {
      list_assignments(v.children[i], "faults." + std::to_string(i), all);
    }
  } else if (v.is(Value::Kind::object)) {
    for (const Value& member : v.children) {
      list_assignments(member, (path.empty() ? "" : path + ".") + member.key, all);
    }
  } else {
    all.push_back(path + "=" + to_json(v));
  }
}

TEST_CASE("settings: assigning a setting its own value changes no shipped scenario" *
          doctest::test_suite("long")) {
  for (const auto& entry : std::filesystem::recursive_directory_iterator("scenarios")) {
    const std::filesystem::path& file = entry.path();
    const std::string folder = file.parent_path().filename().string();
    // The programs of scenarios/external may not be installed.
    if (file.extension() != ".json" || folder == "scenarios" || folder == "external") continue;
    const std::string text = read_file(file.string()).text;
    const std::string resolved = resolved_json(scenario_of(text));
    std::vector<std::string> assignments;
    list_assignments(tree_of(resolved), "", assignments);
    for (const std::string& assignment : assignments) {
      // As in a file, one weight replaces the whole default mix.
      if (assignment.starts_with("workload.operations.")) continue;
      const Edited edited = edit(text, {assignment});
      CHECK_MESSAGE((edited.resolved == resolved), file, " ", assignment, "\n", edited.errors);
    }
  }
}

}  // namespace
}  // namespace ballast::settings_test
