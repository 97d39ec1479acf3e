#include "sim/sweep/results/record.h"

#include <algorithm>
#include <filesystem>

#include "sim/base/cancellation.h"
#include "sim/base/text.h"
#include "sim/command/interrupt.h"
#include "sim/output/files/manifest.h"
#include "sim/sweep/results/files.h"
#include "sim/sweep/results/shrunk.h"
#include "sim/sweep/shrink/shrink.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

ShrinkBudget shrink_budget(const Scenario& failing, const SweepRecordOptions& options) {
  if (options.shrink_milliseconds) return {.milliseconds = *options.shrink_milliseconds};
  // The usual budget would pay for only a few runs of real servers.
  constexpr std::uint64_t slow_run_factor = 3;
  return {.work =
              usual_shrink_work * (failing.all_have(Ability::quick_runs) ? 1 : slow_run_factor)};
}

// Shrinks a failure and writes the result into its folder. `failing` is `user_scenario` with
// the seed and the random faults of the run.
void shrink_failure(FailureKind& kind, const Scenario& user_scenario, const Scenario& failing,
                    const RecordedRun& recorded, const SweepRecordOptions& options,
                    WorkerPool& pool, const ResultDirectory& directory) {
  const ShrinkResult shrunk =
      shrink(failing, recorded.outcome,
             {.budget = shrink_budget(failing, options), .user_scenario = &user_scenario}, pool);
  if (!shrunk.reproduced) return;
  const std::string folder = failure_folder(kind) + "/";
  // A relative path keeps the files identical across directories and shards.
  const auto story = record_shrunk(shrunk, recorded.page, directory, folder, ".");
  if (!failing.all_have(Ability::visible_steps)) kind.story = story;
  kind.shrunk_schedule = schedule_text(shrunk);
  if (!shrunk.is_complete()) {
    kind.shrunk_schedule +=
        formatted(" ({}{})", to_text(shrunk.ended),
                  shrunk.ended == ShrinkEnd::interrupted ? "" : "; --shrink TIME gives it more");
  }
  if (failing.has_random_faults && shrunk.is_complete())
    kind.signature = shrunk_signature(shrunk.scenario, shrunk.outcome);
}

// Repeats and records the first run of each distinct failure.
void write_failures(const LoadedPlan& loaded, SweepPart& part, const SweepRecordOptions& options,
                    const std::string& manifest, WorkerPool& pool,
                    const ResultDirectory& directory) {
  SweepTotals& totals = part.totals;
  for (std::size_t i = 0; i < totals.recorded_kind_count(); ++i) {
    FailureKind& kind = totals.kinds[i];
    const Scenario failing = loaded.scenario(kind.cell, kind.first.seed);
    const std::string folder = failure_folder(kind) + "/";
    const RecordedRun recorded = record_run(
        failing, {.recording = {part.plan.trace, part.plan.trace_cap}, .is_violated = true},
        directory, folder);
    directory.write(folder + "manifest.json", manifest);
    // The recorded run must reproduce the failure that the sweep counted.
    const bool is_reproduced = recorded.outcome.verdict == Verdict::violated &&
                               !recorded.diverged &&
                               failure_id(cause_of(failing, recorded.outcome)) == kind.id;
    if (recorded.story && !failing.all_have(Ability::visible_steps))
      kind.story = in_short(*recorded.story);
    if (!is_reproduced) totals.note_divergence(kind.first);
    if (is_reproduced && options.shrink_milliseconds != 0U && !is_cancelled()) {
      shrink_failure(kind, loaded.scenarios[kind.cell], failing, recorded, options, pool,
                     directory);
    }
  }
}

std::string resolved_scenario(const LoadedPlan& loaded) {
  return loaded.plan.is_single_scenario() ? resolved_json(loaded.scenarios[0]) : "";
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
std::vector<CorpusCase> replay_corpus_of_sweep(const Corpus& corpus, const SweepPlan& plan,
                                               const volatile int* interrupted) {
  std::vector<CorpusCase> cases = replay_corpus(corpus, interrupted);
  for (const Corpus::Entry& entry : corpus.entries) {
    const auto replayed = std::ranges::find(cases, entry.file, &CorpusCase::file);
    if (replayed == cases.end() || !entry.repro.scenario.any_has(Ability::configuration_files))
      continue;
    const auto cell = std::ranges::find(plan.cells, entry.repro.scenario.name, &SweepCell::name);
    replayed->servers = (cell == plan.cells.end() ? plan.cells.front() : *cell).file;
  }
  return cases;
}

// Writes and commits the result. Returns the part with the shrunk schedules and any divergences.
SweepPart write_result(const LoadedPlan& loaded, const SweepPart& part,
                       const SweepRecordOptions& options, const std::string& manifest,
                       WorkerPool& pool, ResultDirectory& directory) {
  // Work on a copy, because a checkpoint must not include the results of write_failures().
  SweepPart final_part = part;
  write_failures(loaded, final_part, options, manifest, pool, directory);
  if (!options.shard) {
    final_part.totals.join_kinds_by_signature();
    for (const FailureKind& kind : final_part.totals.kinds) {
      for (const std::string& id : kind.joined_ids)
        std::filesystem::remove_all(directory.place("failures/" + id));
    }
    write_sweep(SweepResult(final_part), resolved_scenario(loaded), directory);
  } else {
    if (loaded.plan.is_single_scenario())
      directory.write("scenario.resolved.json", resolved_scenario(loaded));
    if (part.complete) directory.replace(part_file, part_json(final_part));
  }
  if (part.ended == SweepEnd::interrupted && !was_interrupted(directory.path()))
    directory.keep_previous();
  // part.json stays only if `ballast merge` or --resume will need it.
  directory.commit(manifest, options.shard || !part.complete ? "" : part_file);
  if (part.complete) remove_checkpoints(directory, loaded.plan, part.shard);
  return final_part;
}

}  // namespace

RecordedSweep record_sweep(const LoadedPlan& loaded, const Corpus& corpus,
                           const std::optional<SweepCheckpoint>& checkpoint,
                           const SweepRecordOptions& options, WorkerPool& pool,
                           ResultDirectory& directory) {
  const std::uint64_t begun = wall_milliseconds();
  SweepPart part =
      checkpoint ? checkpoint->part : new_part(loaded, options.shard.value_or(Shard{}));
  SweepLog sweep_log(directory, part, checkpoint);
  try {
    if (part.shard.index == 1)
      part.corpus = replay_corpus_of_sweep(corpus, loaded.plan, interrupted());
    std::vector<SweepRow> uncounted = run_sweep(loaded, options.engine, pool, part, sweep_log);
    sweep_log.close();
    const std::string manifest = manifest_json(options.command_line, wall_milliseconds() - begun);
    return {write_result(loaded, part, options, manifest, pool, directory), std::move(uncounted)};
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
