#include "sim/scenario/tiers.h"

#include <algorithm>
#include <map>

namespace ballast {
namespace {

bool calls_group(const NodeGroup& caller, const NodeGroup& callee) {
  return std::ranges::count(caller.callees(), callee.name, &Callee::group) > 0;
}

// `known` remembers each group's result, because many paths may lead to it.
std::int64_t size_of_call_tree(const Scenario& scenario, const NodeGroup& asked,
                               std::map<std::string_view, std::int64_t>& known) {
  constexpr std::int64_t max_size = 1'000'000;
  std::int64_t& largest = known[asked.name];
  if (largest > 0) return largest;
  for (const NodeGroup* server : scenario.serving_groups(asked)) {
    std::int64_t size = 1;
    for (const Callee& each : server->callees()) {
      const NodeGroup& callee = *scenario.find_group(each.group);
      size = std::min(size + each.max_calls * size_of_call_tree(scenario, callee, known), max_size);
    }
    largest = std::max(largest, size);
  }
  return largest;
}

// A program can reach any other program, and a group that looks up its peers any group.
bool may_talk_to(const NodeGroup& group, const NodeGroup& other) {
  return group.has_member(other) || group.connects() || (group.program && other.program);
}

}  // namespace

bool has_tiers(const Scenario& scenario) {
  return std::ranges::any_of(scenario.groups,
                             [](const NodeGroup& each) { return !each.callees().empty(); });
}

bool has_optional_calls(const Scenario& scenario) {
  return std::ranges::any_of(scenario.groups, [](const NodeGroup& each) {
    return std::ranges::any_of(each.callees(), &Callee::is_optional);
  });
}

bool is_called(const Scenario& scenario, const NodeGroup& group) {
  return std::ranges::any_of(scenario.groups,
                             [&](const NodeGroup& each) { return calls_group(each, group); });
}

bool has_interchangeable_servers(const Scenario& scenario) {
  const NodeGroup& target = scenario.workload_target();
  return target.forwards() || target.traits().independent_nodes ||
         !target.abilities.has(Ability::declared_types);
}

std::vector<const NodeGroup*> tiers_from(const Scenario& scenario, const NodeGroup& first) {
  std::vector<const NodeGroup*> tiers = scenario.reached_from(first);
  for (std::size_t i = 0; i < tiers.size(); ++i) {
    for (const Callee& each : tiers[i]->callees()) {
      const NodeGroup* callee = scenario.find_group(each.group);
      if (callee == nullptr) continue;
      for (const NodeGroup* reached : scenario.reached_from(*callee)) {
        if (std::ranges::count(tiers, reached) == 0) tiers.push_back(reached);
      }
    }
  }
  return tiers;
}

bool calls_itself(const Scenario& scenario, const NodeGroup& group) {
  return std::ranges::any_of(scenario.groups, [&](const NodeGroup& callee) {
    return calls_group(group, callee) &&
           std::ranges::count(tiers_from(scenario, callee), &group) > 0;
  });
}

std::int64_t max_requests_per_request(const Scenario& scenario) {
  if (!scenario.workload || !has_tiers(scenario)) return 1;
  std::map<std::string_view, std::int64_t> known;
  return size_of_call_tree(scenario, scenario.workload_target(), known);
}

std::vector<bool> groups_connected_to(std::size_t first, const std::vector<NodeGroup>& groups) {
  std::vector<bool> is_connected(groups.size());
  is_connected[first] = true;
  for (std::vector<std::size_t> open{first}; !open.empty();) {
    const NodeGroup& reached = groups[open.back()];
    open.pop_back();
    for (std::size_t g = 0; g < groups.size(); ++g) {
      if (is_connected[g] || !(may_talk_to(reached, groups[g]) || may_talk_to(groups[g], reached)))
        continue;
      is_connected[g] = true;
      open.push_back(g);
    }
  }
  return is_connected;
}

}  // namespace ballast
