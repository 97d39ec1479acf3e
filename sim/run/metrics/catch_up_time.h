// What the metric catch_up_time shares with the finding on a replica that stays behind.
#pragma once

#include <vector>

#include "sim/run/metrics/run_metric.h"

namespace ballast {

// Returns the replicas of the service that are behind at the end of the duration.
std::vector<CatchUpTracker::Lag> lasting_lags(const MeasuredRun& run);

}  // namespace ballast
