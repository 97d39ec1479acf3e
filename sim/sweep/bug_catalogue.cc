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
  if (scenarios != nullptr) {
    scenarios_.insert(scenarios_.end(), scenarios->children.begin(), scenarios->children.end());
  }
  mutants_.insert(mutants_.end(), mutants.begin(), mutants.end());
  return true;
}

const MutantInfo* BugCatalogue::find(std::string_view id) const {
  const auto at = std::find_if(mutants_.begin(), mutants_.end(),
                               [&](const MutantInfo& mutant) { return mutant.id == id; });
  return at == mutants_.end() ? nullptr : &*at;
}

const Value* BugCatalogue::scenario_of(const MutantInfo& mutant, Problems& problems) const {
  const std::string name = mutant.scenario_name();
  const auto at = std::find_if(scenarios_.begin(), scenarios_.end(),
                               [&](const Value& scenario) { return scenario.key == name; });
  if (at != scenarios_.end()) return &*at;
  Reader r(problems, "bugs");
  r.error(ErrorCode::unknown_name, {},
          "\"" + mutant.id + "\" is planted in \"" + name + "\", which is not a scenario");
  return nullptr;
}

std::optional<Scenario> BugCatalogue::with_mutant(const MutantInfo& mutant,
                                                  Problems& problems) const {
  const Value* found = scenario_of(mutant, problems);
  if (found == nullptr) return std::nullopt;
  Value scenario = *found;
  const bool is_bug_option = mutant.option == "bug";
  const std::string algorithm = mutant.id.substr(0, mutant.id.find('.'));
  Value& option = find_or_add_member(config_of(scenario, algorithm), mutant.option,
                                     is_bug_option ? Value::Kind::string : Value::Kind::boolean);
  if (is_bug_option) {
    option.text = mutant.bug_name();
  } else {
    option.truth = true;
  }
  return read_scenario(scenario, problems);
}

std::optional<Scenario> BugCatalogue::without_mutant(const MutantInfo& mutant,
                                                     Problems& problems) const {
  const Value* found = scenario_of(mutant, problems);
  return found == nullptr ? std::nullopt : read_scenario(*found, problems);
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
