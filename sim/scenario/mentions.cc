#include "sim/scenario/mentions.h"

#include "sim/scenario/programs.h"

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
      add(by_text_[options.substr(at, end + 1 - at)], group);
      at = options.find('"', end + 1);
    }
    if (!group.abilities.has(Ability::declared_types)) add(programs_, group);
  }
}

bool Mentions::is_named_by_another(const NodeGroup& group) const {
  const auto has_another = [&](const Groups& groups) {
    return groups.size() > 1 || (groups.size() == 1 && groups.front() != &group);
  };
  const auto found = by_text_.find(to_json(group.name));
  return has_another(programs_) || (found != by_text_.end() && has_another(found->second));
}

void Mentions::add(Groups& groups, const NodeGroup& group) {
  if (groups.empty() || (groups.size() == 1 && groups.front() != &group)) groups.push_back(&group);
}

}  // namespace ballast
