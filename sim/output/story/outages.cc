#include "sim/output/story/outages.h"

#include <algorithm>

namespace ballast {
namespace {

// Both directions of a block share a sentence, which begins with the smaller side.
void describe_link_fault(const FaultPeriod& fault, std::vector<Sentence>& sentences) {
  const auto blocks = fault.links.blocks();
  for (auto block = blocks.begin(); block != blocks.end(); ++block) {
    const auto reverse = std::ranges::find(blocks, LinkBlock{block->to, block->from});
    if (reverse < block) continue;
    const bool is_mutual = reverse != blocks.end();
    std::vector<NodeId> from = block->from.nodes(), to = block->to.nodes();
    if (is_mutual && to.size() < from.size()) from.swap(to);
    const Sentence endpoints =
        is_mutual ? Sentence("of {} with {}", from, to) : Sentence("from {} to {}", from, to);
    if (fault.name != "cut") {
      sentences.push_back(
          {"The links {} have had the fault \"{}\" since {}", endpoints, fault.name, fault.from});
    } else if (is_mutual) {
      sentences.push_back({"{} {} been cut off from {} since {}", from,
                           from.size() == 1 ? "has" : "have", to, fault.from});
    } else {
      sentences.push_back({"The links {} have been cut since {}", endpoints, fault.from});
    }
  }
}

}  // namespace

std::vector<Sentence> describe_active_faults(const FaultTimeline& faults, Time at) {
  std::vector<Sentence> sentences;
  std::vector<const FaultPeriod*> cuts;
  std::vector<const FaultPeriod*> degraded;
  for (const FaultPeriod& each : faults.periods()) {
    if (each.from > at || each.until <= at || each.routed) continue;
    if (!each.node) {
      (each.name == "cut" ? cuts : degraded).push_back(&each);
    } else if (each.target == FaultTarget::crash || each.target == FaultTarget::pause) {
      sentences.push_back({"{} has been {} since {}", each.node, each.name, each.from});
    }
  }
  for (const FaultPeriod* each : cuts) describe_link_fault(*each, sentences);
  for (const FaultPeriod* each : degraded) describe_link_fault(*each, sentences);
  return sentences;
}

}  // namespace ballast
