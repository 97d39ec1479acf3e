// The rules of a scenario that has real servers. Programs (sim/scenario/programs.h) documents the
// functions.
#pragma once

#include "sim/load/dialect.h"
#include "sim/scenario/scenario.h"

namespace ballast::external {

const ClientDialect& socket_dialect();
bool fit_to_servers(Scenario& scenario, Reader& r);
std::optional<Duration> await_servers(const Scenario& scenario, Reader& r);
bool may_shrink_beside_servers(const Scenario& scenario, const NodeGroup& group);
std::unique_ptr<Process> make_client_of_servers(const Scenario& scenario,
                                                const ClientSettings& settings);

}  // namespace ballast::external
