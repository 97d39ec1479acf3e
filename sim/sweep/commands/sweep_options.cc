// Declares and reads the options of `ballast sweep`.
#include <algorithm>
#include <array>
#include <cstdlib>

#include "sim/base/value.h"
#include "sim/command/metric_options.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/commands/sweep.h"

namespace ballast {
namespace {

// The help texts in sweep_spec() state these defaults. A sweep with --for gets so many seeds that
// its time normally runs out first.
constexpr std::uint64_t default_seed_count = 100;
constexpr std::uint64_t default_seed_count_with_time_limit = 1'000'000;
constexpr std::uint64_t default_shard_count = 8;

// GitHub allows at most this many jobs in a matrix.
constexpr std::uint64_t max_github_shards = 256;

// A scheduler's environment variable for the task index, and the index of its first task.
struct TaskIndexVariable {
  const char* variable;
  std::uint64_t first_index;
};
constexpr std::array<TaskIndexVariable, 4> schedulers{{{"SLURM_ARRAY_TASK_ID", 1},
                                                       {"SGE_TASK_ID", 1},
                                                       {"JOB_COMPLETION_INDEX", 0},
                                                       {"OMPI_COMM_WORLD_RANK", 0}}};

// Parses the number of a shard or of a task, counted from `first_index`. Returns it counted from 1.
std::uint64_t shard_index(std::string_view what, const std::string& text, std::uint64_t first_index,
                          std::uint64_t count) {
  const std::uint64_t last = first_index + count - 1;
  const std::optional<std::uint64_t> number = parse_seed(text);
  if (number && *number >= first_index && *number <= last) return *number - first_index + 1;
  throw UsageError{ErrorCode::wrong_value,
                   formatted("--shard: {} is {}; expected a number from {} to {}", what,
                             in_quotes(text), first_index, last)};
}

std::uint64_t index_from_environment(std::uint64_t count) {
  std::string names;
  for (const TaskIndexVariable& scheduler : schedulers) {
    const char* text = std::getenv(scheduler.variable);
    if (text != nullptr && *text != '\0')
      return shard_index(scheduler.variable, text, scheduler.first_index, count);
    names += (names.empty() ? "" : ", ") + std::string(scheduler.variable);
  }
  throw UsageError{
      ErrorCode::missing_argument,
      "--shard: auto needs a scheduler that numbers its tasks: none of " + names + " is set"};
}

// Parses "3/8" or "auto/8". "auto" takes the index from Slurm, SGE, Kubernetes or Open MPI. The
// count is always explicit, because a resubmitted array reports only its own tasks.
Shard parse_shard(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string index(text.substr(0, slash));
  const std::optional<std::uint64_t> count =
      slash == std::string_view::npos ? std::nullopt : parse_seed(text.substr(slash + 1));
  if (!count || *count < 1 || *count > Shard::max_count) {
    throw UsageError{
        ErrorCode::wrong_value,
        "--shard: " + in_quotes(text) + " is not a shard; expected I/N or auto/N, such as 3/8"};
  }
  return {
      index == "auto" ? index_from_environment(*count) : shard_index("I in I/N", index, 1, *count),
      *count};
}

void read_grid(const Arguments& arguments, SweepCommand& command) {
  std::uint64_t cells = command.files.size();
  for (const std::string& word : arguments.all("--vary")) {
    GridAxis axis = parse_grid(word);
    // The product saturates above the limit, so that many axes cannot overflow it.
    cells = std::min<std::uint64_t>(cells * axis.values.size(), GridAxis::max_cells + 1);
    command.grid.push_back(std::move(axis));
  }
  if (cells > GridAxis::max_cells) {
    throw UsageError{ErrorCode::too_large, "the sweep has more than " +
                                               with_commas(GridAxis::max_cells) +
                                               " cells: files times the values of each --vary"};
  }
}

void read_shards(const Arguments& arguments, SweepCommand& command) {
  const char* environment = std::getenv("BALLAST_SHARD");
  std::string shard = arguments.text("--shard");
  // --emit ignores BALLAST_SHARD.
  if (shard.empty() && environment != nullptr && !command.emit) shard = environment;
  if (!shard.empty()) {
    command.shard = parse_shard(shard);
    if (command.emit)
      throw UsageError{ErrorCode::conflict,
                       "--emit prints the script for all shards; leave out --shard"};
  }
  if (command.emit == JobScheduler::github && !arguments.has("--shards")) {
    command.shards = 0;
  } else if (command.emit) {
    const std::uint64_t max_shards =
        *command.emit == JobScheduler::github ? max_github_shards : Shard::max_count;
    command.shards =
        arguments.number("--shards", 1, max_shards)
            .value_or(std::min<std::uint64_t>(command.seeds.size(), default_shard_count));
  } else if (arguments.has("--shards")) {
    throw UsageError{ErrorCode::missing_argument,
                     "--shards goes with --emit; use --shard I/N to run one shard"};
  }
  if (!command.emit && !command.shard) return;
  if (command.plot)
    throw UsageError{ErrorCode::conflict,
                     "--plot needs the whole sweep; merge the shards, and then use ballast plot"};
  if (command.plan.until_covered) {
    throw UsageError{
        ErrorCode::conflict,
        "--until-covered does not work with shards: a shard cannot see the goals of the others"};
  }
  if (command.plan.fail_fast) {
    throw UsageError{
        ErrorCode::conflict,
        "--fail-fast does not work with shards: a shard cannot see the failures of the others"};
  }
}

ExitCode execute_sweep(const Arguments& arguments) {
  SweepCommand command;
  command.command_line = arguments.command_line();
  for (const std::string& file : arguments.all("FILES")) {
    if (std::ranges::contains(command.files, file))
      throw UsageError{ErrorCode::duplicate, in_quotes(file) + " is named twice"};
    command.files.push_back(file);
  }
  command.scenario = scenario_options(arguments, "");
  command.consent_flags = consent_arguments(arguments);
  command.jobs = jobs_of(arguments);
  command.time_limit = arguments.duration("--for", Duration{1});
  const std::uint64_t min_runs = arguments.number("--min-runs", 1, 1'000'000'000'000).value_or(1);
  const std::uint64_t default_runs = std::max<std::uint64_t>(
      command.time_limit ? default_seed_count_with_time_limit : default_seed_count, min_runs);
  command.seeds = seeds_of(arguments, "1.." + std::to_string(default_runs));
  command.likely_seeds = command.seeds.size();
  if (command.time_limit)
    command.likely_seeds = std::min(command.likely_seeds, std::max(default_seed_count, min_runs));
  if (const auto time = arguments.duration("--shrink", Duration{})) {
    // Only 0 turns shrinking off.
    command.shrink_milliseconds = time->ns == 0 ? 0 : whole_milliseconds(std::max(*time, 1_ms));
  }
  const std::string corpus = arguments.text("--corpus");
  if (!corpus.empty()) command.corpus = corpus == "none" ? "" : corpus;
  command.plan.min_runs = min_runs;
  if (arguments.has("--may-miss")) command.plan.may_miss = may_miss_of(arguments);
  command.plan.fail_fast = arguments.has("--fail-fast");
  command.plan.until_covered = arguments.has("--until-covered");
  command.resume = arguments.has("--resume");
  if (arguments.has("--emit")) command.emit = arguments.choice("--emit", JobScheduler{});
  command.plan.trace = trace_of(arguments);
  command.plan.trace_cap = trace_cap_of(arguments);
  command.out = arguments.text("--out");
  command.plan.expect_violation = expects_violation(arguments);
  command.metrics = arguments.text("--metrics");
  command.plot = arguments.has("--plot");
  command.quiet = arguments.has("--quiet");
  command.format = format_of(arguments);
  command.color = arguments.choice("--color", command.color);
  read_grid(arguments, command);
  read_shards(arguments, command);
  return execute(command);
}

}  // namespace

CommandSpec sweep_spec() {
  return {
      "sweep",
      "Run scenarios with many seeds, in parallel",
      "Examples:\n"
      "  ballast sweep scenarios/quick/raft_five_nodes.json\n"
      "  ballast sweep FILE --seeds 1..1000 --vary network.loss=0:0.3:0.05\n"
      "  ballast sweep FILE --seeds 1..1000000 --emit slurm --shards 16 > sweep.sh\n\n"
      "The results are the same for any number of jobs, and for any number of merged shards.",
      {files_option,
       set_option,
       until_option,
       profile_option,
       recordings_option,
       program_option,
       allow_programs_option,
       {"--seeds", "A..B",
        "A range, one seed (7, 0x1f) or a list (1..10,99); default 1..100, or a million with "
        "--for"},
       {"--vary", "PATH=FROM:TO:STEP|A,B,C", "Also sweep over these values; may be repeated",
        Occurs::any_number},
       jobs_option,
       for_option,
       {"--min-runs", "N", "A sweep with fewer runs is inconclusive; default 1"},
       {"--shrink", "TIME",
        "Wall-clock time to shrink each distinct failure, as in 1m, or 0s for none; default a "
        "fixed amount of work"},
       {"--corpus", "DIR|none", "First replay DIR/*.repro.json; default tests/corpus if it exists"},
       {"--fail-fast", "", "Stop at the first violation"},
       {"--until-covered", "", "Stop once all coverage goals are reached; exit with 2 if not"},
       resume_option,
       {"--shard", "I/N|auto/N", "Run one of N shards; ballast merge joins them"},
       choice_option<JobScheduler>("--emit", "Only print a job script for this scheduler"),
       {"--shards", "N",
        "With --emit: the number of shards; default 8, and for github one job that checks pull "
        "requests"},
       trace_option,
       trace_cap_option,
       out_option,
       expect_option,
       metrics_option,
       require_option,
       may_miss_option,
       {"--plot", "", "Draw the outages; without any, or with --vary, draw the metrics"},
       quiet_option,
       json_option,
       color_option},
      execute_sweep};
}

}  // namespace ballast
