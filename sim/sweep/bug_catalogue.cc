#include "sim/sweep/bug_catalogue.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/read.h"
#include "sim/protocol/catalogues.h"
#include "sim/scenario/json.h"

namespace ballast {
namespace {

Value& find_or_add_member(Value& object, std::string_view key, Value::Kind kind) {
  if (Value* known = object.find(key)) return *known;
  Value added{kind};
  added.key = std::string(key);
  object.children.push_back(std::move(added));
  return object.children.back();
}

// The options of the first group that runs the algorithm, or else of the first group.
Value& config_of(Value& scenario, std::string_view algorithm) {
  Value* nodes = scenario.find("nodes");
  SIM_ASSERT(nodes != nullptr && !nodes->children.empty(), "a scenario of the catalogue has nodes");
  for (Value& group : nodes->children) {
    const Value* group_algorithm = group.find("algorithm");
    if (group_algorithm == nullptr || group_algorithm->text != algorithm) continue;
    return find_or_add_member(group, "config", Value::Kind::object);
  }
  return find_or_add_member(nodes->children.front(), "config", Value::Kind::object);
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
  const bool is_bug_option = mutant.option == "bug";
  const std::string algorithm = mutant.id.substr(0, mutant.id.find('.'));
  Value& option = find_or_add_member(config_of(scenario, algorithm), mutant.option,
                                     is_bug_option ? Value::Kind::string : Value::Kind::boolean);
  if (is_bug_option) {
    option.text = mutant.bug_name();
  } else {
    option.truth = true;
  }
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
