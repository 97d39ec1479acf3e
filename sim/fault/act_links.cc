// Applies the faults that impose conditions on links.
#include <algorithm>
#include <iterator>

#include "sim/fault/act.h"

namespace ballast {
namespace {

std::vector<NodeId> all_nodes(const World& world) {
  std::vector<NodeId> nodes;
  for (std::uint32_t i = 1; i <= world.node_count(); ++i) nodes.push_back({i});
  return nodes;
}

void add_links(std::vector<Link>& links, const std::vector<NodeId>& from,
               const std::vector<NodeId>& to) {
  for (const NodeId a : from) {
    for (const NodeId b : to) {
      if (a != b) links.push_back({a, b});
    }
  }
}

// The selected links, sorted and without duplicates. A routed pair is left out if one of its hops
// is selected, because its messages meet the fault there.
std::vector<Link> links_of(const OnLinks& on, const World& world) {
  const std::vector<NodeId> all = all_nodes(world);
  std::vector<Link> links;
  if (on.nodes) {
    add_links(links, nodes_of(*on.nodes), all);
    add_links(links, all, nodes_of(*on.nodes));
  } else {
    add_links(links, on.from ? nodes_of(*on.from) : all, on.to ? nodes_of(*on.to) : all);
  }
  std::stable_sort(links.begin(), links.end());
  links.erase(std::unique(links.begin(), links.end()), links.end());
  const auto is_selected = [&](NodeId here, NodeId next) {
    return std::binary_search(links.begin(), links.end(), Link{here, next});
  };
  std::vector<Link> kept;
  for (const Link& link : links) {
    const Network& network = world.network();
    if (network.is_edge(link.from, link.to) || !network.any_hop(link.from, link.to, is_selected))
      kept.push_back(link);
  }
  return kept;
}

// Begins and ends the clogs that are due at `elapsed`. Returns the delay until the next change.
Wake swizzle_at(const Swizzle& swizzle, Duration elapsed, FaultContext& context) {
  Wake next;
  const auto look_ahead = [&](Duration at) {
    if (at > elapsed && (!next || at - elapsed < *next)) next = at - elapsed;
  };
  for (std::size_t i = 0; i < swizzle.spans->size(); ++i) {
    const ClogSpan& span = (*swizzle.spans)[i];
    std::vector<LinkConditionId>& clogs = context.applied().link_conditions[i];
    if (span.end == elapsed) {
      for (const LinkConditionId& clog : std::exchange(clogs, {})) context.world.lift(clog);
    } else if (span.begin == elapsed) {
      OnLinks on;
      (span.to ? on.from : on.nodes) = Selector::of({span.node});
      if (span.to) on.to = Selector::of({span.to});
      for (const Link& link : links_of(on, context.world)) {
        clogs.push_back(context.world.impose(link.from, link.to, condition::Clog{}));
      }
    }
    look_ahead(span.begin);
    look_ahead(span.end);
  }
  return next;
}

}  // namespace

Wake impose(const LinkCondition& condition, const OnLinks& on, FaultContext& context) {
  // A condition without effect must not create an event.
  if (!acts(condition)) return std::nullopt;
  std::vector<LinkConditionId>& imposed = context.applied().link_conditions.emplace_back();
  for (const Link& link : links_of(on, context.world)) {
    imposed.push_back(context.world.impose(link.from, link.to, condition));
  }
  return std::nullopt;
}

void lift_conditions(FaultContext& context) {
  for (const auto& some : std::exchange(context.applied().link_conditions, {})) {
    for (const LinkConditionId& id : some) context.world.lift(id);
  }
}

Wake begin(const Swizzle& swizzle, FaultContext& context) {
  context.applied().link_conditions.resize(swizzle.spans->size());
  context.applied().begun = context.world.now();
  return swizzle_at(swizzle, {}, context);
}

Wake wake(const Swizzle& swizzle, FaultContext& context) {
  return swizzle_at(swizzle, context.world.now() - context.applied().begun, context);
}

// Clogs begin in the first half of `over` and end in the second, so `over` is at least 2 ns. Every
// node draws its times, chosen or not, so that choosing one node does not affect the others.
void draw_spans(Swizzle& swizzle, Stream& random) {
  if (swizzle.spans) return;
  swizzle.spans.emplace();
  const std::vector<NodeId> nodes = nodes_of(swizzle.nodes);
  const auto half = static_cast<std::uint64_t>(swizzle.over.ns) / 2;
  const auto within = [&random](std::uint64_t from, std::uint64_t span) {
    return Duration{static_cast<std::int64_t>(from + random.below(span))};
  };
  for (const NodeId node : nodes) {
    const bool chosen = swizzle.share.happens(random.next());
    const Duration begin = within(0, half);
    const Duration end = within(half, half);
    if (chosen) swizzle.spans->push_back({node, {}, begin, end});
  }
  for (std::uint64_t i = 0; i < swizzle.pairs && nodes.size() > 1; ++i) {
    const std::uint64_t from = random.below(nodes.size());
    const std::uint64_t to = (from + 1 + random.below(nodes.size() - 1)) % nodes.size();
    const Duration begin = within(0, 2 * half - 1);
    const Duration end = within(static_cast<std::uint64_t>(begin.ns) + 1,
                                2 * half - static_cast<std::uint64_t>(begin.ns) - 1);
    swizzle.spans->push_back({nodes[from], nodes[to], begin, end});
  }
}

}  // namespace ballast
