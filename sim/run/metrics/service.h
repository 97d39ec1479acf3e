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
  bool has_node(NodeId node) const { return is_in_service_[observer_.group_of(node)]; }
  bool gets_requests(NodeId node) const { return gets_requests_[observer_.group_of(node)]; }
  // Returns the failovers that the service's groups have had so far.
  const std::vector<Failover>& failovers() const { return failovers_; }

 private:
  void add_communicating_groups(const World& world);

  const RunObserver& observer_;
  // Whether each group is part of the service. A last entry, always true, stands for the clients.
  std::vector<bool> is_in_service_;
  std::vector<bool> gets_requests_;
  std::vector<Failover> failovers_;
};

}  // namespace ballast
