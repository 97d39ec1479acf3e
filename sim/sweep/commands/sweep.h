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

// Most members hold the option of the same name, which sweep_spec() describes.
struct SweepCommand {
  // This holds the options that a plan stores as they are. load_plan() fills in the rest.
  SweepPlan plan;
  std::vector<std::string> files;
  // These changes apply to every file. ScenarioOptions::file is unused.
  ScenarioOptions scenario;
  // Printed commands repeat the flags with which the user has allowed programs to run.
  std::string consent_flags;
  std::vector<GridAxis> grid;
  SeedList seeds;
  std::uint64_t likely_seeds = 0;  // So many are meant to run. --for has far more by default.
  std::uint32_t jobs = 0;          // 0 means the default; see jobs_or_default().
  // --for limits the wall-clock time of the runs.
  std::optional<Duration> time_limit;
  std::optional<Shard> shard;
  // An empty string disables the corpus. Without a value, tests/corpus is used if it exists.
  std::optional<std::string> corpus;
  bool resume = false;
  // If this is set, the command only prints a job script for that scheduler.
  std::optional<JobScheduler> emit;
  // The script of --emit runs this many shards. Zero selects GitHub's workflow for pull requests.
  std::uint64_t shards = 1;
  std::string out;
  Format format = Format::text;
  std::optional<std::uint64_t> shrink_milliseconds;  // See SweepRecordOptions.
  std::string metrics;
  bool plot = false;
  bool quiet = false;
  ColorChoice color = ColorChoice::automatic;
};

// Loads every file at every point of the grid. Throws InputError with the errors of all of them.
LoadedPlan load_plan(const SweepCommand& command);

ExitCode execute(const SweepCommand& command, const std::string& command_line);

}  // namespace ballast
