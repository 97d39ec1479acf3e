// Runs a sweep, or one shard of it, and writes its result directory.
#include <algorithm>
#include <filesystem>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/command/terminal.h"
#include "sim/output/files/manifest.h"
#include "sim/sweep/commands/sweep.h"
#include "sim/sweep/engine.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/needs.h"
#include "sim/sweep/results/shrunk.h"
#include "sim/sweep/shrink/shrink.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

ShrinkBudget shrink_budget(const Scenario& failing, const SweepCommand& command) {
  if (command.shrink_milliseconds) return {.milliseconds = *command.shrink_milliseconds};
  return {.work = shrink_work_for(failing)};
}

RecordOptions failure_options(const SweepPlan& plan) {
  return {.recording = {plan.trace, plan.trace_cap}, .is_violated = true};
}

std::string schedule_and_end(const ShrinkResult& shrunk) {
  const std::string schedule = shrunk.reproduced ? schedule_text(shrunk) : "that of the whole run";
  if (shrunk.is_complete()) return schedule;
  return formatted("{} ({}{})", schedule, to_text(shrunk.ended),
                   shrunk.ended == ShrinkEnd::interrupted ? "" : "; --shrink TIME gives it more");
}

// Makes a shrunk run the failure. If Ctrl-C leaves no time to record it, the folder keeps the whole
// run, and only gets the shrunk scenario beside it. Returns false if the run does not repeat
// itself.
bool write_shrunk(FailureKind& kind, const ShrinkResult& shrunk, const SweepPlan& plan,
                  const ResultDirectory& directory) {
  const std::string folder = failure_folder(kind) + "/";
  try {
    const GracePeriod grace;
    const std::optional<RecordedRun> recorded =
        record_shrunk(shrunk, failure_options(plan), directory, failure_folder(kind));
    if (!recorded) return false;
    directory.copy(directory.place(folder + original_folder + "/manifest.json"),
                   folder + "manifest.json");
    kind.shrunk_schedule = schedule_and_end(shrunk);
    kind.first.sentence = Names(shrunk.scenario).brief(shrunk.outcome.violations.front().sentence);
    if (kind.fault_kinds != random_fault_kinds)
      kind.fault_kinds = fired_fault_kinds(shrunk.outcome);
    kind.story = recorded->story ? in_short(*recorded->story) : std::vector<std::string>();
  } catch (const Cancelled&) {
    const ShrunkFiles files = shrunk_files_without_story(shrunk);
    directory.write(folder + "shrunk.json", files.scenario);
    directory.write(folder + "shrunk.repro.json", files.repro);
  }
  return true;
}

// Shrinks a failure and writes the result into its folder. `failing` is the user's scenario with
// the seed and the random faults of the run. Returns false if the shrunk run is not deterministic.
bool shrink_failure(FailureKind& kind, const LoadedPlan& loaded, const Scenario& failing,
                    const RecordedRun& recorded, const SweepCommand& command, WorkerPool& pool,
                    const ResultDirectory& directory) {
  RunCounter counter("shrinking " + kind.property);
  ShrinkOptions shrinking{.budget = shrink_budget(failing, command),
                          .user_scenario = &loaded.cells[kind.cell].scenario};
  if (!command.quiet) shrinking.progress = [&] { counter.count(); };
  const ShrinkResult shrunk = shrink(failing, recorded.outcome, shrinking, pool);
  if (!shrunk.reproduced && shrunk.is_complete()) return true;
  if (!shrunk.reproduced) {
    kind.shrunk_schedule = schedule_and_end(shrunk);
  } else if (!write_shrunk(kind, shrunk, loaded.plan, directory)) {
    return false;
  }
  // A budget of work ends at the same trial everywhere, and leaves at worst too many needs.
  if (shrunk.is_complete() || (shrunk.reproduced && shrunk.ended != ShrinkEnd::interrupted &&
                               !command.shrink_milliseconds)) {
    // Only among random faults does chance decide how a wrong answer shows, and the shrunk run
    // shows it in the simplest way.
    kind.symptom = failing.has_random_faults ? symptom_id(cause_of(shrunk.scenario, shrunk.outcome))
                                             : failure_id(cause_of(failing, recorded.outcome));
    kind.needs = needs_of(shrunk);
  }
  return true;
}

