// Finds the busiest resources of a run.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// The workers are those of an algorithm that states a capacity, such as an endpoint.
BALLAST_ENUM(Resource, cpu, nic, disk, workers);
constexpr std::size_t resource_count = 4;

// The node that used a resource most.
struct Busiest {
  NodeId node;              // none if the resource is unused or has no limit
  std::uint64_t share = 0;  // of the time, in millionths
  std::string mostly = {};  // "sending AppendEntries"; may be empty
};

// `usage` holds what each server has used within the window.
std::array<Busiest, resource_count> busiest_of(const Scenario& s, const std::vector<Usage>& usage,
                                               Duration window);

// The start of a window; by default that of the run.
struct UsageMark {
  Time at = {};
  std::vector<Usage> usage = {};  // by server, negated
};
UsageMark mark_usage(const Scenario& s, const World& world);

// Names a resource that has been busy for nine tenths of the time since the mark, as in "n4 is
// overloaded (cpu, mostly receiving Prepare)". Empty if there is none.
std::string overloaded_resource(const Scenario& s, const World& world, const UsageMark& since = {});

}  // namespace ballast
