#include "sim/run/service.h"

#include <algorithm>
#include <set>

namespace ballast {

Service::Service(const RunContext& run)
    : observer_(run.observer),
      has_group_(run.scenario.groups.size() + 1, !run.scenario.workload),
      failovers_(run.observer.leaders().failovers(run.world.now())) {
  const Scenario& scenario = run.scenario;
  has_group_.back() = true;
  for (const NodeGroup& target : scenario.groups) {
    if (!scenario.workload || target.name != scenario.workload->target) continue;
    for (const NodeGroup* group : scenario.reached_from(target))
      has_group_[static_cast<std::size_t>(group - scenario.groups.data())] = true;
  }
  gets_requests_ = has_group_;
  if (std::count(has_group_.begin(), has_group_.end(), false) > 0) add_partners(run.world);
  std::erase_if(failovers_, [&](const Failover& each) { return !has_node(each.lost); });
}

// Adds each group that has exchanged a message with the service, until no more are found.
void Service::add_partners(const World& world) {
  std::set<std::pair<std::size_t, std::size_t>> partners;
  for (const auto& [from, to] : world.network().used_links()) {
    if (std::max(from, to).value <= world.node_count())
      partners.emplace(observer_.group_of(from), observer_.group_of(to));
  }
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    for (const auto& [a, b] : partners) {
      if (has_group_[a] != has_group_[b]) has_grown = has_group_[a] = has_group_[b] = true;
    }
  }
}

}  // namespace ballast
