// Applies the faults that impose conditions on links.
#include "sim/fault/act.h"

namespace ballast {

LinkSet links_of(const OnLinks& on, const World& world) {
  const NodeSet all = NodeSet::first(world.node_count());
  if (on.nodes) return LinkSet::between(nodes_of(*on.nodes), all);
  return {on.from ? nodes_of(*on.from) : all, on.to ? nodes_of(*on.to) : all};
}

namespace {

// Blocks or releases the links whose period begins or ends at `elapsed` into the fault. Returns the
// delay until the next change, if there is one.
WakeDelay update_clogs(const Swizzle& swizzle, Duration elapsed, FaultContext& context) {
  WakeDelay next;
  const auto consider_next_change = [&](Duration at) {
    if (at > elapsed && (!next || at - elapsed < *next)) next = at - elapsed;
  };
  for (std::size_t i = 0; i < swizzle.spans->size(); ++i) {
    const ClogSpan& span = (*swizzle.spans)[i];
    LinkFaultId& clog = context.applied().link_faults[i];
    if (span.end == elapsed) {
      context.world.lift(std::exchange(clog, {}));
    } else if (span.begin == elapsed) {
      OnLinks on;
      (span.to ? on.from : on.nodes) = Selector::of({span.node});
      if (span.to) on.to = Selector::of({span.to});
      clog = context.world.impose(links_of(on, context.world), condition::Clog{});
    }
    consider_next_change(span.begin);
    consider_next_change(span.end);
  }
  return next;
}

}  // namespace

WakeDelay impose(const LinkCondition& condition, const OnLinks& on, FaultContext& context) {
  // A fault of zero intensity, such as a loss of 0 %, must leave the run's fingerprint unchanged.
  // World::impose() would count as an event, and so change it.
  if (!acts(condition)) return std::nullopt;
  context.applied().link_faults.push_back(
      context.world.impose(links_of(on, context.world), condition));
  return std::nullopt;
}

void lift_link_faults(FaultContext& context) {
  for (const LinkFaultId id : std::exchange(context.applied().link_faults, {}))
    context.world.lift(id);
}

WakeDelay begin(const ResetConnection& reset, FaultContext& context) {
  context.world.reset_connections(links_of(reset, context.world), reset.all);
  return std::nullopt;
}

WakeDelay begin(const Swizzle& swizzle, FaultContext& context) {
  context.applied().link_faults.resize(swizzle.spans->size());
  return update_clogs(swizzle, {}, context);
}

WakeDelay wake(const Swizzle& swizzle, FaultContext& context) {
  return update_clogs(swizzle, context.world.now() - context.applied().began_at, context);
}

// Draws the periods in which links hold their messages back. A node's period begins in the first
// half of `over` and ends in the second, so `over` must be at least 2 ns. Every node draws its
// times, chosen or not, so that choosing one node does not affect the others.
void draw_clog_spans(Swizzle& swizzle, Stream& random) {
  if (swizzle.spans) return;
  swizzle.spans.emplace();
  const std::vector<NodeId> nodes = nodes_of(swizzle.nodes);
  const auto half = static_cast<std::uint64_t>(swizzle.over.ns) / 2;
  const auto draw_time = [&random](std::uint64_t from, std::uint64_t span) {
    return Duration{static_cast<std::int64_t>(from + random.below(span))};
  };
  for (const NodeId node : nodes) {
    const bool chosen = swizzle.share.happens(random.next());
    const Duration begin = draw_time(0, half);
    const Duration end = draw_time(half, half);
    if (chosen) swizzle.spans->push_back({node, {}, begin, end});
  }
  for (std::uint64_t i = 0; i < swizzle.pairs && nodes.size() > 1; ++i) {
    const std::uint64_t from = random.below(nodes.size());
    const std::uint64_t to = (from + 1 + random.below(nodes.size() - 1)) % nodes.size();
    const Duration begin = draw_time(0, 2 * half - 1);
    const Duration end = draw_time(static_cast<std::uint64_t>(begin.ns) + 1,
                                   2 * half - static_cast<std::uint64_t>(begin.ns) - 1);
    swizzle.spans->push_back({nodes[from], nodes[to], begin, end});
  }
}

}  // namespace ballast
