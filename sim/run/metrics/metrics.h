// The values of a run's metrics (sim/scenario/metrics.h), and the bounds that it misses.
#pragma once

#include "sim/base/note.h"
#include "sim/run/run_check.h"
#include "sim/scenario/metrics.h"

namespace ballast {

// Measures the service_metrics as far as the run has come. Call this at the end of the duration,
// before a check heals the faults. Also observes the outages of a recorded run, and notes idle
// faults. `was_stopped` says that a violation or a budget has ended the run.
MetricValues measure_service(const RunContext& run, bool was_stopped);
// Sets RunOutcome::metrics: the algorithms' own metrics, `service_values`, and the lost writes.
void report_metrics(const RunContext& run, const MetricValues& service_values);

RunMetrics metrics_of(const RunOutcome& outcome);
// Returns the metrics that the scenario's `expect` is tested on. Unlike in metrics_of(), an outage
// or failover that was under way at the end of the run includes its part after the end.
RunMetrics final_metrics_of(const RunOutcome& outcome);
// Whether the run meets a bound on a metric. It does not if the metric has no value, with one
// exception: a run that has kept a working leader meets any upper bound on failover_time. A
// failover or an outage that does not end meets no upper bound.
bool meets(const RunOutcome& outcome, const Requirement& required);

// Fills in RunOutcome::missed, or adds a note on why the bounds of `expect` do not apply.
void judge_bounds(const Scenario& scenario, const RunDemands& demands, RunOutcome& outcome);

// judge_bounds() adds this note under random faults.
Note bounds_need_own_faults();
// report_metrics() adds this note if it sets RunOutcome::has_incomplete_final_reads.
Note incomplete_final_reads_note();

}  // namespace ballast
