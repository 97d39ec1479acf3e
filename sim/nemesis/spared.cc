#include "sim/nemesis/spared.h"

#include <algorithm>
#include <span>

namespace ballast {
namespace {

class TargetFilter {
 public:
  TargetFilter(const Scenario& scenario, Stream random)
      : server_count_(scenario.server_count()), random_(random) {
    SIM_ASSERT(!scenario.groups.front().is_spared, "roles such as \"any\" select no spared node");
    const std::vector<Group> groups = scenario.node_groups();
    for (std::size_t g = 0; g < scenario.groups.size(); ++g) {
      if (scenario.groups[g].is_spared) continue;
      exposed_.insert(exposed_.end(), groups[g].nodes.begin(), groups[g].nodes.end());
      if (led_group_.empty() && groups[g].states_leader) led_group_ = groups[g].name;
    }
    if (led_group_.empty()) led_group_ = groups.front().name;
  }

  Selector all_exposed() const { return Selector::of(exposed_); }

  void apply_to(Selector& targets) {
    std::erase_if(targets.parts, [&](const Selector::Part& part) {
      return part.node && part.node.value <= server_count_ &&
             !std::ranges::binary_search(exposed_, part.node);
    });
    if (targets.parts.empty()) targets = Selector::of({exposed_[random_.below(exposed_.size())]});
    for (Selector::Part& part : targets.parts) {
      SIM_ASSERT(
          part.group.empty() && !part.is(Role::balancer) && !part.is(Role::lock_holder),
          "a random fault selects outside the first group only by number, leader or trigger");
      if (part.asks_for_leader()) part.within = led_group_;
    }
  }

 private:
  const std::uint32_t server_count_;
  Stream random_;
  std::vector<NodeId> exposed_;  // These servers are not spared.
  std::string led_group_;        // A plain "leader" might be that of a spared group.
};

// Returns the trigger whose node the role "trigger" of this fault stands for.
When& trigger_behind(Fault& fault, std::span<Fault> all) {
  if (fault.when) return *fault.when;
  SIM_ASSERT(fault.after.has_value(), "the role trigger needs `when` or `after`");
  const auto earlier = std::ranges::find(all, fault.after->fault, &Fault::id);
  SIM_ASSERT(earlier != all.end(), "a random fault follows another random fault");
  return trigger_behind(*earlier, all);
}

}  // namespace

void spare_groups(Scenario& scenario, std::size_t first, Stream random) {
  if (std::ranges::none_of(scenario.groups, &NodeGroup::is_spared)) return;
  TargetFilter filter(scenario, random);
  const std::span<Fault> drawn = std::span(scenario.faults).subspan(first);
  for (Fault& fault : drawn) {
    if (!properties_of(fault.action).hits_machine) continue;
    Selector& targets = *nodes_option(fault.action);
    filter.apply_to(targets);
    if (std::ranges::none_of(targets.parts,
                             [](const auto& part) { return part.is(Role::trigger); }))
      continue;
    std::optional<Selector>& triggering = trigger_behind(fault, drawn).node;
    if (!triggering) triggering = filter.all_exposed();
    filter.apply_to(*triggering);
  }
}

}  // namespace ballast
