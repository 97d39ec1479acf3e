#include "sim/output/story/outages.h"

#include <algorithm>

namespace ballast {
namespace {

// Of the links that broke together with the first one, describes and removes those of the node that
// has the most.
Sentence take_links(std::vector<const FaultPeriod*>& links) {
  const FaultPeriod& first = *links.front();
  const auto touches = [&](const FaultPeriod* link, NodeId node) {
    return link->from == first.from && link->name == first.name &&
           (link->node == node || link->peer == node);
  };
  int lead = 0;
  for (const FaultPeriod* link : links)
    lead += touches(link, first.node) - touches(link, first.peer);
  const NodeId node = lead >= 0 ? first.node : first.peer;
  std::vector<NodeId> to;
  std::vector<NodeId> from;
  for (const FaultPeriod* link : links) {
    if (!touches(link, node)) continue;
    if (link->node == node) to.push_back(link->peer);
    if (link->peer == node) from.push_back(link->node);
  }
  std::erase_if(links, [&](const FaultPeriod* link) { return touches(link, node); });
  std::stable_sort(to.begin(), to.end());
  std::stable_sort(from.begin(), from.end());
  const bool cut = first.name == "cut";
  if (cut && to == from) return {"{} has been cut off from {} since {}", node, to, first.from};
  const Sentence which = to == from     ? Sentence("of {} with {}", node, to)
                         : from.empty() ? Sentence("from {} to {}", node, to)
                         : to.empty()
                             ? Sentence("from {} to {}", from, node)
                             : Sentence("from {} to {}, and to it from {},", node, to, from);
  if (cut) return {"The links {} have been cut since {}", which, first.from};
  return {"The links {} have had the fault \"{}\" since {}", which, first.name, first.from};
}

}  // namespace

std::vector<Sentence> outages_at(const FaultTimeline& faults, Time at) {
  std::vector<Sentence> all;
  std::vector<const FaultPeriod*> cuts;
  std::vector<const FaultPeriod*> degraded;
  for (const FaultPeriod& each : faults.periods()) {
    if (each.from > at || each.until <= at || each.routed) continue;
    if (each.peer) {
      (each.name == "cut" ? cuts : degraded).push_back(&each);
    } else if (each.target == FaultTarget::crash || each.target == FaultTarget::pause) {
      all.push_back({"{} has been {} since {}", each.node, each.name, each.from});
    }
  }
  while (!cuts.empty()) all.push_back(take_links(cuts));
  while (!degraded.empty()) all.push_back(take_links(degraded));
  return all;
}

}  // namespace ballast
