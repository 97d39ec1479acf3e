#include "sim/run/round_trip.h"

#include <algorithm>

#include "sim/scenario/timeout_notes.h"

namespace ballast {
namespace {

Duration capped_p99(const Distribution& distribution) {
  return capped_percentile(distribution, 99);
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
  return (PathLatencies(scenario, 99).slowest() + flush + cpu_time) * 2 + sending;
}

}  // namespace ballast
