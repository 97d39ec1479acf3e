// The options of `ballast sweep`, and the plan that they describe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/command/options.h"
#include "sim/sweep/plan.h"
#include "sim/trials/grid.h"

namespace ballast {

// The schedulers for which --emit writes scripts; see sim/sweep/commands/job_script.h.
BALLAST_ENUM(JobScheduler, slurm, parallel, make, github, kubernetes);

struct SweepCommand {
  std::vector<std::string> files;
  ScenarioOptions scenario;  // changes to every file; `file` is unused
  std::string consent;       // see consent_arguments()
  std::vector<GridAxis> grid;
  SeedList seeds;
  std::uint32_t jobs = 0;             // 0 means one per CPU
  std::optional<Duration> time;       // no run starts after this much wall-clock time
  std::optional<Shard> shard;         // none for the whole sweep
  std::uint64_t min_runs = 1;         // a sweep with fewer runs is inconclusive
  std::optional<std::string> corpus;  // empty for none; defaults to tests/corpus
  bool resume = false;
  std::optional<JobScheduler> emit;  // only print a job script
  std::uint64_t shards = 1;          // in that script; 0 for the workflow of pull requests
  TraceLevel trace = TraceLevel::messages;
  std::uint64_t trace_cap = 200'000;
  std::string out;
  Format format = Format::text;
  bool expect_violation = false;
  bool fail_fast = false;
  bool until_covered = false;                  // stop once every goal was reached
  std::uint64_t shrink_milliseconds = 10'000;  // per distinct failure; 0 disables shrinking
  std::string metrics;                         // the value of --metrics
  bool plot = false;
  bool quiet = false;
  ColorChoice color = ColorChoice::automatic;
};

// Loads every file at every point of the grid. Throws InputError with the errors of all of them.
LoadedPlan load_plan(const SweepCommand& command);

ExitCode execute(const SweepCommand& command, const std::string& command_line);

}  // namespace ballast
