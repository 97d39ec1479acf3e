#include "sim/stored/scenario_parts.h"

#include <algorithm>

#include "sim/scenario/cross_validation.h"
#include "sim/stored/edit.h"

namespace ballast::stored {
namespace {

std::vector<Value*> groups_that_run(Value& scenario,
                                    std::initializer_list<std::string_view> algorithms) {
  std::vector<Value*> groups = all_at(scenario, "nodes.*");
  std::erase_if(groups, [&](const Value* group) {
    return std::ranges::count(algorithms, text_at(*group, "algorithm")) == 0;
  });
  return groups;
}

}  // namespace

std::uint32_t count_of_group(const Value& group) {
  return std::min(read_at(group, "count", 1U), max_nodes);
}

std::uint32_t server_count(Value& scenario) {
  std::uint32_t count = 0;
  for (const Value* group : all_at(scenario, "nodes.*"))
    count = std::min(count + count_of_group(*group), max_nodes);
  return count;
}

std::vector<Value*> configs_of(Value& scenario,
                               std::initializer_list<std::string_view> algorithms) {
  std::vector<Value*> configs;
  for (Value* group : groups_that_run(scenario, algorithms)) {
    put_if_absent(*group, "config", json("{}"));
    configs.push_back(group->find("config"));
  }
  return configs;
}

std::vector<Value*> configs_and_variants_of(Value& scenario,
                                            std::initializer_list<std::string_view> algorithms) {
  std::vector<Value*> configs = configs_of(scenario, algorithms);
  for (Value* group : groups_that_run(scenario, algorithms)) {
    for (Value* config : all_at(*group, "variants.*.config")) configs.push_back(config);
  }
  return configs;
}

std::string& name_of_alternative(Value& alternative) {
  return alternative.children.empty() ? alternative.text : alternative.children.front().key;
}

Value options_of_alternative(const Value& alternative, std::string_view first_option) {
  Value options = json("{}");
  if (alternative.children.empty()) return options;
  const Value& body = alternative.children.front();
  if (body.is(Value::Kind::object)) return body;
  put(options, first_option, body);
  return options;
}

}  // namespace ballast::stored
