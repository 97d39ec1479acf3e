// `ballast shrink`: reduces a failure and explains what remains.
#include <filesystem>

#include "sim/base/invocation.h"
#include "sim/command/interrupt.h"
#include "sim/command/load.h"
#include "sim/command/show_result.h"
#include "sim/command/sources.h"
#include "sim/output/files/output.h"
#include "sim/sweep/commands/commands.h"
#include "sim/sweep/results/shrunk.h"
#include "sim/trials/wall_clock.h"

namespace ballast {
namespace {

namespace fs = std::filesystem;

// Whoever asks for one failure to be shrunk will wait longer than for each failure of a sweep.
constexpr ShrinkBudget default_budget{.work = 3 * usual_shrink_work};

std::string why_search_ended(ShrinkEnd ended) {
  if (ended == ShrinkEnd::complete) return "nothing more can be removed";
  return to_text(ended) + (ended == ShrinkEnd::interrupted ? "" : "; --for TIME gives it more");
}

// All files at the top of a sweep's failure belong to the run that the sweep has shrunk, and must
// stay so. Naming that folder or its repro.json therefore means the original run within it.
std::string run_to_shrink(const fs::path& path) {
  const bool is_file = path.filename() == "repro.json";
  const fs::path original = (is_file ? path.parent_path() : path) / original_folder;
  std::error_code ignored;
  const bool is_shrunk = fs::is_directory(fs::symlink_status(original, ignored)) &&
                         fs::exists(original / "repro.json", ignored);
  return is_shrunk ? original : path;
}

// Returns the path of the output files, without extensions.
std::string output_path_stem(const std::string& input, const fs::path& out, bool is_scenario) {
  if (!out.empty()) {
    if (out.extension() == ".json") return (out.parent_path() / out.stem()).string();
    return (out / "shrunk").string();
  }
  if (is_scenario) {
    return in_results(stem_of(input.substr(0, input.rfind('@'))) + "/shrunk/shrunk");
  }
  const fs::path path(input);
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) return (path / "shrunk").string();
  if (path.filename() == "repro.json") return (path.parent_path() / "shrunk").string();
  return (path.parent_path() / path.stem()).string() + ".shrunk";
}

// Lists the output files, each with the prefix that marks an existing file as safe to replace.
std::vector<OutputFile> output_files(const std::string& path_stem, const std::string& out,
                                     const std::string& property, const ShrunkFiles& files,
                                     const std::string& page) {
  const std::string repro = path_stem + ".repro.json";
  std::error_code ignored;
  // A story beside an earlier repro.json may be about any property.
  const std::string story_prefix =
      fs::exists(repro, ignored) ? "# " : "# " + markdown(property) + " is violated\n";
  return {{.path = repro,
           .text = files.repro,
           .begins = std::string(repro_begins),
           .named_by_user = false},
          {.path = path_stem + ".json",
           .text = files.scenario,
           .begins = std::string(shrunk_begins),
           .named_by_user = path_stem + ".json" == out},
          {.path = path_stem + ".md",
           .text = files.story,
           .begins = story_prefix,
           .named_by_user = false},
          {.path = path_stem + ".html",
           .text = page,
           .begins = std::string(report_begins),
           .named_by_user = false}};
}

// Returns the files of a shrunk run, and the page of both runs. If Ctrl-C leaves no time for their
// reruns, the story and the page only say so. They still replace those of an earlier result.
std::pair<ShrunkFiles, std::string> files_and_page(const ShrinkResult& shrunk,
                                                   const NamedRun& given, const std::string& path,
                                                   const std::string& path_stem) try {
  const GracePeriod grace;
  ShrunkFiles files = shrunk_files(shrunk, path_stem);
  PageRun full_run = page_run_of(given, path);
  full_run.path =
      std::filesystem::proximate(path, std::filesystem::absolute(path_stem).parent_path());
  full_run.beside = true;
  std::string page = run_page({&full_run, &files.page}, invocation());
  return {std::move(files), std::move(page)};
} catch (const Cancelled&) {
  const std::string excuse = "Shrinking was interrupted before it could tell the story.\n";
  ShrunkFiles files = shrunk_files_without_story(shrunk);
  files.story = formatted("# {} is violated\n\n{}",
                          markdown(shrunk.outcome.violations.front().property), excuse);
  return {std::move(files), std::string(report_begins) + excuse};
}

ResultCell size_cell(const ScheduleSize& size) {
  return object_cell({{"faults", size.faults},
                      {"operations", size.operations},
                      {"messages", size.messages},
                      {"nodes", size.nodes},
                      {"clients", size.clients},
                      {"duration_ns", size.duration}});
}

Result shrink_result(const ShrinkResult& shrunk, const std::string& id,
                     const std::string& path_stem, const std::string& consent_flags) {
  const std::string& property = shrunk.outcome.violations.front().property;
  const std::string repro = path_stem + ".repro.json";
  Result result{
      .title = path_stem + ".json",
      .tables = {{"ablation"}},
      .headline = formatted("SHRUNK  {}: {}", property, to_text(shrunk.after, shrunk.before))};
  for (const Ablation& ablation : shrunk.ablation) {
    result.tables[0].rows.push_back(
        {{"item", ablation.item}, {"verdict_without", to_text(ablation)}});
    result.explanation.push_back({"", ablation.item});
    result.explanation.push_back({"", "  without it: " + to_text(ablation)});
  }
  result.next = {
      {"searched", formatted("{} runs, {} failed with another cause; {}", with_commas(shrunk.runs),
                             with_commas(shrunk.other_cause_runs), why_search_ended(shrunk.ended))},
      {"failure id", id},
      {"scenario", path_stem + ".json"},
      {"story", path_stem + ".md"},
      {"page", path_stem + ".html"},
      {"replay", own_command("replay") + shell_quoted(repro) + consent_flags},
      {"inspect", inspect_command(repro) + consent_flags},
      {"when fixed", shrunk.scenario.expect ? "" : fixed_command(repro) + consent_flags}};
  result.data = {{"id", id},
                 {"property", property},
                 {"before", size_cell(shrunk.before)},
                 {"after", size_cell(shrunk.after)},
                 {"runs", shrunk.runs},
                 {"diverged", shrunk.other_cause_runs},
                 {"complete", shrunk.is_complete()},
                 {"ended", name_of(shrunk.ended)},
                 {"fingerprint", to_hex(shrunk.outcome.fingerprint)}};
  return result;
}

ExitCode execute_shrink(const Arguments& arguments) {
  using namespace literals;
  const std::string path =
      run_to_shrink(follow_to_earlier(arguments.text("PATH"), /*needs_failure=*/true));
  const std::uint32_t jobs = jobs_of(arguments);
  const std::optional<Duration> limit = arguments.duration("--for", 1_ms);
  const ShrinkBudget budget =
      limit ? ShrinkBudget{.milliseconds = whole_milliseconds(*limit)} : default_budget;
  const NamedRun given = find_run(path, arguments);
  const RunOutcome outcome = run(given.scenario, demands_of(given.scenario));
  if (outcome.verdict != Verdict::violated) {
    complain("ballast shrink: this run violates nothing (" + std::string(name_of(outcome.verdict)) +
             ")\n");
    return ExitCode::inconclusive;
  }
  const std::string& property = outcome.violations.front().property;
  if (given.repro && !compare(*given.repro, outcome).same_violation) {
    complain(formatted("ballast shrink: not reproduced: it should violate {}, but violates {}\n",
                       given.repro->property, property));
    return ExitCode::diverged;
  }
  const std::string out = arguments.text("--out");
  const std::string path_stem = output_path_stem(path, out, !given.repro);
  for (const OutputFile& file : output_files(path_stem, out, property, {}, {})) {
    check_output(file, {path});
  }
  catch_interrupts();
  const std::uint64_t begun = wall_milliseconds();
  WorkerPool pool(jobs_or_default(jobs, {&given.scenario, 1}));
  RunCounter counter("shrinking " + property);
  const ShrinkResult shrunk = shrink(
      given.scenario, outcome, {.budget = budget, .progress = [&] { counter.count(); }}, pool);
  counter.erase();
  if (!shrunk.reproduced && !shrunk.is_complete()) {
    complain("ballast shrink: nothing was removed: " + why_search_ended(shrunk.ended) + "\n");
    return shrunk.ended == ShrinkEnd::interrupted ? ExitCode::interrupted : ExitCode::inconclusive;
  }
  if (!shrunk.reproduced) {
    complain("ballast shrink: a replay with the recorded faults does not violate " + property +
             "\n");
    return ExitCode::diverged;
  }
  const auto [files, page] = files_and_page(shrunk, given, path, path_stem);
  try {
    write_files(output_files(path_stem, out, property, files, page), {path});
  } catch (const OutputError&) {
    print(files.scenario);  // The result of a long search must not be lost.
    throw;
  }
  complain("ballast shrink: " + with_commas(wall_milliseconds() - begun) + " ms\n");
  if (format_of(arguments) == Format::text && !print(files.scenario + "\n"))
    return ExitCode::io_error;
  Result result = shrink_result(shrunk, files.id, path_stem, consent_arguments(arguments));
  result.notes.append_range(given.replacements);
  return show_result(result, arguments, is_interrupted() ? ExitCode::interrupted : ExitCode::held);
}

}  // namespace

CommandSpec shrink_spec() {
  return {"shrink",
          "Reduce a failure to the smallest scenario that shows it",
          "Examples:\n"
          "  ballast shrink results/raft_vote_not_persisted/seed-5\n"
          "  ballast shrink repro.json --for 60s --out smallest.json\n\n"
          "Writes shrunk.json (the scenario), shrunk.repro.json (for ballast replay), shrunk.md\n"
          "(the story) and shrunk.html (the page of both runs). Without --for, the result is\n"
          "the same on every machine and for any number of jobs.",
          {failure_option,
           {"--for", "TIME",
            "Wall-clock time for the search, as in 5m; default a fixed amount of work"},
           {"--out", "PATH", "A directory or a .json file; default beside the input"},
           recordings_option,
           program_option,
           allow_programs_option,
           jobs_option,
           json_option,
           color_option},
          execute_shrink};
}

}  // namespace ballast
