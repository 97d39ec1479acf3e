// Runs a scenario with what its file demands, as most tests want.
#pragma once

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

}  // namespace ballast
