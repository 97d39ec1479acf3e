#include "sim/sweep/commands/sweep.h"

#include "sim/base/cancellation.h"
#include "sim/command/cells.h"
#include "sim/command/interrupt.h"
#include "sim/command/sources.h"
#include "sim/scenario/programs.h"
#include "sim/sweep/commands/sweep_output.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

// Returns the result directory to use without --out.
std::string default_directory(const SweepCommand& command, const SweepPlan& plan) {
  return in_results(command.shard ? plan.result_folder + ".parts/" + command.shard->name()
                                  : plan.result_folder);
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

}  // namespace

ExitCode execute(const SweepCommand& command) {
  LoadedPlan loaded = load_plan(command);
  const std::vector<Scenario> scenarios = scenarios_of(loaded.cells);
  const Corpus corpus =
      loaded.plan.corpus.empty() ? Corpus{} : load_corpus(loaded.plan.corpus, scenarios);
  for (const Corpus::Entry& entry : corpus.entries) {
    for (const Note& note : entry.repro.replacements)
      complain(formatted("ballast sweep: {}: {}\n", visible(entry.file), note.message));
  }
  if (command.emit) return print_text(job_script(command, loaded));
  ResultDirectory directory(
      command.out.empty() ? default_directory(command, loaded.plan) : command.out,
      inputs_of(command, loaded.plan));
  catch_interrupts();
  WorkerPool pool(jobs_or_default(command.jobs, scenarios));
  std::optional<std::uint64_t> deadline;
  if (command.time_limit) deadline = wall_milliseconds() + whole_milliseconds(*command.time_limit);
  if (!settle_in_time(command, loaded, deadline, pool))
    return is_interrupted() ? ExitCode::interrupted : ExitCode::inconclusive;
  const SweepPart part = record_sweep(command, loaded, corpus, deadline, pool, directory);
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
