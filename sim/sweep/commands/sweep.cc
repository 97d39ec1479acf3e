#include "sim/sweep/commands/sweep.h"

#include <algorithm>

#include "sim/base/cancellation.h"
#include "sim/command/cells.h"
#include "sim/command/interrupt.h"
#include "sim/command/sources.h"
#include "sim/scenario/programs.h"
#include "sim/sweep/commands/job_script.h"
#include "sim/sweep/commands/sweep_output.h"
#include "sim/sweep/results/record.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

class SweepProgressLine final : public ProgressDisplay {
 public:
  explicit SweepProgressLine(std::optional<std::uint64_t> deadline) : deadline_(deadline) {}

  void update(const SweepProgress& progress) override {
    if (!line_.is_due(progress.milliseconds)) return;
    const std::uint64_t per_minute = progress.new_runs * 60'000 / progress.milliseconds;
    const std::string pace =
        per_minute < 600 ? with_commas(per_minute) + "/min" : with_commas(per_minute / 60) + "/s";
    std::string text = formatted("{} of {} runs, {}, {} events/s, {} violated",
                                 with_commas(progress.runs), with_commas(progress.planned_runs),
                                 pace, with_commas(progress.events * 1000 / progress.milliseconds),
                                 with_commas(progress.violated));
    if (progress.oldest_run_age_ms >= slow_run_ms) {
      text += formatted("; seed {} has run for {} s", progress.oldest_run_seed,
                        with_commas(progress.oldest_run_age_ms / 1000));
    } else if (progress.new_runs > 0) {
      text += formatted(", {} s left", with_commas(milliseconds_left(progress) / 1000));
    }
    line_.show(text);
  }

 private:
  // A slow run holds back the count of all later ones, and the sweep seems to hang. From this age
  // on, the line names the run instead of estimating the time left.
  static constexpr std::uint64_t slow_run_ms = 3'000;

  // The sweep ends after its last run or at the deadline of --for, whichever comes first.
  std::uint64_t milliseconds_left(const SweepProgress& progress) const {
    const std::uint64_t until_last_run =
        (progress.planned_runs - progress.runs) * progress.milliseconds / progress.new_runs;
    if (!deadline_) return until_last_run;
    const std::uint64_t now = wall_milliseconds();
    return now < *deadline_ ? std::min(until_last_run, *deadline_ - now) : 0;
  }

  std::optional<std::uint64_t> deadline_;  // This is a value of wall_milliseconds().
  ProgressLine line_;
};

// Returns the result directory to use without --out.
std::string default_directory(const SweepCommand& command, const SweepPlan& plan) {
  return in_results(command.shard ? plan.result_folder + ".parts/" + command.shard->name()
                                  : plan.result_folder);
}

// Returns the checkpoint for --resume, and tells the user whether one exists.
std::optional<SweepCheckpoint> resume_point(const SweepCommand& command, const LoadedPlan& loaded,
                                            const ResultDirectory& directory) {
  std::optional<SweepCheckpoint> checkpoint =
      find_checkpoint(directory, loaded.plan, command.shard.value_or(Shard{}));
  if (command.resume && !checkpoint) refuse_checkpoint_of_other_version(directory);
  const std::string saved_runs = checkpoint ? with_commas(checkpoint->part.rows) + " runs" : "";
  std::string message;
  if (command.resume) {
    message = checkpoint ? "resuming after " + saved_runs
                         : "no checkpoint found; starting from the beginning";
  } else if (checkpoint && !checkpoint->part.complete) {
    message = "starting over; --resume would continue after " + saved_runs + " of an earlier sweep";
  }
  if (!message.empty() && !command.quiet) complain("ballast sweep: " + message + "\n");
  return command.resume ? std::move(checkpoint) : std::nullopt;
}

ExitCode finish_shard(const SweepPart& part, const std::string& path, const SweepCommand& command) {
  const std::string text =
      command.format == Format::json ? part_json(part) : shard_summary_text(part, path);
  if (!print(text)) return ExitCode::io_error;
  if (part.ended == SweepEnd::interrupted) return ExitCode::interrupted;
  return part.complete ? ExitCode::held : ExitCode::inconclusive;
}

