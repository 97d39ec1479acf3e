// The options of `ballast sweep`, and the steps that carry them out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/command/options.h"
#include "sim/output/files/results.h"
#include "sim/sweep/part.h"
#include "sim/trials/grid.h"

namespace ballast {

// The schedulers for which --emit writes scripts; see sim/sweep/commands/job_script.cc.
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
  std::uint64_t likely_seeds = 0;  // So many are meant to run. With --for, `seeds` is only a limit.
  std::uint32_t jobs = 0;          // 0 means the default; see jobs_or_default().
  // --for limits the wall-clock time of the runs.
  std::optional<Duration> time_limit;
  std::optional<Shard> shard;  // Without a shard, the whole sweep runs.
  // An empty string disables the corpus. Without a value, tests/corpus is used if it exists.
  std::optional<std::string> corpus;
  bool resume = false;
  // If this is set, the command only prints a job script for that scheduler.
  std::optional<JobScheduler> emit;
  // The script of --emit runs this many shards. Zero selects GitHub's workflow for pull requests.
  std::uint64_t shards = 1;
  std::string out;
  Format format = Format::text;
  // Each distinct failure is shrunk for at most this long, and zero disables shrinking. Without a
  // value, each gets the usual budget of work.
  std::optional<std::uint64_t> shrink_milliseconds;
  std::string metrics;
  bool plot = false;
  bool quiet = false;  // A quiet sweep shows no progress.
  ColorChoice color = ColorChoice::automatic;
  std::string command_line;  // The manifest records it.
};

// Loads every file at every point of the grid. Throws InputError with the errors of all of them.
LoadedPlan load_plan(const SweepCommand& command);

// Returns the script that runs command.shards shards on the scheduler command.emit.
std::string job_script(const SweepCommand& command, const LoadedPlan& loaded);

// Replays the corpus, runs the sweep from the checkpoint if --resume finds one, and commits the
// directory. For `deadline`, see EngineOptions. Throws OutputError, for example on a full disk; the
// furthest checkpoint then stays for --resume.
SweepPart record_sweep(const SweepCommand& command, const LoadedPlan& loaded, const Corpus& corpus,
                       std::optional<std::uint64_t> deadline, WorkerPool& pool,
                       ResultDirectory& directory);

ExitCode execute(const SweepCommand& command);

}  // namespace ballast
