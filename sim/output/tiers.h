// The tables of a run whose services call each other. scenarios/guide/reference/results.md defines
// them.
#pragma once

#include <vector>

#include "sim/measure/metric.h"
#include "sim/output/result.h"
#include "sim/run/metrics/tier_report.h"

namespace ballast {

// Returns a row for each tier. The rates are means over `period_ns`.
ResultTable tier_table(const std::vector<TierReport>& tiers, std::uint64_t period_ns);
// Returns a row for each tier and interval, for tiers.csv.
ResultTable tier_intervals(const std::vector<TierReport>& tiers);

}  // namespace ballast
