#include "sim/scenario/mentions.h"

namespace ballast {

Mentions::Mentions(const Scenario& scenario) {
  for (const NodeGroup& group : scenario.groups) {
    std::string options;
    JsonWriter w(options);
    group.algorithm->config.write(w.begin_array(), group.config);
    for (const NodeVariant& variant : group.variants)
      group.algorithm->config.write(w, variant.config);
    for (const std::string& member : group.members) w.value(member);
    w.end_array();
    for (std::size_t at = options.find('"'); at != std::string::npos;) {
      std::size_t end = at + 1;
      while (options.at(end) != '"') end += options[end] == '\\' ? 2u : 1u;
      const std::string text = options.substr(at, end + 1 - at);
      if (text != to_json(group.name)) texts_.insert(text);
      at = options.find('"', end + 1);
    }
    if (!group.abilities.has(Ability::declared_types)) ++programs_;
  }
}

bool Mentions::is_named_by_another(const NodeGroup& group) const {
  const std::size_t own = group.abilities.has(Ability::declared_types) ? 0 : 1;
  return programs_ > own || texts_.contains(to_json(group.name));
}

}  // namespace ballast
