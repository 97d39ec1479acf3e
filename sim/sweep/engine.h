// Executes the runs of a sweep in parallel. Their results are processed in run order, so the output
// does not depend on the number of jobs.
#pragma once

#include "sim/sweep/part.h"
#include "sim/sweep/plan.h"
#include "sim/trials/worker_pool.h"

namespace ballast {

// Stores the rows of runs.csv. The engine never calls it from two threads at once.
class RowSink {
 public:
  virtual ~RowSink() = default;
  virtual void append(std::string_view row) = 0;
  // Writes a checkpoint from which the sweep can resume.
  virtual void save() = 0;
};

struct SweepProgress {
  std::uint64_t runs = 0;  // Counts the finished runs, including those before a resume.
  std::uint64_t planned_runs = 0;
  std::uint64_t violated = 0;
  // The remaining figures cover this process only.
  std::uint64_t new_runs = 0;
  std::uint64_t events = 0;
  std::uint64_t milliseconds = 0;
  // The run under way that began first, and its age.
  std::uint64_t oldest_run_seed = 0;
  std::uint64_t oldest_run_age_ms = 0;
};

class ProgressDisplay {
 public:
  virtual ~ProgressDisplay() = default;
  // The engine calls this about twenty times a second.
  virtual void update(const SweepProgress& progress) = 0;
};

struct EngineOptions {
  std::optional<std::uint64_t> deadline;  // The sweep ends when wall_milliseconds() reaches it.
  ProgressDisplay* display = nullptr;
};

// Continues from part.next_run until all runs are done, the plan's stop condition holds, time runs
// out, or the caller's work is cancelled. The last two abandon the runs under way. Those runs and
// all later ones are not counted, so the counted runs form a prefix of the plan. Sets part.ended
// and part.complete. Rethrows an exception from a run or from the sink.
//
// A run that is not counted may still have found a failure that no counted run has, and the user
// should hear of that. The result has one row for each such failure.
//
// Once it is cancelled, the engine does not wait for a worker whose handler is slow to return. The
// pool's destructor does, so the pool must not outlive `loaded`.
std::vector<RunRow> run_sweep(const LoadedPlan& loaded, const EngineOptions& options,
                              WorkerPool& pool, SweepPart& part, RowSink& sink);

}  // namespace ballast
