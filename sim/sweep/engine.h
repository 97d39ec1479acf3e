// Executes the runs of a sweep in parallel. Their results are processed in run order, so the output
// does not depend on the number of jobs.
#pragma once

#include <thread>

#include "sim/sweep/part.h"
#include "sim/sweep/plan.h"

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
  std::uint64_t runs = 0;  // finished, including the runs before a resume
  std::uint64_t total = 0;
  std::uint64_t violated = 0;
  // The remaining figures cover this process only.
  std::uint64_t new_runs = 0;
  std::uint64_t events = 0;
  std::uint64_t milliseconds = 0;
  // The run under way that began first, and its age.
  std::uint64_t oldest_seed = 0;
  std::uint64_t oldest_milliseconds = 0;
};

class ProgressDisplay {
 public:
  virtual ~ProgressDisplay() = default;
  // The engine calls this about twenty times a second.
  virtual void update(const SweepProgress& progress) = 0;
};

// What is left of the runs that a sweep has abandoned.
struct AbandonedRuns {
  // After an interrupt, the engine does not wait for a worker whose handler is slow to return. The
  // destructor does, so this object must not outlive the LoadedPlan.
  std::vector<std::jthread> workers;
  // Runs that are not counted, because an earlier one was abandoned, but have found a failure that
  // no counted run has. There is one for each failure.
  std::vector<SweepRow> finds;
};

struct EngineOptions {
  std::uint32_t jobs = 0;                  // 0 means one per CPU
  std::optional<std::uint64_t> time_over;  // the wall_milliseconds() at which the sweep ends
  const volatile int* interrupted = nullptr;
  ProgressDisplay* display = nullptr;
  AbandonedRuns* abandoned = nullptr;  // must be set
};

// Continues from part.next_run until all runs are done, time runs out, the user interrupts, or the
// plan's stop condition holds. The first two abandon the runs under way. Those runs and all later
// ones are not counted, so the counted runs form a prefix of the plan. Sets part.ended and
// part.complete.
void run_sweep(const LoadedPlan& loaded, const EngineOptions& options, SweepPart& part,
               RowSink& sink);

}  // namespace ballast
