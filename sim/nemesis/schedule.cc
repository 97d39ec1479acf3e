#include "sim/nemesis/schedule.h"

#include <algorithm>

#include "sim/nemesis/scenario_odds.h"

namespace ballast {
namespace {

// TCP absorbs duplicates and reordering, so such a fault resets a connection on its links instead.
// A network with both transports gets both kinds.
void adapt_to_tcp(Fault& fault, const Scenario& scenario, Stream& random) {
  const OnLinks* links = fault.action.get_if<LinkDuplicate>();
  if (links == nullptr) links = fault.action.get_if<LinkReplay>();
  if (links == nullptr) links = fault.action.get_if<LinkReorder>();
  if (links == nullptr) return;
  if (scenario.any_has(Ability::datagrams) &&
      NetworkOdds::keeps_datagram_fault.happens(random.next()))
    return;
  const bool resets_all = NetworkOdds::resets_all_connections.happens(random.next());
  fault.action = ResetConnection{*links, resets_all};
  fault.lasts.reset();
  fault.until.reset();
}

// Whether the fault stops a node for good although the first group needs every node, or may need it
// after an operator's change. A check that heals everything could not be judged after it either.
bool destroys_quorum(const Fault& fault, const Scenario& scenario, bool has_operator) {
  const auto* rot = fault.action.get_if<BitRot>();
  if (rot == nullptr || rot->on_recovery != Finding::refuse) return false;
  if (has_operator || scenario.has_template() || scenario.check.heals(Heal::all) ||
      std::ranges::any_of(scenario.check.events, is_eventually))
    return true;
  const Group group = scenario.node_groups().front();
  // The injector damages only a minority, and one or two nodes have none.
  if (group.nodes.size() < 3) return false;
  return std::none_of(group.nodes.begin(), group.nodes.end(), [&](NodeId lost) {
    std::vector<NodeId> others = group.nodes;
    std::erase(others, lost);
    return group.is_quorum(Phase::one, others) && group.is_quorum(Phase::two, others);
  });
}

// A built-in follower ignores a command, whereas a real server would pass it on. So real servers
// get only one copy, and only of a command that their client has.
void adapt_command(Administer& order, const NodeGroup& group, Stream& random) {
  const Traits traits = group.traits();
  if (traits.black_box)
    order.nodes = Selector::of(group.states_leader() ? Role::leader : Role::any);
  if (traits.commands.empty() || std::ranges::count(traits.commands, order.command) > 0) return;
  order.command = traits.commands[random.below(traits.commands.size())];
  order.node = Selector::of(Role::any);
}

}  // namespace

void add_faults(Scenario& scenario, std::vector<Fault> drawn, Stream& random) {
  const bool has_operator =
      std::ranges::any_of(drawn, [](const Fault& fault) { return fault.action.is<Administer>(); });
  for (Fault& fault : drawn) {
    if (fault.action.is<DoubleSubmit>() && scenario.workload->has_retries_off()) continue;
    if (fault.action.is<FireTimer>() && !scenario.all_have(Ability::named_timers)) continue;
    if (auto* order = fault.action.get_if<Administer>())
      adapt_command(*order, scenario.groups.front(), random);
    if (scenario.network.uses(Transport::tcp)) adapt_to_tcp(fault, scenario, random);
    if (!destroys_quorum(fault, scenario, has_operator))
      scenario.faults.push_back(std::move(fault));
  }
}

void end_faults(Scenario& scenario, std::size_t first) {
  for (std::size_t i = first; i < scenario.faults.size(); ++i) {
    Fault& fault = scenario.faults[i];
    if (!has_duration(fault.action) || (fault.when && fault.when->repeated)) continue;
    const Duration left = std::max(Time{} + scenario.duration - fault.at, Duration{1});
    fault.lasts = std::min(fault.lasts.value_or(left), left);
  }
}

}  // namespace ballast
