// The groups that make up the service which the clients use. Only these count in its metrics.
#pragma once

#include <vector>

#include "sim/run/run_view.h"

namespace ballast {

// A group belongs to the service if requests can be forwarded to it, or if it has exchanged a
// message with the clients or with another group of the service. Without a workload, all groups do.
class Service {
 public:
  explicit Service(const RunView& run);

  bool has_group(std::size_t group) const { return is_in_service_[group]; }
  bool has_node(NodeId node) const { return is_in_service_[run_.observer.group_of(node)]; }
  // Whether a node of the service has been seen to lead.
  bool has_had_leader() const;
  // Returns the failovers that the service's groups have had so far.
  const std::vector<Failover>& failovers() const { return failovers_; }
  // Returns the replicas of the service that are behind, in the run or in its copy.
  std::vector<CatchUpTracker::Lag> lags_in(const CatchUps& trackers) const;
  // Returns those of the run that are behind by more than is usual.
  std::vector<CatchUpTracker::Lag> lasting_lags() const;

 private:
  void add_communicating_groups();

  const RunView run_;
  // Whether each group is part of the service. A last entry, always true, stands for the clients.
  std::vector<bool> is_in_service_;
  std::vector<Failover> failovers_;
};

// Whether the group may replicate data or elect leaders without showing it. Only the facts, roles
// or log of a program tell whether it does.
bool may_hide_protocol(const NodeGroup& group);

// Returns the value of a metric of leaders in a run that has shown none.
MetricValue no_leader_observed();
// Returns a note if a metric of leaders has a bound, and may leave out some group of the service.
Report report_hidden_leaders(const RunView& run, const Service& service, const MetricInfo& metric);

}  // namespace ballast
