#include "sim/sweep/shrink/subset.h"

#include <algorithm>
#include <utility>

#include "sim/scenario/programs.h"

namespace ballast {
namespace {

// Maps the old numbers of the nodes to the numbers that they have after some are removed.
class Renumbering {
 public:
  explicit Renumbering(const std::vector<bool>& kept) {
    std::uint32_t next = 1;
    for (const bool each : kept) new_ids_.push_back(each ? NodeId{next++} : NodeId{});
  }

  // Returns the new number, or an empty id if the node was removed.
  NodeId operator[](NodeId node) const { return new_ids_[node.value - 1]; }

  // Returns false if the selector becomes empty.
  bool apply(Selector& selector) const {
    std::erase_if(selector.parts,
                  [&](const Selector::Part& part) { return part.node && !(*this)[part.node]; });
    for (Selector::Part& part : selector.parts) {
      if (part.node) part.node = (*this)[part.node];
    }
    return !selector.parts.empty();
  }

  // Returns false if the fault loses its target. A list of selectors, such as the sides of a
  // partition, must keep at least two.
  bool apply(Fault& fault) const {
    bool has_targets = true;
    for (const FaultOption& option : options_of(fault.action)) {
      if (option.selector) has_targets = apply(*option.selector) && has_targets;
      if (option.optional_selector && *option.optional_selector)
        has_targets = apply(**option.optional_selector) && has_targets;
      if (!option.selectors) continue;
      std::erase_if(*option.selectors, [&](Selector& each) { return !apply(each); });
      has_targets = option.selectors->size() >= 2 && has_targets;
    }
    return has_targets;
  }

 private:
  std::vector<NodeId> new_ids_;
};

}  // namespace

std::optional<Scenario> with_only_nodes(const Scenario& scenario, const std::vector<bool>& kept) {
  // A command may name any node, and would fail just because that is gone.
  if (scenario.has_template()) return std::nullopt;
  Scenario smaller = scenario;
  std::size_t node_index = 0;
  for (NodeGroup& group : smaller.groups) {
    const std::uint32_t before = group.count;
    group.count = 0;
    for (std::uint32_t i = 0; i < before; ++i) group.count += kept[node_index++];
    if (group.count == 0) return std::nullopt;
    // An event also fails to come if the node that would state it is gone, and no fix could help
    // that.
    if (group.count != before && std::ranges::any_of(scenario.check.events, is_eventually))
      return std::nullopt;
    if (group.count != before && (!std::holds_alternative<FullMesh>(smaller.network.topology) ||
                                  !programs().may_shrink(scenario, group))) {
      return std::nullopt;
    }
  }
  const Renumbering renumbering(kept);
  if (smaller.workload) {
    // Clients are numbered from 1, so 0 marks a removed client.
    std::vector<std::uint32_t> client_numbers;
    std::uint32_t kept_clients = 0;
    for (; node_index < kept.size(); ++node_index)
      client_numbers.push_back(kept[node_index] ? ++kept_clients : 0);
    if (kept_clients == 0) return std::nullopt;
    smaller.workload->clients = kept_clients;
    if (smaller.workload->script) {
      std::erase_if(*smaller.workload->script, [&](ScriptedOperation& each) {
        each.client = client_numbers[each.client - 1];
        if (each.server) each.server = renumbering[each.server];
        return each.client == 0;
      });
    }
  }
  std::erase_if(smaller.faults, [&](Fault& fault) { return !renumbering.apply(fault); });
  std::erase_if(smaller.network.links, [&](LinkSpec& link) {
    return !renumbering.apply(link.from) || !renumbering.apply(link.to);
  });
  std::erase_if(smaller.network.zones,
                [&](ZoneSpec& zone) { return !renumbering.apply(zone.nodes); });
  std::erase_if(smaller.network.messages, [&](MessageSpec& each) {
    return !renumbering.apply(each.from) || !renumbering.apply(each.to);
  });
  return smaller;
}

}  // namespace ballast
