// Resolves the targets of a fault when it fires.
#include <algorithm>
#include <utility>

#include "sim/base/sort.h"
#include "sim/fault/act.h"

namespace ballast {

std::vector<NodeId> nodes_of(const Selector& selector) {
  std::vector<NodeId> nodes;
  for (const Selector::Part& part : selector.parts) nodes.push_back(part.node);
  return nodes;
}

const std::vector<NodeId>& group_of(NodeId node, const std::vector<Group>& groups) {
  for (const Group& group : groups) {
    if (std::find(group.nodes.begin(), group.nodes.end(), node) != group.nodes.end()) {
      return group.nodes;
    }
  }
  return groups.front().nodes;
}

namespace {

// Keeps a uniformly random sample of `count` nodes.
void keep_random(std::vector<NodeId>& nodes, std::size_t count, Stream& random) {
  if (nodes.size() == count) return;
  for (std::size_t i = 0; i < count; ++i) {
    std::swap(nodes[i], nodes[i + random.below(nodes.size() - i)]);
  }
  nodes.resize(count);
}

// Some roles compare a node with all others. Comparing it with the best of them gives the same
// answer, and spares a comparison for each pair. Returns that node, if there is one.
std::vector<NodeId> strongest_rival(Role role, const std::vector<NodeId>& eligible,
                                    const SelectorContext& context) {
  const RoleTracker& roles = context.roles;
  if (eligible.empty()) return {};
  if (role == Role::shortest_log)
    return {std::ranges::min(eligible, {}, [&](NodeId node) { return roles.log_length(node); })};
  if (role == Role::last_booted)
    return {std::ranges::max(eligible, {}, [&](NodeId node) { return roles.booted_at(node); })};
  if (const NodeId leader = roles.leader(context.groups.front().nodes)) return {leader};
  return {};
}

// Appends the nodes that have the role, and returns false if there are too few. Chooses at random
// if more are eligible than needed.
bool resolve_role(Role role, bool roles_pick_down_nodes, const SelectorContext& context,
                  Stream& random, std::vector<NodeId>& out) {
  const std::vector<NodeId>& members = context.groups.front().nodes;
  if (role == Role::all) {
    out.insert(out.end(), members.begin(), members.end());
    return true;
  }
  std::vector<NodeId> eligible = members;
  if (role == Role::balancer || role == Role::lock_holder) {
    eligible.clear();
    for (std::uint32_t node = 1; node <= context.world.node_count(); ++node) {
      eligible.push_back({node});
    }
  }
  // Eligible nodes are up (for a restart: down) and not selected yet.
  const NodeSet selected = out;
  std::erase_if(eligible, [&](NodeId node) {
    return selected.contains(node) || context.world.is_up(node) == roles_pick_down_nodes;
  });
  const std::vector<NodeId> among = strongest_rival(role, eligible, context);
  std::erase_if(eligible, [&](NodeId node) {
    return role == Role::unflushed ? !context.world.is_writing(node)
                                   : !context.roles.has_role(role, node, among);
  });
  std::size_t count = 1;
  if (role == Role::minority) count = (members.size() - 1) / 2;
  if (role == Role::majority) count = members.size() / 2 + 1;
  if (role == Role::random) count = 1 + random.below(std::max<std::size_t>(eligible.size(), 1));
  if (eligible.size() < count || count == 0) return false;
  keep_random(eligible, count, random);
  out.insert(out.end(), eligible.begin(), eligible.end());
  return true;
}

bool resolve_part(const Selector::Part& part, bool roles_pick_down_nodes,
                  const SelectorContext& context, Stream& random, std::vector<NodeId>& out) {
  if (part.node) {
    out.push_back(part.node);
    return true;
  }
  if (part.group.empty())
    return resolve_role(part.role, roles_pick_down_nodes, context, random, out);
  for (const Group& group : context.groups) {
    if (group.name == part.group) out.insert(out.end(), group.nodes.begin(), group.nodes.end());
  }
  return true;
}

// A node in several groups, such as a leader in {"partition": ["leader", "all"]}, belongs to the
// first of them. False if that leaves fewer than two groups: nothing would be cut.
bool make_disjoint(Partition& partition) {
  NodeSet taken;
  std::vector<Selector> groups;
  for (const Selector& group : partition.groups) {
    const NodeSet kept = NodeSet(nodes_of(group)) - taken;
    taken = taken | kept;
    if (!kept.empty()) groups.push_back(Selector::of(kept.nodes()));
  }
  partition.groups = std::move(groups);
  return partition.groups.size() >= 2;
}

}  // namespace

bool resolve(FaultAction& action, const SelectorContext& context, Stream& random,
             MissingTargets& missing) {
  bool has_targets = true;
  const bool roles_pick_down_nodes = properties_of(action).needs == FaultNeeds::down_nodes;
  // The work is done on copies, so that a failed attempt changes neither the fault nor its stream.
  Stream trial_random = random;
  FaultAction resolved = action;
  for_each_selector(resolved, [&](Selector& selector) {
    std::vector<NodeId> nodes;
    for (const Selector::Part& part : selector.parts) {
      if (has_targets)
        has_targets = resolve_part(part, roles_pick_down_nodes, context, trial_random, nodes);
    }
    sort_ascending(nodes);
    nodes.erase(std::unique(nodes.begin(), nodes.end()), nodes.end());
    selector = Selector::of(std::move(nodes));
  });
  if (auto* partition = resolved.get_if<Partition>(); partition != nullptr && has_targets) {
    has_targets = make_disjoint(*partition);
  }
  if (auto* swizzle = resolved.get_if<Swizzle>()) draw_clog_spans(*swizzle, trial_random);
  if (!has_targets || !resolve_partition_shape(resolved, context, trial_random)) return false;
  if (const auto* fire = resolved.get_if<FireTimer>())
    missing.nodes_without_timer = nodes_of(fire->nodes);
  if (const auto* reset = resolved.get_if<ResetConnection>())
    missing.links_without_connection = links_of(*reset, context.world);
  if (!resolve_random_choices(resolved, context.world, trial_random)) return false;
  action = std::move(resolved);
  random = trial_random;
  return true;
}

}  // namespace ballast
