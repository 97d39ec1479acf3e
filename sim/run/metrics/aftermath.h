// Finds out how the requests, outages and failovers end that are still under way when the
// scenario's duration is over.
//
// A history cannot tell a request that is about to be answered from one that never will be, nor a
// short failover from an endless one. So a copy of the run goes on, under the scenario's own
// faults.
#pragma once

#include <set>

#include "sim/run/metrics/service.h"

namespace ballast {

// Holds a run's request statistics, completed with what became of the requests, outages and
// failovers that were still under way at the end of the scenario's duration.
struct Aftermath {
  // These hold the latencies of the successful and of the failed requests. A request that was still
  // open at the end of the duration counts with its eventual result.
  Histogram latencies;
  Histogram failure_latencies;
  // Each of these clients had a request that was still open and then counted as failed.
  std::set<NodeId> clients_of_open_failures;
  AvailabilityTally open_requests;  // This counts only the requests that were still open.
  // Whether a request fails in the outage that was under way, before any succeeds.
  bool outage_has_failures = false;
  // Holds the outages and failovers that were followed past the end of the run to test `expect`.
  std::vector<OngoingPeriod> ongoing_periods;
  // Whether the results of open requests were estimated instead of simulated to their end.
  bool is_estimated = false;
};

// Follows the open requests until they end. If `expect` has a bound on an outage, a failover or a
// catch-up that is under way, follows that until it ends or exceeds the bound. If that takes too
// many events, it adds a note. An outage that outlasts a finite workload makes a run with such a
// bound inconclusive, unless a rerun without workload.stop meets the bound.
//
// The results are only estimated from the age of the open requests if a copy of the run is too
// expensive, if the faults are random, or if a violation or a budget has stopped the run
// (`was_stopped`).
Aftermath find_aftermath(const RunContext& run, const Service& service, bool was_stopped);

}  // namespace ballast
