// Runs a scenario with what its file demands, as most tests want.
#pragma once

#include <algorithm>

#include "sim/run/run.h"

namespace ballast {

inline RunOutcome run(const Scenario& scenario, const RunOptions& options = {}) {
  return run(scenario, demands_of(scenario), options);
}

inline RunOutcome run_without_checks(const Scenario& scenario) {
  RunDemands demands = demands_of(scenario);
  demands.checks = false;
  return run(scenario, demands);
}

// Returns the unit of a metric of the service or of any meter.
inline MetricUnit unit_of(std::string_view metric) {
  std::vector<MetricInfo> all = service_metric_infos();
  for (const MeterInfo& meter : meters())
    all.insert(all.end(), meter.metrics.begin(), meter.metrics.end());
  return std::ranges::find(all, metric, &MetricInfo::name)->unit;
}

}  // namespace ballast
