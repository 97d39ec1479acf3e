// Executes the runs of a sweep in parallel. Their results are processed in run order, so the output
// does not depend on the number of jobs.
#pragma once

#include "sim/command/terminal.h"
#include "sim/sweep/results/sweep_log.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

struct EngineOptions {
  std::optional<std::uint64_t> deadline;  // The sweep ends when wall_milliseconds() reaches it.
  ProgressLine* progress = nullptr;
};

// Continues from part.next_run until all runs are done, the plan's stop condition holds, time runs
// out, or the caller's work is cancelled. The last two abandon the runs under way. Those runs and
// all later ones are not counted, so the counted runs form a prefix of the plan. Sets part.ended
// and part.complete. Rethrows an exception from a run or from the log.
//
// The deadline waits for a finished run that has not passed, until that is counted. After Ctrl-C, a
// run that is not counted may have found a new failure. The result has a row for each of those.
//
// Once it is cancelled, the engine does not wait for a worker whose handler is slow to return. The
// pool's destructor does, so the pool must not outlive `loaded`.
std::vector<RunRow> run_sweep(const LoadedPlan& loaded, const EngineOptions& options,
                              WorkerPool& pool, SweepPart& part, SweepLog& log);

}  // namespace ballast
