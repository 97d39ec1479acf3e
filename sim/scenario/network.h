// Builds the network that a scenario describes, and measures its paths.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/kernel/network.h"
#include "sim/scenario/scenario.h"

namespace ballast {

// Connects the scenario's nodes as `spec` says. `groups` are its node_groups().
Network network_of(const Scenario& scenario, const NetworkSpec& spec,
                   const std::vector<Group>& groups);

// Caps estimated waits at about thirteen days, so that sums of a few of them cannot overflow.
inline constexpr Duration max_estimated_wait{std::int64_t{1} << 50};

// Returns the percentile, or max_estimated_wait if that is less.
Duration capped_percentile(const Distribution& distribution, std::uint64_t percent);

// The one-way delays between servers, if each link takes the same percentile of its latency.
class PathLatencies {
 public:
  PathLatencies(const Scenario& scenario, std::uint64_t percent);

  // Returns the delay between two different nodes, or nothing if there is no path.
  std::optional<Duration> between(NodeId from, NodeId to) const;
  // Returns the longest delay between any two servers.
  Duration slowest() const;

 private:
  std::uint32_t servers_;
  std::optional<Duration> common_;  // It is set if the network has only one kind of paths.
  std::optional<Network> network_;  // It is built only if the paths differ.
};

}  // namespace ballast
