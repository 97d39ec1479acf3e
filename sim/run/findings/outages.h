// Describes the outages that the clients of a run have seen, and what else happened at that time.
#pragma once

#include "sim/run/metrics/run_metric.h"

namespace ballast {

// Finds the outages that may be worth reporting: the longest, the longest after the first success,
// the final, and the worst that hit only some requests. Call this at the end of the duration.
OutageFindings observe_outages(const MeasuredRun& run);
// Drops the outages that are not worth reporting, and returns a finding on each of the others. Sets
// the impact to the largest harm. `metrics` are the values at the end of the duration.
Report report_outages(const MeasuredRun& run, Time measured_until, const MetricValues& metrics,
                      OutageFindings& outages);

// Returns a note on the faults that met no request, if any. Call this at the end of the duration.
Report report_idle_faults(const RunView& run);
// Returns a finding if clients crashed with open requests, and if all failed requests were those of
// a few clients.
Report report_failing_clients(const MeasuredRun& run);
// Returns a finding if TCP has held up a message for long, which can outlast the fault.
Report report_tcp_backoff(const RunView& run);

}  // namespace ballast
