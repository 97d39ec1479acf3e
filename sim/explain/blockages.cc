#include "sim/explain/blockages.h"

#include <algorithm>
#include <set>

#include "sim/run/run_view.h"

namespace ballast {
namespace {

// The faults that hold at one time.
class ActiveFaults {
 public:
  ActiveFaults(const FaultTimeline& timeline, Time at) {
    for (const FaultPeriod& each : timeline.periods()) {
      if (each.from > at || each.until <= at) continue;
      if (each.target == FaultTarget::crash || each.target == FaultTarget::pause)
        down_.insert(each.node);
      if (each.name == "cut") cuts_.push_back(each.links);
      if (each.name == cpu_overloaded) overloaded_nodes.insert(each.node);
    }
  }

  // Returns those of `nodes` that are running, and that can talk to `peer` if one is given.
  std::vector<NodeId> working_nodes(std::vector<NodeId> nodes, NodeId peer = {}) const {
    std::erase_if(nodes, [&](NodeId node) {
      return down_.contains(node) || std::ranges::any_of(cuts_, [&](const LinkSet& cut) {
               return cut.contains(node, peer) || cut.contains(peer, node);
             });
    });
    return nodes;
  }

  bool disconnects(const Group& senders, const Group& receivers) const {
    return std::ranges::all_of(
        senders.nodes, [&](NodeId node) { return working_nodes(receivers.nodes, node).empty(); });
  }

  std::set<NodeId> overloaded_nodes;

 private:
  std::set<NodeId> down_;
  std::vector<LinkSet> cuts_;
};

// A stateless group has no `voters`.
std::optional<Blockage> blockage_of(const Group& group, const Voters* voters,
                                    const ActiveFaults& faults) {
  const std::vector<NodeId> up = faults.working_nodes(group.nodes);
  if (up.empty()) return Blockage{Blockage::Kind::group_down, group.name};
  // A group without quorums, such as the servers of shards, appears to need all its nodes, and "no
  // quorum" would be wrong for it. Only from three nodes on does that differ from a majority.
  constexpr std::size_t min_fault_tolerant_size = 3;
  if (voters == nullptr ||
      voters->fewest() >= std::max(group.nodes.size(), min_fault_tolerant_size))
    return {};
  if (!voters->can_go_on(up)) {
    const std::vector<NodeId> counted_nodes = voters->present();
    const std::size_t running = faults.working_nodes(counted_nodes).size();
    if (voters->are_stated() && running >= majority(counted_nodes.size()))
      return Blockage{Blockage::Kind::change_unfinished, group.name};
    return Blockage{Blockage::Kind::too_few_running, group.name, running, counted_nodes.size(),
                    counted_nodes == group.nodes && !voters->are_stated()};
  }
  const auto can_lead = [&](NodeId node) {
    return voters->can_go_on(faults.working_nodes(up, node));
  };
  if (std::ranges::any_of(up, can_lead)) return {};
  return Blockage{Blockage::Kind::group_partitioned, group.name};
}

}  // namespace

std::vector<Blockage> blockages_at(const RunView& run, Time at, const std::vector<Voters>& voters) {
  const Scenario& scenario = run.scenario;
  const NodeGroup* target = scenario.find_group(scenario.workload->target);
  if (target == nullptr) return {};
  const ActiveFaults faults(run.observer.checks().faults(), at);
  const std::vector<Group> groups = scenario.node_groups();
  const auto index = [&](const NodeGroup* group) {
    return static_cast<std::size_t>(group - scenario.groups.data());
  };
  std::set<NodeId> nodes_on_request_path;
  // These two concern only the groups that serve requests themselves.
  std::vector<Blockage> blockages;
  bool can_any_serve = false;
  for (const NodeGroup* group : scenario.reached_from(*target)) {
    const Group& members = groups[index(group)];
    nodes_on_request_path.insert(members.nodes.begin(), members.nodes.end());
    const bool is_stateless =
        group->forwards() || group->algorithm->options(group->config).capacity() > 0;
    std::optional<Blockage> own =
        blockage_of(members, is_stateless ? nullptr : &voters[index(group)], faults);
    if (group == target && own) return {*own};
    if (!own && group != target && faults.disconnects(groups[index(target)], members))
      own = Blockage{Blockage::Kind::group_cut_off, members.name};
    if (group->forwards()) continue;
    can_any_serve |= !own;
    if (own) blockages.push_back(std::move(*own));
  }
  if (!blockages.empty() && !can_any_serve) return blockages;
  if (faults.disconnects(groups.back(), groups[index(target)]))
    return {{Blockage::Kind::clients_cut_off, target->name}};
  for (const NodeId node : faults.overloaded_nodes) {
    if (nodes_on_request_path.contains(node))
      return {{.kind = Blockage::Kind::overloaded_cpu, .overloaded_node = node}};
  }
  return {};
}

}  // namespace ballast
