#include "sim/run/round_trip.h"

#include <algorithm>

#include "sim/scenario/timeout_notes.h"

namespace ballast {
namespace {

Duration capped_p99(const Distribution& distribution) {
  return capped_percentile(distribution, 99);
}

// Returns the latency of the slowest path between two servers.
Duration slowest_path(const Scenario& scenario) {
  PathLatencies paths(scenario, 99);
  if (const std::optional<Duration> common = paths.common()) return *common;
  const std::uint32_t servers = scenario.server_count();
  Duration slowest;
  for (std::uint32_t from = 1; from <= servers; ++from) {
    for (std::uint32_t to = 1; to <= servers; ++to)
      slowest = std::max(slowest, paths.between({from}, {to}).value_or(Duration{}));
  }
  return slowest;
}

}  // namespace

Duration round_trip(const Scenario& scenario) {
  Duration flush = capped_p99(scenario.disk.flush);
  Duration cpu_time;
  Duration sending;
  for (const NodeGroup& group : scenario.groups) {
    flush = std::max(flush, capped_p99(scenario.disk_of(group).flush));
    sending = std::max(sending, value_broadcast_time(scenario, group));
    const CpuSpec& cpu = scenario.cpu_of(group);
    const Duration cpu_per_peer = capped_p99(cpu.receive) + capped_p99(cpu.send);
    cpu_time =
        std::max(cpu_time, std::min(cpu_per_peer, max_estimated_wait / group.count) * group.count);
  }
  return (slowest_path(scenario) + flush + cpu_time) * 2 + sending;
}

}  // namespace ballast