// The files and folders that a sweep reads, and must not replace.
std::vector<std::string> inputs_of(const SweepCommand& command, const SweepPlan& plan) {
  std::vector<std::string> inputs = command.files;
  for (const std::string& other : {plan.corpus, command.scenario.profile}) {
    if (!other.empty()) inputs.push_back(other);
  }
  return inputs;
}

// Returns false if Ctrl-C or the deadline has come first. No run counts then, and nothing is
// written.
bool settle_in_time(const SweepCommand& command, LoadedPlan& loaded,
                    std::optional<std::uint64_t> deadline, WorkerPool& pool) try {
  const CancelScope scope([&] { return deadline && wall_milliseconds() >= *deadline; });
  loaded.settle_cells(command.likely_seeds, pool);
  return true;
} catch (const Cancelled&) {
  const Result result{.headline =
                          "INCOMPLETE: the sweep was still choosing the duration of its runs; "
                          "allow more time, or set a duration.",
                      .data = {{"complete", false}}};
  std::ignore =
      print(command.format == Format::json ? result_json(result) : result.headline + "\n");
  return false;
}

RecordedSweep record_with_progress(const SweepCommand& command, const LoadedPlan& loaded,
                                   const Corpus& corpus, const std::string& command_line,
                                   std::optional<std::uint64_t> deadline, WorkerPool& pool,
                                   ResultDirectory& directory) {
  SweepProgressLine progress(deadline);
  const EngineOptions engine{.deadline = deadline, .display = command.quiet ? nullptr : &progress};
  return record_sweep(loaded, corpus, resume_point(command, loaded, directory),
                      {engine, command.shard, command.shrink_milliseconds, command_line}, pool,
                      directory);
}

}  // namespace

ExitCode execute(const SweepCommand& command, const std::string& command_line) {
  LoadedPlan loaded = load_plan(command);
  const std::vector<Scenario> scenarios = scenarios_of(loaded.cells);
  const Corpus corpus =
      loaded.plan.corpus.empty() ? Corpus{} : load_corpus(loaded.plan.corpus, scenarios);
  for (const Corpus::Entry& entry : corpus.entries) {
    for (const Note& note : entry.repro.replacements)
      complain(formatted("ballast sweep: {}: {}\n", visible(entry.file), note.message));
  }
  if (command.emit) return print(job_script(command, loaded)) ? ExitCode::held : ExitCode::io_error;
  ResultDirectory directory(
      command.out.empty() ? default_directory(command, loaded.plan) : command.out,
      inputs_of(command, loaded.plan));
  catch_interrupts();
  WorkerPool pool(jobs_or_default(command.jobs, scenarios));
  std::optional<std::uint64_t> deadline;
  if (command.time_limit) deadline = wall_milliseconds() + whole_milliseconds(*command.time_limit);
  if (!settle_in_time(command, loaded, deadline, pool))
    return is_interrupted() ? ExitCode::interrupted : ExitCode::inconclusive;
  const auto [part, uncounted_failures] =
      record_with_progress(command, loaded, corpus, command_line, deadline, pool, directory);
  for (const RunRow& row : uncounted_failures) {
    complain(formatted(
        "ballast sweep: a run after the counted ones has violated {}:\n  {}\n", row.property,
        run_command(loaded.cell_of(row.run).spec, row.seed, row.variant, command.consent_flags)));
  }
  if (const std::optional<ExampleRun>& first = part.totals.first_diverged;
      first && !is_interrupted()) {
    complain(programs().why_not_deterministic(
        loaded.cell_of(first->run).scenario_of(first->seed, first->variant)));
  }
  if (!command.quiet) mention_previous(directory);
  if (command.shard) return finish_shard(part, directory.path(), command);
  if (command.out.empty()) point_at("results/latest", loaded.plan.result_folder);
  return show_sweep(SweepResult(part), directory.path(), command.format, command.quiet,
                    Painter(command.color), command.consent_flags, command.plot);
}

}  // namespace ballast
