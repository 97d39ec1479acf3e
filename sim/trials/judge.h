// Makes the run of a cell for one seed.
#pragma once

#include <functional>
#include <optional>
#include <span>

#include "sim/trials/row.h"

namespace ballast {

struct JudgedRun {
  RunRow row;
  RunOutcome outcome;
};

// What a command asks of all runs of a cell.
struct RunQuestion {
  std::span<const Metric> metrics = {};
  bool digests_jobs = false;                    // See RunRow::jobs.
  std::optional<Duration> workload_start = {};  // This replaces the default one.
  bool judges = true;                           // Otherwise the run has no checks and no bounds.
  // This hears of each run at once, also if its seed needs another.
  std::function<void(const RunRow&)> on_run = {};
};

// Makes exactly this run.
JudgedRun run_variant(const CellPlan& cell, const RunQuestion& question, RunPlace place,
                      RunVariant variant);

// Makes as many runs as the claims of the seed need: one with a larger budget if the first has
// spent its own, and one as written if the scenario has objectives that random faults or a longer
// run would distort. A seed has one row. That is the first run, unless only the other is violated.
JudgedRun judge_seed(const CellPlan& cell, const RunQuestion& question, RunPlace place);

}  // namespace ballast
