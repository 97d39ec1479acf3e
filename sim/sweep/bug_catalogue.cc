#include "sim/sweep/bug_catalogue.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/read.h"
#include "sim/base/sentence.h"
#include "sim/protocol/catalogues.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

// The name of the first group that runs the algorithm, or else of the first group.
std::string group_running(const Value& scenario, std::string_view algorithm) {
  const Value* nodes = scenario.find("nodes");
  SIM_ASSERT(nodes != nullptr && !nodes->children.empty(), "a scenario of the catalogue has nodes");
  for (const Value& group : nodes->children) {
    const Value* group_algorithm = group.find("algorithm");
    if (group_algorithm != nullptr && group_algorithm->text == algorithm) return group.key;
  }
  return nodes->children.front().key;
}

Scenario scenario_or_throw(const Value& json) {
  Problems problems;
  if (std::optional<Scenario> scenario = read_scenario(json, problems)) return std::move(*scenario);
  throw problems.to_error();
}

}  // namespace

bool BugCatalogue::add(std::string_view text, std::string_view name, Problems& problems) {
  const std::optional<Value> root = parse_json(text, name, problems);
  if (!root) return false;
  Reader r(problems, name);
  ObjectReader object(*root, r);
  const Value* scenarios = object.take("scenarios");
  std::vector<MutantInfo> mutants;
  object.must_have("bugs", mutants);
  if (!object.finish() || !problems.empty()) return false;
  if (scenarios != nullptr) scenarios_.append_range(scenarios->children);
  mutants_.append_range(mutants);
  return true;
}

const MutantInfo* BugCatalogue::find(std::string_view id) const {
  const auto at = std::ranges::find(mutants_, id, &MutantInfo::id);
  return at == mutants_.end() ? nullptr : &*at;
}

const Value& BugCatalogue::scenario_of(const MutantInfo& mutant) const {
  const std::string name = mutant.scenario_name();
  const auto at = std::ranges::find(scenarios_, name, &Value::key);
  if (at != scenarios_.end()) return *at;
  Problems problems;
  Reader r(problems, "bugs");
  r.error(ErrorCode::unknown_name, {},
          "\"" + mutant.id + "\" is planted in \"" + name + "\", which is not a scenario");
  throw problems.to_error();
}

Scenario BugCatalogue::with_mutant(const MutantInfo& mutant) const {
  Value scenario = scenario_of(mutant);
  const std::string group = group_running(scenario, mutant.id.substr(0, mutant.id.find('.')));
  const std::string value = mutant.option == "bug" ? to_json(mutant.bug_name()) : "true";
  Problems ignored;  // Reading the scenario reports a group that is malformed.
  set_value(scenario, formatted("nodes.{}.config.{}={}", group, mutant.option, value), ignored);
  return scenario_or_throw(scenario);
}

Scenario BugCatalogue::without_mutant(const MutantInfo& mutant) const {
  return scenario_or_throw(scenario_of(mutant));
}

BugCatalogue built_in_bugs() {
  BugCatalogue catalogue;
  for (const std::string_view text : bug_catalogues()) {
    Problems problems;
    const bool good = catalogue.add(text, "bugs.json", problems);
    SIM_ASSERT(good, "the corpora that algorithms register can be read");
  }
  return catalogue;
}

}  // namespace ballast
