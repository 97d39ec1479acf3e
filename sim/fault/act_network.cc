// Applies the faults that cut links.
#include <map>

#include "sim/fault/act.h"

namespace ballast {
namespace {

NodeSet all_nodes(const FaultContext& context) {
  return NodeSet::first(context.world.node_count());
}

Wake cut_links(const LinkSet& links, FaultContext& context) {
  context.applied().link_faults.push_back(context.world.cut(links));
  return std::nullopt;
}

}  // namespace

Wake begin(const Partition& partition, FaultContext& context) {
  std::vector<LinkBlock> blocks;
  NodeSet all, in_several;
  for (const Selector& group : partition.groups) {
    blocks.push_back({nodes_of(group), {}});
    // Two roles may select the same node.
    in_several = in_several | (all & blocks.back().from);
    all = all | blocks.back().from;
  }
  for (LinkBlock& block : blocks) block.to = (all - block.from) | in_several;
  return cut_links(LinkSet(std::move(blocks)), context);
}

Wake begin(const Isolate& isolate, FaultContext& context) {
  return cut_links(LinkSet::between(nodes_of(isolate.nodes), all_nodes(context)), context);
}

Wake begin(const Cut& cut, FaultContext& context) {
  return cut_links({nodes_of(cut.from), nodes_of(cut.to)}, context);
}

Wake begin(const DropInbound& drop, FaultContext& context) {
  return cut_links({all_nodes(context), nodes_of(drop.nodes)}, context);
}

Wake begin(const DropOutbound& drop, FaultContext& context) {
  return cut_links({nodes_of(drop.nodes), all_nodes(context)}, context);
}

Wake begin(const LinksOnly& links_only, FaultContext& context) {
  const NodeSet among = nodes_of(links_only.among);
  std::vector<NodeSet> kept;
  std::map<NodeId, std::vector<std::size_t>> kept_by_node;
  for (const Selector& together : links_only.keep) {
    for (const NodeId node : nodes_of(together)) kept_by_node[node].push_back(kept.size());
    kept.emplace_back(nodes_of(together));
  }
  // The nodes that are on the same lists share a block.
  std::map<std::vector<std::size_t>, std::vector<NodeId>> nodes_by_lists;
  for (const NodeId node : among.nodes()) nodes_by_lists[kept_by_node[node]].push_back(node);
  std::vector<LinkBlock> blocks;
  for (const auto& [lists, nodes] : nodes_by_lists) {
    blocks.push_back({nodes, among});
    for (const std::size_t list : lists) blocks.back().to = blocks.back().to - kept[list];
  }
  return cut_links(LinkSet(std::move(blocks)), context);
}

Wake begin(const Bridge& bridge, FaultContext& context) {
  const NodeId middle = bridge.node.parts.front().node;
  const NodeSet others = NodeSet(group_of(middle, context.groups)) - middle;
  std::vector<NodeId> half = others.nodes();
  half.resize(half.size() / 2);
  return cut_links(LinkSet::between(half, others - half), context);
}

Wake begin(const LinkDown& down, FaultContext& context) {
  const Network& network = context.world.network();
  return cut_links(
      LinkSet::between(network.router(down.between.front()), network.router(down.between.back())),
      context);
}

Wake begin(const Flap& flap, FaultContext& context) {
  context.applied().flapping_links =
      LinkSet::between(nodes_of(flap.between.front()), nodes_of(flap.between.back()));
  return wake(flap, context);
}

Wake wake(const Flap& flap, FaultContext& context) {
  if (context.applied().flapping_links.empty()) return std::nullopt;
  if (context.applied().link_faults.empty()) {
    cut_links(context.applied().flapping_links, context);
    return flap.down;
  }
  lift_link_faults(context);
  return flap.up;
}

}  // namespace ballast