struct FailingSeed {
  Scenario scenario;  // This has the seed and the random faults of the run.
  RecordedRun recorded;
};

// Repeats the first run of a failure into its folder. Returns nothing if Ctrl-C leaves no time.
std::optional<FailingSeed> record_failure(const LoadedPlan& loaded, const FailureKind& kind,
                                          const ResultDirectory& directory) try {
  const GracePeriod grace;
  Scenario scenario = scenario_without(kind.left_out, loaded, kind.first);
  RecordedRun recorded =
      record_run(scenario, failure_options(loaded.plan), directory, failure_folder(kind) + "/");
  return FailingSeed{std::move(scenario), std::move(recorded)};
} catch (const Cancelled&) {
  std::filesystem::remove_all(directory.place(failure_folder(kind)));
  return std::nullopt;
}

// Records and shrinks each distinct failure.
void write_failures(const LoadedPlan& loaded, SweepTotals& totals, const SweepCommand& command,
                    const std::string& manifest, WorkerPool& pool,
                    const ResultDirectory& directory) {
  // A kind may give rise to another, which comes later in the list.
  for (std::size_t i = 0; i < totals.recorded_kinds().size(); ++i) {
    FailureKind& kind = totals.kinds[i];
    const std::optional<FailingSeed> failing = record_failure(loaded, kind, directory);
    kind.is_recording_interrupted = !failing;
    if (!failing) continue;
    const auto& [scenario, recorded] = *failing;
    directory.write(failure_folder(kind) + "/manifest.json", manifest);
    // The recorded run must reproduce the failure that the sweep counted.
    const bool is_reproduced =
        recorded.outcome.verdict == Verdict::violated && !recorded.diverged &&
        failure_id(cause_of(scenario, recorded.outcome)) == kind.first.failure;
    if (recorded.story) kind.story = in_short(*recorded.story);
    if (!is_reproduced) totals.note_divergence(kind.first);
    const bool is_shrinking_off = command.shrink_milliseconds == 0U;
    if (!is_reproduced || is_shrinking_off || is_cancelled()) continue;
    if (!shrink_failure(kind, loaded, scenario, recorded, command, pool, directory))
      totals.note_divergence(kind.first);
    // A kind that was split off in vain would be split again and again.
    const auto is_alike = [&](const FailureKind& earlier) { return earlier.is_like(kind); };
    if (kind.symptom.empty() || totals.kinds.size() >= SweepTotals::max_recorded_kinds ||
        (kind.id != kind.first.failure &&
         std::ranges::any_of(std::span(totals.kinds).first(i), is_alike)))
      continue;
    if (auto rest = split_by_needs(kind, cause_of(scenario, recorded.outcome), loaded, pool))
      totals.insert(std::move(*rest));
  }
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

SweepPart new_part(const LoadedPlan& loaded, const Shard& shard) {
  SweepPart part;
  part.plan = loaded.plan;
  part.shard = shard;
  part.totals.cells.resize(loaded.plan.cells.size());
  return part;
}

// Replays the corpus. An entry with real servers takes their configuration from a swept file, so
// its result names that file for the command that repeats it.
std::vector<CorpusCase> replay_corpus_of_sweep(const Corpus& corpus, const SweepPlan& plan) {
  std::vector<CorpusCase> cases = replay_corpus(corpus);
  for (const Corpus::Entry& entry : corpus.entries) {
    const auto replayed = std::ranges::find(cases, entry.file, &CorpusCase::file);
    if (replayed == cases.end() || !entry.repro.scenario.any_has(Ability::configuration_files))
      continue;
    const auto cell = std::ranges::find(plan.cells, entry.repro.scenario.name, &CellSpec::name);
    replayed->servers = (cell == plan.cells.end() ? plan.cells.front() : *cell).file;
  }
  return cases;
}

// Writes and commits the result. Returns the part with the shrunk schedules and any divergences.
SweepPart write_result(const LoadedPlan& loaded, SweepPart& part, const SweepCommand& command,
                       const std::string& manifest, WorkerPool& pool, ResultDirectory& directory) {
  // Work on a copy, because a checkpoint must not include the results of write_failures().
  SweepPart final_part = part;
  write_failures(loaded, final_part.totals, command, manifest, pool, directory);
  const UnsavedResults unsaved;
  if (is_cancelled()) {
    // All runs may be done, but --resume still has the corpus or the failures to finish.
    part.ended = final_part.ended = SweepEnd::interrupted;
    part.complete = final_part.complete = false;
    directory.replace(part_file, part_json(part));
  }
  if (loaded.plan.is_single_scenario())
    directory.write("scenario.resolved.json", resolved_json(loaded.cells[0].scenario));
  if (!command.shard) {
    final_part.totals.join_alike_kinds();
    for (const FailureKind& kind : final_part.totals.kinds) {
      for (const std::string& id : kind.joined_ids)
        std::filesystem::remove_all(directory.place("failures/" + id));
    }
    write_sweep(SweepResult(final_part), directory);
  } else if (part.complete) {
    directory.replace(part_file, part_json(final_part));
  }
  if (part.ended == SweepEnd::interrupted && !was_interrupted(directory.path()))
    directory.keep_previous();
  // part.json stays only if `ballast merge` or --resume will need it.
  directory.commit(manifest, command.shard || !part.complete ? "" : part_file);
  if (part.complete) remove_checkpoints(directory, loaded.plan, part.shard);
  return final_part;
}

}  // namespace

