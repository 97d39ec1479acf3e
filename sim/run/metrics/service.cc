#include "sim/run/metrics/service.h"

#include <algorithm>
#include <set>

#include "sim/base/text.h"
#include "sim/scenario/tiers.h"

namespace ballast {

Service::Service(const RunView& run)
    : run_(run),
      is_in_service_(run.scenario.groups.size() + 1, !run.scenario.workload),
      failovers_(run.observer.leaders().failovers(run.world.now())) {
  const Scenario& scenario = run.scenario;
  is_in_service_.back() = true;
  for (const NodeGroup& target : scenario.groups) {
    if (!scenario.workload || target.name != scenario.workload->target) continue;
    for (const NodeGroup* group : tiers_from(scenario, target))
      is_in_service_[static_cast<std::size_t>(group - scenario.groups.data())] = true;
  }
  if (std::count(is_in_service_.begin(), is_in_service_.end(), false) > 0)
    add_communicating_groups();
  std::erase_if(failovers_, [&](const Failover& each) { return !has_node(each.old_leader); });
}

// Adds each group that has exchanged a message with the service, until no more are found.
void Service::add_communicating_groups() {
  std::set<std::pair<std::size_t, std::size_t>> communicating_pairs;
  for (const auto& [from, to] : run_.world.network().used_links()) {
    if (std::max(from, to).value <= run_.world.node_count())
      communicating_pairs.emplace(run_.observer.group_of(from), run_.observer.group_of(to));
  }
  for (bool has_grown = true; std::exchange(has_grown, false);) {
    for (const auto& [a, b] : communicating_pairs) {
      if (is_in_service_[a] != is_in_service_[b])
        has_grown = is_in_service_[a] = is_in_service_[b] = true;
    }
  }
}

bool Service::has_had_leader() const {
  return std::ranges::any_of(run_.observer.leaders().tenures(),
                             [&](const Tenure& each) { return has_node(each.node); });
}

std::vector<CatchUpTracker::Lag> Service::lags_in(const CatchUps& trackers) const {
  std::vector<CatchUpTracker::Lag> lags;
  for (std::size_t group = 0; group < run_.scenario.groups.size(); ++group) {
    if (has_group(group)) lags.append_range(trackers.of_group(group).lags());
  }
  return lags;
}

// Some entry is on its way in most healthy runs, and gets as much time as a request does.
std::vector<CatchUpTracker::Lag> Service::lasting_lags() const {
  const Duration timeout = run_.scenario.workload ? run_.scenario.workload->timeout : Duration{};
  std::vector<CatchUpTracker::Lag> lags = lags_in(run_.simulation.catch_ups);
  std::erase_if(lags, [&](const CatchUpTracker::Lag& each) {
    return !each.is_recovering && run_.world.now() - each.since <= timeout;
  });
  return lags;
}

bool may_hide_protocol(const NodeGroup& group) {
  return group.count > 1 && !group.abilities.has(Ability::declared_types) && !group.forwards() &&
         !group.traits().independent_nodes;
}

MetricValue no_leader_observed() {
  return MetricValue{}.because("no_leader_observed", "no node of the service was seen to lead",
                               "a node shows that by the fact elected or by its role, and a server "
                               "by a pattern in \"roles\" or \"facts\"");
}

Report report_hidden_leaders(const RunView& run, const Service& service, const MetricInfo& metric) {
  Report report;
  if (!has_bound_on(metric, run.scenario) || !service.has_had_leader()) return report;
  for (std::size_t g = 0; g < run.scenario.groups.size(); ++g) {
    const NodeGroup& group = run.scenario.groups[g];
    if (!service.has_group(g) || !may_hide_protocol(group) ||
        std::ranges::count(run.observer.leaders().tenures(), g, &Tenure::group) > 0)
      continue;
    report.notes.push_back({"group_shows_no_leader",
                            formatted("{} leaves out {}, of which no node was seen to lead",
                                      metric.name, in_quotes(group.name)),
                            "nodes." + group.name});
  }
  return report;
}

}  // namespace ballast
