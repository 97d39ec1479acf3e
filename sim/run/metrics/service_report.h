// What a run has measured of its service, beside the metrics.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/measure/histogram.h"
#include "sim/measure/outages.h"
#include "sim/run/metrics/failure_table.h"
#include "sim/run/metrics/request_tally.h"
#include "sim/run/metrics/tier_report.h"

namespace ballast {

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
  std::uint64_t asking_ns = 0;  // The clients have asked for this long, with the warm-up.
  // The rows add up to the failed requests, including those that were open at the end.
  std::vector<FailureRow> failures;
  std::vector<SelectedRequests> phases;  // See ClientMetrics::phases().
};

}  // namespace ballast