SweepPart record_sweep(const SweepCommand& command, const LoadedPlan& loaded, const Corpus& corpus,
                       std::optional<std::uint64_t> deadline, WorkerPool& pool,
                       ResultDirectory& directory) {
  const std::optional<SweepCheckpoint> checkpoint = resume_point(command, loaded, directory);
  const std::uint64_t begun = wall_milliseconds();
  SweepPart part =
      checkpoint ? checkpoint->part : new_part(loaded, command.shard.value_or(Shard{}));
  SweepLog sweep_log(directory, part, checkpoint);
  ProgressLine progress;
  const EngineOptions engine{deadline, command.quiet ? nullptr : &progress};
  try {
    if (part.shard.index == 1) part.corpus = replay_corpus_of_sweep(corpus, loaded.plan);
    const std::vector<RunRow> uncounted = run_sweep(loaded, engine, pool, part, sweep_log);
    sweep_log.close();
    const std::string manifest = manifest_json(command.command_line, wall_milliseconds() - begun);
    SweepPart final_part = write_result(loaded, part, command, manifest, pool, directory);
    progress.erase();
    for (const RunRow& row : uncounted) {
      complain(formatted(
          "ballast sweep: a run after the counted ones has violated {}:\n  {}\n", row.property,
          run_command(loaded.cell_of(row.run).spec, row.seed, row.variant, command.consent_flags)));
    }
    return final_part;
  } catch (OutputError& error) {
    // Keep the checkpoint that has come furthest, whether it is ours or that of an earlier process.
    std::uint64_t rows = sweep_log.saved_rows();
    const std::optional<SweepCheckpoint> other =
        find_checkpoint(directory, loaded.plan, part.shard);
    if (other && other->part.rows >= rows) {
      directory.keep(false);
      rows = other->part.rows;
    } else {
      remove_checkpoints(directory, loaded.plan, part.shard);
    }
    error.sentence += "; --resume continues after " + with_commas(rows) + " runs";
    throw;
  }
}

}  // namespace ballast
