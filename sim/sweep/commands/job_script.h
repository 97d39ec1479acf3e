// Generates job scripts from the templates in sim/sweep/jobs. Each task runs one shard into its own
// directory. Only `ballast merge` gives the verdict: a scheduler's exit code is the number of
// failed tasks (GNU parallel) or their highest code (Slurm).
#pragma once

#include <string>

#include "sim/sweep/commands/sweep.h"
#include "sim/sweep/plan.h"

namespace ballast {

// Returns the script that runs command.shards shards on the scheduler command.emit.
std::string job_script(const SweepCommand& command, const LoadedPlan& loaded);

}  // namespace ballast
