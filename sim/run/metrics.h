// The values of a run's metrics (sim/scenario/metrics.h), and the bounds that it misses.
#pragma once

#include "sim/run/run_check.h"
#include "sim/scenario/metrics.h"

namespace ballast {

// Measures the service_metrics as far as the run has come. Call this at the end of the duration,
// before a check heals the faults. Also observes the outages of a recorded run, and notes idle
// faults. `was_stopped` says that a violation or a budget has ended the run.
MetricValues measure_service(const RunContext& run, bool was_stopped);
// Sets RunOutcome::metrics from the meters and from measure_service().
void report_metrics(const RunContext& run, const MetricValues& service_values);

RunMetrics metrics_of(const RunOutcome& outcome);
// The metrics to which the bounds of `expect` apply. The end of the run shortens none of them.
RunMetrics final_metrics_of(const RunOutcome& outcome);
// Judges the final metrics. A run without a value misses the requirement, with one exception: a run
// that has kept its leader meets any limit on failover_time. A failover or an outage that does not
// end meets no upper bound.
bool meets(const RunOutcome& outcome, const Requirement& required);

// Fills in RunOutcome::missed, or adds a note on why the bounds of `expect` do not apply.
void judge_bounds(const Scenario& scenario, RunOutcome& outcome);

// judge_bounds() adds this note under random faults.
inline constexpr std::string_view bounds_need_own_faults =
    "the bounds of expect are for the scenario's own faults, and are not judged under random ones "
    "(off: --profile none)";

}  // namespace ballast
