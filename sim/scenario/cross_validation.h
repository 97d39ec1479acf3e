// Cross-field validation: checks the parts of a scenario against each other, and fills in the
// defaults that depend on other parts.
#pragma once

#include <cstdint>
#include <variant>

#include "sim/base/read.h"
#include "sim/scenario/scenario.h"

namespace ballast {

constexpr std::uint32_t max_nodes = 200'000;
// Other topologies allow fewer nodes, because their routing table is quadratic.
inline std::uint32_t max_nodes_in(const TopologySpec& topology) {
  return std::holds_alternative<FullMesh>(topology) ? max_nodes : 2'000;
}

// The positions of the scenario's sections, for error messages.
struct Places {
  Position workload;
  Position network;
  Position check;
};

// Reports every inconsistency, and fills in the dependent defaults: members, target, operations,
// and the numbers of named nodes.
bool cross_validate(Scenario& scenario, const Places& places, Reader& reader);

// The same for a scenario that Ballast has changed, whose errors nobody reads.
bool is_valid(Scenario& scenario);

}  // namespace ballast
