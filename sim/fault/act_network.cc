// Applies the faults that cut links.
#include <algorithm>

#include "sim/fault/act.h"

namespace ballast {
namespace {

void both_ways(std::vector<Link>& links, const std::vector<NodeId>& a,
               const std::vector<NodeId>& b) {
  for (const NodeId x : a) {
    for (const NodeId y : b) {
      if (x == y) continue;
      links.push_back({x, y});
      links.push_back({y, x});
    }
  }
}

Wake cut_links(std::vector<Link> links, FaultContext& context) {
  context.applied().links = std::move(links);
  change_links(context, true);
  return std::nullopt;
}

}  // namespace

void change_links(FaultContext& context, bool cut) {
  AppliedFault& applied = context.applied();
  if (applied.links_cut == cut) return;
  applied.links_cut = cut;
  for (const Link& link : applied.links) {
    if (cut) {
      context.world.cut(link.from, link.to);
    } else {
      context.world.heal(link.from, link.to);
    }
  }
}

Wake begin(const Partition& partition, FaultContext& context) {
  std::vector<Link> links;
  for (std::size_t i = 0; i < partition.groups.size(); ++i) {
    for (std::size_t j = i + 1; j < partition.groups.size(); ++j) {
      both_ways(links, nodes_of(partition.groups[i]), nodes_of(partition.groups[j]));
    }
  }
  return cut_links(std::move(links), context);
}

Wake begin(const Isolate& isolate, FaultContext& context) {
  std::vector<Link> links;
  const std::vector<NodeId> inside = nodes_of(isolate.nodes);
  for (const NodeId node : inside) {
    for (std::uint32_t other = 1; other <= context.world.node_count(); ++other) {
      // A pair of isolated nodes is cut once, from the side of the smaller one.
      const bool twice =
          std::binary_search(inside.begin(), inside.end(), NodeId{other}) && NodeId{other} < node;
      if (!twice) both_ways(links, {node}, {NodeId{other}});
    }
  }
  return cut_links(std::move(links), context);
}

Wake begin(const Cut& cut, FaultContext& context) {
  std::vector<Link> links;
  for (const NodeId from : nodes_of(cut.from)) {
    for (const NodeId to : nodes_of(cut.to)) {
      if (from != to) links.push_back({from, to});
    }
  }
  return cut_links(std::move(links), context);
}

// Cuts all inbound links of the nodes, or all outbound links.
Wake cut_one_way(const Selector& nodes, bool inbound, FaultContext& context) {
  std::vector<Link> links;
  for (const NodeId inside : nodes_of(nodes)) {
    for (std::uint32_t other = 1; other <= context.world.node_count(); ++other) {
      if (NodeId{other} == inside) continue;
      links.push_back(inbound ? Link{{other}, inside} : Link{inside, {other}});
    }
  }
  return cut_links(std::move(links), context);
}

Wake begin(const DropInbound& drop, FaultContext& context) {
  return cut_one_way(drop.nodes, true, context);
}
Wake begin(const DropOutbound& drop, FaultContext& context) {
  return cut_one_way(drop.nodes, false, context);
}

Wake begin(const LinksOnly& links_only, FaultContext& context) {
  std::vector<Link> kept;
  for (const Selector& together : links_only.keep) {
    both_ways(kept, nodes_of(together), nodes_of(together));
  }
  const std::vector<NodeId> among = nodes_of(links_only.among);
  std::vector<Link> links;
  for (const NodeId from : among) {
    for (const NodeId to : among) {
      const Link link{from, to};
      if (from != to && std::find(kept.begin(), kept.end(), link) == kept.end()) {
        links.push_back(link);
      }
    }
  }
  return cut_links(std::move(links), context);
}

Wake begin(const Bridge& bridge, FaultContext& context) {
  std::vector<Link> links;
  const NodeId middle = bridge.node.parts.front().node;
  std::vector<NodeId> others = group_of(middle, context.groups);
  others.erase(std::remove(others.begin(), others.end(), middle), others.end());
  const auto half = others.begin() + static_cast<std::ptrdiff_t>(others.size() / 2);
  both_ways(links, {others.begin(), half}, {half, others.end()});
  return cut_links(std::move(links), context);
}

Wake begin(const LinkDown& down, FaultContext& context) {
  const NodeId a = context.world.network().router(down.between.front());
  const NodeId b = context.world.network().router(down.between.back());
  return cut_links({{a, b}, {b, a}}, context);
}

Wake begin(const Flap& flap, FaultContext& context) {
  std::vector<Link> links;
  both_ways(links, nodes_of(flap.between.front()), nodes_of(flap.between.back()));
  cut_links(std::move(links), context);
  return flap.down;
}

Wake wake(const Flap& flap, FaultContext& context) {
  if (context.applied().links.empty()) return std::nullopt;
  change_links(context, !context.applied().links_cut);
  return context.applied().links_cut ? flap.down : flap.up;
}

}  // namespace ballast
