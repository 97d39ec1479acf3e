// Checks a topology of routers against the rest of its scenario.
#pragma once

#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// Also covers the faults `link_down`. `at` is the place of the network. REQUIRES that the names in
// the zones are resolved.
std::vector<Problem> router_problems(const Scenario& scenario, Position at);

// The zones from which no route leads to the first zone. REQUIRES a scenario without problems.
std::vector<std::string> isolated_zones(const RouterGraph& graph, const NetworkSpec& network);

}  // namespace ballast
