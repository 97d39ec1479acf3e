// Resolves the targets of a fault when it fires.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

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

// Resolves the parts of one selector in order. A role takes nodes that no earlier part has taken.
//
// A mass crash of the default profile lists "follower" thousands of times. So the holders of a role
// are listed once, and each node leaves the lists when it is taken.
class SelectorResolver {
 public:
  SelectorResolver(const SelectorContext& context, bool roles_pick_down_nodes, Stream& random)
      : context_(context),
        members_(context.groups.front().nodes),
        roles_pick_down_nodes_(roles_pick_down_nodes),
        random_(random) {}

  // Returns false if too few nodes have the part's role.
  bool add(const Selector::Part& part) {
    if (part.node) {
      take(part.node);
    } else if (!part.group.empty()) {
      for (const Group& group : context_.groups) {
        if (group.name == part.group) take_all(group.nodes);
      }
    } else if (part.role == Role::all) {
      take_all(members_);
    } else {
      return take_holders(part.role, context_.roles.scope_of(part, context_.groups));
    }
    return true;
  }

  // The nodes that the parts have taken, in ascending order.
  Selector result() const { return Selector::of(std::vector(taken_.begin(), taken_.end())); }

 private:
  // Two roles rank the nodes, and belong to those with the least rank. For all other roles, every
  // holder has the rank 0.
  using RankedNode = std::pair<std::int64_t, NodeId>;

  RankedNode ranked(Role role, NodeId node) const {
    if (role == Role::shortest_log)
      return {static_cast<std::int64_t>(context_.roles.log_length(node)), node};
    if (role == Role::last_booted) return {-context_.roles.booted_at(node).ns, node};
    return {0, node};
  }

  // Lists the nodes that are up (for a restart: down), are not taken yet, and have the role or a
  // rank in it. The list is sorted.
  std::vector<RankedNode> list_candidates(Role role, const std::vector<NodeId>& scope) const {
    std::vector<NodeId> rivals;
    if (role == Role::leader || role == Role::follower) {
      if (const NodeId leader = context_.roles.leader(scope)) rivals = {leader};
    }
    const bool may_be_any_node = role == Role::balancer || role == Role::lock_holder;
    std::vector<RankedNode> candidates;
    for (const NodeId node :
         may_be_any_node ? NodeSet::first(context_.world.node_count()).nodes() : scope) {
      if (taken_.contains(node) || context_.world.is_up(node) == roles_pick_down_nodes_) continue;
      if (role == Role::unflushed ? context_.world.is_writing(node)
                                  : context_.roles.has_role(role, node, rivals))
        candidates.push_back(ranked(role, node));
    }
    std::sort(candidates.begin(), candidates.end());
    return candidates;
  }

  // Chooses at random if more nodes have the role than it needs.
  bool take_holders(Role role, const std::vector<NodeId>& scope) {
    const auto [place, is_new] = candidates_.try_emplace({role, scope.front()});
    if (is_new) place->second = list_candidates(role, scope);
    const std::vector<RankedNode>& candidates = place->second;
    const auto is_holder = [&](const RankedNode& each) {
      return each.first == candidates[0].first;
    };
    const auto holders = static_cast<std::size_t>(
        std::partition_point(candidates.begin(), candidates.end(), is_holder) - candidates.begin());
    std::size_t count = 1;
    if (role == Role::minority) count = (members_.size() - 1) / 2;
    if (role == Role::majority) count = members_.size() / 2 + 1;
    if (role == Role::random) count = 1 + random_.below(std::max<std::size_t>(holders, 1));
    if (holders < count || count == 0) return false;
    if (count == 1) {
      take(candidates[holders == 1 ? 0 : random_.below(holders)].second);
      return true;
    }
    std::vector<NodeId> nodes;
    for (std::size_t i = 0; i < holders; ++i) nodes.push_back(candidates[i].second);
    keep_random(nodes, count, random_);
    take_all(nodes);
    return true;
  }

  void take(NodeId node) {
    taken_.insert(node);
    for (auto& [key, candidates] : candidates_) {
      const auto place = std::ranges::lower_bound(candidates, ranked(key.first, node));
      if (place != candidates.end() && place->second == node) candidates.erase(place);
    }
  }

  // Listing the candidates again is cheaper than removing many nodes one by one.
  void take_all(const std::vector<NodeId>& nodes) {
    taken_.insert(nodes.begin(), nodes.end());
    candidates_.clear();
  }

  const SelectorContext& context_;
  const std::vector<NodeId>& members_;
  const bool roles_pick_down_nodes_;
  Stream& random_;
  std::set<NodeId> taken_;
  // The key is a role, and the first node of the group in which it selects.
  std::map<std::pair<Role, NodeId>, std::vector<RankedNode>> candidates_;
};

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
    SelectorResolver resolver(context, roles_pick_down_nodes, trial_random);
    for (const Selector::Part& part : selector.parts)
      has_targets = has_targets && resolver.add(part);
    selector = resolver.result();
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
