#include "sim/run/liveness/fault_model.h"

#include <algorithm>
#include <vector>

#include "sim/base/text.h"

namespace ballast {
namespace {

// A program can reach any other program, and a group that looks up its peers any group.
bool may_talk_to(const NodeGroup& group, const NodeGroup& other) {
  return group.has_member(other) || group.connects() || (group.program && other.program);
}

// Returns for each group whether messages may pass between it and the first, over any others.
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

}  // namespace

std::optional<Note> fault_outside_model_of(NodeId node, const RunView& run) {
  if (!run.injector.has_left_fault_model()) return std::nullopt;
  const Scenario& scenario = run.scenario;
  const auto group_of = [&](NodeId each) {
    return each.value <= scenario.server_count() ? run.observer.group_of(each)
                                                 : run.index_of(scenario.workload_target());
  };
  const std::vector<bool> is_concerned = groups_connected_to(group_of(node), scenario.groups);
  for (FaultRecord each : run.injector.history()) {
    if (!each.outside_model) continue;
    // A fault of links without selectors hits them all.
    std::vector<NodeId> hit;
    for_each_selector(each.fault.action, [&](const Selector& selector) {
      std::ranges::copy(nodes_of(selector), std::back_inserter(hit));
    });
    if (!hit.empty() &&
        std::ranges::none_of(hit, [&](NodeId one) { return is_concerned[group_of(one)]; }))
      continue;
    return Note("outside_fault_model",
                formatted("the nodes owe no progress after the fault {} at {}, which their fault "
                          "model does not allow",
                          in_quotes(name_of(each.fault.action)), each.fault.at))
        .with("fault", name_of(each.fault.action));
  }
  return std::nullopt;
}

}  // namespace ballast
