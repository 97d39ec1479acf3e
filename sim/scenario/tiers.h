// The graph of the groups that a request passes: a balancer leads to its members, and a service to
// the groups that it calls (AlgorithmConfig::callees()).
#pragma once

#include <cstdint>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// Whether some group calls a dependency.
bool has_tiers(const Scenario& scenario);
bool has_optional_calls(const Scenario& scenario);
// Whether some group calls this one directly.
bool is_called(const Scenario& scenario, const NodeGroup& group);

// Whether any node of the workload's target does a job as well as any other. That is not so for the
// holders of a lock or the coordinators of transactions, which are parties with a state of their
// own. A program cannot say what it is, and counts as a plain server. REQUIRES a workload.
bool has_interchangeable_servers(const Scenario& scenario);

// Returns `first` and all groups that its requests lead to, nearest first. Ignores unknown names.
std::vector<const NodeGroup*> tiers_from(const Scenario& scenario, const NodeGroup& first);
// Returns for each group whether messages may pass between it and the first, over any others.
std::vector<bool> groups_connected_to(std::size_t first, const std::vector<NodeGroup>& groups);
// Whether the group's calls lead back to it.
bool calls_itself(const Scenario& scenario, const NodeGroup& group);

// Returns the most requests that one request of a client turns into, itself included, but without
// retries and the hops through balancers. The result is capped at a million. REQUIRES no cycle.
std::int64_t max_requests_per_request(const Scenario& scenario);

}  // namespace ballast
