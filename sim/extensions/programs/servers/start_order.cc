#include "sim/extensions/programs/servers/start_order.h"

#include <algorithm>
#include <set>

#include "sim/extensions/programs/servers/spec.h"

namespace ballast::external {
namespace {

// Leaves out the groups that would wait for ever.
std::vector<std::string> groups_in_order(const Scenario& scenario) {
  std::vector<std::string> order;
  const auto has_started = [&](const std::string& name) {
    return std::ranges::contains(order, name);
  };
  for (std::size_t before = 1; std::exchange(before, order.size()) != order.size();) {
    for (const NodeGroup& group : scenario.groups) {
      const ServerSpec* spec = server_in(group.config);
      if (!has_started(group.name) &&
          (spec == nullptr || std::ranges::all_of(spec->after, has_started)))
        order.push_back(group.name);
    }
  }
  return order;
}

}  // namespace

ReadyNodes::ReadyNodes(Pools& pools) : pool_(pools.typed<Set>(pools.index_of<Set>())) {
  if (pool_.bytes() == 0) pool_.put(Set{{NodeId{}}}, 1);
}

bool ReadyNodes::contains(NodeId node) const { return std::ranges::contains(pool_[0].nodes, node); }

void ReadyNodes::add(NodeId node) {
  if (contains(node)) return;
  Set larger = pool_[0];
  larger.nodes.push_back(node);
  pool_.release(0);
  const std::uint32_t slot = pool_.put(std::move(larger), 1);
  SIM_ASSERT(slot == 0, "a pool uses its only slot again");
}

std::vector<NodeId> in_order_of_starts(const Scenario& scenario) {
  const std::vector<Group> groups = scenario.node_groups();
  std::vector<NodeId> nodes;
  for (const std::string& name : groups_in_order(scenario))
    nodes.append_range(std::ranges::find(groups, name, &Group::name)->nodes);
  return nodes;
}

std::string problem_of_order(const Scenario& scenario, const NodeGroup& group) {
  for (const std::string& name : server_in(group.config)->after) {
    const auto other = std::ranges::find(scenario.groups, name, &NodeGroup::name);
    if (other == scenario.groups.end() || server_in(other->config) == nullptr)
      return formatted(".after has {}, which is no group of real servers", in_quotes(name));
  }
  if (std::ranges::contains(groups_in_order(scenario), group.name)) return {};
  return ".after leads to a group that can never start, such as one in a cycle";
}

}  // namespace ballast::external
