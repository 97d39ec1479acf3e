#include "sim/output/story/outages.h"

#include <algorithm>

namespace ballast {
namespace {

// Both directions of a block share a sentence, which begins with the smaller side.
void tell_links(const FaultPeriod& fault, std::vector<Sentence>& all) {
  const auto blocks = fault.links.blocks();
  for (auto block = blocks.begin(); block != blocks.end(); ++block) {
    const auto back = std::ranges::find(blocks, LinkBlock{block->to, block->from});
    if (back < block) continue;
    const bool is_mutual = back != blocks.end();
    std::vector<NodeId> from = block->from.nodes(), to = block->to.nodes();
    if (is_mutual && to.size() < from.size()) from.swap(to);
    const Sentence which =
        is_mutual ? Sentence("of {} with {}", from, to) : Sentence("from {} to {}", from, to);
    if (fault.name != "cut") {
      all.push_back(
          {"The links {} have had the fault \"{}\" since {}", which, fault.name, fault.from});
    } else if (is_mutual) {
      all.push_back({"{} {} been cut off from {} since {}", from, from.size() == 1 ? "has" : "have",
                     to, fault.from});
    } else {
      all.push_back({"The links {} have been cut since {}", which, fault.from});
    }
  }
}

}  // namespace

std::vector<Sentence> outages_at(const FaultTimeline& faults, Time at) {
  std::vector<Sentence> all;
  std::vector<const FaultPeriod*> cuts;
  std::vector<const FaultPeriod*> degraded;
  for (const FaultPeriod& each : faults.periods()) {
    if (each.from > at || each.until <= at || each.routed) continue;
    if (!each.node) {
      (each.name == "cut" ? cuts : degraded).push_back(&each);
    } else if (each.target == FaultTarget::crash || each.target == FaultTarget::pause) {
      all.push_back({"{} has been {} since {}", each.node, each.name, each.from});
    }
  }
  for (const FaultPeriod* each : cuts) tell_links(*each, all);
  for (const FaultPeriod* each : degraded) tell_links(*each, all);
  return all;
}

}  // namespace ballast
