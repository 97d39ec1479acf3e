// An algorithm may offer metrics of its own to a monitor, beyond its visible state:
//
//   static constexpr std::array<std::string_view, 1> metric_names = {"has_leader"};
//   std::vector<NodeMetric> metrics(std::span<const NodeId> members) const {
//     return {{"has_leader", leader_ != NodeId{}}};
//   }
//
// The names follow Prometheus: that of a counter ends in _total. The function is called only at a
// scrape, with the list that Step::members() gives.
#pragma once

#include <cstdint>
#include <string_view>

#include "sim/base/ids.h"

namespace ballast {

struct NodeMetric {
  std::string_view name;  // one of metric_names
  std::uint64_t value = 0;
  // These are labels of the same names, unless they are empty.
  NodeId peer = {};
  std::string_view result = {};
};

// The gauge of the requests that wait in a node's own queue. `ballast diagnose` reads it too.
inline constexpr std::string_view queued_requests = "queued_requests";
// A server with dependencies has these two gauges as well: its workers that are busy, and those of
// them that only wait for a call. They tell an exhausted thread pool from a slow server.
inline constexpr std::string_view busy_workers = "busy_workers";
inline constexpr std::string_view blocked_workers = "blocked_workers";

}  // namespace ballast
