// Applies the faults that cut links.
#include <map>

#include "sim/fault/act.h"

namespace ballast {
namespace {

NodeSet all_nodes(const FaultContext& context) {
  return NodeSet::first(context.world.node_count());
}

WakeDelay cut_links(const LinkSet& links, FaultContext& context) {
  context.applied().link_faults.push_back(context.world.cut(links));
  return std::nullopt;
}

}  // namespace

WakeDelay begin(const Partition& partition, FaultContext& context) {
  std::vector<LinkBlock> blocks;
  NodeSet all, in_several_groups;
  for (const Selector& group : partition.groups) {
    blocks.push_back({nodes_of(group), {}});
    // Two roles may select the same node.
    in_several_groups = in_several_groups | (all & blocks.back().from);
    all = all | blocks.back().from;
  }
  for (LinkBlock& block : blocks) block.to = (all - block.from) | in_several_groups;
  return cut_links(LinkSet(std::move(blocks)), context);
}

WakeDelay begin(const Isolate& isolate, FaultContext& context) {
  return cut_links(LinkSet::between(nodes_of(isolate.nodes), all_nodes(context)), context);
}

WakeDelay begin(const Cut& cut, FaultContext& context) {
  return cut_links({nodes_of(cut.from), nodes_of(cut.to)}, context);
}

WakeDelay begin(const DropInbound& drop, FaultContext& context) {
  return cut_links({all_nodes(context), nodes_of(drop.nodes)}, context);
}

WakeDelay begin(const DropOutbound& drop, FaultContext& context) {
  return cut_links({nodes_of(drop.nodes), all_nodes(context)}, context);
}

WakeDelay begin(const LinksOnly& links_only, FaultContext& context) {
  const NodeSet among = nodes_of(links_only.among);
  std::vector<NodeSet> connected_sets;
  std::map<NodeId, std::vector<std::size_t>> sets_by_node;
  for (const Selector& together : links_only.keep) {
    for (const NodeId node : nodes_of(together))
      sets_by_node[node].push_back(connected_sets.size());
    connected_sets.emplace_back(nodes_of(together));
  }
  // Nodes that are in the same sets lose the same links, so one LinkBlock serves them all.
  std::map<std::vector<std::size_t>, std::vector<NodeId>> nodes_by_sets;
  for (const NodeId node : among.nodes()) nodes_by_sets[sets_by_node[node]].push_back(node);
  std::vector<LinkBlock> blocks;
  for (const auto& [sets, nodes] : nodes_by_sets) {
    blocks.push_back({nodes, among});
    for (const std::size_t set : sets) blocks.back().to = blocks.back().to - connected_sets[set];
  }
  return cut_links(LinkSet(std::move(blocks)), context);
}

WakeDelay begin(const Bridge& bridge, FaultContext& context) {
  const NodeId middle = bridge.node.parts.front().node;
  const NodeSet others = NodeSet(group_of(middle, context.groups)) - middle;
  std::vector<NodeId> half = others.nodes();
  half.resize(half.size() / 2);
  return cut_links(LinkSet::between(half, others - half), context);
}

WakeDelay begin(const LinkDown& down, FaultContext& context) {
  const Network& network = context.world.network();
  return cut_links(
      LinkSet::between(network.router(down.between.front()), network.router(down.between.back())),
      context);
}

WakeDelay begin(const Flap& flap, FaultContext& context) {
  context.applied().flapping_links =
      LinkSet::between(nodes_of(flap.between.front()), nodes_of(flap.between.back()));
  return wake(flap, context);
}

WakeDelay wake(const Flap& flap, FaultContext& context) {
  if (context.applied().flapping_links.empty()) return std::nullopt;
  if (context.applied().link_faults.empty()) {
    cut_links(context.applied().flapping_links, context);
    return flap.down;
  }
  lift_link_faults(context);
  return flap.up;
}

}  // namespace ballast
