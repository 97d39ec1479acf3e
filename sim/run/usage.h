// Finds the busiest resources of a run.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/scenario/scenario.h"

namespace ballast {

// `workers` are the request handlers of a server that declares how many jobs it can do per second.
BALLAST_ENUM(Resource, cpu, nic, disk, workers);
constexpr std::size_t resource_count = 4;

// The node that used a resource most.
struct BusiestNode {
  NodeId node;                     // This is unset if the resource is unused or has no limit.
  std::uint64_t share = 0;         // The resource was busy for this many millionths of the time.
  std::string main_activity = {};  // This may be empty, or a text like "sending AppendEntries".
  BALLAST_DESCRIBE(BusiestNode, node, share, main_activity);
};

// Has an entry for each Resource.
using BusyResources = std::array<BusiestNode, resource_count>;

// Returns how busy each server was. `usage` holds what each has used within the window, whose
// length must be positive.
std::vector<BusyResources> busy_by_server(const Scenario& scenario, const std::vector<Usage>& usage,
                                          Duration window);
// Queues grow steeply before a resource is always busy, so nine tenths count as full.
constexpr bool is_full(const BusiestNode& resource) { return resource.share >= 900'000; }

// Marks the start of a window of measurement. The default is the start of the run.
struct UsageMark {
  Time at = {};
  // Holds the negated usage of each server at that time. Adding a later total thus gives the usage
  // within the window.
  std::vector<Usage> usage = {};
};
UsageMark mark_usage(const Scenario& scenario, const World& world);
// Returns how busy each server was from the mark until now, and nothing if no time has passed.
std::vector<BusyResources> busy_since(const UsageMark& since, const Scenario& scenario,
                                      const World& world);
BusyResources busiest_of(const std::vector<BusyResources>& servers);

// Names a resource that has been busy for nine tenths of the time since the mark, as in "n4 is
// overloaded (cpu, mostly receiving Prepare)". Empty if there is none.
std::string overloaded_resource(const Scenario& scenario, const World& world,
                                const UsageMark& since = {});

}  // namespace ballast
