// The lengths of outages, for the metrics that are made of them.
#pragma once

#include "sim/run/metrics/run_metric.h"

namespace ballast {

// Both return the longest downtime of these requests, and nothing if there were no requests. The
// second takes a tally of the copy, and follows an outage that is under way until it ends or
// exceeds the bound.
MetricValue longest_outage(const MeasuredRun& run, const RequestTally& requests);
MetricValue longest_outage(const MeasuredRun& run, const RequestTally& requests, Continuation& copy,
                           Duration bound);

}  // namespace ballast
