// The metric elections.
#include "sim/run/metrics/run_metric.h"

namespace ballast {
namespace {

// A server may have a pattern for its candidacy alone, so only a built-in node's silence counts.
bool has_built_in_candidate(const MeasuredRun& run) {
  for (NodeId node{1}; node.value <= run.scenario.server_count(); node = node.next()) {
    if (run.service.has_node(node) && run.observer.leaders().has_campaigned(node) &&
        !may_hide_protocol(run.scenario.groups[run.observer.group_of(node)]))
      return true;
  }
  return false;
}

MetricValue election_count(const MeasuredRun& run, const Metric&) {
  std::uint64_t elections = 0;
  for (const Tenure& each : run.observer.leaders().tenures())
    elections += run.service.has_node(each.node) && !each.is_renewal;
  return elections > 0 || has_built_in_candidate(run) ? MetricValue::exact(elections)
                                                      : no_leader_observed();
}

const RegisterMetric elections_metric(
    {.info = {.name = "elections",
              .unit = MetricUnit::count,
              .summary = "How often a node became the leader, the first time included. A node "
                         "shows that by the fact elected, by its role, or in its log. It is not "
                         "observed if no node has led or stood for election.",
              .shown = MetricShown::on_request},
     .rank = 70,
     .only_grows = true,
     .is_of_leaders = true,
     .value = election_count});

}  // namespace
}  // namespace ballast
