// The tables of a run whose services call each other. scenarios/guide/reference/results.md defines
// them.
#pragma once

#include <vector>

#include "sim/measure/metric.h"
#include "sim/output/result.h"
#include "sim/run/metrics/tier_report.h"

namespace ballast {

// Returns a row for each tier. The rates refer to the same period as the clients' `throughput`.
ResultTable tier_table(const std::vector<TierReport>& tiers, const Throughput& throughput);
// Returns a row for each tier and interval, for tiers.csv.
ResultTable tier_intervals(const std::vector<TierReport>& tiers);

}  // namespace ballast
