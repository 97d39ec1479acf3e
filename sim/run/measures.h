// The values of a run's measures (sim/scenario/measures.h), and the bounds that it misses.
#pragma once

#include "sim/run/run.h"
#include "sim/scenario/measures.h"

namespace ballast {

Figures measures_of(const RunOutcome& outcome);
// The measures to which the bounds of `expect` apply; see RunOutcome::final_latencies.
Figures final_measures_of(const RunOutcome& outcome);

// Continues a copy of the run until its open operations have ended, and sets the final
// histograms. An operation counts as failed if it outlasts as many events again as the run had.
void await_open_operations(World world, FaultInjector injector, const HistoryRecorder& history,
                           RunOutcome& outcome);

// Fills in RunOutcome::missed, or adds a note on why the bounds of `expect` do not apply.
void judge_bounds(const Scenario& scenario, RunOutcome& outcome);

// The reason for that under random faults.
inline constexpr std::string_view bounds_need_own_faults =
    "the bounds of expect are for the scenario's own faults, and are not judged under random ones "
    "(off: --profile none)";

}  // namespace ballast
