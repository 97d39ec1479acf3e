// What a run has measured of its service, beside the metrics.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "sim/base/ids.h"
#include "sim/measure/availability.h"
#include "sim/measure/histogram.h"
#include "sim/measure/outages.h"
#include "sim/run/metrics/failure_table.h"
#include "sim/run/metrics/slow_requests.h"
#include "sim/run/metrics/tier_report.h"

namespace ballast {

// Says what became of the requests that were open at the end of the duration; see aftermath.h.
struct OpenRequests {
  std::uint64_t failures = 0;
  std::set<NodeId> failing_clients;
  bool are_estimated = false;      // The requests were not simulated to their end.
  AvailabilityTally availability;  // They add this much to the availability.
};

struct ServiceReport {
  Time measured_until;  // The duration ended here, before a check healed the faults.
  OpenRequests open_requests;
  std::optional<Outage> longest_outage;  // This is the longest outage of the whole service.
  // Whether the service is down at the end. A request that merely waits is not enough.
  bool ends_in_outage = false;
  Histogram failovers;  // Holds the lengths of the completed failovers; see leader_timeline.h.
  bool ends_in_failover = false;
  // This is empty unless a metric needs it, or some group calls another and the recorder wants it.
  std::vector<TierReport> tiers;
  // The rows add up to the failed requests, including those that were open at the end.
  std::vector<FailureRow> failures;
  // This is empty unless the recorder wants it; see SlowRequestMeter::suits().
  SlowRequests slowest;
};

}  // namespace ballast
