#include "sim/sweep/shrink/subset.h"

#include <algorithm>
#include <utility>

#include "sim/scenario/programs.h"

namespace ballast {
namespace {

class Renumbering {
 public:
  explicit Renumbering(const std::vector<bool>& kept) {
    std::uint32_t next = 1;
    for (const bool each : kept) numbers_.push_back(each ? NodeId{next++} : NodeId{});
  }

  // Returns the new number, or an empty id if the node was removed.
  NodeId operator[](NodeId node) const { return numbers_[node.value - 1]; }

  // Returns false if the selector becomes empty.
  bool apply(Selector& selector) const {
    std::erase_if(selector.parts,
                  [&](const Selector::Part& part) { return part.node && !(*this)[part.node]; });
    for (Selector::Part& part : selector.parts) {
      if (part.node) part.node = (*this)[part.node];
    }
    return !selector.parts.empty();
  }

  bool apply(Fault& fault) const {
    bool good = true;
    for (const FaultOption& option : options_of(fault.action)) {
      if (option.selector) good = apply(*option.selector) && good;
      if (option.optional_selector && *option.optional_selector)
        good = apply(**option.optional_selector) && good;
      if (!option.selectors) continue;
      std::erase_if(*option.selectors, [&](Selector& each) { return !apply(each); });
      good = option.selectors->size() >= 2 && good;
    }
    return good;
  }

 private:
  std::vector<NodeId> numbers_;
};

}  // namespace

std::optional<Scenario> with_nodes(const Scenario& scenario, const std::vector<bool>& kept) {
  Scenario s = scenario;
  std::size_t place = 0;
  for (NodeGroup& group : s.groups) {
    const std::uint32_t before = group.count;
    group.count = 0;
    for (std::uint32_t i = 0; i < before; ++i) group.count += kept[place++];
    if (group.count == 0) return std::nullopt;
    if (group.count != before && (!std::holds_alternative<FullMesh>(s.network.topology) ||
                                  !programs().may_shrink(scenario, group))) {
      return std::nullopt;
    }
  }
  const Renumbering numbers(kept);
  if (s.workload) {
    std::vector<std::uint32_t> clients;  // the new number of each, 0 for none
    std::uint32_t left = 0;
    for (; place < kept.size(); ++place) clients.push_back(kept[place] ? ++left : 0);
    if (left == 0) return std::nullopt;
    s.workload->clients = left;
    if (s.workload->script) {
      std::erase_if(*s.workload->script, [&](ScriptedOperation& each) {
        each.client = clients[each.client - 1];
        if (each.server) each.server = numbers[each.server];
        return each.client == 0;
      });
    }
  }
  std::erase_if(s.faults, [&](Fault& fault) { return !numbers.apply(fault); });
  std::erase_if(s.network.links, [&](LinkSpec& link) {
    return !numbers.apply(link.from) || !numbers.apply(link.to);
  });
  std::erase_if(s.network.zones, [&](ZoneSpec& zone) { return !numbers.apply(zone.nodes); });
  std::erase_if(s.network.messages, [&](MessageSpec& each) {
    return !numbers.apply(each.from) || !numbers.apply(each.to);
  });
  return s;
}

}  // namespace ballast
