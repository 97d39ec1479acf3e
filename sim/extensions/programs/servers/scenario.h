// The rules of a scenario that has real servers. Programs (sim/scenario/programs.h) documents the
// functions.
#pragma once

#include "sim/load/dialect.h"
#include "sim/scenario/scenario.h"

namespace ballast::external {

// The group that gets the workload; null if that does not exist. REQUIRES a workload.
const NodeGroup* target_of(const Scenario& scenario);
const ClientDialect& socket_dialect();
bool fit_to_servers(Scenario& scenario, Reader& r);
bool may_shrink_beside_servers(const Scenario& scenario, const NodeGroup& group);
std::unique_ptr<Process> make_client_of_servers(const Scenario& scenario,
                                                const ClientSettings& settings);

}  // namespace ballast::external
